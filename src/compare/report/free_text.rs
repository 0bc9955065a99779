//! Finds the places of an object that take any text, and hides that text.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use crate::compare::differences::embedded_files;
use crate::compare::impact::amount;
use crate::language::design::catalog::KINDS;
use crate::support::base::redact;
use crate::support::base::text::regex;

/// Who wrote an object, or its changed part.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Author {
    Aic,
    User,
}

/// The starts of the annotations that `aic` writes itself.
const KNOWN_ANNOTATIONS: [&str; 9] = [
    "aic.local/",
    "argocd.argoproj.io/sync-",
    "cas.openebs.io/",
    "k8s.v1.cni.cncf.io/",
    "kueue.x-k8s.io/",
    "kustomize.toolkit.fluxcd.io/",
    "networking.gke.io/",
    "openebs.io/",
    "storageclass.kubernetes.io/",
];

/// The attributes of a CSI volume that only say where its data is.
const KNOWN_ATTRIBUTES: [&str; 5] = ["server", "share", "subDir", "bucketName", "source"];

/// The mount options that are a single word.
const MOUNT_FLAGS: [&str; 12] = [
    "ro",
    "rw",
    "hard",
    "soft",
    "sync",
    "async",
    "rdma",
    "tcp",
    "flock",
    "nolock",
    "noatime",
    "noresvport",
];

/// The mount options whose value is a number or a word of the protocol.
const MOUNT_SETTINGS: [&str; 10] = [
    "nfsvers", "vers", "proto", "port", "nconnect", "rsize", "wsize", "timeo", "retrans", "actimeo",
];

pub(super) fn placeholder(side: &str) -> String {
    format!("({side} value hidden)")
}

/// Hides the free text at or below `keys` in an object of a kind that `aic` knows.
pub(super) fn hide(kind: &str, author: Author, keys: &[&str], value: &mut Value, side: &str) {
    if is_free_text(kind, author, keys, value) {
        return hide_all(value, side);
    }

    match (keys, value) {
        ([.., "mountOptions"] | [.., "mountOptions", _], Value::String(options)) => {
            *options = mount_options(options, side);
        }
        (_, Value::Object(map)) => {
            for (key, inner) in map {
                hide(kind, author, &[keys, &[key]].concat(), inner, side);
            }
        }
        (_, Value::Array(items)) => {
            for item in items {
                hide(kind, author, &[keys, &[""]].concat(), item, side);
            }
        }
        _ => {}
    }
}

fn is_free_text(kind: &str, author: Author, keys: &[&str], value: &Value) -> bool {
    let is_of_user = author == Author::User;
    match keys {
        ["data" | "stringData" | "binaryData", ..] => {
            kind == "Secret" || kind == "ConfigMap" && is_of_user
        }
        [.., "metadata", "annotations", key] => !is_known_annotation(key, value),
        [.., "volumeAttributes", key] => *key != "mountOptions" && !KNOWN_ATTRIBUTES.contains(key),
        // A driver defines these keys.
        [.., "parameters" | "options", key] => {
            is_of_user && !key.is_empty() && !KNOWN_ATTRIBUTES.contains(key)
        }
        [.., "storage", "files", path] => !embedded_files::is_generated(path),
        [.., "units" | "dropins", name, "contents"] => !embedded_files::is_generated_unit(name),
        ["staticPodURL" | "staticPodURLHeader", ..] => true,
        _ => false,
    }
}

fn is_known_annotation(key: &str, value: &Value) -> bool {
    // A design can choose the domain of the annotation that names an object's declaration.
    let first_word = value.as_str().and_then(|text| text.split('.').next());
    let names_declaration = KINDS.iter().any(|kind| Some(kind.name) == first_word);
    key.ends_with("/source") && names_declaration
        || KNOWN_ANNOTATIONS.iter().any(|start| key.starts_with(start))
}

