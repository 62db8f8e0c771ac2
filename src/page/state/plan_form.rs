//! The state of the plan form.

mod contents;

use std::sync::Arc;

use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_page_forms::credentials::{Credentials, SingleUser, cookies_for};
use fwit_page_forms::extra_addresses::{
    self, AddressSearchOutcome, AddressSearchOutcomes, AddressSearchTrigger,
};
use fwit_page_forms::form_test::FormTest;
use fwit_page_forms::list_edits::set_in_order;
use fwit_page_forms::load::LoadDraft;
use fwit_page_forms::node_list::{NodeProbeResults, format_node_list};
use fwit_page_forms::routings::ComparedRoutings;
use fwit_page_forms::target::{
    AppliedText, DEFAULT_PROTOCOL, EnteredSecrets, ProtocolChoice, Target, has_requests,
    is_document, is_local_cluster,
};
use fwit_page_forms::undo::UndoHistory;
use fwit_plan::json;
use fwit_plan::plan::{
    BaseUrl, NodeEntry, Plan, PlanDraft, decode_plan_link, demonstrate_stickiness, preset_plan,
    serialization,
};
use fwit_plan::protocol::{CUSTOM_PROTOCOL, MAX_OPERATIONS, SIMULATED_PROTOCOL, built_in_protocol};
use fwit_plan::secret::SECRET_MASK;
use fwit_request_import::OperationChoice;
use fwit_view_model::page::plan_form::{
    apply_preset, name_unnamed_nodes, select_protocol, sort_problems_in_form_order,
    use_local_cluster,
};
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_view_model::run::browser::with_default_browser_load;
use fwit_worker_protocol::{ApplyText, ListOperations, TextPurpose, WriteYaml};
use leptos::prelude::*;

use self::contents::FormContents;
use super::NoticeQueue;
use super::engine::EngineClient;
use super::form_validation::FormValidation;
use super::navigation::navigate_to;
use crate::browser::click_guard::after_click;
use crate::browser::run_id::new_run_id;
use crate::browser::{document, location, native_socket, prefs};

pub use self::contents::RowText;

/// The keys of what survives a reload in the session storage. The local storage has the plan, the
/// test and the box of the last start.
const DRAFT_KEY: &str = "draft";

const LOAD_KEY: &str = "load";

const BOX_KEY: &str = "box";

const TEST_KEY: &str = "test";

const UNAPPLIED_KEY: &str = "unapplied";

const HISTORY_KEY: &str = "undo";

const PLAN_KEY: &str = "plan";

/// The path under which the box shows problems.
pub const BOX_FIELD: &str = "cluster.nodes";

/// What Undo calls the YAML editor, in the place of a field's path.
const YAML_FIELD: &str = "yaml";

#[derive(Clone, Copy)]
pub struct PlanFormState {
    /// The fields as typed.
    pub draft: RwSignal<PlanDraft>,
    pub load: RwSignal<LoadDraft>,
    pub target: TargetBox,
    pub history: RwSignal<UndoHistory<FormContents>>,
    /// The one that the form has last started or opened. `None` if the next start begins a new one.
    test: RwSignal<Option<FormTest>>,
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
    engine: StoredValue<EngineClient>,
    /// The draft from before a simulated cluster replaced it.
    own_cluster: StoredValue<Option<PlanDraft>>,
    /// The settings in the address that `fwit demo --native` has printed.
    own_link: StoredValue<Option<Route>>,
}

impl PlanFormState {
    /// Returns from a simulated cluster to the user's own.
    fn restore_own_cluster(self) {
        let mut draft = self.draft.get_untracked();
        if !draft.is_simulated() {
            return;
        }
        if let Some(Some(own)) = self.own_cluster.try_update_value(Option::take) {
            return self.replace_draft(own);
        }
        use_local_cluster(&mut draft);
        self.replace_draft(draft);
        self.show_nodes_in_box();
    }

    /// One step of Undo, which calls it `action`, unless it changes nothing.
    pub fn edit<T>(
        self,
        action: &str,
        change: impl FnOnce(&mut PlanDraft, &mut LoadDraft) -> T,
    ) -> T {
        self.edit_in_step(action, None, change)
    }

    /// Called after every key. All changes until the user leaves the field are one step of Undo.
    pub fn type_in_field(self, path: &str, change: impl FnOnce(&mut PlanDraft, &mut LoadDraft)) {
        self.edit_in_step("the typing", Some(path), change);
    }

    pub fn type_field_text(self, path: &str, text: String) {
        let before = self.draft.get_untracked();
        self.type_in_field(path, |draft, _| draft.set_field_text(path, text));
        if path.starts_with("cluster.") {
            self.allow_key_at_new_addresses(&before);
        }
    }

