//! `window.fwit.calibrate`, which measures how fast the browser is.

use fwit_analysis::run::view::BrowserCalibration;
use fwit_plan::plan::PlanDraft;
use js_sys::{JSON, Promise};
use leptos::prelude::*;
use wasm_bindgen::JsValue;

use super::convert::plan_from_js;
use super::errors::{js_error, js_error_from_problems, settle};
use crate::page::state::{EngineClient, PlanFormState};

/// Measures how fast this browser is. Without a plan, uses the one in the plan form.
pub(super) fn calibrate_browser(
    engine: EngineClient,
    plan_form: PlanFormState,
    plan: &JsValue,
) -> Promise {
    let parsed = if plan.is_undefined() || plan.is_null() {
        plan_form.draft.with_untracked(PlanDraft::to_plan).map_err(|p| js_error_from_problems(&p))
    } else {
        plan_from_js(plan)
    };
    let plan = match parsed {
        Ok(plan) => plan,
        Err(error) => return Promise::reject(&error),
    };
    Promise::new(&mut move |resolve, reject| {
        let on_done = move |result: Result<BrowserCalibration, String>| {
            let json = result.map(|calibration| fwit_plan::json::to_compact_string(&calibration));
            settle(json.map_err(js_error).and_then(|json| JSON::parse(&json)), &resolve, &reject);
        };
        engine.calibrate(&plan, Box::new(on_done));
    })
}
