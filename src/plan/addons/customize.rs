//! Applies `addon` declarations to the releases.

use serde_json::{Value, json};

use super::chart::Packaging;
use super::files::{Files, Result};
use super::operators::{self, Wave, gpu_operator};
use super::{Addons, Context, Release, pods, validate};
use crate::language::design::Addon;
use crate::plan::nodes::ChartValue;
use crate::plan::nodes::runtime::installed_class;
use crate::plan::nodes::selector;
use crate::plan::objects::{kinds::tolerations, merge};
use crate::support::base::{Diagnostic, Span};

impl Addons {
    pub(super) fn customize(&mut self, c: &Context, addon: &Addon, files: &Files) -> Result<()> {
        if self.find(&addon.name).is_none() {
            if !addon.enabled && addon.pinned().is_some() {
                return Ok(());
            }
            self.releases.push(new_release(c, addon, files)?);
        }
        let is_packaged = self.packaged.iter().any(|release| release.chart.name == addon.name);
        let after = addon.after.iter().filter_map(|id| self.find(&c.design.addons[*id].name));
        let needs = after
            .filter(|other| other.wave == Wave::User)
            .map(|other| other.chart.clone())
            .collect();
        let mut built_in = self.releases.iter().filter(|release| release.pinned.is_some());
        let is_taken = addon.namespace() == "kube-system"
            || built_in.any(|release| release.namespace() == addon.namespace());
        if addon.pod_security.is_some() && addon.pinned().is_none() && !is_packaged && is_taken {
            return Err(files.error(
                addon.at.field("pod_security"),
                format!(
                    "`pod_security` of add-on `{}` cannot change the namespace of a built-in \
                    add-on",
                    addon.name
                ),
                "use a separate namespace",
            ));
        }

        let list = if is_packaged { &mut self.packaged } else { &mut self.releases };
        let Some(index) = list.iter().position(|release| release.chart.name == addon.name) else {
            return Ok(());
        };
        let release = &mut list[index];
        validate::fields(c.design, addon, release, is_packaged, files)?;
        self.diagnostics.extend(untested(addon, release));
        if !addon.enabled {
            list.remove(index);
            self.existing.extend(operators::named(&addon.name));
            return Ok(());
        }
        release.needs = needs;
        release.is_guest =
            release.pinned.is_none() && c.design.guest_chart(addon.namespace()).is_some();
        release.span = addon.at.head;
        release.pod_security = addon.pod_security.unwrap_or(release.pod_security);
        set_chart(addon, release, files)?;

        // A chart that creates the ClusterPolicy also chooses its images.
        let makes_policy = gpu_operator::makes_policy(c.design)
            && release.chart.name == gpu_operator::OPERATOR.chart.name;
        if !makes_policy {
            release.adapt_values();
            if release.other_version().is_some() && !release.has_own_images() {
                self.diagnostics.push(pinned_images(addon));
            }
        }

        let layers = layers(c, addon, files)?;
        release.open_document(&layers);
        let generated = release.values.clone();
        release.merge(&layers);
        self.diagnostics.extend(contradictions(&generated, release));
        release.close_document();
        release.remove_unread_nulls();

        if !makes_policy {
            self.diagnostics.extend(cluster_policy_value(release));
        }
        self.diagnostics.extend(dotted_keys(addon, release));
        self.diagnostics.extend(missing_runtime(c, addon, release));
        if !makes_policy {
            release.complete_values();
        }
        Ok(())
    }
}

fn new_release(c: &Context, addon: &Addon, files: &Files) -> Result<Release> {
    let source = addon.at.source.to_string();
    let refuse = |problem, help| {
        Err(files.error(addon.at.head, format!("add-on `{}` {problem}", addon.name), help))
    };
    match operators::named(&addon.name) {
        Some(operator) if operator.exists_in(&c.design.cluster).is_some() => refuse(
            "is already installed according to `existing`",
            "remove this declaration, or remove the component from `existing`",
        ),
        // These add-ons work without other declarations.
        Some(operator) if matches!(operator.wave, Wave::Certificates | Wave::Jobs) => {
            Ok(Release::built_in(c, operator, source))
        }
        Some(_) => refuse(
            "is not used by this design",
            "declare the feature that needs it, or install its chart under another name",
        ),
        None if addon.chart.is_none() && addon.name == "traefik" => refuse(
            "is not used by this design",
            "declare a gateway with `controller = traefik` on k3s, or set `chart`, `repository` \
            and `version` to install it yourself",
        ),
        None if addon.chart.is_none() => Err(validate::unknown_name(addon, files)),
        None => Ok(Release::new(&addon.name, source)),
    }
}

