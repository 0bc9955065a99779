//! Changes each field of the language in turn, and checks what `aic diff` and `aic rollout` report.

use std::collections::{BTreeMap, BTreeSet};

use aic::internal::compare::{Comparison, Impact, Side, compare, rollout};
use aic::internal::schema::{Field, Models, Need, Shape, Type};
use aic::internal::syntax::ast::{Block, Item, ItemKind};

use crate::common::{
    EXAMPLES, StringMap, build_bundle, checked, example, is_nightly, project, some, with_edits,
    with_file,
};

/// Where one field can be set in a design. `design` is the text before and after the value.
struct Slot {
    base: usize,
    field: &'static Field,
    design: [String; 2],
    value: Option<String>,
}

type Slots = BTreeMap<String, Vec<Slot>>;

/// Adds a slot for each field of a block.
fn visit(
    slots: &mut Slots,
    base: usize,
    text: &str,
    path: &str,
    shape: &'static Shape,
    block: &Block,
) {
    let Some(body) = &block.body else { return };
    let model = match &shape.models {
        Models::Choice(models, _) => models
            .iter()
            .find(|model| block.model.iter().flatten().any(|name| *name.text == *model.name)),
        _ => None,
    };
    let (before, after) = text.split_at(body.span.end as usize - 1);
    let mut add = |path: &str, field: &'static Field, design, value| {
        if field.need != Need::Computed {
            slots.entry(format!("{path}.{}", field.name)).or_default().push(Slot {
                base,
                field,
                design,
                value,
            });
        }
    };
    for field in shape.fields.iter().chain(model.iter().flat_map(|model| model.fields)) {
        let span = body.items.iter().find_map(|item| match &item.kind {
            ItemKind::Field { key, value } if *key.text == *field.name => {
                Some(value.span.start as usize..value.span.end as usize)
            }
            _ => None,
        });
        match span {
            Some(span) => add(
                path,
                field,
                [text[..span.start].into(), text[span.end..].into()],
                Some(text[span].into()),
            ),
            None => add(
                path,
                field,
                [format!("{before}\n{} = ", field.name), format!("\n{after}")],
                None,
            ),
        }
    }
    let groups = || {
        shape
            .groups
            .iter()
            .chain(model.iter().flat_map(|model| model.groups))
            .map(|group| group.shape)
    };
    for group in
        groups().filter(|group| blocks(&body.items).all(|block| *block.kind.text != *group.name))
    {
        for field in group.fields {
            add(
                &format!("{path}.{}", group.name),
                field,
                [format!("{before}\n{} {{ {} = ", group.name, field.name), format!(" }}\n{after}")],
                None,
            );
        }
    }
    for inner in blocks(&body.items) {
        if let Some(shape) = groups()
            .find(|group| *group.name == *inner.kind.text)
            .or(aic::internal::design::catalog::kind(&inner.kind.text))
        {
            visit(slots, base, text, &format!("{path}.{}", shape.name), shape, inner);
        }
    }
}

fn blocks(items: &[Item]) -> impl Iterator<Item = &Block> {
    items.iter().filter_map(|item| {
        if let ItemKind::Block(block) = &item.kind { Some(&**block) } else { None }
    })
}

/// Values to try: the current value with its last number changed, then typical values of the type.
pub fn candidates(ty: &Type, current: Option<&str>) -> Vec<String> {
    let mut values = Vec::new();
    if let Some(current) = current
        && let Some(end) = current.rfind(|c: char| c.is_ascii_digit())
    {
        let head = current[..=end].trim_end_matches(|c: char| c.is_ascii_digit());
        let number: i64 = current[head.len()..=end].parse().unwrap_or(1);
        values.extend(
            [number - 1, number / 2, number + 1]
                .map(|new| format!("{head}{new}{}", &current[end + 1..])),
        );
    }
    let typical: &[&str] = match ty {
        Type::Bool => &["true", "false"],
        Type::Int | Type::Float => &["2", "1", "100", "1500"],
        Type::Word(words) => words,
        Type::String | Type::Label | Type::Image => {
            &["\"swept\"", "\"/swept\"", "\"swept.example.com\""]
        }
        Type::Version => &["\"580\""],
        Type::Ip => &["192.0.2.9"],
        Type::Cidr => &["10.200.0.0/16"],
        Type::Quantity(_) | Type::Amount => &["2GiB", "7min", "100Gb/s", "50kW", "50%", "3m", "2U"],
        Type::Map(_) => &["{ \"swept\" = \"1\" }"],
        Type::List(inner) => {
            values.extend(candidates(inner, None).iter().map(|value| format!("[{value}]")));
            &[]
        }
        _ => &[],
    };
    values.extend(typical.iter().map(|value| (*value).to_owned()));
    values.retain(|value| Some(&**value) != current);
    values
}

