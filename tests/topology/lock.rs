//! Lock file tests: random edits to a design preserve all unrelated assignments.

use std::collections::{BTreeMap, BTreeSet};

use crate::existing::inventories::assert_cabled_as_built;
use crate::language::diagnostics::assert_mentions;
use aic::Compilation;
use aic::internal::base::Severity;
use aic::internal::compare::Impact;
use aic::internal::design::{HostId, Remedy};
use aic::internal::lang::Options;
use aic::internal::lock::{
    Kind, Price, Rename, merged, moved, moves, of_bundle, of_plan, without, write,
};
use aic::internal::topology::{End, Tier, addresses::Owner, names};
use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use regex::Regex;

use crate::common::{
    EXAMPLES, StringMap, aic, build_bundle, bundle_of, edited, example, is_whole, proptest_cases,
    some, with_edits, with_file, write_files,
};

fn compile(texts: &StringMap) -> Compilation {
    aic::compile(texts, "cluster.aic", Options::default())
}

fn errors(c: &Compilation) -> Vec<&'static str> {
    let errors = c.diagnostics.iter().filter(|diagnostic| diagnostic.severity == Severity::Error);
    errors.map(|diagnostic| diagnostic.code).collect()
}

/// Returns the files with the lock file that a build would write.
pub fn locked(texts: &StringMap) -> StringMap {
    let c = compile(texts);
    assert_eq!(errors(&c), Vec::<&str>::new());
    let lock = merged(&c.design.lock, &of_plan(&c.design, &c.topology));
    let mut texts = texts.clone();
    texts.insert("cluster.lock".into(), write(&lock));
    texts
}

/// Returns each host's name, rack unit, addresses and cables from the plan, not the lock file.
fn host_assignments(c: &Compilation) -> BTreeMap<String, BTreeMap<String, String>> {
    let mut hosts: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
    let mut add = |id: HostId, key: String, value: String| {
        hosts.entry(c.design.hosts[id].name.clone()).or_default().insert(key, value);
    };
    for id in c.design.hosts.ids() {
        add(id, "unit".into(), format!("{:?}", c.topology.host_units[id]));
    }
    for address in &c.topology.addresses {
        if let Owner::Host(id) = address.owner {
            add(
                id,
                address.address.to_string(),
                c.design.networks[address.network].cidr.to_string(),
            );
        }
    }
    for link in &c.topology.links {
        if let End::Host(port) = link.a {
            let [(_, near), (device, far)] = names::ends(&c.design, &c.topology, link);
            add(
                port.host,
                format!("{device} {far}"),
                format!("{near} {} {:?}", link.cable, link.medium),
            );
        }
    }
    hosts
}

/// Asserts that no address or port is assigned twice.
fn assert_no_duplicates(c: &Compilation) {
    let mut seen = BTreeSet::new();
    for address in &c.topology.addresses {
        assert!(seen.insert((address.network, address.address)), "{} twice", address.address);
    }
    let mut ports = BTreeSet::new();
    for link in &c.topology.links {
        let [a, b] = names::ends(&c.design, &c.topology, link);
        assert!(ports.insert(a.clone()), "{a:?} twice");
        assert!(ports.insert(b.clone()), "{b:?} twice");
    }
}

/// An edit to a design. The number selects one of the eligible lines.
#[derive(Clone, Copy, Debug)]
enum Edit {
    More(usize),
    Fewer(usize),
    Add(usize),
    Drop(usize),
    Swap(usize),
    /// Adds an `if` that removes hosts from the second rack of an array.
    Hole(usize),
    /// Reduces a count by one through a parameter.
    Parameter(usize),
    Rename(usize),
    /// Replaces a host's system with a derived system.
    Replace(usize),
    /// Two branches add a host each.
    Merge(usize),
}

fn edit() -> impl Strategy<Value = Edit> {
    use Edit::*;
    let kinds = [More, Fewer, Add, Drop, Swap, Hole, Parameter, Rename, Replace, Merge];
    (0..kinds.len(), 0..1000_usize).prop_map(move |(kind, line)| kinds[kind](line))
}

/// Returns the index of one line that matches the pattern.
fn pick(lines: &[String], pattern: &str, which: usize) -> Option<usize> {
    let pattern = Regex::new(pattern).unwrap();
    let fits: Vec<usize> = (0..lines.len()).filter(|n| pattern.is_match(&lines[*n])).collect();
    (!fits.is_empty()).then(|| fits[which % fits.len()])
}

/// Matches a host or rack array with a literal count.
const ARRAY: &str = r"^\s*(?:host|rack) \w+\[\d+\]";
/// Matches a line that contains only a host declaration.
const HOST: &str = r"^\s*host (\w+)(\[\d+\])?\s*: \w+\s*(//.*)?$";

