//! Derives the layers, the cache and the parameters of a model from `config.json`. The defaults
//! are those of the configuration classes in transformers 5.27.

use std::cell::RefCell;

use serde_json::Value as Json;

use crate::language::design::LanguageModel;

/// The values of `model_type` whose layers are understood, without the suffix `_text`.
const KNOWN: &str = "llama llama4 mistral mixtral phi3 granite olmo2 olmo3 cohere cohere2 glm4 \
    glm4_moe qwen2 qwen2_moe qwen2_vl qwen2_5_vl qwen3 qwen3_moe qwen3_vl qwen3_vl_moe qwen3_next \
    qwen3_5 qwen3_5_moe gemma gemma2 gemma3 gpt_oss deepseek_v2 deepseek_v3 kimi_k2 minimax_m2 \
    nemotron_h smollm3";

/// Keys that change the cache or the weights in a way that is not modeled.
const SIGNIFICANT: &str = "index_topk compress_ratios global_head_dim num_kv_shared_layers \
    cross_attention_layers block_configs expert_dtype linear_attn_config \
    dual_chunk_attention_config \
    audio_config";

const DEFAULTS: [(&str, &str, f64); 13] = [
    ("gemma2 gemma3", "head_dim", 256.0),
    ("gemma2 gemma3", "num_attention_heads", 8.0),
    ("gemma2 gemma3", "num_key_value_heads", 4.0),
    ("gemma2", "vocab_size", 256_000.0),
    ("gemma3", "vocab_size", 262_208.0),
    ("gemma3", "max_position_embeddings", 131_072.0),
    ("gemma2 gemma3 cohere2 mistral olmo3", "sliding_window", 4096.0),
    ("gemma2 gpt_oss", "sliding_window_pattern", 2.0),
    ("cohere2 olmo3", "sliding_window_pattern", 4.0),
    ("gemma3", "sliding_window_pattern", 6.0),
    ("qwen2 qwen3", "max_window_layers", 28.0),
    ("qwen3_next", "full_attention_interval", 4.0),
    ("qwen3 llama4", "head_dim", 128.0),
];

/// The number of parameters in each part of a model.
#[derive(Default)]
pub struct Parts {
    pub attention: f64,
    pub recurrent: f64,
    pub dense: f64,
    pub shared: f64,
    pub routed: f64,
    /// The embeddings, the routers and the vision encoder.
    pub unquantized: f64,
    /// The layers for multi-token prediction, which only the checkpoint has.
    pub prediction: f64,
}

#[derive(Clone, Copy, PartialEq)]
enum Layer {
    Full,
    Sliding,
    Recurrent,
    /// In Nemotron-H, an MLP is a layer of its own.
    Dense,
    Experts,
}

pub struct Config<'a> {
    root: &'a Json,
    pub text: &'a Json,
    family: &'a str,
    doubts: RefCell<Vec<String>>,
}

impl<'a> Config<'a> {
    pub fn new(root: &'a Json) -> Self {
        let text = root.get("text_config").unwrap_or(root);
        let family = text["model_type"].as_str().or(root["model_type"].as_str()).unwrap_or("");
        Self { root, text, family: family.trim_end_matches("_text"), doubts: RefCell::default() }
    }

    fn is(&self, families: &str) -> bool {
        families.split(' ').any(|family| family == self.family)
    }

    /// The first of the keys that has a value other than 0.
    fn get(&self, keys: &str) -> Option<f64> {
        keys.split(' ').find_map(|key| self.positive_number(key))
    }

    fn positive_number(&self, key: &str) -> Option<f64> {
        let Some(value) = self.text.get(key) else {
            let default = DEFAULTS.iter().find(|(models, name, _)| *name == key && self.is(models));
            return default.map(|(_, _, value)| *value);
        };

        let number = value.as_f64().or_else(|| value.as_str()?.parse().ok());
        let allowed = 0.0..=crate::language::schema::MOST as f64;
        let number = number.filter(|number| number.fract() == 0.0 && allowed.contains(number));
        if number.is_none() && !value.is_null() {
            self.doubts.borrow_mut().push(format!("`{key}` is not a whole number"));
        }
        number.filter(|number| *number > 0.0)
    }

    fn count(&self, keys: &str) -> f64 {
        self.get(keys).unwrap_or(0.0)
    }

    fn window(&self) -> Option<f64> {
        let is_off = self.family.starts_with("qwen") && self.text["use_sliding_window"] != true;
        if is_off || self.text["use_sliding_window"] == false {
            return None;
        }

        self.get("sliding_window attention_chunk_size")
    }

