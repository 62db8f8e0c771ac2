//! The state of the plan form.

mod addresses;
mod default_draft;
mod prefill;
mod storage;
pub mod target_box;

use fwit_page_forms::credentials::Credentials;
use fwit_page_forms::extra_addresses::{self, AddressSearchOutcomes};
use fwit_page_forms::load::LoadDraft;
use fwit_page_forms::node_list::NodeProbeResults;
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_view_model::page::plan_form::{apply_preset, edit_draft_updating_name, use_own_cluster};
use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

use self::target_box::TargetBox;
use super::engine::EngineClient;
use super::form_validation::FormValidation;
use super::navigation::navigate_to;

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

impl PlanFormState {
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
