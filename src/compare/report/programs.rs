//! Hides the arguments and variables of containers, unless they are known to be harmless.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

use crate::language::design::Engine;
use crate::support::base::redact;
use crate::support::base::text::regex;

/// The variables of libraries and programs that `aic` configures.
static KNOWN_VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    regex(
        r"(?x)^(?:
        (?:NCCL|RCCL|TORCH_NCCL|GLOO|UCX|FI|OFI_NCCL|NVSHMEM|HCCL|OMPI_MCA)_[A-Za-z0-9_]+
        | CUDA_VISIBLE_DEVICES | PYTORCH_CUDA_ALLOC_CONF | LD_LIBRARY_PATH | HOME | TZ
        | MODEL | MODEL_ID | MODEL_NAME | HF_HOME | AIC_CHECKPOINT_DIR
        | VLLM_ATTENTION_BACKEND | VLLM_LOGGING_LEVEL
        | CONTAINERD_SOCKET | CONTAINERD_CONFIG | RUNTIME_CONFIG_SOURCE | RUNTIME_DROP_IN_CONFIG
        )$",
    )
});

/// The words that start the programs that `aic` knows.
const PROGRAMS: &str =
    "sh bash /bin/sh /bin/bash exec python python3 torchrun mpirun vllm serve sglang.launch_server";

/// One side of a change.
pub(super) struct Words<'a> {
    pub side: &'a str,
    /// The words of the other side. A hidden word that is among them has not changed.
    others: BTreeSet<String>,
}

impl<'a> Words<'a> {
    pub fn new(side: &'a str, other: Option<&Value>) -> Self {
        let texts = other.map(crate::compare::losses::descendants).unwrap_or_default();
        let words = texts.into_iter().filter_map(Value::as_str).flat_map(str::split_whitespace);
        Self { side, others: words.map(str::to_owned).collect() }
    }

    fn placeholder(&self, text: &str) -> String {
        if text.split_whitespace().all(|word| self.others.contains(word)) {
            return "(hidden)".into();
        }
        format!("({} value hidden)", self.side)
    }

    pub fn hide_variable(&self, name: &str, value: &mut Value) {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        if !is_harmless(name, &text, KNOWN_VARIABLE.is_match(name)) {
            *value = format!("({} value hidden)", self.side).into();
        }
    }

    /// `value` is a list of arguments, or a script.
    pub fn hide_arguments(&self, value: &mut Value) {
        let items = match value {
            Value::Array(items) => &mut items[..],
            _ => std::slice::from_mut(value),
        };

        let mut previous = String::new();
        for item in items.iter_mut().filter(|item| !item.is_null()) {
            let text = item.as_str().map_or_else(|| item.to_string(), str::to_owned);

            // Only a script has several words. Any other text with spaces is one value.
            let is_script = previous.is_empty()
                || previous.starts_with('-') && previous.len() <= 4 && previous.ends_with('c');
            let words = if is_script { text.split_whitespace().collect() } else { vec![&*text] };

            let mut shown = Vec::new();
            for word in words {
                shown.push(self.argument(&previous, word));
                word.clone_into(&mut previous);
            }
            *item = shown.join(" ").into();
        }
    }

    fn argument(&self, previous: &str, word: &str) -> String {
        static NAME: LazyLock<Regex> =
            LazyLock::new(|| regex(r"^(?:-[a-z]{1,3}|--[a-z][a-z0-9_.-]*)$"));
        static ASSIGNMENT: LazyLock<Regex> = LazyLock::new(|| regex(r"^([\w.-]+)=([^=].*)$"));

        let option =
            if previous.starts_with('-') && !previous.contains('=') { previous } else { "" };
        if redact::is_credential_name(option) && !word.starts_with("--") {
            return self.placeholder(word);
        }
        if NAME.is_match(word) || PROGRAMS.split(' ').any(|program| program == word) {
            return word.into();
        }

        if let Some((_, [name, value])) = ASSIGNMENT.captures(word).map(|found| found.extract()) {
            if is_harmless(name, value, is_known_option(name) || KNOWN_VARIABLE.is_match(name)) {
                return word.into();
            }
            if NAME.is_match(name) {
                return format!("{name}={}", self.placeholder(word));
            }
        }

        // vLLM takes the model after `serve`, which can be in the command or in the image.
        static MODEL: LazyLock<Regex> = LazyLock::new(|| regex(r"^[\w.-]+/\w+[.-][\w.-]+$"));
        let is_model = previous == "serve" || previous.is_empty() && MODEL.is_match(word);
        let is_known = is_known_option(option) || is_model;
        if is_harmless(option, word, is_known) { word.into() } else { self.placeholder(word) }
    }
}

fn is_known_option(name: &str) -> bool {
    let mut options =
        [Engine::Vllm, Engine::Sglang].into_iter().flat_map(|it| it.record().options());
    name.starts_with("--") && options.any(|option| option == name.replace('_', "-"))
}

fn is_harmless(name: &str, value: &str, is_known: bool) -> bool {
    !redact::is_credential_name(name)
        && (redact::is_amount(value) || is_known && !redact::may_hold_credential(value))
}
