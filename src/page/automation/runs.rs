//! The functions of `window.fwit` that start a load. Each returns a promise of its result.

use std::rc::Rc;

use fwit_analysis::experiment::{ExperimentReadError, read_experiment};
use js_sys::{Function, JSON, Promise, Reflect};
use wasm_bindgen::JsValue;

use super::convert::{plan_from_js, to_json_text};
use super::errors::{
    js_error, js_error_from_messages, js_error_from_problems, js_field_error, settle,
};
use super::options::ScriptOptions;
use crate::page::actions::{PageActions, RunEndCallback, RunOptions, to_pair_count};
use crate::page::state::{RunOutcome, RunStartOptions};

pub(super) fn start_run(
    actions: PageActions,
    plan: &JsValue,
    options: &JsValue,
) -> Result<Promise, JsValue> {
    let mut plan = plan_from_js(plan)?;
    let script = ScriptOptions::parse(options)?;
    plan.cluster
        .add_trusted_origins(&script.trusted_origins)
        .map_err(|problems| js_error_from_problems(&problems))?;
    actions.engine.confirm_origins(&script.trusted_origins);
    Ok(promise_of_result_file(&|on_end| {
        let options = RunOptions {
            api_key: script.api_key.clone(),
            engine: RunStartOptions {
                begin_at_ms: script.begin_at_ms,
                ..RunStartOptions::default()
            },
            on_end: Some(on_end),
            allows_other_tabs: script.allows_other_tabs,
        };
        actions.start_run(plan.clone(), options)
    }))
}

pub(super) fn start_experiment(
    actions: PageActions,
    experiment: &JsValue,
    options: &JsValue,
) -> Result<Promise, JsValue> {
    let json = to_json_text(experiment)?;
    let (_, experiment) = read_experiment(json.as_bytes()).map_err(|error| match error {
        ExperimentReadError::Invalid(problems) => js_error_from_problems(&problems),
        other => js_error(other.to_string()),
    })?;
    let script = ScriptOptions::parse(options)?;
    actions.engine.confirm_origins(&script.trusted_origins);
    let experiment = experiment
        .with_trusted_origins(&script.trusted_origins)
        .map_err(|problems| js_error_from_problems(&problems))?;
    Ok(promise_of_result_file(&|on_end| {
        let options = RunOptions {
            on_end: Some(on_end),
            allows_other_tabs: script.allows_other_tabs,
            ..RunOptions::with_key(script.api_key.clone())
        };
        actions.start_experiment(&experiment, options)
    }))
}

/// Adds pairs to an experiment. `options` is their number, or an object with `pairs` and `apiKey`.
/// Without pairs, runs the missing pairs of the experiment.
pub(super) fn extend_experiment(
    actions: PageActions,
    id: &JsValue,
    options: &JsValue,
) -> Result<Promise, JsValue> {
    let get = |name: &str| Reflect::get(options, &name.into()).unwrap_or_default();
    let pairs = options.as_f64().or_else(|| get("pairs").as_f64()).unwrap_or(0.0);
    let key = if options.is_object() { get("apiKey").as_string() } else { None };
    let allows_other_tabs = options.is_object() && get("beside").is_truthy();
    let id = id.as_string().ok_or_else(|| js_error("Give the id of an experiment.".into()))?;
    let pairs = to_pair_count(pairs)
        .ok_or_else(|| js_field_error("pairs", "must be a whole number, 0 or more"))?;
    Ok(Promise::new(&mut |resolve, reject| {
        let id = id.clone();
        let reject_start = reject.clone();
        let on_end: RunEndCallback = Rc::new(move |end| settle_promise(end, &resolve, &reject));
        let options = RunOptions {
            on_end: Some(on_end),
            allows_other_tabs,
            ..RunOptions::with_key(key.clone())
        };
        leptos::task::spawn_local(async move {
            if let Err(message) = actions.extend_experiment(&id, pairs, options).await {
                reject_with_message(&reject_start, message);
            }
        });
    }))
}

/// Calls `start` to start a run or experiment. Returns a promise of its file, as an object.
fn promise_of_result_file(start: &dyn Fn(RunEndCallback) -> Result<(), String>) -> Promise {
    Promise::new(&mut |resolve, reject| {
        let reject_start = reject.clone();
        let on_end = Rc::new(move |end| settle_promise(end, &resolve, &reject));
        if let Err(message) = start(on_end) {
            reject_with_message(&reject_start, message);
        }
    })
}

/// Resolves a promise with the run's or experiment's file as an object, or rejects it with the
/// failure.
fn settle_promise(outcome: RunOutcome, resolve: &Function, reject: &Function) {
    let item = outcome.map_err(|failure| js_error_from_messages(&failure.messages));
    settle(item.and_then(|item| JSON::parse(item.file_json())), resolve, reject);
}

fn reject_with_message(reject: &Function, message: String) {
    // The functions of a promise never throw.
    let _ = reject.call1(&JsValue::NULL, &js_error(message));
}
