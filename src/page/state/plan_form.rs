//! The state of the plan form.

use fwit_view_model::page::plan_form::select_protocol;
use fwit_view_model::page::sweep_form::SweepDraft;
use std::sync::atomic::{AtomicU32, Ordering};

use leptos::prelude::*;

use super::engine::EngineClient;
use super::form_validation::FormValidation;
use super::navigation::navigate_to;
use super::notices::NoticeQueue;
use crate::browser::{document, native_engine, prefs};
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_page_forms::extra_addresses::{
    self, AddressSearchOutcome, AddressSearchOutcomes, AddressSearchTrigger,
};
use fwit_page_forms::node_list::{NodeProbeResults, with_nodes_from_text};
use fwit_page_forms::protocol::default_custom_protocol_json;
use fwit_plan::json;
use fwit_plan::plan::{
    BaseUrl, NodeDraft, Plan, PlanDraft, SIM_PRESETS, decode_plan_link, preset_plan, serialization,
};
use fwit_plan::protocol::{CUSTOM_PROTOCOL, SIMULATED_PROTOCOL, built_in_protocol};
use fwit_view_model::page::plan_form::{
    apply_preset, draft_with_nodes, edit_draft_updating_name, is_loopback_host,
    next_unused_node_name, sort_problems_in_form_order, use_own_cluster, use_simulated_cluster,
};
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_view_model::run::browser_limit::with_default_browser_load;

/// The session storage key of the draft, so that it survives a reload.
const DRAFT_STORAGE_KEY: &str = "draft";
const SWEEP_STORAGE_KEY: &str = "sweep";

#[derive(Clone, Copy)]
pub struct PlanFormState {
    /// The fields as typed.
    pub draft: RwSignal<PlanDraft>,
    pub sweep: RwSignal<SweepDraft>,
    /// A key for the row of each node, in the order of the draft's nodes.
    pub row_keys: RwSignal<Vec<u32>>,
    /// What is known about the nodes' extra addresses beyond the draft.
    pub address_cache: RwSignal<AddressSearchOutcomes>,
    /// The nodes' responses to status probes.
    pub node_statuses: RwSignal<NodeProbeResults>,
    /// The API key. It is stored only here.
    pub api_key: RwSignal<String>,
    /// All problems of the draft.
    pub validation: FormValidation,
    /// Whether the user has typed, pasted or linked addresses, or pressed a button that uses them.
    /// Until then, the page contacts no node.
    pub may_probe: RwSignal<bool>,
    pub pasted_text: RwSignal<PastedText>,
    /// The URL of the node that the demo slows down, and its round-trip time, ms.
    pub slow_demo_node: RwSignal<Option<(String, u32)>>,
    /// The draft from before a simulated cluster replaced it.
    own_cluster: StoredValue<Option<PlanDraft>>,
    /// The settings in the address that `fwit demo --native` has printed.
    own_link: StoredValue<Option<Route>>,
}

/// Whether the draft has the requests of the text in the import box. Until then, nothing is sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum PastedText {
    Applied,
    Importing,
    /// The text has an error, or the user has yet to choose its operations.
    NeedsUser,
}

/// Returns a unique key for a node's row.
fn next_row_key() -> u32 {
    static NEXT_ROW_KEY: AtomicU32 = AtomicU32::new(0);
    NEXT_ROW_KEY.fetch_add(1, Ordering::Relaxed)
}

