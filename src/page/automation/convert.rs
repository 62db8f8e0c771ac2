//! Converts plans, lists and errors between JavaScript and Rust.

use fwit_plan::plan::{Plan, ValidationProblem, serialization};
use js_sys::{Array, Error, Function, JSON, Object, Reflect};
use wasm_bindgen::prelude::*;

/// Returns a JavaScript error whose `problems` property lists objects with `field` and `message`.
pub(super) fn js_error_from_problems(problems: &[ValidationProblem]) -> JsValue {
    let texts: Vec<_> = problems.iter().map(ToString::to_string).collect();
    let error = Error::new(&texts.join("\n"));
    let list: Array = problems
        .iter()
        .map(|p| {
            let object = Object::new();
            let _ = Reflect::set(&object, &"field".into(), &p.field.as_str().into());
            let _ = Reflect::set(&object, &"message".into(), &p.message.as_str().into());
            object
        })
        .collect();
    let _ = Reflect::set(&error, &"problems".into(), &list);
    error.into()
}

pub(super) fn js_error_from_messages(messages: &[String]) -> JsValue {
    js_error_from_problems(
        &messages.iter().map(|m| ValidationProblem::new("", m.as_str())).collect::<Vec<_>>(),
    )
}

pub(super) fn js_error(message: String) -> JsValue {
    js_error_from_messages(&[message])
}

pub(super) fn js_field_error(field: &str, message: &str) -> JsValue {
    js_error_from_problems(&[ValidationProblem::new(field, message)])
}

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

/// Resolves or rejects a promise, given its two functions.
pub(super) fn settle(result: Result<JsValue, JsValue>, resolve: &Function, reject: &Function) {
    // These functions never throw.
    let _ = match result {
        Ok(value) => resolve.call1(&JsValue::NULL, &value),
        Err(error) => reject.call1(&JsValue::NULL, &error),
    };
}