pub fn diff(old: &StringMap, new: &StringMap) -> Comparison {
    let [old, new] = [old, new].map(|texts| Side { paths: texts.keys().cloned().collect(), texts });
    compare(&old, &new).unwrap()
}

fn unknown(comparison: &Comparison) -> BTreeSet<String> {
    let changes = comparison.changes.iter().filter(|change| change.impact == Impact::Unknown);
    changes
        .map(|change| {
            let json = serde_json::to_value(change).unwrap();
            let kind = change
                .object
                .as_deref()
                .and_then(|name| name.split(' ').next())
                .unwrap_or(&change.file);
            format!(
                "{kind} {}",
                json["fields"][0]["path"].as_str().or(json["change"].as_str()).unwrap()
            )
        })
        .collect()
}

/// A design before the edit, with its bundle and its diagnostics.
type Base = (StringMap, StringMap, Vec<String>);

fn messages(c: &aic::Compilation) -> Vec<String> {
    c.diagnostics.iter().map(|diagnostic| diagnostic.message.clone()).collect()
}

/// The result of changing one field.
struct Outcome {
    /// The changes of unknown impact.
    unknown: BTreeSet<String>,
    /// Whether a generated file or a diagnostic changed.
    has_effect: bool,
}

/// Applies the first valid new value that has an effect.
fn edit(slot: &Slot, base: &Base) -> Option<Outcome> {
    let default = if let Need::Default(value) = slot.field.need { Some(value) } else { None };
    let values = candidates(&slot.field.ty, slot.value.as_deref().or(default));
    first_with_effect(values.into_iter().filter_map(|value| set(slot, value, base)).take(3))
}

fn first_with_effect(mut outcomes: impl Iterator<Item = Outcome>) -> Option<Outcome> {
    let first = outcomes.next()?;
    Some(if first.has_effect { first } else { outcomes.find(|o| o.has_effect).unwrap_or(first) })
}

/// The words of the commands that `site.yml` runs on hosts that have joined.
fn host_commands(bundle: &StringMap) -> BTreeSet<String> {
    let text = bundle.get("hosts/install-plan.json").map_or("{}", String::as_str);
    let plan: serde_json::Value = serde_json::from_str(text).unwrap();
    let steps = plan["steps"].as_array().into_iter().flatten().filter(|s| s["phase"] == "host");
    steps.flat_map(|step| step["run"].as_str().unwrap().split(' ')).map(str::to_owned).collect()
}