impl PlanFormState {
    /// Restores the draft from before a reload, or the last used plan, or starts with a default.
    pub fn new(engine: EngineClient, url_has_token: bool) -> PlanFormState {
        let before = prefs::get_session_value(DRAFT_STORAGE_KEY)
            .and_then(|json| json::parse_json(json.as_bytes()).ok());
        let last =
            prefs::get_preference("plan").and_then(|json| serialization::parse_plan(&json).ok());
        // Visitors of a hosted page have no cluster yet.
        let simulates = last.is_none()
            && native_engine::stored_token().is_none()
            && (!is_loopback_host(&document::page_host_and_port())
                || document::meta_content("fwit-runs").is_some());
        // A link that fills in the form keeps the load that it has always meant.
        let is_linked = matches!(Route::parse(&document::location_hash()), Route::Plan(prefill) if !prefill.is_empty() && !prefill.has_light_load);
        let is_light = !is_linked && native_engine::stored_token().is_none();
        let plan = last.or_else(|| {
            let plan = Plan { cleanup: true, ..preset_plan("quick")? };
            Some(if is_light { with_default_browser_load(plan) } else { plan })
        });
        let mut first = before.unwrap_or_else(|| {
            let mut first = plan.as_ref().map(PlanDraft::from_plan).unwrap_or_default();
            // Replaces the name of a preset by one that describes the plan.
            edit_draft_updating_name(&mut first, |_| {});
            if simulates {
                use_simulated_cluster(&mut first, SIM_PRESETS[0].name);
            }
            first
        });
        let native_faults = move || {
            engine.native.get().filter(|_| engine.sends_natively()).map(|status| status.faults)
        };
        first.native = untrack(native_faults);
        let draft = RwSignal::new(first);
        Effect::new(move |_| draft.write().native = native_faults());
        Effect::new(move |_| {
            prefs::set_session_value(DRAFT_STORAGE_KEY, &draft.with(json::to_compact_string));
        });
        let sweep = RwSignal::new(
            prefs::get_session_value(SWEEP_STORAGE_KEY)
                .and_then(|json| json::parse_json(json.as_bytes()).ok())
                .unwrap_or_default(),
        );
        Effect::new(move |_| {
            prefs::set_session_value(
                SWEEP_STORAGE_KEY,
                &sweep.with(json::to_compact_string::<SweepDraft>),
            );
        });
        let rows = draft.with_untracked(|d| d.nodes.iter().map(|_| next_row_key()).collect());
        let problems = Memo::new(move |_| {
            let mut problems = draft.with(|d| d.to_plan().err().unwrap_or_default());
            sort_problems_in_form_order(&mut problems);
            problems
        });
        PlanFormState {
            draft,
            sweep,
            row_keys: RwSignal::new(rows),
            address_cache: RwSignal::new(AddressSearchOutcomes::new()),
            node_statuses: RwSignal::new(NodeProbeResults::default()),
            api_key: RwSignal::new(String::new()),
            validation: FormValidation::new("f", problems),
            may_probe: RwSignal::new(false),
            pasted_text: RwSignal::new(PastedText::Applied),
            slow_demo_node: RwSignal::new(None),
            own_cluster: StoredValue::new(None),
            own_link: StoredValue::new(
                url_has_token.then(|| Route::parse(&document::location_hash())),
            ),
        }
    }

    /// Fills the form with the whole plan of a simulated cluster.
    pub fn apply_simulation_preset(self, preset_name: &str, notices: NoticeQueue) {
        let before = self.draft.get_untracked();
        if !before.is_simulated() {
            self.own_cluster.set_value(Some(before.clone()));
        }
        self.apply_preset(preset_name);
        let undo = Callback::new(move |()| self.replace_draft_and_reset_rows(before.clone()));
        notices.show_success_with_undo(format!("The form has the plan “{preset_name}” now."), undo);
    }

    /// Returns to the user's own cluster.
    pub fn restore_own_cluster(self) {
        if let Some(Some(draft)) = self.own_cluster.try_update_value(Option::take) {
            return self.replace_draft_and_reset_rows(draft);
        }
        let mut draft = self.draft.get_untracked();
        use_own_cluster(&mut draft);
        self.replace_draft_and_reset_rows(draft);
    }

    /// Switches between a cluster with a built-in protocol and the user's own HTTP API.
    pub fn select_own_target(self, is_http_api: bool) {
        if self.draft.with_untracked(PlanDraft::is_simulated) {
            self.restore_own_cluster();
        }
        if self.draft.with_untracked(|d| d.protocol == CUSTOM_PROTOCOL) != is_http_api {
            self.select_protocol(if is_http_api { CUSTOM_PROTOCOL } else { "insi" });
        }
    }

    /// Selects the protocol, and adapts the mix to it.
    pub fn select_protocol(self, protocol: &str) {
        // Results obtained with another protocol are not valid for this one.
        self.address_cache.update(AddressSearchOutcomes::clear);
        self.edit_draft(|d| {
            if protocol == CUSTOM_PROTOCOL && d.custom.trim().is_empty() {
                d.custom = default_custom_protocol_json();
            }
            select_protocol(d, protocol);
        });
    }

    pub fn edit_draft(self, change: impl FnOnce(&mut PlanDraft)) {
        self.draft.update(|draft| edit_draft_updating_name(draft, change));
    }

