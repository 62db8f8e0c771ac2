//! The form of a first visit.

use fwit_plan::plan::{Plan, PlanDraft, preset_plan};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_view_model::page::plan_form::{edit_draft_updating_name, select_protocol};
use fwit_view_model::page::route::Route;
use fwit_view_model::run::browser::with_default_browser_load;

use crate::browser::{document, location, native_token};

pub(super) fn default_draft() -> PlanDraft {
    let has_native_engine = native_token::stored_token().is_some();
    // A link that fills in the form keeps the load that it has always meant.
    let is_linked = match Route::parse(&location::location_hash()) {
        Route::Plan(prefill) => !prefill.is_empty() && !prefill.has_light_load,
        _ => false,
    };
    let Some(plan) = preset_plan("quick") else { return PlanDraft::default() };
    let plan = if is_linked || has_native_engine { plan } else { with_default_browser_load(plan) };
    let mut draft = PlanDraft::from_plan(&Plan { cleanup: true, ..plan });
    draft.send_sticky_clients_to_leader();
    // Visitors of a hosted page have no local cluster.
    let is_hosted = !location::has_loopback_host() || document::published_index_url().is_some();
    edit_draft_updating_name(&mut draft, |draft| {
        if is_hosted && !is_linked && !has_native_engine {
            draft.nodes.clear();
            select_protocol(draft, CUSTOM_PROTOCOL);
        }
    });
    draft
}