/// Returns `None` if the design is invalid with this value.
fn set(slot: &Slot, value: String, (files, old, reported): &Base) -> Option<Outcome> {
    let edited = with_file(files, "cluster.aic", slot.design.join(&value));
    let c = Some(aic::compile(&edited, "cluster.aic", Default::default()))
        .filter(|c| !c.has_errors())?;
    let new = build_bundle(&c);
    let comparison = diff(old, &new);
    let settings = |text: &String| {
        text.lines()
            .filter(|line| !line.trim_start().starts_with('#'))
            .map(str::to_owned)
            .collect::<BTreeSet<_>>()
    };
    if !comparison.losses.is_empty() {
        super::verdicts::assert_same_losses(files, &edited);
    }

    let steps = rollout::steps(&comparison);
    assert_eq!(steps.iter().any(|step| step.title == "Losses"), !comparison.losses.is_empty());
    // Preflight reads the hardware in the inventory and the install plan, which needs no step.
    // No generated pod reads NCCL's topology, which is the only XML file.
    let passive = [".md", ".svg", ".csv", ".xml", "/inventory.ini", "/install-plan.json"];
    let is_active =
        |path: &&String| path.contains('/') && !passive.iter().any(|e| path.ends_with(e));
    let gains_command = !host_commands(&new).is_subset(&host_commands(old));
    assert!(!gains_command || !steps.is_empty(), "{}: a host has a new command", slot.field.name);
    // The devices of a fabric that becomes `existing` keep their configuration.
    let old_paths = old.keys().filter(|path| !path.starts_with("network/"));
    for path in old_paths.chain(new.keys()).filter(is_active) {
        if old.get(path) != new.get(path)
            && old.get(path).map(settings) != new.get(path).map(settings)
        {
            assert!(
                !comparison.changes.is_empty() && !steps.is_empty(),
                "{}: {path}",
                slot.field.name
            );
        }
    }
    assert!(steps.iter().all(|step| !step.commands.is_empty()), "{steps:?}");
    let comment = aic::internal::compare::report::markdown::markdown(&comparison, "");
    assert!(!gains_command || !comment.contains("not affected"), "{}: {comment}", slot.field.name);
    if matches!(slot.field.ty, Type::Bool | Type::Int | Type::Quantity(_) | Type::Cidr | Type::Ip)
        && !value.contains(' ')
    {
        let design =
            format!("{}\nparam swept : {}\n", slot.design.join("swept"), slot.field.ty.text());
        let options = aic::internal::lang::Options {
            set: vec![("swept".into(), value)],
            ..Default::default()
        };
        let c = aic::compile(&with_file(files, "cluster.aic", design), "cluster.aic", options);
        if c.diagnostics
            .iter()
            .all(|diagnostic| aic::internal::rules::find(diagnostic.code).is_some())
        {
            assert_eq!(
                diff(old, &build_bundle(&c)).worst(),
                comparison.worst(),
                "{}",
                slot.field.name
            );
        }
    }
    let has_effect = !comparison.changes.is_empty()
        || old["plan.json"] != new["plan.json"]
        || messages(&c) != *reported;
    Some(Outcome { unknown: unknown(&comparison), has_effect })
}

