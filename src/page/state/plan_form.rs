//! The state of the plan form.

mod addresses;
mod prefill;
pub mod target_box;

use fwit_page_forms::credentials::Credentials;
use fwit_page_forms::extra_addresses::{self, AddressSearchOutcomes};
use fwit_page_forms::load::LoadDraft;
use fwit_page_forms::node_list::{NodeProbeResults, format_node_list};
use fwit_page_forms::target::{ProtocolChoice, is_local_cluster};
use fwit_plan::json;
use fwit_plan::plan::{Plan, PlanDraft, preset_plan, serialization};
use fwit_plan::protocol::CUSTOM_PROTOCOL;
use fwit_view_model::page::plan_form::{
    apply_preset, edit_draft_updating_name, is_loopback_host, select_protocol,
    sort_problems_in_form_order, use_own_cluster,
};
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_view_model::run::browser_limit::with_default_browser_load;
use leptos::prelude::*;

use self::target_box::{StoredBox, TargetBox};
use super::engine::EngineClient;
use super::form_validation::FormValidation;
use super::navigation::navigate_to;
use crate::browser::{document, native_engine, prefs};

/// The keys of what survives a reload in the session storage. The local storage has the plan and
/// the box of the last start.
const DRAFT_KEY: &str = "draft";
const LOAD_KEY: &str = "load";
const BOX_KEY: &str = "box";
const PLAN_KEY: &str = "plan";

#[derive(Clone, Copy)]
pub struct PlanFormState {
    /// The fields as typed.
    pub draft: RwSignal<PlanDraft>,
    pub load: RwSignal<LoadDraft>,
    pub target: TargetBox,
    /// What is known about the nodes' extra addresses beyond the draft.
    pub address_cache: RwSignal<AddressSearchOutcomes>,
    /// The nodes' responses to status probes.
    pub node_statuses: RwSignal<NodeProbeResults>,
    /// The API key. It is stored only here.
    pub credentials: RwSignal<Credentials>,
    /// All problems of the draft.
    pub validation: FormValidation,
    /// Whether the user has finished or linked the addresses, or pressed a button that uses them.
    /// Until then, the page contacts no node.
    pub may_probe: RwSignal<bool>,
    /// The URL of the node that the demo slows down.
    pub slow_demo_node: RwSignal<Option<String>>,
    pub(super) engine: StoredValue<EngineClient>,
    /// The draft from before a simulated cluster replaced it.
    own_cluster: StoredValue<Option<PlanDraft>>,
    /// The settings in the address that `fwit demo --native` has printed.
    own_link: StoredValue<Option<Route>>,
}

