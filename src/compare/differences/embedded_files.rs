//! Decodes the host files in an Ignition or Butane document, so that they are compared as lines.

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};

/// Where a MachineConfig and a Butane file list the files of a host.
const LISTS: [&str; 2] = ["/spec/config/storage/files", "/storage/files"];

/// Whether `aic` writes the host file at `path`.
pub(crate) fn is_generated(path: &str) -> bool {
    path.contains("-aic.") || path.starts_with("/usr/local/bin/aic-") || path == "/etc/chrony.conf"
}

pub(crate) fn is_generated_unit(name: &str) -> bool {
    name.starts_with("aic-") || name == "var-lib-etcd.mount"
}

/// The document with a map from path to text in place of its list of files, if it has one.
pub(crate) fn decoded(document: &Value) -> Option<Value> {
    let pointer = LISTS.into_iter().find(|pointer| document.pointer(pointer).is_some())?;

    let mut texts = Map::new();
    for file in document.pointer(pointer)?.as_array()? {
        let text = text_of(&file["contents"]).map_or_else(|| file.clone(), Value::from);
        texts.insert(file["path"].as_str()?.to_owned(), text);
    }

    let mut document = document.clone();
    *document.pointer_mut(pointer)? = texts.into();
    Some(document)
}

fn text_of(contents: &Value) -> Option<String> {
    if let Some(text) = contents["inline"].as_str() {
        return Some(text.to_owned());
    }
    let encoded = contents["source"].as_str()?.strip_prefix("data:,")?;
    Some(percent_decode_str(encoded).decode_utf8_lossy().into_owned())
}