/// The snapshots list the edits that have an unknown impact or no effect. The nightly run changes
/// every field, and other runs change about one in thirty.
#[test]
#[ignore = "slow"]
fn field_changes_have_rollout_steps_and_no_new_gaps() {
    let mut designs: Vec<StringMap> = EXAMPLES.iter().map(|name| example(name)).collect();
    if is_nightly() {
        designs.extend(
            crate::bundle::small_clusters::CASES
                .iter()
                .chain(crate::bundle::connectivity::CASES)
                .map(crate::bundle::enum_values::sources),
        );
    }
    let mut compiled: Vec<_> = designs.into_iter().map(|files| (checked(&files), files)).collect();
    compiled.retain(|(c, _)| {
        ["kubeadm", "k3s", "talos", "eks"].contains(&c.design.cluster.distribution.as_str())
    });
    compiled.sort_by_key(|(c, _)| (!c.design.cluster.existing.is_empty(), c.design.hosts.len()));
    let mut slots = Slots::new();
    for (base, (c, files)) in compiled.iter().enumerate() {
        let text = &files["cluster.aic"];
        for block in blocks(&aic::internal::syntax::parse(Default::default(), text).0.items) {
            let shape = aic::internal::design::catalog::kind(&block.kind.text).unwrap();
            visit(
                &mut slots,
                base,
                text,
                &format!("{} {}", c.design.cluster.distribution, shape.name),
                shape,
                block,
            );
        }
    }
    let bases: Vec<Base> =
        compiled.iter().map(|(c, files)| (files.clone(), build_bundle(c), messages(c))).collect();
    slots.values_mut().for_each(|slots| slots.sort_by_key(|slot| slot.value.is_none()));
    // The sample depends on names, so that a new field does not replace the other sampled fields.
    slots.retain(|name, _| {
        is_nightly() || xxhash_rust::xxh3::xxh3_64(name.as_bytes()).is_multiple_of(30)
    });
    let slots = Vec::from_iter(slots);
    let results = aic::internal::base::parallel::each(&slots, 2, |(_, slots)| {
        first_with_effect(slots.iter().take(2).filter_map(|slot| edit(slot, &bases[slot.base])))
    });
    let edited: Vec<(&String, Outcome)> =
        slots.iter().zip(results).filter_map(|((name, _), found)| Some((name, found?))).collect();
    let total = format!("changed {} of {} fields", edited.len(), slots.len());
    assert!(edited.len() * 2 >= slots.len(), "{total}");
    let (mut unknown, mut without_effect) = (String::new(), BTreeMap::new());
    for (name, outcome) in &edited {
        if !outcome.unknown.is_empty() {
            unknown += &format!("{name}: {:?}\n", outcome.unknown);
        }
        *without_effect.entry(name.split_once(' ').unwrap().1).or_insert(true) &=
            !outcome.has_effect;
    }
    without_effect.retain(|_, is_unused| *is_unused);
    let without_effect = Vec::from_iter(without_effect.into_keys()).join("\n");
    let report = format!("{total}\n\nimpact unknown:\n{unknown}\nno effect:\n{without_effect}");
    insta::assert_snapshot!(if is_nightly() { "all_fields" } else { "sampled_fields" }, report);
}

/// The fields whose operations differ. Each row has a field, a tab and the reason.
fn parity_exceptions() -> BTreeSet<String> {
    let table = std::fs::read_to_string("tests/data/layer/exceptions.tsv").unwrap();
    let rows = table.lines().map(|row| row.split_once('\t').expect("each row needs a reason"));
    rows.map(|(field, _)| field.to_owned()).collect()
}

/// The operations of an edit in a layer, and in an existing cluster. `None` if either is invalid.
fn operations_of_both(old: &str, new: &str) -> Option<[Vec<String>; 2]> {
    let operations = |kind: &str| {
        let [old, new] = [old, new].map(|text| {
            let c =
                aic::compile(&project(&text.replace(KIND, kind)), "cluster.aic", <_>::default());
            (!c.has_errors()).then(|| build_bundle(&c))
        });
        Some(rollout::operations(&diff(&old?, &new?)))
    };
    Some([operations("extras = [],")?, operations("extras = [], existing = [kubernetes],")?])
}

/// Stands in a design where the fields go that make it a layer or an existing cluster.
const KIND: &str = "extras = [limits],";

#[test]
#[ignore = "slow"]
fn a_layer_and_an_existing_cluster_have_the_same_operations() {
    let mut designs = crate::common::files_of("tests/data", "layer");
    designs.retain(|name, _| ["roce.aic", "server.aic", "training.aic"].contains(&&**name));
    designs.insert("template".into(), example("layer")["cluster.aic"].clone());
    let designs = Vec::from_iter(
        designs
            .values()
            .map(|text| text.replacen("kubernetes =", &format!("{KIND} kubernetes ="), 1)),
    );

    let mut slots = Slots::new();
    for (base, text) in designs.iter().enumerate() {
        for block in blocks(&aic::internal::syntax::parse(Default::default(), text).0.items) {
            let shape = aic::internal::design::catalog::kind(&block.kind.text).unwrap();
            visit(&mut slots, base, text, shape.name, shape, block);
        }
    }
    // These two fields decide the kind of the bundle.
    slots.retain(|name, _| !["cluster.extras", "cluster.existing"].contains(&&**name));
    slots.retain(|name, slots| {
        let is_stated = slots.iter().any(|slot| slot.value.is_some());
        is_nightly() || is_stated || xxhash_rust::xxh3::xxh3_64(name.as_bytes()).is_multiple_of(6)
    });

    let (slots, exceptions) = (Vec::from_iter(slots), parity_exceptions());
    let results = aic::internal::base::parallel::each(&slots, 2, |(_, slots)| {
        let slot = slots.iter().find(|slot| slot.value.is_some()).unwrap_or(&slots[0]);
        let values = candidates(&slot.field.ty, slot.value.as_deref());
        let edits = values.iter().take(3).map(|value| slot.design.join(value));
        edits.into_iter().find_map(|new| operations_of_both(&designs[slot.base], &new))
    });

    let (mut differences, mut with_operations) = (Vec::new(), 0);
    for ((name, _), both) in slots.iter().zip(results).filter_map(|(slot, it)| Some((slot, it?))) {
        with_operations += usize::from(!both[0].is_empty());
        if both[0] != both[1] && !exceptions.contains(name) {
            differences
                .push(format!("{name}\n  layer:    {:?}\n  existing: {:?}", both[0], both[1]));
        }
    }
    assert!(differences.is_empty() && with_operations > 20, "{}", differences.join("\n"));
}

