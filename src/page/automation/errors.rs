//! Reports a failure to a script, as an `Error` with a list of problems.

use fwit_plan::plan::ValidationProblem;
use js_sys::{Array, Error, Function, Object, Reflect};
use wasm_bindgen::prelude::*;

/// Returns a JavaScript error whose `problems` property lists objects with `field` and `message`.
pub(super) fn js_error_from_problems(problems: &[ValidationProblem]) -> JsValue {
    let texts: Vec<_> = problems.iter().map(ToString::to_string).collect();
    let error = Error::new(&texts.join("\n"));
    // Setting a field of a fresh object can't fail.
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

/// Resolves or rejects a promise, given its two functions.
pub(super) fn settle(result: Result<JsValue, JsValue>, resolve: &Function, reject: &Function) {
    // These functions never throw.
    let _ = match result {
        Ok(value) => resolve.call1(&JsValue::NULL, &value),
        Err(error) => reject.call1(&JsValue::NULL, &error),
    };
}