    /// The box and the YAML editor end their steps themselves, once their text is read.
    pub fn leave_field(self) {
        let is_open = |field: &str| ![BOX_FIELD, YAML_FIELD].contains(&field);
        if self.history.read_untracked().open_field().is_some_and(is_open) {
            self.history.write_untracked().end_step();
        }
    }

    fn edit_in_step<T>(
        self,
        action: &str,
        field: Option<&str>,
        change: impl FnOnce(&mut PlanDraft, &mut LoadDraft) -> T,
    ) -> T {
        let (mut draft, mut load) = (self.draft.get_untracked(), self.load.get_untracked());
        let result = change(&mut draft, &mut load);
        if draft != *self.draft.read_untracked() || load != *self.load.read_untracked() {
            self.begin_step(action, field);
            self.draft.set(draft);
            self.load.set(load);
        }
        result
    }

    /// For the user's changes of extra addresses and trusted origins, which may get the API key.
    pub fn edit_addresses(self, change: impl FnOnce(&mut PlanDraft)) {
        let before = self.draft.get_untracked();
        self.edit("the new addresses", |draft, _| change(draft));
        self.allow_key_at_new_addresses(&before);
    }

    fn allow_key_at_new_addresses(self, before: &PlanDraft) {
        self.credentials.write().follow_edit(before, &self.draft.read_untracked());
    }

    /// Fills the form with a plan, without adding extra addresses to it. Without a `test_id`, it begins
    /// a new test.
    pub fn fill_from_plan(self, plan: &Plan, test_id: Option<String>) {
        self.remember_for_undo(if test_id.is_some() { "Edit" } else { "opening the plan" });
        let before = self.draft.get_untracked();
        let draft = PlanDraft::from_plan(plan);
        match test_id {
            Some(id) => self.test.set(Some(FormTest::new(id, plan))),
            None => self.end_test_unless_same_plan(&draft),
        }
        let fits_box = before.file().cluster == draft.file().cluster
            && self.target.status.get_untracked() == BoxStatus::Applied;
        // A plan from a file may name nodes that this user does not want to contact.
        self.may_probe.set(false);
        self.load.set(LoadDraft::default());
        self.own_cluster.set_value(None);
        self.target.yaml.set(None);
        self.address_cache
            .update(|cache| extra_addresses::mark_chosen_by_user(cache, &plan.cluster.nodes));
        self.replace_draft(draft);
        if !fits_box {
            self.show_nodes_in_box();
        }
    }

    /// A bookmarked link opens the same plan again and again.
    fn end_test_unless_same_plan(self, opened: &PlanDraft) {
        let (own, mut opened) = (self.draft.get_untracked(), opened.clone());
        opened.native.clone_from(&own.native);
        if own.to_plan() != opened.to_plan() {
            self.test.set(None);
        }
    }

    /// `None` if a start of this plan begins a new test. Tracks the form's test.
    pub fn continued_test_id(self, plan: &Plan) -> Option<String> {
        self.test.get().filter(|test| test.is_continued_by(plan)).map(|test| test.id)
    }

    /// Saves the plan for the next visit, and returns the ID of its test.
    pub fn record_start(self, plan: &Plan) -> String {
        let id = untrack(|| self.continued_test_id(plan)).unwrap_or_else(new_run_id);
        self.test.set(Some(FormTest::new(id.clone(), plan)));
        self.save_as_last_plan(plan);
        id
    }

    /// Fills the form with a plan of this test, and navigates to the form.
    pub fn open_with_plan(self, plan: &Plan, test_id: String) {
        self.fill_from_plan(plan, Some(test_id));
        navigate_to(&Route::Plan(PlanPrefill::default()));
    }

    /// Fills the form with a preset, and keeps the nodes. That of a simulated cluster has its own.
    pub fn apply_preset(self, preset_name: &str) {
        let before = self.draft.get_untracked();
        let Some(draft) = apply_preset(&before, preset_name) else { return };
        self.remember_for_undo("the preset");
        if draft.is_simulated() && !before.is_simulated() {
            self.own_cluster.set_value(Some(before));
        }
        self.replace_draft(draft);
    }