    fn layers(&self) -> Vec<Layer> {
        let named = |name: &str| match name {
            "full_attention" | "attention" | "*" => Layer::Full,
            "sliding_attention" | "chunked_attention" => Layer::Sliding,
            "linear_attention" | "mamba" | "M" => Layer::Recurrent,
            "mlp" | "-" => Layer::Dense,
            "moe" | "E" => Layer::Experts,
            _ => {
                self.doubts.borrow_mut().push(format!("the layer type `{name}` is unknown"));
                Layer::Full
            }
        };

        if let Some(list) =
            self.text["layer_types"].as_array().or(self.text["layers_block_type"].as_array())
        {
            return list.iter().map(|name| named(name.as_str().unwrap_or(""))).collect();
        }
        if let Some(pattern) = self.text["hybrid_override_pattern"].as_str() {
            return pattern.chars().map(|letter| named(&letter.to_string())).collect();
        }

        let period = self
            .get("sliding_window_pattern no_rope_layer_interval")
            .or(self.is("llama4").then_some(4.0));
        let (interval, window) = (self.get("full_attention_interval"), self.window());
        let first = self.count("max_window_layers");
        let layer = |number: f64| match (interval, window) {
            (Some(interval), _) if number % interval > 0.0 => Layer::Recurrent,
            (None, Some(_)) if number > first && period.is_none_or(|n| number % n > 0.0) => {
                Layer::Sliding
            }
            _ => Layer::Full,
        };

        let count = self.count("num_hidden_layers").min(1e4) as u32;
        (1..=count).map(f64::from).map(layer).collect()
    }

    /// The parameters of a recurrent layer, and the bytes of its state for one request.
    fn recurrent(&self, hidden: f64) -> (f64, f64) {
        let (inner, projected, state) = if self.is("nemotron_h") {
            let inner = self.count("mamba_num_heads") * self.count("mamba_head_dim");
            let size = self.count("ssm_state_size");
            (inner, 2.0 * self.count("n_groups") * size, inner * size)
        } else {
            let inner = self.count("linear_num_value_heads") * self.count("linear_value_head_dim");
            let size = self.count("linear_key_head_dim");
            (inner, 2.0 * self.count("linear_num_key_heads") * size, inner * size)
        };
        (hidden * (3.0 * inner + projected), 4.0 * state)
    }

    fn attention(&self, model: &LanguageModel) -> f64 {
        let (hidden, heads, size) =
            (model.hidden as f64, model.heads as f64, model.head_size as f64);
        let Some(latent) = model.latent else {
            let has_gate = self.is("qwen3_next qwen3_5 qwen3_5_moe");
            let matrices_per_head = if has_gate { 3.0 } else { 2.0 };
            return hidden * size * (heads * matrices_per_head + 2.0 * model.kv_heads as f64);
        };

        let value = self.count("v_head_dim");
        let query = match self.get("q_lora_rank") {
            Some(rank) => rank * (hidden + heads * size),
            None => hidden * heads * size,
        };
        let keys = self.count("kv_lora_rank") * heads * (self.count("qk_nope_head_dim") + value);
        query + hidden * latent as f64 + keys + heads * value * hidden
    }

    fn vision(&self) -> f64 {
        let get = |keys: &str| {
            keys.split(' ').find_map(|key| self.root["vision_config"][key].as_f64()).unwrap_or(0.0)
        };

        let width = get("embed_dim hidden_size vt_hidden_size");
        let stated_inner = get("intermediate_size vt_intermediate_size");
        let inner = if stated_inner > 0.0 { stated_inner } else { 4.0 * width };

        let matrices = if self.is("qwen2_5_vl") { 3.0 } else { 2.0 };
        let layers = get("depth num_hidden_layers vt_num_hidden_layers");
        layers * width * (4.0 * width + matrices * inner)
    }

    fn parts(&self, model: &LanguageModel, layers: &[Layer]) -> Option<Parts> {
        let of =
            |kinds: &[Layer]| layers.iter().filter(|layer| kinds.contains(layer)).count() as f64;
        let (hidden, all, experts) = (model.hidden as f64, layers.len() as f64, self.experts());
        let (dense, sparse, matrices) = match experts {
            _ if self.is("nemotron_h") => (of(&[Layer::Dense]), of(&[Layer::Experts]), 2.0),
            None => (all, 0.0, 3.0),
            Some(_) => {
                let listed = self.text["mlp_only_layers"].as_array().map_or(0, Vec::len) as f64;
                let step = self.get("interleave_moe_layer_step decoder_sparse_step").unwrap_or(1.0);
                let sparse = ((all - self.count("first_k_dense_replace") - listed) / step).floor();
                (all - sparse, sparse, 3.0)
            }
        };

        let expert = self.get("moe_intermediate_size intermediate_size")?;
        let shared =
            self.get("shared_expert_intermediate_size moe_shared_expert_intermediate_size");
        let shared_experts = self.count("n_shared_experts") + f64::from(self.is("llama4"));
        let shared = shared.unwrap_or(expert * shared_experts);

        let expert_input = self.get("moe_latent_size").unwrap_or(hidden);
        let routed = matrices * expert_input * expert * experts.unwrap_or(0.0);
        let embeddings = self.get("vocab_size")? * hidden * if model.tied { 1.0 } else { 2.0 };

        Some(Parts {
            attention: of(&[Layer::Full, Layer::Sliding]) * self.attention(model),
            recurrent: of(&[Layer::Recurrent]) * self.recurrent(hidden).0,
            dense: dense
                * matrices
                * hidden
                * self.count("intermediate_size_mlp intermediate_size"),
            shared: sparse * hidden * (matrices * shared + 2.0 * self.count("moe_latent_size")),
            routed: sparse * routed,
            unquantized: embeddings + sparse * hidden * experts.unwrap_or(0.0) + self.vision(),
            prediction: self.count("num_nextn_predict_layers")
                * (routed + self.attention(model) + 2.0 * embeddings),
        })
    }