fn apply(text: &str, edit: Edit, serial: usize) -> Option<String> {
    let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
    let recount = |line: &str, by: i64| {
        let number = Regex::new(r"\[(\d+)\]").unwrap();
        let count: i64 = number.captures(line)?[1].parse().ok()?;
        let count = count + by;
        (count > 0).then(|| number.replace(line, format!("[{count}]")).into_owned())
    };
    match edit {
        Edit::More(n) => {
            let at = pick(&lines, ARRAY, n)?;
            lines[at] = recount(&lines[at], 1)?;
        }
        Edit::Fewer(n) => {
            let at = pick(&lines, ARRAY, n)?;
            lines[at] = recount(&lines[at], -1)?;
        }
        Edit::Hole(n) => {
            let at = pick(&lines, HOST, n)?;
            lines[at] = format!("if index != 1 {{\n{}\n}}", lines[at]);
        }
        Edit::Parameter(n) => {
            let at = pick(&lines, ARRAY, n)?;
            lines[at] = lines[at].replacen(']', &format!(" - less{serial}]"), 1);
            lines.push(format!("param less{serial} : Int = 1"));
        }
        Edit::Replace(n) => {
            let at = pick(&lines, HOST, n)?;
            let (host, model) = lines[at].split("//").next()?.split_once(':')?;
            let system = format!("system next{serial} : {model} {{ height = 1U }}");
            lines[at] = format!("{host}: next{serial}");
            lines.push(system);
        }
        Edit::Rename(_) | Edit::Merge(_) => unreachable!("handled by `change`"),
        Edit::Add(n) => {
            let at = pick(&lines, HOST, n)?;
            let model = lines[at].split(':').nth(1)?.split("//").next()?.trim().to_owned();
            // Insert the new host first, because declaration order must not matter.
            let name = Regex::new(HOST).unwrap().captures(&lines[at])?[1].to_owned();
            lines.insert(at, format!("  host new{serial} : {model}"));
            // Attach the new host to the same fabrics as the original host.
            let ports =
                Regex::new(&format!(r"(attach\s*=\s*\[.*?)(\w+)\.{name}(\.[\w.]+(\[\d\])?)"))
                    .unwrap();
            let both = format!("${{1}}${{2}}.new{serial}${{3}}, ${{2}}.{name}${{3}}");
            lines.iter_mut().for_each(|line| *line = ports.replace(line, &both).into_owned());
        }
        Edit::Drop(n) => {
            let at = pick(&lines, r"^  host new\d+ :", n)?;
            let name = lines.remove(at).split_whitespace().nth(1)?.to_owned();
            let ports = Regex::new(&format!(r"\w+\.{name}\.[^,]+, ")).unwrap();
            lines.iter_mut().for_each(|line| *line = ports.replace(line, "").into_owned());
        }
        Edit::Swap(n) => {
            let at = pick(&lines, HOST, n)?;
            let next = Regex::new(HOST).unwrap().is_match(lines.get(at + 1)?);
            next.then(|| lines.swap(at, at + 1))?;
        }
    }
    Some(lines.join("\n") + "\n")
}

/// Applies an edit to a locked design. Returns `None` if the edit yields no valid design.
fn change(texts: &StringMap, edit: Edit, serial: usize) -> Option<StringMap> {
    let next = match edit {
        Edit::Rename(n) => rename(texts, n, serial)?,
        Edit::Merge(n) => merge(texts, n, serial)?,
        Edit::Drop(n) if !texts["cluster.aic"].contains("host new") => {
            return change(&change(texts, Edit::Add(n), serial)?, edit, serial);
        }
        _ => with_file(texts, "cluster.aic", apply(&texts["cluster.aic"], edit, serial)?),
    };
    let next = step(texts, next, &format!("{edit:?}"))?;
    if matches!(edit, Edit::Rename(_) | Edit::Swap(_) | Edit::Replace(_)) {
        assert_eq!(
            host_assignments(&compile(&next)),
            host_assignments(&compile(texts)),
            "{edit:?}"
        );
    }
    Some(next)
}

