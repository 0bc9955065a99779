//! Ordinary edits of the templates, with what their reviews and rollouts must say.

use std::fs::{read_to_string, write};

use serde::Deserialize;

use super::pull_requests::{COMMIT, run, sh};
use crate::common::{directory, some};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    template: String,
    #[serde(default)]
    before: Vec<[String; 2]>,
    edits: Vec<[String; 2]>,
    replan: Option<String>,
    #[serde(default)]
    comment: Vec<String>,
    #[serde(default)]
    rollout: Vec<String>,
    #[serde(default)]
    absent: Vec<String>,
}

impl Case {
    fn comment_and_rollout(&self) -> [String; 2] {
        let parent = directory(&[]);
        let root = parent.path().join("lab");
        run(parent.path(), &format!("aic new lab --like {}", self.template));
        for [old, new] in &self.before {
            super::pull_requests::edit(&root.join("cluster.aic"), old, new);
        }
        run(&root, &format!("aic lock; {COMMIT}"));

        let mut design = read_to_string(root.join("cluster.aic")).unwrap();
        for [old, new] in &self.edits {
            assert!(design.contains(old), "{}: {old}", self.template);
            design = if old.is_empty() {
                format!("{design}\n{new}\n")
            } else {
                design.replacen(old, new, 1)
            };
        }
        write(root.join("cluster.aic"), design).unwrap();

        if let Some(fabric) = &self.replan {
            run(&root, &format!("aic replan {fabric}"));
        }
        sh(&root, "aic lock; aic review main --comment c.md", &[]);
        [run(&root, "cat c.md"), run(&root, "aic rollout main")]
    }

    fn faults(&self) -> Vec<String> {
        let [comment, rollout] = self.comment_and_rollout();
        let mut faults = disagreements(&comment, &rollout);

        for (mut rest, phrases) in [(&*comment, &self.comment), (&*rollout, &self.rollout)] {
            for phrase in phrases {
                match rest.split_once(phrase) {
                    Some((_, after)) => rest = after,
                    None => faults.push(format!("no `{phrase}` in order")),
                }
            }
        }
        for phrase in &self.absent {
            if comment.contains(phrase) || rollout.contains(phrase) {
                faults.push(format!("has `{phrase}`"));
            }
        }
        faults
    }
}

/// The effects that only one of the two texts has.
fn disagreements(comment: &str, rollout: &str) -> Vec<String> {
    let overview = comment.split("<details>").next().unwrap();
    let bold = overview.lines().filter_map(|line| line.strip_prefix("- **")?.split("**").next());
    let mut effects = Vec::from_iter(bold.filter(|text| !text.ends_with(':')));

    let mut faults = Vec::new();
    for line in rollout.lines().filter_map(|line| line.strip_prefix("**")) {
        if !effects.iter().any(|effect| line.starts_with(effect)) {
            faults.push(format!("only the rollout says: {line}"));
        }
    }
    effects
        .retain(|text| !rollout.contains(text.trim_start_matches("The rollout stops, because ")));
    faults.extend(effects.iter().map(|text| format!("only the comment says: {text}")));
    faults
}

#[test]
fn reviews_of_the_templates_state_their_effects() {
    let table = include_str!("../data/review/effects.toml");
    let cases: std::collections::BTreeMap<String, Case> = toml::from_str(table).unwrap();

    let mut faults = Vec::new();
    for (name, case) in some(cases, 24) {
        faults.extend(case.faults().iter().map(|fault| format!("{name}: {fault}")));
    }
    assert!(faults.is_empty(), "{faults:#?}");
}