fn set_chart(addon: &Addon, release: &mut Release, files: &Files) -> Result<()> {
    let chart = &mut release.chart;
    for (field, value) in [
        (&mut chart.chart, &addon.chart),
        (&mut chart.repository, &addon.repository),
        (&mut chart.version, &addon.version),
        (&mut chart.namespace, &addon.namespace),
    ] {
        if let Some(value) = value {
            *field = value.trim_end_matches('/').into();
        }
    }
    if let Some(directory) = chart.chart.strip_prefix("./") {
        let at = addon.at.field("chart");
        chart.version = files.yaml(&format!("{directory}/Chart.yaml"), at)?["version"]
            .as_str()
            .filter(|version| validate::is_plain(version))
            .unwrap_or_default()
            .into();
        chart.packaging = Packaging::Local;
        release.files = files.chart(directory, at)?;
    }
    Ok(())
}

/// The user's values with their locations, in order of increasing precedence.
fn layers(c: &Context, addon: &Addon, files: &Files) -> Result<Vec<(Value, Span)>> {
    let mut layers = Vec::new();
    if let Some(pool) = addon.pool {
        let mut scheduling = json!({ "nodeSelector": selector(c.design, &c.design.pools[pool]) });
        if !c.nodes.taints[pool].is_empty() {
            scheduling["tolerations"] = json!(tolerations(&c.nodes.taints[pool]));
        }
        for path in pods::pool_paths(addon) {
            let keys = path.rsplit('/').filter(|key| !key.is_empty());
            let nested = keys.fold(scheduling.clone(), |inner, key| json!({ key: inner }));
            layers.push((nested, addon.at.field("pool")));
        }
    }

    for (index, path) in addon.values_files.iter().enumerate() {
        let at = addon
            .at
            .set(&format!("values_files=[{index}]"))
            .unwrap_or(addon.at.field("values_files"));
        layers.push((files.yaml(path, at)?, at));
    }
    if let Some(values) = &addon.values {
        let at = addon.at.field("values");
        layers.push((files.inline(values, at)?, at));
    }

    layers.retain(|(values, _)| !values.is_null());
    match layers.iter().find(|(values, _)| !values.is_object()) {
        Some((_, at)) => Err(files.error(
            *at,
            format!("the values of add-on `{}` are not a map", addon.name),
            "write keys with values, and list files in `values_files`",
        )),
        None => Ok(layers),
    }
}

fn warning(at: Span, message: String) -> Diagnostic {
    Diagnostic::warning("AIC1411", message)
        .at(at, "set here")
        .help("test the change, then add `@allow(addon-override, \"reason\")` to the declaration")
}

/// Charts have no common value for the RuntimeClass, so the bundle cannot set it.
fn missing_runtime(c: &Context, addon: &Addon, release: &Release) -> Option<Diagnostic> {
    addon.requests.iter().find(|pods| pods.gpus > 0)?;
    let mut pools =
        c.design.pools.with_ids().filter(|(id, _)| addon.pool.is_none_or(|pinned| pinned == *id));
    let class = pools.find_map(|(_, pool)| installed_class(c.design, pool))?;
    if names_runtime_class(&release.values, false) {
        return None;
    }

    let message =
        format!("the GPU pods of add-on `{}` need the RuntimeClass `{class}`", addon.name);
    let warning = Diagnostic {
        check: Some("missing-runtime-class"),
        ..Diagnostic::warning("AIC1417", message)
    };
    Some(
        warning
            .at(addon.at.field("requests"), "requests GPUs")
            .help("set the chart's value for `runtimeClassName` in `values`, or allow this check"),
    )
}

/// Whether a string is set at or below a key such as `runtimeClassName` or `runtimeClass`.
fn names_runtime_class(value: &Value, is_below_key: bool) -> bool {
    match value {
        Value::String(text) => is_below_key && !text.is_empty(),
        Value::Array(items) => items.iter().any(|item| names_runtime_class(item, is_below_key)),
        Value::Object(fields) => fields.iter().any(|(key, field)| {
            names_runtime_class(field, is_below_key || key.to_lowercase().contains("runtimeclass"))
        }),
        _ => false,
    }
}

fn pinned_images(addon: &Addon) -> Diagnostic {
    let message = format!("add-on `{}` can keep running the images that aic pins", addon.name);
    warning(addon.at.head, message)
        .help("set an exact and recent `version`, or set the images with `values` or a `patch`")
}

fn untested(addon: &Addon, release: &Release) -> Vec<Diagnostic> {
    let Some(pinned) = release.pinned else { return Vec::new() };
    let name = &addon.name;
    if !addon.enabled {
        return vec![warning(
            addon.at.field("enabled"),
            format!("add-on `{name}` is disabled, but `{}` needs it", release.source),
        )];
    }
    let fields = [
        ("chart", &addon.chart, pinned.chart),
        ("version", &addon.version, pinned.version),
        ("namespace", &addon.namespace, pinned.namespace),
    ];
    fields
        .into_iter()
        .filter_map(|(field, value, tested)| {
            let value = value.as_ref().filter(|value| *value != tested)?;
            Some(warning(
                addon.at.field(field),
                format!(
                    "add-on `{name}` uses {field} `{value}`, but the generated values and \
                    objects are for {field} `{tested}`"
                ),
            ))
        })
        .collect()
}