    /// Fills the form with a plan, without adding extra addresses to it.
    pub fn fill_from_plan(self, plan: &Plan) {
        // A plan from a file may name nodes that this user does not want to contact.
        self.may_probe.set(false);
        self.sweep.set(SweepDraft::default());
        self.address_cache
            .update(|cache| extra_addresses::mark_chosen_by_user(cache, &plan.cluster.nodes));
        self.replace_draft_and_reset_rows(PlanDraft::from_plan(plan));
    }

    /// Fills the form with a plan, and navigates to the form.
    pub fn open_with_plan(self, plan: &Plan) {
        self.fill_from_plan(plan);
        navigate_to(&Route::Plan(PlanPrefill::default()));
    }

    /// Fills the form with a changed copy of its own draft.
    pub fn apply_edited_draft(self, draft: PlanDraft) {
        self.replace_draft_and_reset_rows(draft);
    }

    /// Fills the form with a preset, and keeps the nodes.
    pub fn apply_preset(self, preset_name: &str) {
        if let Some(draft) = self.draft.with_untracked(|d| apply_preset(d, preset_name)) {
            self.replace_draft_and_reset_rows(draft);
        }
    }

    /// Fills the form with the settings in the URL, and removes them from the URL.
    pub fn apply_url_prefill(self, prefill: &PlanPrefill, notices: NoticeQueue) {
        if prefill.is_empty() {
            return;
        }

        if let Some(link) = &prefill.plan {
            match decode_plan_link(link) {
                Ok(plan) => self.fill_from_plan(&plan),
                Err(problems) => {
                    problems
                        .iter()
                        .for_each(|p| notices.show_error(format!("The plan in the link: {p}")));
                }
            }
        }
        if let Some(name) = &prefill.preset {
            if preset_plan(name).is_some() {
                self.apply_preset(name);
            } else {
                notices.show_error(format!("The link names an unknown preset: “{name}”."));
            }
        }
        self.slow_demo_node
            .set(prefill.nodes.first().map(|(_, url)| url.clone()).zip(prefill.demo_rtt_ms));
        prefill.node_problems().into_iter().for_each(|problem| notices.show_error(problem));
        if !prefill.nodes.is_empty() && !prefill.has_too_many_nodes() {
            if self.draft.with_untracked(PlanDraft::is_simulated) {
                self.restore_own_cluster();
            }
            self.address_cache.update(AddressSearchOutcomes::clear);
            let mut draft = draft_with_nodes(self.draft.get_untracked(), &prefill.nodes);
            for (index, node) in draft.nodes.iter_mut().enumerate() {
                node.raft = prefill
                    .raft
                    .as_ref()
                    .and_then(|list| list.split(',').nth(index))
                    .map(Into::into);
                if let Some(addresses) = prefill.addresses_with_extra_ports(index) {
                    let lines: Vec<String> = addresses.iter().map(ToString::to_string).collect();
                    node.extra_addresses = lines.join("\n");
                }
            }
            self.replace_draft_and_reset_rows(draft);
        }
        if let Some(name) = &prefill.protocol {
            if built_in_protocol(name).is_some_and(|d| d.name() != SIMULATED_PROTOCOL) {
                self.select_protocol(name);
            } else {
                notices.show_error(format!(
                    "The link names an unknown protocol: “{name}”. Choose one under “Protocol”."
                ));
            }
        }
        if let Ok(plan) = self.draft.with_untracked(PlanDraft::to_plan) {
            self.save_as_last_plan(&plan);
        }
        // CORS does not restrict the native engine, so a stranger's link must not make it send anything.
        if native_engine::stored_token().is_some() {
            self.may_probe.set(self.own_link.get_value() == Some(Route::Plan(prefill.clone())));
        } else if prefill.plan.is_some() || !prefill.nodes.is_empty() {
            self.may_probe.set(true);
        }
        document::replace_hash("#/");
    }

