//! Converts values between JavaScript and Rust.

use fwit_plan::plan::{Plan, serialization};
use js_sys::{Array, JSON};
use wasm_bindgen::prelude::*;

use super::errors::{js_error, js_error_from_problems};

/// Returns the JSON text of a plan, which is given as an object or as text.
pub(super) fn to_json_text(value: &JsValue) -> Result<String, JsValue> {
    if let Some(text) = value.as_string() {
        return Ok(text);
    }
    match JSON::stringify(value) {
        Ok(text) if !text.is_undefined() => Ok(text.into()),
        _ => Err(js_error("This is neither a plan object nor its JSON text.".to_string())),
    }
}

/// Returns a plan as a JavaScript object.
pub(super) fn plan_to_js(plan: &Plan) -> JsValue {
    // fwit always writes valid JSON.
    JSON::parse(&serialization::plan_to_json(plan)).unwrap_or(JsValue::UNDEFINED)
}

/// Returns the strings in a JavaScript array. Empty if the value is not an array.
pub(super) fn strings_from_js_array(value: &JsValue) -> Vec<String> {
    let list = value.dyn_ref::<Array>().map(Array::iter);
    list.into_iter().flatten().filter_map(|text| text.as_string()).collect()
}

pub(super) fn plan_from_js(plan: &JsValue) -> Result<Plan, JsValue> {
    serialization::parse_plan(&to_json_text(plan)?)
        .map_err(|problems| js_error_from_problems(&problems))
}
