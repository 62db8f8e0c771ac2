//! The functions of `window.fwit` that report on the run in progress.

use fwit_analysis::live_summary::LiveSummary;
use js_sys::{Array, JSON, Object, Promise, Reflect};
use leptos::prelude::*;
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::future_to_promise;

use super::errors::js_error;
use crate::page::state::{EngineClient, EngineStatus, RunLibrary};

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
