//! The functions of `window.fwit` that start a run or an experiment, and follow its progress.

use std::rc::Rc;

use fwit_analysis::experiment::{ExperimentReadError, read_experiment};
use fwit_analysis::live_summary::LiveSummary;
use js_sys::{Array, Function, JSON, Object, Promise, Reflect};
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::future_to_promise;

use super::convert::{
    js_error, js_error_from_messages, js_error_from_problems, js_field_error, plan_from_js, settle,
    to_json_text,
};
use super::options::ScriptOptions;
use crate::page::actions::{PageActions, RunEndCallback, RunOptions};
use crate::page::state::{EngineClient, EngineStatus, RunLibrary, RunOutcome, RunStartOptions};

/// Far more pairs than an experiment may have. Smaller numbers convert to `u32` exactly.
const PAIRS_LIMIT: f64 = 1e6;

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
    if pairs.fract() != 0.0 || !(0.0..PAIRS_LIMIT).contains(&pairs) {
        return Err(js_field_error("pairs", "must be a whole number, 0 or more"));
    }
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
            if let Err(message) = actions.extend_experiment(&id, pairs as u32, options).await {
                let _ = reject_start.call1(&JsValue::NULL, &js_error(message));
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
            let _ = reject_start.call1(&JsValue::NULL, &js_error(message));
        }
    })
}

/// Resolves a promise with the run's or experiment's file as an object, or rejects it with the
/// failure.
fn settle_promise(outcome: RunOutcome, resolve: &Function, reject: &Function) {
    let item = outcome.map_err(|failure| js_error_from_messages(&failure.messages));
    settle(item.and_then(|item| JSON::parse(item.file_json())), resolve, reject);
}

/// Returns the current run's live metrics as an object, or null if no run is in progress.
pub(super) fn live_summary_to_js(engine: EngineClient) -> Result<JsValue, JsValue> {
    if !engine.status.with_untracked(EngineStatus::is_busy) {
        return Ok(JsValue::NULL);
    }
    let period = engine.experiment.with_untracked(|e| e.as_ref().and_then(|e| e.progress.clone()));
    let summary = engine
        .live
        .with_untracked(|live| LiveSummary::from_snapshot(engine.run_id(), live, period));
    JSON::parse(&fwit_plan::json::to_compact_string(&summary))
}

/// Returns a promise of the current run's checkpoint: its head, and its parts after the first
/// `parts_to_skip`. Resolves to null if there is no checkpoint.
pub(super) fn load_checkpoint(
    engine: EngineClient,
    library: RunLibrary,
    parts_to_skip: &JsValue,
) -> Promise {
    let parts_to_skip = parts_to_skip.as_f64().unwrap_or(0.0) as u32;
    future_to_promise(async move {
        let checkpoint = library.load_checkpoint(&engine.run_id(), parts_to_skip).await;
        let Some(checkpoint) = checkpoint.map_err(js_error)? else {
            return Ok(JsValue::NULL);
        };
        let object = Object::new();
        let parts: Array = checkpoint.parts.iter().map(|part| JsValue::from_str(part)).collect();
        Reflect::set(&object, &"head".into(), &checkpoint.head.as_str().into())?;
        Reflect::set(&object, &"parts".into(), &parts)?;
        Ok(object.into())
    })
}