    fn experts(&self) -> Option<f64> {
        self.get("num_experts num_local_experts n_routed_experts")
    }

    /// The model without its data type. The parts are known only for a known architecture.
    pub fn model(&self) -> (LanguageModel, Option<Parts>) {
        let layers = self.layers();
        let int = |keys| self.count(keys) as i64;
        let whole = |number: f64| number as i64;
        let layers_of = |kind| layers.iter().filter(|layer| **layer == kind).count() as i64;
        let (hidden, heads) = (int("hidden_size"), int("num_attention_heads"));
        let split_head_size =
            self.get("qk_nope_head_dim").map(|size| size + self.count("qk_rope_head_dim"));
        let tied =
            [self.text, self.root].iter().find_map(|all| all["tie_word_embeddings"].as_bool());
        let window = if layers_of(Layer::Sliding) > 0 { self.window() } else { None };
        let mlp_size = if self.experts().is_none() { self.get("intermediate_size") } else { None };

        let mut model = LanguageModel {
            layers: layers.len() as i64,
            hidden,
            heads,
            kv_heads: self.get("num_key_value_heads").map_or(heads, whole),
            head_size: split_head_size
                .or(self.get("head_dim"))
                .map_or(hidden / heads.max(1), whole),
            context: int("max_position_embeddings"),
            vocabulary: int("vocab_size"),
            tied: tied.unwrap_or(self.is("gemma gemma2 gemma3 cohere cohere2 smollm3")),
            moe: self.experts().is_some(),
            expert_size: self
                .experts()
                .and(self.get("moe_intermediate_size intermediate_size"))
                .map(whole),
            experts: self.experts().map(whole),
            mlp_size: mlp_size.map(whole),
            latent: self.get("kv_lora_rank").map(|rank| rank as i64 + int("qk_rope_head_dim")),
            window: window.map(whole),
            window_layers: window.map(|_| layers_of(Layer::Sliding)),
            layers_without_cache: layers_of(Layer::Recurrent)
                + layers_of(Layer::Dense)
                + layers_of(Layer::Experts),
            state_bytes: (layers_of(Layer::Recurrent) as f64 * self.recurrent(hidden as f64).1)
                as i64,
            ..LanguageModel::default()
        };

        let parts = if self.is(KNOWN) { self.parts(&model, &layers) } else { None };
        model.parameters = match &parts {
            Some(Parts { attention, recurrent, dense, shared, routed, unquantized, .. }) => {
                (attention + recurrent + dense + shared + routed + unquantized) as i64
            }
            None => 0,
        };
        if let (Some(parts), Some(all), Some(used)) =
            (&parts, self.experts(), self.get("num_experts_per_tok"))
        {
            let per_layer = 3.0 * hidden as f64 * all * model.expert_size.unwrap_or(1) as f64;
            model.expert_layers = Some((parts.routed / per_layer).round() as i64);
            let idle = parts.routed * (1.0 - used / all).max(0.0);
            model.active = Some(model.parameters.saturating_sub(idle as i64));
        }

        model.doubts = self.take_doubts().into_iter().map(|reason| (reason, "")).collect();
        (model, parts)
    }

    /// The doubts from reading the fields, and those about the architecture as a whole.
    fn take_doubts(&self) -> Vec<String> {
        let mut doubts = self.doubts.take();
        if self.family.is_empty() {
            doubts.push("its configuration has no `model_type`".into());
        } else if !self.is(KNOWN) {
            doubts.push(format!("the architecture `{}` is unknown", self.family));
        }

        for key in SIGNIFICANT.split(' ') {
            let values = [&self.text[key], &self.root[key]];
            if values.into_iter().any(|value| !value.is_null() && *value != 0) {
                doubts.push(format!("the effect of `{key}` is unknown"));
                break;
            }
        }
        doubts
    }
}