#[test]
fn everyday_edits_have_a_known_impact() {
    let service = "workload extra : service { image = \"example.com/a:1\", cpu = 2, memory = 1GiB, \
        gpus = 1, pool = POOL, port http { number = 80 } }";
    for name in some(["starter", "workstations", "talos", "cloud"], 12) {
        let files = example(name);
        let c = checked(&files);
        let pool = &c.design.pools.iter().find(|pool| pool.gpu.is_some()).unwrap().name;
        let with_service = with_file(
            &files,
            "cluster.aic",
            files["cluster.aic"].clone() + &service.replace("POOL", pool),
        );
        let old = build_bundle(&checked(&with_service));
        let edits = [
            ("a:1", "a:2"),
            ("a:1\",", "a:1\", env = { \"A\" = \"1\" },"),
            ("a:1\",", "a:1\", replicas = 2,"),
            ("number = 80 }", "number = 81 }"),
        ];
        for edited in edits.map(|edit| with_edits(&with_service, &[edit])).iter().chain([&files]) {
            let new = build_bundle(&checked(edited));
            assert_eq!(
                [unknown(&diff(&old, &new)), unknown(&diff(&new, &old))],
                [BTreeSet::new(), BTreeSet::new()],
                "{name}"
            );
        }
    }
}

#[test]
fn version_changes_are_reported_on_every_distribution() {
    for (name, command) in some(
        [
            ("starter", "aic-kubeadm upgrade v1.36.8 apply"),
            ("workstations", "aic-rancher upgrade k3s server v1.36.8+k3s1"),
            ("talos", "upgrade-k8s"),
            ("cloud", "eksctl upgrade cluster"),
        ],
        4,
    ) {
        let files = example(name);
        let current = format!("\"{}\"", checked(&files).design.cluster.kubernetes);
        let [a, b, c] = ["\"1.34\"", "\"1.35\"", "\"1.36\""]
            .map(|version| build_bundle(&checked(&with_edits(&files, &[(&current, version)]))));
        let upgrade = diff(&b, &c);
        assert!(
            upgrade.worst() >= Impact::Drain && !upgrade.worst().is_gated(),
            "{name}: {:?}",
            unknown(&upgrade)
        );
        let first = rollout::steps(&upgrade).into_iter().find(|step| step.title != "Losses");
        assert!(first.unwrap().commands.concat().contains(command), "{name}");
        assert_eq!([diff(&a, &c).worst(), diff(&c, &b).worst()], [Impact::Rebuild; 2], "{name}");
    }
}

#[test]
fn another_host_operating_system_is_reported() {
    let new = with_edits(&example("starter"), &[("distribution = kubeadm", "os = ubuntu_22_04")]);
    let comparison = diff(crate::common::bundle_of("starter"), &build_bundle(&checked(&new)));
    assert_eq!(comparison.worst(), Impact::Reboot);
    assert!(rollout::steps(&comparison)[0].commands[1].contains("new operating system"));
}

