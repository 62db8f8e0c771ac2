//! Carries the form over a reload, and to the next visit.

use fwit_page_forms::load::LoadDraft;
use fwit_page_forms::node_list::format_node_list;
use fwit_page_forms::target::{ProtocolChoice, is_local_cluster};
use fwit_plan::json;
use fwit_plan::plan::{Plan, PlanDraft, serialization};
use fwit_view_model::page::plan_form::sort_problems_in_form_order;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::PlanFormState;
use super::default_draft::default_draft;
use super::target_box::{StoredBox, TargetBox};
use crate::browser::{location, prefs};
use crate::page::state::engine::EngineClient;
use crate::page::state::form_validation::FormValidation;

/// The keys of what survives a reload in the session storage. The local storage has the plan and
/// the box of the last start.
const DRAFT_KEY: &str = "draft";

const LOAD_KEY: &str = "load";

const BOX_KEY: &str = "box";

const PLAN_KEY: &str = "plan";

fn draft_of_last_start() -> Option<PlanDraft> {
    let plan = serialization::parse_plan(&prefs::get_preference(PLAN_KEY)?).ok()?;
    let mut draft = PlanDraft::from_plan(&plan);
    // The plan may be from a file, whose meaning must stay.
    if !plan.needs_sending_to_leader() {
        draft.send_sticky_clients_to_leader();
    }
    Some(draft)
}

/// Without a stored text, the box lists the draft's nodes.
fn restore_box(stored_json: Option<String>, draft: &PlanDraft) -> StoredBox {
    match stored_json.and_then(|json| json::parse_json(json.as_bytes()).ok()) {
        Some(stored) => stored,
        None if draft.nodes.is_empty() => StoredBox::default(),
        None => (format_node_list(&draft.nodes), ProtocolChoice::from_draft(draft)),
    }
}

/// The load from before a reload, or the default one for this draft.
fn restore_load(draft: &PlanDraft) -> LoadDraft {
    let stored =
        prefs::get_session_value(LOAD_KEY).and_then(|json| json::parse_json(json.as_bytes()).ok());
    stored.unwrap_or_else(|| {
        let mut load = LoadDraft::default();
        load.compares_stickiness = is_local_cluster(draft);
        load
    })
}

impl PlanFormState {
    /// Restores the form from before a reload or of the last start, or begins with the default.
    pub fn new(engine: EngineClient, url_has_token: bool) -> PlanFormState {
        let before_reload: Option<PlanDraft> = prefs::get_session_value(DRAFT_KEY)
            .and_then(|json| json::parse_json(json.as_bytes()).ok());
        let box_json = match before_reload {
            Some(_) => prefs::get_session_value(BOX_KEY),
            None => prefs::get_preference(BOX_KEY),
        };
        let mut first = before_reload.or_else(draft_of_last_start).unwrap_or_else(default_draft);
        let target = TargetBox::new(restore_box(box_json, &first));
        let load = RwSignal::new(restore_load(&first));

        let native_faults = move || {
            engine.native.get().filter(|_| engine.sends_natively()).map(|status| status.faults)
        };
        first.native = untrack(native_faults);
        let draft = RwSignal::new(first);
        Effect::new(move |_| draft.write().native = native_faults());
        Effect::new(move |_| {
            prefs::set_session_value(DRAFT_KEY, &draft.with(json::to_compact_string));
            prefs::set_session_value(LOAD_KEY, &load.with(json::to_compact_string));
            prefs::set_session_value(BOX_KEY, &target.to_stored_json());
        });
        let problems = Memo::new(move |_| {
            let mut problems = draft.with(|d| d.to_plan().err().unwrap_or_default());
            sort_problems_in_form_order(&mut problems);
            problems
        });
        PlanFormState {
            draft,
            load,
            target,
            address_cache: RwSignal::default(),
            node_statuses: RwSignal::default(),
            credentials: RwSignal::default(),
            validation: FormValidation::new(problems),
            may_probe: RwSignal::new(false),
            slow_demo_node: RwSignal::new(None),
            engine: StoredValue::new(engine),
            own_cluster: StoredValue::new(None),
            own_link: StoredValue::new(
                url_has_token.then(|| Route::parse(&location::location_hash())),
            ),
        }
    }

    /// Saves a plan for the next visit.
    pub fn save_as_last_plan(self, plan: &Plan) {
        let draft = self.draft.read_untracked();
        let fits_box = draft.to_plan().is_ok_and(|own| own.cluster == plan.cluster);
        let stored_box = fits_box.then(|| untrack(|| self.target.to_stored_json()));
        prefs::set_preference(PLAN_KEY, Some(&serialization::plan_to_json(plan)));
        prefs::set_preference(BOX_KEY, stored_box.as_deref());
    }
}