/// Keys stay visible.
fn hide_all(value: &mut Value, side: &str) {
    match value {
        Value::Object(map) => map.values_mut().for_each(|inner| hide_all(inner, side)),
        Value::Array(items) => items.iter_mut().for_each(|item| hide_all(item, side)),
        Value::Null | Value::Bool(_) => {}
        Value::Number(_) | Value::String(_) => *value = placeholder(side).into(),
    }
}

/// Mount options, separated by commas, up to the first that `aic` does not know. A password can
/// contain a comma, so what follows it may be no option.
pub(super) fn mount_options(text: &str, side: &str) -> String {
    let mut shown = Vec::new();
    for option in text.split(',') {
        let name = option.split_once('=').map(|(name, _)| name);
        let is_known = match name {
            Some(name) => MOUNT_SETTINGS.contains(&name),
            None => option.is_empty() || MOUNT_FLAGS.contains(&option),
        };
        if is_known {
            shown.push(option.to_owned());
            continue;
        }

        let start = name.map_or(String::new(), |name| format!("{name}="));
        shown.push(start + &placeholder(side));
        break;
    }
    shown.join(",")
}

/// Lines of kernel arguments or sysctls. A few of them, such as `rd.iscsi.password`, take a secret.
pub(super) fn host_settings(text: &str, side: &str) -> String {
    static SETTING: LazyLock<Regex> = LazyLock::new(|| regex(r"([\w.-]+)( ?= ?)\S+"));

    let hidden = SETTING.replace_all(text, |found: &regex::Captures| {
        let (whole, [name, equals]) = found.extract();
        match redact::is_credential_name(name) {
            true => format!("{name}{equals}{}", placeholder(side)),
            false => whole.to_owned(),
        }
    });
    hidden.into_owned()
}

/// Hides each string of a value whose fields `aic` does not know, except for images and names.
pub(super) fn hide_unknown(keys: &[&str], value: &mut Value, side: &str) {
    let is_shown = match &mut *value {
        Value::Object(map) => {
            for (key, inner) in map {
                hide_unknown(&[keys, &[key]].concat(), inner, side);
            }
            true
        }
        Value::Array(items) => {
            items.iter_mut().for_each(|item| hide_unknown(keys, item, side));
            true
        }
        Value::Null | Value::Bool(_) => true,
        // A password can consist of digits.
        Value::Number(_) => !keys.last().is_some_and(|key| redact::is_credential_name(key)),
        Value::String(_) => is_name(keys) || is_quantity(keys) && amount(value).is_some(),
    };
    if !is_shown {
        *value = placeholder(side).into();
    }
}

fn is_name(keys: &[&str]) -> bool {
    matches!(
        keys,
        ["kind" | "apiVersion" | "namespace"]
            | ["metadata", "name" | "namespace"]
            | [.., "image" | "model" | "storageClass" | "storageClassName"]
            | [.., "image", "registry" | "repository" | "tag"]
            | ["images", _, "newName" | "newTag"]
            | [.., "labels", "helm.sh/chart" | "app.kubernetes.io/version"]
            | [.., "chart", "spec", "version"]
            | [.., "source", "targetRevision"]
    )
}

fn is_quantity(keys: &[&str]) -> bool {
    matches!(
        keys,
        [.., "requests" | "limits", _]
            | [.., "replicas" | "replicaCount" | "size" | "port" | "targetPort" | "containerPort"]
    )
}

/// Hides all values below a key that is named like a credential.
pub(super) fn hide_below_credential_keys(keys: &[&str], value: &mut Value, side: &str) {
    let is_credential = |key: &&str| {
        let key = key.to_lowercase();
        redact::is_credential_name(&key) || key.contains("community") || key.ends_with("passkey")
    };
    if keys.iter().any(is_credential) {
        return hide_all(value, side);
    }
    for (key, inner) in value.as_object_mut().into_iter().flatten() {
        hide_below_credential_keys(&[key], inner, side);
    }
}