fn steps_for(files: &StringMap, edit: (&str, &str)) -> Vec<rollout::Step> {
    let [old, new] =
        [files, &with_edits(files, &[edit])].map(|files| build_bundle(&checked(files)));
    rollout::steps(&diff(&old, &new))
}

#[test]
fn etcd_members_in_a_gpu_pool_reboot_one_at_a_time() {
    let pool = "pool gpus { hosts = ws }";
    let steps = steps_for(
        &example("workstations"),
        (pool, "pool gpus { hosts = ws, os { kernel_args = [\"quiet\"] } }"),
    );
    let parts = Vec::from_iter(steps.iter().flat_map(|step| &step.parts));
    assert!(parts.len() == 1 && parts[0].hosts.len() == 3 && parts[0].at_once == 1, "{parts:?}");
}

#[test]
fn rollouts_use_the_commands_of_the_distribution_and_the_group_of_a_kind() {
    let commands =
        |steps: Vec<rollout::Step>| steps.iter().map(|s| s.commands.join("\n")).collect::<String>();
    let larger = with_edits(
        &example("workstations"),
        &[("ws[3]", "ws[4]"), ("control_plane { hosts = ws", "control_plane { hosts = ws[0..3]")],
    );
    let removal = commands(steps_for(&larger, ("ws[4]", "ws[3]")));
    assert!(
        removal.contains("remove.yml -e aic_remove=ws-3") && !removal.contains("kubeadm"),
        "{removal}"
    );
    let volcano = example("volcano");
    let job = &volcano["cluster.aic"][volcano["cluster.aic"].find("workload seeds").unwrap()..];
    let head = job.lines().next().unwrap();
    let changed = commands(steps_for(&volcano, (head, &head.replacen('{', "{ restarts = 7\n", 1))));
    assert!(changed.contains("delete job.batch.volcano.sh/vision/seeds-0"), "{changed}");
}

#[test]
fn only_a_rule_or_a_comment_makes_a_change_harmless() {
    let old = crate::common::bundle_of("starter");
    let (path, text) = old.iter().find(|(path, _)| path.ends_with("modprobe.conf")).unwrap();
    assert_eq!(
        diff(old, &with_file(old, path, format!("# Reworded.\n{text}"))).worst(),
        Impact::None
    );
    let [a, b] = [1, 2].map(|size| {
        with_file(
            old,
            "kubernetes/storage/w.yaml",
            format!("kind: Widget\nmetadata:\n  name: w\nsize: {size}\n"),
        )
    });
    assert_eq!(unknown(&diff(&a, &b)), ["Widget size".to_owned()].into());
    assert_eq!(diff(&a, old).not_checked(), ["Widget w"]);
}

#[test]
fn a_move_between_flux_kustomizations_has_a_hand_over() {
    let new = crate::common::bundle_of("rke2");
    let old = new
        .iter()
        .map(|(path, text)| (path.replace("rails/ippool", "network/ippool"), text.clone()))
        .collect();
    let comparison = diff(&old, new);
    assert_eq!(comparison.worst(), Impact::Recreate);
    assert!(
        rollout::steps(&comparison)[1]
            .commands
            .contains(&"flux reconcile kustomization aic-rails".to_owned())
    );
}

#[test]
fn add_on_changes_have_the_same_impact_with_every_installer() {
    let bundle = |gitops: &str, cni: &str| {
        build_bundle(&checked(&with_edits(
            &example("starter"),
            &[
                ("distribution = kubeadm", &format!("gitops = {gitops}")),
                ("cni = cilium", &format!("cni = {cni}")),
            ],
        )))
    };
    for gitops in some(["none", "flux", "argocd"], 6) {
        assert_eq!(
            diff(&bundle(gitops, "cilium"), &bundle(gitops, "calico")).worst(),
            Impact::Rebuild,
            "{gitops}"
        );
        assert_eq!(
            diff(&bundle("none", "cilium"), &bundle(gitops, "cilium")).worst(),
            Impact::None,
            "{gitops}"
        );
    }
}