/// The form of a first visit.
fn default_draft() -> PlanDraft {
    let has_native_engine = native_engine::stored_token().is_some();
    // A link that fills in the form keeps the load that it has always meant.
    let is_linked = matches!(Route::parse(&document::location_hash()), Route::Plan(prefill) if !prefill.is_empty() && !prefill.has_light_load);
    let Some(plan) = preset_plan("quick") else { return PlanDraft::default() };
    let plan = if is_linked || has_native_engine { plan } else { with_default_browser_load(plan) };
    let mut draft = PlanDraft::from_plan(&Plan { cleanup: true, ..plan });
    draft.send_sticky_clients_to_leader();
    // Visitors of a hosted page have no local cluster.
    let is_hosted = !is_loopback_host(&document::page_host_and_port())
        || document::meta_content("fwit-runs").is_some();
    edit_draft_updating_name(&mut draft, |draft| {
        if is_hosted && !is_linked && !has_native_engine {
            draft.nodes.clear();
            select_protocol(draft, CUSTOM_PROTOCOL);
        }
    });
    draft
}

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
                url_has_token.then(|| Route::parse(&document::location_hash())),
            ),
        }
    }

    /// Returns from a simulated cluster to the user's own.
    pub(super) fn restore_own_cluster(self) {
        let mut draft = self.draft.get_untracked();
        if !draft.is_simulated() {
            return;
        }
        if let Some(Some(own)) = self.own_cluster.try_update_value(Option::take) {
            return self.replace_draft(own);
        }
        use_own_cluster(&mut draft);
        self.replace_draft(draft);
        self.show_nodes_in_box();
    }

    pub fn edit_draft(self, change: impl FnOnce(&mut PlanDraft)) {
        self.draft.update(|draft| edit_draft_updating_name(draft, change));
    }

    /// For the user's changes of extra addresses and trusted origins, which may get the API key.
    pub fn edit_addresses(self, change: impl FnOnce(&mut PlanDraft)) {
        let before = self.draft.get_untracked();
        self.edit_draft(change);
        self.credentials.write().follow_edit(&before, &self.draft.read_untracked());
    }

    /// Fills the form with a plan, without adding extra addresses to it.
    pub fn fill_from_plan(self, plan: &Plan) {
        let before = self.draft.get_untracked();
        let draft = PlanDraft::from_plan(plan);
        let fits_box = (&before.nodes, &before.protocol, &before.custom)
            == (&draft.nodes, &draft.protocol, &draft.custom)
            && self.target.status.get_untracked() == super::BoxStatus::Applied;
        // A plan from a file may name nodes that this user does not want to contact.
        self.may_probe.set(false);
        self.load.set(LoadDraft::default());
        self.own_cluster.set_value(None);
        self.address_cache
            .update(|cache| extra_addresses::mark_chosen_by_user(cache, &plan.cluster.nodes));
        self.replace_draft(draft);
        if !fits_box {
            self.show_nodes_in_box();
        }
    }

    /// Fills the form with a plan, and navigates to the form.
    pub fn open_with_plan(self, plan: &Plan) {
        self.fill_from_plan(plan);
        navigate_to(&Route::Plan(PlanPrefill::default()));
    }

    /// Fills the form with a preset, and keeps the nodes. That of a simulated cluster has its own.
    pub fn apply_preset(self, preset_name: &str) {
        let before = self.draft.get_untracked();
        let Some(draft) = apply_preset(&before, preset_name) else { return };
        if draft.is_simulated() && !before.is_simulated() {
            self.own_cluster.set_value(Some(before));
        }
        self.replace_draft(draft);
    }

    /// Adds origins to the draft's trusted origins.
    pub fn add_trusted_origins(self, origins: &[String]) {
        self.edit_addresses(|d| {
            for origin in origins {
                if !d.trusted_origins.split_whitespace().any(|known| known == origin) {
                    d.trusted_origins = format!("{}\n{origin}", d.trusted_origins).trim().into();
                }
            }
        });
    }

    /// The plan, if it is valid and a browser sends it. Tracks it.
    pub fn browser_plan(self) -> Option<Plan> {
        self.draft.with(|draft| draft.native.is_none().then(|| draft.to_plan().ok())?)
    }

    /// Tracks the choice of the engine.
    pub fn is_native(self) -> bool {
        self.draft.read().native.is_some()
    }

    /// The API key, if it was entered for the form's nodes.
    pub fn entered_api_key(self) -> Option<String> {
        self.credentials
            .read_untracked()
            .key_for(std::slice::from_ref(&self.draft.read_untracked()))
    }

    /// Saves a plan for the next visit.
    pub fn save_as_last_plan(self, plan: &Plan) {
        let draft = self.draft.read_untracked();
        let fits_box = draft.to_plan().is_ok_and(|own| own.cluster == plan.cluster);
        let stored_box = fits_box.then(|| untrack(|| self.target.to_stored_json()));
        prefs::set_preference(PLAN_KEY, Some(&serialization::plan_to_json(plan)));
        prefs::set_preference(BOX_KEY, stored_box.as_deref());
    }

    pub(super) fn replace_draft(self, mut draft: PlanDraft) {
        draft.native = self.draft.read_untracked().native.clone();
        self.validation.reset();
        self.draft.set(draft);
    }

    pub fn remove_nodes_by_name(self, names: &[String]) {
        self.edit_draft(|draft| draft.nodes.retain(|node| !names.contains(&node.name)));
        self.show_nodes_in_box();
    }
}

impl From<PlanFormState> for FormValidation {
    fn from(form: PlanFormState) -> FormValidation {
        form.validation
    }
}