/// Keys that size or locate an add-on. No other part of the bundle depends on them.
const TUNING_KEYS: &[&str] = &[
    "resources",
    "replicas",
    "replicaCount",
    "retention",
    "retentionSize",
    "storageSpec",
    "image",
    "helperImage",
    "podDisruptionBudget",
    "alertmanager",
    "requeuingStrategy",
    "clientConnection",
    "groupKindConcurrency",
];

/// Reports overrides of generated values.
fn contradictions(generated: &Value, release: &Release) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    for pointer in merge::changes(generated, &release.values) {
        if pointer.split('/').any(|key| TUNING_KEYS.contains(&key)) {
            continue;
        }
        let Some(old) = generated.pointer(&pointer) else { continue };
        let source = release.fields.iter().rfind(|(field, _)| pointer.starts_with(field));
        let Some((_, at)) = source else { continue };

        let message = format!(
            "add-on `{}` overrides `{}`, which the design sets to {old}",
            release.chart.name,
            pointer[1..].replace('/', ".")
        );
        let mut diagnostic = warning(*at, message);
        for (_, reason) in release.reasons.iter().filter(|(field, _)| pointer.starts_with(field)) {
            diagnostic = diagnostic.note(*reason);
        }
        warnings.push(diagnostic);
    }
    warnings
}

/// Reports top-level keys in `values` that use the path syntax of `helm --set`. A key whose value
/// is a mapping or has several lines is usually a file name, such as `grafana.ini`.
fn dotted_keys(addon: &Addon, release: &Release) -> Vec<Diagnostic> {
    let at = addon.at.field("values");
    let is_inline = |key: &str| {
        release.fields.iter().any(|(pointer, span)| *span == at && pointer[1..] == *key)
    };

    let is_scalar = |value: &Value| match value {
        Value::Number(_) | Value::Bool(_) => true,
        Value::String(text) => !text.contains('\n'),
        _ => false,
    };
    let values = release.values.as_object().into_iter().flatten();
    let scalars =
        values.filter(|(key, value)| key.contains('.') && is_inline(key) && is_scalar(value));

    let report = |(key, value): (&String, &Value)| {
        let nested = key
            .rsplit('.')
            .fold(format!("= {value}"), |inner, key| format!("{{ \"{key}\" {inner} }}"));
        let message = format!("the Helm value `{key}` is one key that contains dots, not a path");
        Diagnostic::warning("AIC1411", message)
            .at(at, "set here")
            .help(format!("write `values {nested}`"))
    };
    scalars.map(report).collect()
}

/// The GPU Operator chart uses most values for its ClusterPolicy, which the bundle replaces.
fn cluster_policy_value(release: &Release) -> Option<Diagnostic> {
    // The values of the operator itself. Source: the chart's other templates.
    const KEYS: [&str; 9] = [
        "operator",
        "platform",
        "nfd",
        "node-feature-discovery",
        "clusterPolicy",
        "gpuCluster",
        "extraObjects",
        "nameOverride",
        "fullnameOverride",
    ];
    if release.chart.name != crate::support::versions::GPU_OPERATOR.name {
        return None;
    }

    let (pointer, at) = release.fields.iter().find(|(pointer, _)| {
        pointer.split('/').nth(1).is_some_and(|key| !KEYS.contains(&key) && !key.contains('.'))
    })?;
    Some(
        warning(
            *at,
            format!(
                "the value `{}` does not change the ClusterPolicy, because the bundle generates \
                its own",
                pointer[1..].replace('/', ".")
            ),
        )
        .help("use the pool's `gpu` block, or a `patch` with `target = \"ClusterPolicy/*\"`"),
    )
}
impl Addons {
    pub(crate) fn chart_values(&self) -> Vec<ChartValue> {
        let mut all = Vec::new();
        for release in self.releases.iter().filter(|release| release.pinned.is_none()) {
            for (pointer, at) in &release.fields {
                let text = release.values.pointer(pointer).map(strings).unwrap_or_default();
                all.push(ChartValue { chart: release.chart.name.clone(), text, at: *at });
            }
        }
        all
    }
}

fn strings(value: &Value) -> String {
    match value {
        Value::String(text) => format!("{text}\n"),
        Value::Array(items) => items.iter().map(strings).collect(),
        Value::Object(fields) => fields.values().map(strings).collect(),
        _ => String::new(),
    }
}
