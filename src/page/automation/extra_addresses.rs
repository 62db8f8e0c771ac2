//! `window.fwit.findLanes`, which searches for extra addresses of the nodes.

use fwit_engine::cluster::addresses;
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use js_sys::Promise;
use leptos::prelude::*;
use wasm_bindgen::JsValue;

use super::convert::{plan_from_js, plan_to_js};
use super::errors::{js_error, settle};
use super::options::ScriptOptions;
use crate::page::state::{EngineClient, EngineStatus};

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
    Promise::new(&mut move |resolve, reject| {
        let Some(probe_plan) =
            addresses::address_probe_plan(&plan, |node| node.extra_addresses.is_empty())
                .filter(|_| !engine.runs_natively(&plan))
        else {
            settle(Ok(plan_to_js(&plan)), &resolve, &reject);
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
            settle(Ok(plan_to_js(&plan)), &resolve, &reject);
        };
        engine.search_extra_addresses(&probe_plan, api_key.clone(), Box::new(on_done));
    })
}