/// Moves from a locked design to the next design and asserts the lock file's guarantees.
fn step(texts: &StringMap, mut next: StringMap, context: &str) -> Option<StringMap> {
    let (before, mut after) = (compile(texts), compile(&next));
    if errors(&after).contains(&"AIC1701") {
        // Only trunks may need to move, unless racks were removed. Accept these moves.
        let plan = of_plan(&after.design, &after.topology);
        let needed = moves(&after.design.lock, &plan);
        let racks_left = after.design.racks.len() < before.design.racks.len();
        assert_eq!(
            needed.iter().find(|required| required.drains || !required.is_trunk() && !racks_left),
            None,
            "{context}"
        );
        next.insert("cluster.lock".into(), write(&moved(&after.design.lock, &needed, &plan)));
        after = compile(&next);
    }
    let is_lock_error = errors(&after).iter().any(|code| code.starts_with("AIC17"));
    assert!(!is_lock_error, "{context}: {:#?}", crate::common::reported(&after));
    if after.has_errors() {
        return None;
    }
    assert_no_duplicates(&after);
    assert_fewest_trunks(&before, &after, context);
    let (old, new) = (host_assignments(&before), host_assignments(&after));
    for (name, values) in &old {
        assert_eq!(new.get(name).unwrap_or(values), values, "{context} moves {name}");
    }
    Some(locked(&next))
}

/// Returns the connected ports for each pair of switches.
fn trunks(c: &Compilation) -> BTreeMap<[String; 2], BTreeSet<[String; 2]>> {
    let mut all: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for link in c.topology.links.iter().filter(|link| link.a.switch().is_some()) {
        let [(a, low), (b, high)] = names::ends(&c.design, &c.topology, link);
        all.entry([a, b]).or_default().insert([low, high]);
    }
    all
}

/// Asserts that a trunk moves only if switches were added and its two switches now need fewer links
/// between them.
fn assert_fewest_trunks(before: &Compilation, after: &Compilation, context: &str) {
    let (old, new, none) = (trunks(before), trunks(after), BTreeSet::new());
    let (mut moved, mut minimum) = (0, 0);
    for (switches, links) in &old {
        let now = new.get(switches).unwrap_or(&none);
        moved += links.difference(now).count();
        minimum += links.len().saturating_sub(now.len());
    }
    let above =
        |c: &Compilation| c.topology.switches.iter().filter(|s| s.tier != Tier::Leaf).count();
    assert_eq!(moved, if above(after) > above(before) { minimum } else { 0 }, "{context}");
}

/// Renames a rack in the design and in the lock file.
fn rename(texts: &StringMap, which: usize, serial: usize) -> Option<StringMap> {
    let racks = &compile(texts).design.racks;
    let old = racks.rows().get(which.checked_rem(racks.len())?)?.declaration.clone();
    let new = format!("row{serial}");
    let named = Regex::new(&format!(r"(rack |racks\s*= |[\[ ]){old}(\.|\[|\s*\{{|\s*\n)")).unwrap();
    let text = named.replace_all(&texts["cluster.aic"], format!("${{1}}{new}${{2}}")).into_owned();
    let others = ["fabric", "network", "pool"].map(|kind| format!("{kind} {old}"));
    if others.iter().any(|other| texts["cluster.aic"].contains(other)) {
        return None;
    }
    let lock = Rename { kind: Kind::Machine, old, new }.in_text(&texts["cluster.lock"]).unwrap()?;
    Some(with_file(&with_file(texts, "cluster.aic", text), "cluster.lock", lock))
}

/// Merges two branches whose entire lock files conflict. Duplicate assignments are resolved by
/// replanning the second branch's host.
fn merge(texts: &StringMap, which: usize, serial: usize) -> Option<StringMap> {
    let (edit, second) = (Edit::Add(which), serial + 100);
    let (left, right) = (change(texts, edit, serial)?, change(texts, edit, second)?);
    let text =
        left["cluster.aic"].lines().filter(|line| line.contains(&format!("host new{serial} ")));
    let first = text.collect::<String>();
    let second_line = first.replace(&format!("new{serial} "), &format!("new{second} "));
    let ports = Regex::new(&format!(r"(\w+\.new){serial}(\.[^,]+, )")).unwrap();
    let text = left["cluster.aic"].replace(&first, &format!("{second_line}\n{first}"));
    let text = ports.replace_all(&text, format!("${{1}}{second}${{2}}${{0}}")).into_owned();
    let lock = format!(
        "<<<<<<< one\n{}=======\n{}>>>>>>> two\n",
        left["cluster.lock"], right["cluster.lock"]
    );
    let both = with_file(&with_file(texts, "cluster.aic", text), "cluster.lock", lock);
    let lock = &compile(&both).design.lock;
    let is_second = |path: &str| path.ends_with(&format!("new{second}"));
    assert!(!lock.faults.is_empty(), "the branches must have conflicting assignments");
    for error in &lock.faults {
        assert!(
            matches!(&error.mend, Remedy::Replan(paths) if paths.iter().any(|p| is_second(p))),
            "{error:?}"
        );
    }
    step(&left, with_file(&both, "cluster.lock", write(&without(lock, is_second))), "a merge")
}

