//! One mistake should cause one diagnostic. Misspells, removes and duplicates each word of three
//! examples.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::common::{is_nightly, sample, some};
use aic::internal::lang::Options;

/// Returns the byte ranges of the words outside comments.
fn words(text: &str) -> Vec<(usize, usize)> {
    let word = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let (mut at, mut ranges) = (0, Vec::new());
    while let Some(start) = text[at..].find(|c: char| c.is_ascii_alphabetic()).map(|i| at + i) {
        let end = start + text[start..].find(|c: char| !word(c)).unwrap_or(text.len() - start);
        let line = text[..start].rfind('\n').map_or(0, |i| i + 1);
        // `80GiB` is a number with its unit.
        let number = text[..start].ends_with(|c: char| c.is_ascii_digit());
        if !text[line..start].contains("//") && !number {
            ranges.push((start, end));
        }
        at = end;
    }
    ranges
}

/// Returns a description and the edited design for each misspelled, removed and duplicated word.
fn edits(text: &str) -> Vec<(String, String)> {
    let edited = |(start, end): (usize, usize)| {
        let (word, line) = (&text[start..end], text[..start].matches('\n').count() + 1);
        let with = |how: &str, replacement: String| {
            (
                format!("line {line}, `{word}` {how}"),
                format!("{}{replacement}{}", &text[..start], &text[end..]),
            )
        };
        [
            with("misspelt", format!("{word}x")),
            with("left out", String::new()),
            with("twice", format!("{word} {word}")),
        ]
    };
    words(text).into_iter().flat_map(edited).collect()
}

#[test]
fn an_edit_makes_two_messages_at_most() {
    let mut worst = Vec::new();
    // Only the nightly run tries all edits. Other runs try one in sixteen.
    for example in some(["ray", "inference", "atlas"], 16) {
        let read = |name: &str| {
            std::fs::read_to_string(
                Path::new(env!("CARGO_MANIFEST_DIR")).join("examples").join(example).join(name),
            )
            .ok()
        };
        let (edits, hardware, next) = (
            sample(edits(&read("cluster.aic").unwrap()), 16),
            read("hardware.aic"),
            AtomicUsize::new(0),
        );
        let check = || {
            let mut worst = Vec::new();
            while let Some((description, edited)) = edits.get(next.fetch_add(1, Ordering::Relaxed))
            {
                let mut files = BTreeMap::from([("cluster.aic".to_owned(), edited.clone())]);
                files.extend(hardware.clone().map(|text| ("hardware.aic".to_owned(), text)));
                let mut c = aic::compile(&files, "cluster.aic", Options::default());
                // One of the examples has this advice before any edit.
                c.diagnostics.retain(|diagnostic| diagnostic.code != "AIC1310");
                if c.diagnostics.len() > 1 {
                    let messages: Vec<String> = c
                        .diagnostics
                        .iter()
                        .map(|d| format!("  {} {}", d.code, d.message))
                        .collect();
                    worst.push(format!("{example}, {description}:\n{}", messages.join("\n")));
                }
            }
            worst
        };
        std::thread::scope(|scope| {
            let threads: Vec<_> = (0..std::thread::available_parallelism().map_or(1, usize::from))
                .map(|_| scope.spawn(check))
                .collect();
            threads.into_iter().for_each(|thread| worst.extend(thread.join().unwrap()));
        });
    }
    worst.sort();
    let cascades = Vec::from_iter(worst.iter().filter(|messages| messages.lines().count() > 3));
    assert!(cascades.is_empty(), "{cascades:#?}");
    if is_nightly() {
        return insta::assert_snapshot!(worst.join("\n"));
    }
    let known =
        include_str!("snapshots/suite__language__edits__an_edit_makes_two_messages_at_most.snap");
    worst.iter().for_each(|pair| assert!(known.contains(pair), "{pair}"));
}