    /// Adds origins to the draft's trusted origins.
    pub fn add_trusted_origins(self, origins: &[String]) {
        self.edit_addresses(|draft| {
            let mut all = draft.file().cluster.trusted_origins.clone();
            all.extend(Vec::from_iter(origins.iter().filter(|it| !all.contains(it)).cloned()));
            draft.set("cluster.trusted_origins", all);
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

    fn replace_draft(self, mut draft: PlanDraft) {
        draft.native = self.draft.read_untracked().native.clone();
        self.validation.reset();
        self.target.row_text.set(None);
        self.draft.set(draft);
    }

    pub fn remove_nodes_by_name(self, names: &[String]) {
        self.edit("the removal of the nodes", |draft, _| {
            draft.edit_nodes(|nodes| nodes.retain(|node| !names.contains(&node.name)));
        });
        self.show_nodes_in_box();
    }

    /// Fills the form with the settings in the URL, and removes them from the URL.
    pub fn apply_url_prefill(self, prefill: &PlanPrefill, notices: NoticeQueue) {
        if prefill.is_empty() {
            return;
        }
        if untrack(|| self.has_list()) {
            self.remember_for_undo("opening the link");
        }
        self.load.set(LoadDraft::default());
        // Trunk opens such a link each time, which must not replace a plan for the user's own nodes.
        let has_own_nodes =
            self.draft.with_untracked(|it| !it.nodes().is_empty() && !is_local_cluster(it));
        if prefill.has_demo_mix && (!has_own_nodes || !prefill.nodes.is_empty()) {
            if !untrack(|| self.has_list()) && has_own_nodes {
                self.remember_for_undo("opening the link");
            }
            self.replace_draft(default_draft());
            self.show_nodes_in_box();
            self.load.write().routings = ComparedRoutings::for_stickiness(true);
            self.slow_demo_node
                .set(self.draft.read_untracked().nodes().first().map(|it| it.url.clone()));
        }
        match prefill.plan.as_deref().map(decode_plan_link) {
            Some(Ok(plan)) => self.fill_from_plan(&plan, None),
            Some(Err(problems)) => {
                problems
                    .iter()
                    .for_each(|p| notices.show_error(format!("The plan in the link: {p}")));
            }
            None => {}
        }
        if let Some(name) = &prefill.preset {
            if preset_plan(name).is_some() {
                self.apply_preset(name);
            } else {
                notices.show_error(format!("The link names an unknown preset: “{name}”."));
            }
        }
        prefill.node_problems().into_iter().for_each(|problem| notices.show_error(problem));
        if !prefill.nodes.is_empty() && !prefill.has_too_many_nodes() {
            self.use_linked_nodes(prefill);
        }
        if let Some(name) = &prefill.protocol {
            if built_in_protocol(name).is_some_and(|d| d.name() != SIMULATED_PROTOCOL) {
                self.use_linked_protocol(name);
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
        if native_socket::stored_token().is_some() {
            self.may_probe.set(self.own_link.get_value() == Some(Route::Plan(prefill.clone())));
        } else if prefill.plan.is_some() || !prefill.nodes.is_empty() {
            self.may_probe.set(true);
        }
        location::replace_hash("#/");
    }

    fn use_linked_nodes(self, prefill: &PlanPrefill) {
        self.restore_own_cluster();
        let mut nodes =
            Vec::from_iter(prefill.nodes.iter().map(|(name, url)| NodeEntry::new(name, url)));
        name_unnamed_nodes(&mut nodes);
        for (index, node) in nodes.iter_mut().enumerate() {
            let entry_of =
                |list: &Option<String>| Some(list.as_ref()?.split(',').nth(index)?.into());
            node.raft = entry_of(&prefill.raft);
            node.admin = entry_of(&prefill.admin);
            if let Some(addresses) = prefill.addresses_with_extra_ports(index) {
                node.extra_addresses = addresses.iter().map(ToString::to_string).collect();
            }
        }
        let mut draft = self.draft.get_untracked();
        draft.edit_nodes(|own| *own = nodes);
        let is_demo =
            prefill.demo_rtt_ms.is_some() || prefill.has_demo_mix || is_local_cluster(&draft);
        self.load.write().routings =
            ComparedRoutings::for_stickiness(is_demo && prefill.plan.is_none());
        let slow_node = draft.nodes().first().filter(|_| prefill.demo_rtt_ms > Some(0));
        self.slow_demo_node.set(slow_node.map(|node| node.url.clone()));
        let protocol =
            if prefill.plan.is_some() { draft.protocol() } else { DEFAULT_PROTOCOL }.to_owned();
        self.replace_draft(draft);
        self.use_linked_protocol(&protocol);
    }

    fn use_linked_protocol(self, name: &str) {
        self.restore_own_cluster();
        self.address_cache.write().clear();
        if self.draft.read_untracked().protocol() != name {
            self.draft.update(|draft| select_protocol(draft, name));
        }
        self.show_nodes_in_box();
    }

    /// Restores the form from before a reload or of the last start, or begins with the default.
    pub fn new(engine: EngineClient, url_has_token: bool) -> PlanFormState {
        let before_reload: Option<PlanDraft> = parse_stored(prefs::get_session_value(DRAFT_KEY));
        let get_stored =
            if before_reload.is_some() { prefs::get_session_value } else { prefs::get_preference };
        let mut first = before_reload.or_else(draft_of_last_start).unwrap_or_else(default_draft);
        let target = TargetBox::new(restore_box(parse_stored(get_stored(BOX_KEY)), &first));
        let load = RwSignal::new(restore_load(&first));

        let native_faults = move || {
            engine.native.get().filter(|_| engine.sends_natively()).map(|status| status.faults)
        };
        first.native = untrack(native_faults);
        let draft = RwSignal::new(first);
        Effect::new(move |_| draft.write().native = native_faults());
        Effect::new(move |_| {
            draft.track();
            draft.maybe_update(move_gateway_tokens_to_session);
        });
        Effect::new(move |_| {
            prefs::set_session_value(DRAFT_KEY, &to_stored_json(&draft.read().without_secrets()));
            prefs::set_session_value(LOAD_KEY, &load.with(json::to_compact_string));
            prefs::set_session_value(BOX_KEY, &target.to_stored_json());
        });
        let problems = Memo::new(move |_| {
            let mut problems = draft.with(|d| d.to_plan().err().unwrap_or_default());
            sort_problems_in_form_order(&mut problems);
            problems
        });
        let form = PlanFormState {
            draft,
            load,
            target,
            history: RwSignal::new(
                parse_stored(prefs::get_session_value(HISTORY_KEY)).unwrap_or_default(),
            ),
            test: RwSignal::new(parse_stored(get_stored(TEST_KEY))),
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
        };
        form.restore_unapplied_text(
            parse_stored(prefs::get_session_value(UNAPPLIED_KEY)).unwrap_or_default(),
        );
        Effect::new(move |_| {
            prefs::set_session_value(TEST_KEY, &form.test.with(json::to_compact_string));
        });
        Effect::new(move |_| {
            prefs::set_session_value(UNAPPLIED_KEY, &to_stored_json(&form.unapplied_text()));
        });
        Effect::new(move |_| {
            let history = form.history.read().for_storage(FormContents::without_secrets);
            prefs::set_session_value(HISTORY_KEY, &to_stored_json(&history));
        });
        form
    }

    /// Saves a plan for the next visit.
    pub fn save_as_last_plan(self, plan: &Plan) {
        let draft = self.draft.read_untracked();
        let fits_box = draft.to_plan().is_ok_and(|own| own.cluster == plan.cluster);
        let stored_box = fits_box.then(|| untrack(|| self.target.to_stored_json()));
        prefs::set_preference(PLAN_KEY, Some(&plan.to_json_without_secrets()));
        prefs::set_preference(BOX_KEY, stored_box.as_deref());
        prefs::set_preference(TEST_KEY, Some(&self.test.with_untracked(json::to_compact_string)));
    }

    /// Tracks whether the list of requests is the test, so that the box has only its address.
    pub fn has_list(self) -> bool {
        self.target.choice.read().is_list_of(&self.draft.read())
    }

    /// Called after every change of the box.
    pub fn type_text(self, text: String) {
        self.restore_own_cluster();
        if untrack(|| self.has_list()) && has_requests(&text) {
            self.show_nodes_in_box();
            return self.add_text(text);
        }
        self.may_probe.set(false);
        self.target.is_typing.set(true);
        self.read_text(Source {
            is_file: is_document(&text),
            ..Source::new(&text, TextPurpose::Replace)
        });
        self.target.text.set(text);
    }

    /// For text that is pasted outside of the fields.
    pub fn paste_text(self, text: String) {
        if untrack(|| self.has_list()) {
            return self.add_text(text);
        }
        self.type_text(text);
        self.finish_text();
    }

    /// Adds requests to the list. The text stays in its box until that has succeeded.
    pub fn add_text(self, text: String) {
        if text.trim().is_empty() {
            return self.show_nodes_in_box();
        }
        self.read_text(Source {
            is_file: is_document(&text),
            ..Source::new(&text, TextPurpose::AddRequests)
        });
        self.target.added_text.set(text);
    }

    /// From the first edit on, the list is the test. Undo calls the edit `action`.
    pub fn edit_requests<T>(self, action: &str, edit: impl FnOnce(&mut PlanDraft) -> T) -> T {
        let result = self.edit(action, |draft, _| edit(draft));
        self.adopt_list();
        result
    }

    fn adopt_list(self) {
        if !untrack(|| self.has_list()) {
            self.list_nodes_in_box();
        }
    }

    /// Nothing of the earlier test stays.
    pub fn begin_new_test(self) {
        self.remember_for_undo("New test");
        self.own_cluster.set_value(None);
        self.show_nodes_in_box();
        self.test.set(None);
        self.address_cache.write().clear();
        self.load.set(LoadDraft::default());

        let target = Target::for_new_test();
        self.replace_draft(target.draft);
        self.target.choice.set(target.choice);
        self.target.text.set(String::new());
        self.read_text(Source { continues_step: true, ..Source::new("", TextPurpose::Replace) });
    }

    pub fn open_yaml(self) {
        self.history.write().end_step();
        self.list_nodes_in_box();
        self.target.masked.write().of_yaml = None;
        let document_json = json::to_compact_string(self.draft.read_untracked().document());
        self.engine.get_value().send_request(
            WriteYaml { document_json },
            move |reply| match reply {
                Ok(yaml) => self.target.yaml.set(Some(yaml)),
                Err(error) => self.target.status.set(BoxStatus::Failed(error)),
            },
        );
    }

    /// Called after every change. The form keeps the last valid text's plan.
    pub fn type_yaml(self, text: String) {
        self.read_text(Source::new(&text, TextPurpose::EditYaml));
        self.target.yaml.set(Some(text));
    }

    /// Called when the user pastes, leaves the box, or starts. Hides the secrets, and allows a
    /// connection check.
    pub fn finish_text(self) {
        let target = self.target;
        target.is_typing.set(false);
        if target.status.get_untracked() == BoxStatus::Applied {
            let text = target.masked.read_untracked().of_box.clone();
            target.choice.update(|choice| choice.bind_to_text(&text));
            let is_list = has_requests(&text);
            target.text.set(text);
            if is_list {
                self.adopt_list();
            }
            self.may_probe.set(true);
            if self.history.read_untracked().open_field() == Some(BOX_FIELD) {
                self.history.write_untracked().end_step();
            }
        }
        self.validation.mark_touched(BOX_FIELD);
        target.source.write_value().is_finished = true;
    }

    /// Reads a HAR file, an OpenAPI document or a script, without contacting its servers.
    pub fn open_requests_file(self, text: String) {
        self.restore_own_cluster();
        self.may_probe.set(false);
        self.target.is_typing.set(false);
        let purpose = if untrack(|| self.has_list()) {
            TextPurpose::AddRequests
        } else {
            TextPurpose::Replace
        };
        self.read_text(Source { is_file: true, ..Source::new(&text, purpose) });
    }

    pub fn set_in_order(self, is_in_order: bool) -> Result<(), String> {
        self.edit_requests("the switch", |draft| set_in_order(draft, is_in_order))
    }

    /// Tracks whether the user is asked how to import the text. A recording that has failed in one way
    /// may succeed in the other.
    pub fn asks_for_order(self) -> bool {
        match self.target.status.get() {
            BoxStatus::ChoosingOrder => true,
            BoxStatus::Failed(_) => match self.target.purpose.get() {
                TextPurpose::ReplaceAsMix | TextPurpose::ReplaceInOrder => true,
                TextPurpose::Replace => {
                    self.target.source.read_value().text.contains("\"entries\"")
                }
                TextPurpose::AddRequests | TextPurpose::EditYaml => false,
            },
            _ => false,
        }
    }

    /// Imports the text that waits for this choice.
    pub fn choose_order(self, purpose: TextPurpose) {
        self.target
            .source
            .update_value(|source| (source.purpose, source.is_finished) = (purpose, true));
        self.target.purpose.set(purpose);
        self.apply_text(Vec::new());
    }

    /// Chooses an item of the protocol menu for the addresses in the box.
    pub fn choose_protocol(self, name: &str) {
        self.remember_for_undo("the choice of protocol");
        self.restore_own_cluster();
        // Results obtained with another protocol are not valid for this one.
        self.address_cache.write().clear();
        // It is preselected only for the demo's question.
        self.load.write().routings = ComparedRoutings::default();
        let mut target = self.current_target();
        let text = match self.target.text.get_untracked() {
            text if has_requests(&text) && name != CUSTOM_PROTOCOL => {
                format_node_list(target.draft.nodes())
            }
            text => text,
        };
        target.choose_protocol(name, &text);
        self.replace_draft(target.draft);
        self.target.choice.set(target.choice);
        self.read_text(Source { continues_step: true, ..Source::new(&text, TextPurpose::Replace) });
        self.target.text.set(text);
    }

    /// Shows the draft's nodes in the box. Its protocol counts as chosen for them.
    pub fn show_nodes_in_box(self) {
        self.target.notes.write().clear();
        self.target.yaml.set(None);
        self.list_nodes_in_box();
    }

    fn list_nodes_in_box(self) {
        let draft = self.draft.read_untracked();
        let target = self.target;
        let text = format_node_list(draft.nodes());
        target.source.set_value(Source::default());
        target.purpose.set(TextPurpose::Replace);
        target.added_text.write().clear();
        target.status.set(BoxStatus::Applied);
        target.choice.set(ProtocolChoice::from_draft(&draft));
        target.masked.write().of_box = text.clone();
        target.text.set(text);
    }

    fn current_target(self) -> Target {
        Target { draft: self.draft.get_untracked(), choice: self.target.choice.get_untracked() }
    }

    /// The user first chooses from an OpenAPI document.
    fn read_text(self, source: Source) {
        let target = self.target;

        target.source.set_value(source.clone());
        target.purpose.set(source.purpose);
        if !source.is_file {
            return self.apply_text(Vec::new());
        }
        target.status.set(BoxStatus::Reading);
        self.engine.get_value().send_request(
            ListOperations { text: source.text.to_string() },
            move |reply| match reply {
                _ if !target.is_reading(&source) => {}
                Ok(Some(operations)) if !operations.is_empty() => {
                    let harmless =
                        operations.iter().filter(|operation| operation.risk.is_none()).count();
                    let with_default = |operation: OperationChoice| {
                        let is_chosen = harmless <= MAX_OPERATIONS && operation.risk.is_none();
                        ListedOperation { operation, is_chosen }
                    };
                    target.operations.set(operations.into_iter().map(with_default).collect());
                    target.status.set(BoxStatus::Choosing);
                }
                _ => self.apply_text(Vec::new()),
            },
        );
    }

    /// `only` has the chosen operations of an OpenAPI document.
    pub fn apply_text(self, only: Vec<String>) {
        let source = self.target.source.get_value();
        let before = self.current_target();
        let request = ApplyText {
            target_json: json::to_compact_string(&before),
            text: source.text.to_string(),
            only: only.clone(),
            is_native: before.draft.native.is_some(),
            purpose: source.purpose,
        };
        self.target.status.set(BoxStatus::Reading);
        let use_reply = move |reply: Result<String, String>| {
            if !self.target.is_reading(&source) {
                return;
            }
            // The reply would undo an edit that was made in the meantime.
            if self.current_target() != before {
                return self.apply_text(only);
            }
            match reply.and_then(|reply| {
                json::parse_json(reply.as_bytes()).map_err(|error| error.to_string())
            }) {
                Ok((target, applied)) => self.use_applied_text(&source, target, applied),
                Err(error) => self.target.status.set(BoxStatus::Failed(error)),
            }
        };
        self.engine.get_value().send_request(request, |reply| after_click(|| use_reply(reply)));
    }

    fn use_applied_text(self, source: &Source, mut target: Target, mut applied: AppliedText) {
        if applied.needs_order {
            return self.target.status.set(BoxStatus::ChoosingOrder);
        }
        if source.purpose == TextPurpose::EditYaml {
            self.target.masked.write().of_yaml = Some(applied.masked_text.clone());
        }
        if let Some(error) = applied.refusal {
            return self.target.status.set(BoxStatus::Failed(error));
        }
        target.draft.native.clone_from(&self.draft.read_untracked().native);
        if !source.continues_step && target.draft != *self.draft.read_untracked() {
            match source.purpose {
                TextPurpose::EditYaml => self.begin_step("the YAML edit", Some(YAML_FIELD)),
                TextPurpose::AddRequests => self.begin_step("paste", None),
                _ if source.is_file || applied.is_plan => self.begin_step("paste", None),
                _ if has_requests(&source.text) => self.begin_step("paste", Some(BOX_FIELD)),
                _ => self.begin_step("the address", Some(BOX_FIELD)),
            }
        }
        if applied.is_plan && source.purpose != TextPurpose::EditYaml {
            self.end_test_unless_same_plan(&target.draft);
            self.load.set(LoadDraft::default());
        }
        if source.purpose == TextPurpose::AddRequests {
            applied.leave_out_other_secrets(self.entered_secrets());
        }
        self.keep_pasted_secrets(source, &target.draft, &mut applied);
        self.replace_draft(target.draft);
        if applied.is_plan {
            self.may_probe.set(false);
        }
        if source.purpose != TextPurpose::EditYaml {
            self.target.yaml.set(None);
        }
        self.target.notes.set(applied.notes);
        if source.is_file || applied.is_plan || source.purpose == TextPurpose::AddRequests {
            self.target.is_typing.set(false);
            return self.list_nodes_in_box();
        }
        self.target.choice.set(target.choice);
        self.target.masked.write().of_box = applied.masked_text;
        self.target.status.set(BoxStatus::Applied);
        if self.target.source.read_value().is_finished {
            self.finish_text();
        }
    }

    fn entered_secrets(self) -> EnteredSecrets {
        let drafts = [self.draft.get_untracked()];
        let inputs = self.engine.get_value().inputs.read_untracked();
        let user = inputs.user.name.key_for(&drafts).zip(inputs.user.password.key_for(&drafts));
        let origins = cookies_for(&drafts[0], String::new()).origins;
        let cookies = inputs.pasted_cookies().filter(|cookies| cookies.origins == origins);
        EnteredSecrets {
            key: self.entered_api_key(),
            user: user.map(Into::into),
            cookies: cookies.map(|cookies| cookies.value.clone()),
        }
    }

    /// They are for the origins of `draft`, and end with the requests that they came with.
    fn keep_pasted_secrets(self, source: &Source, draft: &PlanDraft, applied: &mut AppliedText) {
        let drafts = std::slice::from_ref(draft);
        // Masked text stands for the secrets that were pasted before.
        let keeps_earlier = source.text.contains(SECRET_MASK) || untrack(|| self.has_list());
        let inputs = self.engine.get_value().inputs;
        if applied.cookies.is_some() || !keeps_earlier {
            inputs
                .write()
                .set_pasted_cookies(applied.cookies.take().map(|value| cookies_for(draft, value)));
        }
        if applied.user.is_some() || !keeps_earlier {
            inputs.write().user = SingleUser::new(applied.user.take().unwrap_or_default(), drafts);
        }
        if let Some(key) = applied.credentials.take() {
            let mut credentials = Credentials::new(key, drafts);
            credentials.is_pasted = true;
            self.credentials.set(credentials);
        } else if self.credentials.read_untracked().is_pasted && !keeps_earlier {
            self.credentials.set(Credentials::default());
        }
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
        self.remember_for_undo("the removal of the addresses");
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
}

impl From<PlanFormState> for FormValidation {
    fn from(form: PlanFormState) -> FormValidation {
        form.validation
    }
}

fn draft_of_last_start() -> Option<PlanDraft> {
    let plan = serialization::parse_plan(&prefs::get_preference(PLAN_KEY)?).ok()?;
    Some(PlanDraft::from_plan(&plan))
}

fn to_stored_json<T: serde::Serialize>(value: &T) -> String {
    fwit_plan::secret::without_gateway_tokens(&json::to_compact_string(value))
}

fn parse_stored<T: serde::de::DeserializeOwned>(json: Option<String>) -> Option<T> {
    json::parse_json(json?.as_bytes()).ok()
}

/// Without a stored text, the box lists the draft's nodes.
fn restore_box(stored: Option<StoredBox>, draft: &PlanDraft) -> StoredBox {
    match stored {
        Some(stored) => without_commands(stored, draft),
        None if draft.nodes().is_empty() => StoredBox::default(),
        None => box_with_nodes(draft),
    }
}

/// Commands are imported only once, so the draft's nodes take their place.
fn without_commands(stored: StoredBox, draft: &PlanDraft) -> StoredBox {
    if has_requests(&stored.0) { box_with_nodes(draft) } else { stored }
}

fn box_with_nodes(draft: &PlanDraft) -> StoredBox {
    (format_node_list(draft.nodes()), ProtocolChoice::from_draft(draft))
}

/// The load from before a reload, or the default one for this draft.
fn restore_load(draft: &PlanDraft) -> LoadDraft {
    parse_stored(prefs::get_session_value(LOAD_KEY)).unwrap_or_else(|| {
        let mut load = LoadDraft::default();
        load.routings = ComparedRoutings::for_stickiness(is_local_cluster(draft));
        load
    })
}

/// Nothing is sent unless the text is applied.
#[derive(Clone, PartialEq, Eq)]
pub enum BoxStatus {
    Applied,
    Reading,
    /// The user has yet to choose the operations of an OpenAPI document.
    Choosing,
    /// The user has yet to choose between a mix and a flow.
    ChoosingOrder,
    Failed(String),
}

/// An operation of an OpenAPI document.
pub struct ListedOperation {
    pub operation: OperationChoice,
    pub is_chosen: bool,
}

/// The text without its secrets, and the choice that goes with it. It is stored as a JSON array.
type StoredBox = (String, ProtocolChoice);

#[derive(Clone, Copy)]
pub struct TargetBox {
    pub text: RwSignal<String>,
    pub status: RwSignal<BoxStatus>,
    /// Until the user pastes or leaves the box, an address may be half typed.
    pub is_typing: RwSignal<bool>,
    pub notes: RwSignal<Vec<String>>,
    pub operations: RwSignal<Vec<ListedOperation>>,
    pub choice: RwSignal<ProtocolChoice>,
    /// Of the text that the `status` is about.
    pub purpose: RwSignal<TextPurpose>,
    /// In the box that adds to the list. It may have secrets.
    pub added_text: RwSignal<String>,
    /// Present while the user edits the plan as YAML.
    pub yaml: RwSignal<Option<String>>,
    pub row_text: RwSignal<Option<RowText>>,
    masked: RwSignal<MaskedTexts>,
    /// What the worker reads. Replies about earlier texts are ignored.
    source: StoredValue<Source>,
}

/// The texts as they were last read, without their secrets.
struct MaskedTexts {
    of_box: String,
    /// `None` until the user has edited the YAML.
    of_yaml: Option<String>,
}

#[derive(Clone, Default)]
struct Source {
    text: Arc<str>,
    /// A file or a document is too long for the box, which gets its servers instead.
    is_file: bool,
    purpose: TextPurpose,
    /// Whether the user has pasted it, or left the box.
    is_finished: bool,
    /// Whether the page reads it to complete an action that Undo already has.
    continues_step: bool,
}

impl Source {
    fn new(text: &str, purpose: TextPurpose) -> Source {
        Source { text: text.into(), purpose, ..Source::default() }
    }
}

impl TargetBox {
    fn new((text, choice): StoredBox) -> TargetBox {
        TargetBox {
            text: RwSignal::new(text.clone()),
            status: RwSignal::new(BoxStatus::Applied),
            is_typing: RwSignal::new(false),
            notes: RwSignal::default(),
            operations: RwSignal::default(),
            choice: RwSignal::new(choice),
            purpose: RwSignal::default(),
            added_text: RwSignal::default(),
            yaml: RwSignal::default(),
            row_text: RwSignal::default(),
            masked: RwSignal::new(MaskedTexts { of_box: text, of_yaml: None }),
            source: StoredValue::default(),
        }
    }

    /// Tracks it.
    fn to_stored_box(self) -> StoredBox {
        (self.masked.read().of_box.clone(), self.choice.get())
    }

    /// Tracks it.
    fn to_stored_json(self) -> String {
        to_stored_json(&(self.masked.read().of_box.clone(), self.choice.read().without_secrets()))
    }

    /// The ID of the field of a row whose text was refused. That row stays open.
    pub fn refused_row_field(self) -> Option<String> {
        let typed = self.row_text.get_untracked()?;
        typed.problem.is_some().then_some(typed.field_id)
    }

    fn is_reading(self, source: &Source) -> bool {
        Arc::ptr_eq(&self.source.read_value().text, &source.text)
    }
}

/// The form of a first visit.
fn default_draft() -> PlanDraft {
    let has_native_engine = native_socket::stored_token().is_some();
    let prefill = match Route::parse(&location::location_hash()) {
        Route::Plan(prefill) => prefill,
        _ => PlanPrefill::default(),
    };
    // A link that fills in the form keeps the load that it has always meant.
    let is_linked = !prefill.is_empty() && !prefill.has_light_load;
    // Visitors of a hosted page have no local cluster.
    let is_hosted = !location::has_loopback_host() || document::published_index_url().is_some();
    let has_cluster = !is_hosted || is_linked || has_native_engine;
    let Some(plan) = preset_plan("quick").filter(|_| has_cluster) else {
        return PlanDraft::default();
    };
    let mut plan =
        if is_linked || has_native_engine { plan } else { with_default_browser_load(plan) };
    if prefill.has_demo_mix {
        demonstrate_stickiness(&mut plan);
        plan.switches.verify = true;
        // With their verification, two runs take less than a minute.
        plan.load.duration = fwit_quantities::units::Micros::from_secs(18.0);
    }
    let mut draft = PlanDraft::from_plan(&plan);
    draft.set_routing(&fwit_plan::plan::Routing::LEADER);
    draft
}

/// Returns whether the draft has changed.
fn move_gateway_tokens_to_session(draft: &mut PlanDraft) -> bool {
    let mut has_changed = false;
    draft.edit_nodes(|nodes| {
        for node in nodes {
            let others = node.extra_addresses.iter_mut().chain(&mut node.admin);
            for address in others.chain([&mut node.url]) {
                has_changed |= crate::browser::gateway_tokens::take_from(address);
            }
        }
    });
    has_changed
}