#[test]
fn edits_preserve_unrelated_assignments() {
    let done = std::sync::Mutex::new(BTreeSet::new());
    let names = some(["starter", "atlas", "inference", "amd", "rke2", "lustre"], 6);
    aic::internal::base::parallel::each(&names, 2, |name| {
        let start = locked(&with_spare_power(example(name)));
        let run = |edits: &[Edit]| {
            edits.iter().enumerate().fold(start.clone(), |texts, (serial, edit)| {
                let next = change(&texts, *edit, serial);
                if next.is_some() {
                    let kind = format!("{edit:?}").split('(').next().map(str::to_owned);
                    done.lock().unwrap().extend(kind);
                }
                next.unwrap_or(texts)
            })
        };
        // `change` checks each edit. One sequence per design also checks that the result repeats.
        let is_first = std::cell::Cell::new(true);
        let trial = |edits: Vec<Edit>| {
            let result = run(&edits);
            if is_first.replace(false) {
                prop_assert_eq!(result, run(&edits));
            }
            Ok(())
        };
        let edits = prop::collection::vec(edit(), 4..9);
        let rng_seed = proptest::test_runner::RngSeed::Fixed(name.bytes().map(u64::from).sum());
        let mut runner =
            TestRunner::new(ProptestConfig { rng_seed, max_shrink_iters: 20, ..proptest_cases(3) });
        runner.run(&edits, trial).unwrap_or_else(|e| panic!("{name}: {e}"));
    });
    assert!(
        done.lock().unwrap().len() == 10 || !is_whole(),
        "every kind of edit must be exercised: {done:?}"
    );
}

#[test]
#[ignore = "slow"]
fn a_removed_host_keeps_its_unit_after_it_became_shorter() {
    use Edit::*;
    let start = locked(&with_spare_power(example("atlas")));
    // The first new host takes the freed unit, and the second must avoid the reserved one.
    let edits = [Replace(263), Add(437), Parameter(682), Hole(983), Add(757)];
    let apply = |texts, (serial, edit)| change(&texts, edit, serial).unwrap();
    let texts = edits.into_iter().enumerate().fold(start, apply);
    assert!(texts["cluster.lock"].contains("infra[1].new4 name=infra-1-new4 unit=14 "));
}

/// Raises the rack power limits so that hosts can be added.
fn with_spare_power(texts: StringMap) -> StringMap {
    let power = Regex::new(r"(rack \w+[^{]*\{[^}]*?power\s*=) \d+kW").unwrap();
    with_file(
        &texts,
        "cluster.aic",
        power.replace_all(&texts["cluster.aic"], "$1 199kW").into_owned(),
    )
}

