//! The functions of `window.fwit` that prepare a run: the calibration, and the search for extra
//! addresses.

use fwit_analysis::run::view::BrowserCalibration;
use fwit_engine::cluster::addresses;
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_plan::plan::PlanDraft;
use js_sys::{JSON, Promise};
use leptos::prelude::*;
use wasm_bindgen::JsValue;

use super::convert::{js_error, js_error_from_problems, plan_from_js, plan_to_js, settle};
use super::options::ScriptOptions;
use crate::page::state::{EngineClient, EngineStatus, PlanFormState};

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

/// Searches for extra addresses of a plan's nodes. Returns a promise of the plan with the addresses
/// that were found.
pub(super) fn find_extra_addresses(
    engine: EngineClient,
    plan: &JsValue,
    options: &JsValue,
) -> Promise {
    let parsed = plan_from_js(plan).and_then(|plan| Ok((plan, ScriptOptions::parse(options)?)));
    let (plan, ScriptOptions { api_key, .. }) = match parsed {
        Ok(parsed) => parsed,
        Err(error) => return Promise::reject(&error),
    };
    if engine.status.with_untracked(EngineStatus::is_busy) {
        let message = "A run is in progress: it would measure the search for addresses as well.";
        return Promise::reject(&js_error(message.into()));
    }
    Promise::new(&mut move |resolve, _| {
        let Some(probe_plan) =
            addresses::address_probe_plan(&plan, |node| node.extra_addresses.is_empty())
                .filter(|_| !engine.runs_natively(&plan))
        else {
            let _ = resolve.call1(&JsValue::NULL, &plan_to_js(&plan));
            return;
        };
        let mut plan = plan.clone();
        let on_done = move |checks: &[NodeConnectionCheck]| {
            for found in addresses::address_search_results(&plan, checks) {
                let node = plan.cluster.nodes.iter_mut().find(|n| n.url == found.url);
                if let (Some(node), Ok(addresses)) = (node, found.extra_addresses) {
                    node.extra_addresses = addresses;
                }
            }
            let _ = resolve.call1(&JsValue::NULL, &plan_to_js(&plan));
        };
        engine.search_extra_addresses(&probe_plan, api_key.clone(), Box::new(on_done));
    })
}
