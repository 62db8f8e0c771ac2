//! The options that a script passes along with a plan or an experiment.

use js_sys::{Array, Reflect};
use wasm_bindgen::prelude::*;

use super::errors::js_field_error;

pub(super) struct ScriptOptions {
    pub api_key: Option<String>,
    /// Origins that the key may be sent to, besides the plan's own.
    pub trusted_origins: Vec<String>,
    /// Start even if another tab is running a load.
    pub allows_other_tabs: bool,
    /// When the load starts, in milliseconds since the Unix epoch.
    pub begin_at_ms: Option<f64>,
}

impl ScriptOptions {
    pub fn parse(options: &JsValue) -> Result<ScriptOptions, JsValue> {
        let get = |name: &str| Reflect::get(options, &name.into()).unwrap_or_default();
        let trusted_origins = parse_optional_strings(&get("trustedOrigins")).ok_or_else(|| {
            let text = "must be a list of texts, such as [\"http://10.0.0.9:7101\"]";
            js_field_error("trustedOrigins", text)
        })?;
        Ok(ScriptOptions {
            trusted_origins,
            allows_other_tabs: get("beside").is_truthy(),
            begin_at_ms: get("beginAt").as_f64(),
            api_key: get("apiKey").as_string(),
        })
    }
}

/// A missing list is empty. `None` for anything else that is not a list of strings.
fn parse_optional_strings(list: &JsValue) -> Option<Vec<String>> {
    if list.is_undefined() || list.is_null() {
        return Some(Vec::new());
    }
    list.dyn_ref::<Array>()?.iter().map(|item| item.as_string()).collect()
}