    /// Adds origins to the draft's trusted origins.
    pub fn add_trusted_origins(self, origins: &[String]) {
        self.edit_draft(|d| {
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

    /// Returns the plan to use in a search for extra addresses, and tracks it; `None` if no search
    /// is necessary.
    pub fn plan_for_address_search(self, trigger: AddressSearchTrigger) -> Option<Plan> {
        let plan = self.browser_plan()?;
        self.address_cache
            .with(|cache| extra_addresses::probe_plan_for_eligible_nodes(&plan, cache, trigger))
    }

    /// Adds the results of a search for extra addresses.
    pub fn add_found_addresses(
        self,
        trigger: AddressSearchTrigger,
        checks: &[NodeConnectionCheck],
    ) {
        self.update_extra_addresses(|draft, cache| {
            extra_addresses::apply_search_results(draft, cache, trigger, checks);
        });
    }

    /// Adapts the number of extra addresses that the page found to what the plan needs now.
    pub fn fit_extra_addresses_to_plan(self) {
        self.update_extra_addresses(|draft, cache| {
            extra_addresses::adjust_found_address_count(draft, cache);
        });
    }

    pub fn remove_extra_addresses(self) {
        self.update_extra_addresses(extra_addresses::remove_extra_addresses);
    }

    /// Records that the user has edited this node's extra addresses.
    pub fn mark_addresses_user_edited(self, node_url: &str) {
        if let Ok(url) = BaseUrl::parse(node_url) {
            self.address_cache.update(|cache| {
                cache.insert(url, AddressSearchOutcome::ChosenByUser);
            });
        }
    }

    /// Applies `change` to the draft and the address cache. Writes only the signals whose values
    /// changed.
    fn update_extra_addresses(
        self,
        change: impl FnOnce(&mut PlanDraft, &mut AddressSearchOutcomes),
    ) {
        let mut draft = self.draft.get_untracked();
        let mut cache = self.address_cache.get_untracked();
        change(&mut draft, &mut cache);
        if self.draft.with_untracked(|d| *d != draft) {
            self.draft.set(draft);
        }
        if self.address_cache.with_untracked(|b| *b != cache) {
            self.address_cache.set(cache);
        }
    }

    /// Returns the API key, or `None` if the field is blank.
    pub fn entered_api_key(self) -> Option<String> {
        Some(self.api_key.get_untracked()).filter(|key| !key.trim().is_empty())
    }

    /// Saves a plan for the next visit.
    pub fn save_as_last_plan(self, plan: &Plan) {
        prefs::set_preference("plan", Some(&serialization::plan_to_json(plan)));
    }

    fn replace_draft_and_reset_rows(self, mut draft: PlanDraft) {
        draft.native = self.draft.read_untracked().native.clone();
        let rows = draft.nodes.iter().map(|_| next_row_key()).collect();
        self.validation.reset();
        self.draft.set(draft);
        self.row_keys.set(rows);
    }

    pub fn add_node(self) {
        self.edit_draft(|d| {
            let name = next_unused_node_name(d);
            d.nodes.push(NodeDraft { name, ..NodeDraft::default() });
        });
        self.row_keys.update(|rows| rows.push(next_row_key()));
    }

    /// Replaces the nodes with the addresses in text that the user typed or pasted.
    pub fn set_nodes_from_text(self, text: &str) {
        self.may_probe.set(true);
        let before = self.draft.get_untracked();
        let mut draft = before.clone();
        edit_draft_updating_name(&mut draft, |draft| {
            *draft = with_nodes_from_text(std::mem::take(draft), text);
        });
        if draft.nodes != before.nodes {
            let count = draft.nodes.len();
            self.replace_draft_and_reset_rows(draft);
            (0..count)
                .for_each(|i| self.validation.mark_touched(&format!("cluster.nodes.{i}.url")));
        }
    }

    /// Removes the nodes with these names.
    pub fn remove_nodes_by_name(self, names: &[String]) {
        let mut draft = self.draft.get_untracked();
        draft.nodes.retain(|node| !names.contains(&node.name));
        self.replace_draft_and_reset_rows(draft);
    }

    /// Removes the node of a row.
    pub fn remove_node(self, row_key: u32) {
        let Some(i) = self.node_index(row_key) else { return };
        self.edit_draft(|d| {
            if i < d.nodes.len() {
                d.nodes.remove(i);
            }
        });
        self.validation.clear_touched();
        self.row_keys.update(|rows| rows.retain(|r| *r != row_key));
    }

    /// Returns the index in the draft of a row's node.
    pub fn node_index(self, row_key: u32) -> Option<usize> {
        self.row_keys.with(|rows| rows.iter().position(|r| *r == row_key))
    }

    /// Scrolls to a field and focuses it.
    pub fn focus_field(self, field: &str) {
        document::reveal_and_focus(&self.validation.field_dom_id(field));
    }
}

impl From<PlanFormState> for FormValidation {
    fn from(form: PlanFormState) -> FormValidation {
        form.validation
    }
}