/// Returns a design with four hosts per rack and a fabric of 16-port switches.
fn fabric_design((kind, vendor, fields): (&str, &str, &str), racks: usize) -> String {
    let link = if kind == "infiniband" { kind } else { "ethernet" };
    format!(
        "use std.{{connectx_7, sn2201}}
        cluster hall {{ kubernetes = \"1.36\", distribution = k3s }}
        switch small {{ vendor = {vendor}, link_type = {link}, port mgmt {{ rate = 1Gb/s }}
          cage[8] {{ connector = osfp, links = 2, rate = 400Gb/s }} }}
        system box {{ height = 1U, nic rail[2] : connectx_7 }}
        rack row[{racks}] {{ height = 48U, pdus = 1, host h[4] : box }}
        rack net[4] {{ height = 48U }}
        fabric f : {kind} {{ attach = row.h.rail, leaf = small, spine = small, racks = net, \
        {fields} }}
        fabric oob : ethernet {{ attach = all.management, topology : leaf_only, leaf = sn2201
          racks = net, uplink {{ links = 1 }} }}
        network bmc {{ fabric = oob, cidr = 10.30.0.0/22 }}\n"
    )
}

const ROUTED: &str =
    "topology : leaf_spine, routed { loopbacks = 10.0.0.0/24, links = 10.1.0.0/20 }";

/// Kind, vendor and fields of fabrics.
const SHAPES: [(&str, &str, &str); 8] = [
    ("infiniband", "nvidia", "topology : leaf_spine"),
    ("infiniband", "nvidia", "topology : rail_optimized { unit = 8 }"),
    ("infiniband", "nvidia", "topology : rail_only { unit = 8 }"),
    ("infiniband", "nvidia", "core = small, topology : fat_tree { tiers = 3 }"),
    ("infiniband", "nvidia", "topology : dragonfly_plus { groups = 3 }"),
    ("ethernet", "nvidia", "topology : leaf_spine, oversubscription = 3:1"),
    ("ethernet", "nvidia", ROUTED),
    ("ethernet", "edgecore", ROUTED),
];

#[test]
fn fabrics_of_every_shape_grow_and_shrink() {
    for shape in some(SHAPES, 40) {
        let mut texts =
            locked(&with_file(&StringMap::new(), "cluster.aic", fabric_design(shape, 3)));
        for racks in [4, 2, 5, 7, 6, 9, 12] {
            let (next, context) = (
                with_file(&texts, "cluster.aic", fabric_design(shape, racks)),
                format!("{shape:?} {racks}"),
            );
            let messages =
                compile(&next).diagnostics.into_iter().map(|diagnostic| diagnostic.message);
            texts = step(&texts, next, &context)
                .unwrap_or_else(|| panic!("{context}: {:?}", Vec::from_iter(messages)));
        }
        assert_lock_recoverable(&texts, &build_bundle(&compile(&texts)), &format!("{shape:?}"));
        assert_cabled_as_built(
            &with_file(&StringMap::new(), "cluster.aic", fabric_design(shape, 9)),
            "f",
            "racks = net,",
        );
    }
}

/// Asserts that the lock file recovered from a bundle reproduces that bundle.
fn assert_lock_recoverable(texts: &StringMap, bundle: &StringMap, context: &str) {
    let mut lost = texts.clone();
    lost.remove("cluster.lock");
    let lock = of_bundle(&compile(&lost).design, bundle).unwrap();
    assert_builds(&with_file(texts, "cluster.lock", write(&lock)), bundle, context);
}

/// Asserts that the design builds a byte-identical bundle.
pub fn assert_builds(texts: &StringMap, bundle: &StringMap, context: &str) {
    let actual = build_bundle(&compile(texts));
    let other =
        actual.keys().chain(bundle.keys()).filter(|path| actual.get(*path) != bundle.get(*path));
    assert_eq!(other.collect::<BTreeSet<_>>(), BTreeSet::new(), "{context}");
}

#[test]
fn uplinks_to_another_fabric_stay() {
    let starter = example("starter");
    let text = edited(
        &starter["cluster.aic"],
        "leaf = sn2201",
        "leaf = sn2201, uplink { fabric = lab, links = 2 }",
    );
    let texts = locked(&with_spare_power(with_file(&starter, "cluster.aic", text)));
    assert!(change(&texts, Edit::More(0), 0).is_some());
}

/// Replacement hardware reuses the existing cables, even if its port names differ.
#[test]
fn new_hardware_takes_the_old_cables() {
    let old = locked(&with_file(&StringMap::new(), "cluster.aic", fabric_design(SHAPES[1], 2)));
    let text = old["cluster.aic"].replace("nic rail", "nic hca").replace("h.rail", "h.hca");
    let new = locked(&with_file(&old, "cluster.aic", text));
    let assignments = |texts| format!("{:?}", host_assignments(&compile(texts)));
    assert_eq!(assignments(&new), assignments(&old).replace("rail", "hca"));
}

#[test]
fn a_fresh_lock_changes_no_byte() {
    for name in crate::common::sample(Vec::from_iter(EXAMPLES.iter().rev()), 3) {
        assert_builds(&locked(&example(name)), bundle_of(name), name);
        assert_lock_recoverable(&example(name), bundle_of(name), name);
    }
}

fn racks(texts: &StringMap, racks: i64) -> StringMap {
    let mut texts = texts.clone();
    let text = texts["cluster.aic"].clone();
    let text = edited(&text, "param racks : Int =", &format!("param racks : Int = {racks} //"));
    let quota = Regex::new(r"gpus = \d+, borrow").unwrap();
    let text = quota.replace(&text, format!("gpus = {}, borrow", racks * 32 - 64));
    texts.insert("cluster.aic".into(), text.into_owned());
    texts
}

/// Trunks move only if a tier gains switches. Each leaf keeps as many links to the existing spines
/// as possible.
#[test]
fn a_fabric_grows_by_the_fewest_cables() {
    let mut atlas = example("atlas");
    let text = edited(&atlas["cluster.aic"], "power  = 20kW", "power  = 30kW");
    atlas.insert("cluster.aic".into(), text);
    let seven = locked(&racks(&atlas, 7));
    let eight = locked(&racks(&seven, 8));
    let lines = |texts: &StringMap| -> BTreeSet<String> {
        texts["cluster.lock"].lines().map(str::to_owned).collect()
    };
    assert!(lines(&seven).is_subset(&lines(&eight)), "adding hosts must preserve existing entries");

    let nine = racks(&eight, 9);
    let c = compile(&nine);
    assert_eq!(errors(&c), ["AIC1701"]);
    let new = of_plan(&c.design, &c.topology);
    let price = Price::of(&moves(&c.design.lock, &new));
    let tier = |lock: &aic::internal::design::Lock, tier| lock.tier("compute", tier, 0).len();
    let (leaves, before, after) =
        (tier(&c.design.lock, "leaf"), tier(&c.design.lock, "spine"), tier(&new, "spine"));
    // Each leaf has 32 uplinks, spread evenly over the spines.
    let fewest = leaves * (32 - before * (32 / after));
    assert_eq!((leaves, before, after, fewest), (8, 4, 8, 128));
    assert_eq!(price, Price { trunks: fewest, ..Price::default() });
}

/// Two branches each add a host with the same assignments. The conflict is reported, and replanning
/// one host resolves it.
#[test]
fn lock_merge_conflict_is_reported_and_resolved() {
    let mut start = example("starter");
    let text = edited(&start["cluster.aic"], "power  = 12kW", "power = 30kW");
    start.insert("cluster.aic".into(), text);
    let start = locked(&start);
    let with = |host: &str| {
        let mut texts = start.clone();
        let text = edited(
            &start["cluster.aic"],
            "host cp     : cpu_1u",
            &format!("host cp : cpu_1u\n  {host}"),
        );
        texts.insert("cluster.aic".into(), text);
        locked(&texts)
    };
    let (left, right) = (with("host a : l40s_2u"), with("host b : l40s_2u"));
    let both = ["host a : l40s_2u", "host b : l40s_2u"].join("\n  ");
    let mut merged = with(&both);
    let lock_line = |texts: &StringMap, host: &str| {
        let line = texts["cluster.lock"].lines().find(|line| line.starts_with(host));
        line.unwrap().to_owned()
    };
    let conflict = format!(
        "{}<<<<<<< one\n{}\n=======\n{}\n>>>>>>> two\n",
        start["cluster.lock"],
        lock_line(&left, "shelf.a"),
        lock_line(&right, "shelf.b")
    );
    merged.insert("cluster.lock".into(), conflict.clone());
    let c = compile(&merged);
    assert!(errors(&c).iter().all(|code| *code == "AIC1702") && c.has_errors());
    // Simulate `aic replan shelf.b`: remove the entry so that the host gets new assignments.
    let rest: Vec<&str> = conflict.lines().filter(|line| !line.starts_with("shelf.b")).collect();
    merged.insert("cluster.lock".into(), rest.join("\n"));
    let merged = locked(&merged);
    assert_eq!(lock_line(&merged, "shelf.a"), lock_line(&left, "shelf.a"));
    assert_no_duplicates(&compile(&merged));
}

#[test]
#[ignore = "slow"]
fn lock_lifecycle_through_cli() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(aic(dir.path(), &["new", "lab"]).0, 0);
    let lab = dir.path().join("lab");
    let read = |name: &str| std::fs::read_to_string(lab.join(name)).unwrap_or_default();
    let change = |old: &str, new: &str| {
        std::fs::write(lab.join("cluster.aic"), edited(&read("cluster.aic"), old, new)).unwrap();
    };
    change("power  = 12kW", "power = 30kW");
    assert_eq!(aic(&lab, &["build"]).0, 0);
    assert_eq!(read("cluster.lock"), "", "a build must not create a lock file");

    // Without a lock file, inserting a host moves the other hosts, and the build reports this.
    let old = read("cluster.aic");
    change("host gpu[2] : l40s_2u", "host first : cpu_1u\n  host gpu[2] : l40s_2u");
    let (_, _, stderr) = aic(&lab, &["build", "-o", "build"]);
    assert!(stderr.contains("run `aic build` and `aic lock`"), "{stderr}");
    std::fs::write(lab.join("cluster.aic"), &old).unwrap();
    assert_eq!(aic(&lab, &["build"]).0, 0);

    let (code, out, _) = aic(&lab, &["lock"]);
    assert_eq!(code, 0);
    assert_mentions(&out, &["cluster.lock", " 3 hosts", " 2 switches"]);
    let first = read("cluster.lock");
    change("host gpu[2] : l40s_2u", "host first : cpu_1u\n  host gpu[2] : l40s_2u");
    let (code, _, stderr) = aic(&lab, &["build", "--locked"]);
    assert!(code != 0 && stderr.contains("out of date"), "{stderr}");
    assert_mentions(&stderr, &["cluster.lock", "`aic build`"]);
    assert_eq!((aic(&lab, &["build"]).0, read("cluster.lock").lines().count()), (0, 14));
    let kept = |line: &str| read("cluster.lock").contains(line);
    assert!(first.lines().all(kept), "{first}\n{}", read("cluster.lock"));

    // A removed host keeps its entry until the lock file is pruned.
    std::fs::write(lab.join("cluster.aic"), &old).unwrap();
    assert_eq!((aic(&lab, &["build"]).0, read("cluster.lock").lines().count()), (0, 14));
    assert_eq!((aic(&lab, &["lock", "--prune"]).0, read("cluster.lock")), (0, first.clone()));

    // The design overrides the lock file only after an explicit `aic replan`.
    change("host cp     : cpu_1u", "host cp : cpu_1u { address = 10.10.0.77 }");
    let (code, _, stderr) = aic(&lab, &["check"]);
    assert!(code == 1 && stderr.contains("AIC1701"), "{stderr}");
    let (_, out, _) = aic(&lab, &["replan", "shelf.cp", "--dry-run"]);
    assert!(out.contains("10.10.0.10 on lab → 10.10.0.77 on lab"), "{out}");
    assert_eq!((aic(&lab, &["replan", "shelf.cp"]).0, aic(&lab, &["check"]).0), (0, 0));

    // A renamed host keeps its assignments.
    assert_eq!(aic(&lab, &["build"]).0, 0);
    let (code, _, stderr) = aic(&lab, &["mv", "shelf.gpu", "node"]);
    assert_eq!(code, 0, "{stderr}");
    let (_, out, _) = aic(&lab, &["diff", "build", "cluster.aic"]);
    // plan.json has the new paths.
    assert_eq!(out.trim(), "only scripts, pages or other derived files change");

    // Rename a network that shares its fabric's name. Both renames survive lock file recovery.
    assert!(aic(&lab, &["mv", "lab", "lan"]).2.contains("fabric.lab or network.lab"));
    assert_eq!((aic(&lab, &["mv", "network.lab", "lan"]).0, aic(&lab, &["build"]).0), (0, 0));
    std::fs::remove_file(lab.join("cluster.lock")).unwrap();
    assert_eq!((aic(&lab, &["lock"]).0, aic(&lab, &["build", "--check", "--locked"]).0), (0, 0));
    assert!(read("cluster.lock").contains("shelf.node[1] name=shelf-gpu-1"));

    // Pruning is refused if the design has errors or a parameter is overridden.
    let lock = read("cluster.lock");
    change("host node[2]", "hots node[2]");
    assert_eq!((aic(&lab, &["lock", "--prune"]).0, read("cluster.lock")), (1, lock.clone()));
    change("hots node[2]", "host node[n]");
    change("rack shelf", "param n : Int = 2\nrack shelf");
    assert_eq!(
        (aic(&lab, &["lock", "--prune", "--set", "n=1"]).0, read("cluster.lock")),
        (2, lock)
    );

    // Changing a CIDR produces one error, which one command resolves.
    change("10.30.0.0/24", "10.31.0.0/24");
    let stderr = aic(&lab, &["check"]).2;
    assert!(
        stderr.matches("error[").count() == 1 && stderr.contains("`aic replan bmc`"),
        "{stderr}"
    );
    assert_eq!((aic(&lab, &["replan", "bmc"]).0, aic(&lab, &["check"]).0), (0, 0));
}

/// Checks the diff and the cabling instructions for an added rack.
#[test]
fn adding_rack_yields_short_diff() {
    let dir = tempfile::tempdir().unwrap();
    let put = |texts: StringMap| write_files(dir.path(), &texts);
    let atlas = with_spare_power(example("atlas"));
    put(locked(&racks(&atlas, 7)));
    let moved =
        regex::Regex::new(r"(?m)^#   \S+ \S+ – \S+ \S+ .* becomes \S+ \S+ – \S+ \S+ ").unwrap();
    for (count, cables) in some(
        [(8, "44 cables to plug in"), (9, "(128 links; see `item` in cables.csv) to move")],
        12,
    ) {
        assert_eq!(aic(dir.path(), &["build"]).0, 0);
        put(racks(&atlas, count));
        assert_eq!(aic(dir.path(), &["replan", "compute"]).0, 0);
        let diff = aic(dir.path(), &["diff", "build"]).1;
        let headline = if count == 9 { "has fewer paths" } else { Impact::None.title() };
        assert!(
            diff.lines().count() <= 40 && diff.contains(headline) && !diff.contains("Impact drain"),
            "{diff}"
        );
        let steps = aic(dir.path(), &["rollout", "build"]).1;
        assert!(steps.contains(cables) && !steps.contains("operate.sh drain"), "{steps}");
        assert_eq!(moved.find_iter(&steps).count(), if count == 9 { 128 } else { 0 });
    }
}

#[test]
#[ignore = "slow"]
fn recovered_lock_keeps_later_bond_numbers() {
    let grown =
        locked(&with_edits(&locked(&with_spare_power(example("atlas"))), &[("cpu[2]", "cpu[3]")]));
    assert_lock_recoverable(&grown, &build_bundle(&compile(&grown)), "atlas");
}

#[test]
fn host_converted_to_array_keeps_assignments() {
    let old = locked(&example("starter"));
    let new =
        with_edits(&old, &[("rack shelf {", "rack shelf[1] {"), ("host cp :", "host cp[1] :")]);
    assert_eq!(host_assignments(&compile(&locked(&new))), host_assignments(&compile(&old)));
}

#[test]
fn a_routed_fabric_grows_without_a_drain() {
    for shape in some(&SHAPES[5..], 4) {
        let dir = tempfile::tempdir().unwrap();
        let design = |racks| {
            fabric_design(*shape, racks)
                .replace("1U,", "1U, memory = 64GiB, cpu[1] : server_24c,")
                .replace("sn2201}", "sn2201, server_24c}")
                + "pool p { hosts = row.h }"
        };
        write_files(dir.path(), &locked(&with_file(&StringMap::new(), "cluster.aic", design(3))));
        assert_eq!(aic(dir.path(), &["build"]).0, 0);
        std::fs::write(dir.path().join("cluster.aic"), design(7)).unwrap();
        assert_eq!(aic(dir.path(), &["replan", "f"]).0, 0);
        let diff = aic(dir.path(), &["diff", "build"]).1;
        assert!(
            diff.contains("+ network/switches/") && !diff.contains("Impact drain"),
            "{shape:?}: {diff}"
        );
    }
}

/// Tests a merge conflict in which one branch changed a network's CIDR, then an empty lock file.
#[test]
fn lock_command_repairs_damaged_lock() {
    let (dir, old) = (tempfile::tempdir().unwrap(), locked(&example("starter")));
    let new = locked(&with_edits(&example("starter"), &[("10.30.0.0/24", "10.31.0.0/24")]));
    let conflict =
        format!("<<<<<<< a\n{}=======\n{}>>>>>>> b\n", old["cluster.lock"], new["cluster.lock"]);
    for lock in [conflict, String::new()] {
        write_files(dir.path(), &with_file(&new, "cluster.lock", lock));
        let (code, _, stderr) = aic(dir.path(), &["build"]);
        assert!(code == 1 && stderr.contains("`aic lock`"), "{stderr}");
        assert_eq!(
            (aic(dir.path(), &["lock"]).0, aic(dir.path(), &["build", "--locked"]).0),
            (0, 0)
        );
    }
    // Rename a network that nothing in the design references.
    assert_eq!(
        (aic(dir.path(), &["mv", "bmc", "ipmi"]).0, aic(dir.path(), &["build", "--locked"]).0),
        (0, 0)
    );
}

#[test]
fn pruning_accepts_the_addresses_of_a_network_that_replaces_another() {
    let design = |network: &str| {
        format!(
            "use std\ncluster lab {{ kubernetes = \"1.36\", distribution = k3s }}\n\
            host ws[2] : workstation\nfabric lan : ethernet {{ attach = all, existing = true }}\n\
            network {network}\n"
        )
    };
    let old = design("office { cidr = 192.168.1.0/24 }");
    let dir = crate::common::directory(&[("cluster.aic", &old)]);
    assert_eq!(aic(dir.path(), &["lock"]).0, 0);

    let write = |text: String| std::fs::write(dir.path().join("cluster.aic"), text).unwrap();
    let lock = || std::fs::read_to_string(dir.path().join("cluster.lock")).unwrap();
    let (before, new) = (lock(), design("site { cidr = 10.1.0.0/24 }"));

    // A design with another error has no plan that could replace the addresses.
    write(format!("{new}assert 1 > 2\n"));
    aic(dir.path(), &["lock", "--prune"]);
    assert_eq!(lock(), before);

    write(new);
    let (code, _, error) = aic(dir.path(), &["check"]);
    assert!(code == 1 && error.contains("--prune"), "{error}");

    let (code, out, _) = aic(dir.path(), &["lock", "--prune"]);
    assert!(code == 0 && out.contains("released the addresses of network `office`"), "{out}");
    assert!(lock().contains("ip.site=10.1.0.") && !lock().contains("office"), "{}", lock());
    assert_eq!(aic(dir.path(), &["check"]).0, 0);
}
