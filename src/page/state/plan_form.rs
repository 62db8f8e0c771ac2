//! The state of the plan form.

use std::sync::atomic::{AtomicU32, Ordering};

use leptos::prelude::*;

use super::checks::Checks;
use super::navigation::go;
use super::notices::Notices;
use super::notices::UNDO;
use crate::browser::{document, prefs};
use fwit_engine::check::NodeCheck;
use fwit_form::addresses::{self, Book, Known, Look};
use fwit_form::node_list::{Answers, with_text};
use fwit_form::protocol::first_custom;
use fwit_model::json;
use fwit_model::plan::{BaseUrl, NodeDraft, Plan, PlanDraft, SIM_PRESETS, from_link, preset, wire};
use fwit_model::protocol::{CUSTOM, SIMULATED, built_in};
use fwit_present::form::{
    apply_preset, edit, free_name, is_local, simulate, sort_problems, use_own_cluster, with_nodes,
};
use fwit_present::route::{Prefill, Route};

/// The tab's storage has the draft under this name, so that it survives a reload.
const DRAFT: &str = "draft";

#[derive(Clone, Copy)]
pub struct PlanForm {
    /// The fields as typed.
    pub draft: RwSignal<PlanDraft>,
    /// A key for the row of each node, in the order of the draft's nodes.
    pub rows: RwSignal<Vec<u32>>,
    /// Known facts about the nodes' extra addresses that are not in the draft.
    pub address_book: RwSignal<Book>,
    /// The nodes' answers to status requests.
    pub answers: RwSignal<Answers>,
    /// The API key. It is stored only here.
    pub api_key: RwSignal<String>,
    /// All problems of the draft.
    pub checks: Checks,
    /// Whether the user has typed, pasted or linked addresses, or pressed a button that uses them.
    /// Before that, the page contacts no address.
    pub may_ask: RwSignal<bool>,
    /// The form before a simulated cluster replaced it.
    own_cluster: StoredValue<Option<PlanDraft>>,
}

/// A key for a node's row that no other row has.
fn new_row() -> u32 {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    NEXT.fetch_add(1, Ordering::Relaxed)
}

impl PlanForm {
    /// Restores the draft from before a reload, or the last used plan, or uses the preset `quick`.
    pub fn new() -> PlanForm {
        let before = prefs::of_tab(DRAFT).and_then(|json| json::read(json.as_bytes()).ok());
        let last = prefs::get("plan").and_then(|json| wire::read(&json).ok());
        // Visitors of a hosted page have no cluster yet.
        let simulates = last.is_none() && !is_local(&document::host());
        let plan = last.or_else(|| preset("quick"));
        let first = before.unwrap_or_else(|| {
            let mut first = plan.as_ref().map(PlanDraft::from_plan).unwrap_or_default();
            // Replaces the name of a preset by one that describes the plan.
            edit(&mut first, |_| {});
            if simulates {
                simulate(&mut first, SIM_PRESETS[0].name);
            }
            first
        });
        let draft = RwSignal::new(first);
        Effect::new(move |_| prefs::set_of_tab(DRAFT, &draft.with(json::write)));
        let rows = draft.with_untracked(|d| d.nodes.iter().map(|_| new_row()).collect());
        let problems = Memo::new(move |_| {
            let mut problems = draft.with(|d| d.plan().err().unwrap_or_default());
            sort_problems(&mut problems);
            problems
        });
        PlanForm {
            draft,
            rows: RwSignal::new(rows),
            address_book: RwSignal::new(Book::new()),
            answers: RwSignal::new(Answers::default()),
            api_key: RwSignal::new(String::new()),
            checks: Checks::new("f", problems),
            may_ask: RwSignal::new(false),
            own_cluster: StoredValue::new(None),
        }
    }

    /// Fills the form with the whole plan of a simulated cluster.
    pub fn simulate(self, name: &str, notices: Notices) {
        let before = self.draft.get_untracked();
        if !before.is_simulated() {
            self.own_cluster.set_value(Some(before.clone()));
        }
        self.apply_preset(name);
        let undo = Callback::new(move |()| self.replace(before.clone()));
        notices.done_with(format!("The form has the plan “{name}” now."), (UNDO.into(), undo));
    }

    /// Returns to the user's own cluster.
    pub fn use_own_cluster(self) {
        if let Some(Some(draft)) = self.own_cluster.try_update_value(Option::take) {
            return self.replace(draft);
        }
        let mut draft = self.draft.get_untracked();
        use_own_cluster(&mut draft);
        self.replace(draft);
    }

    /// Selects the protocol, and adapts the mix to it.
    pub fn speak(self, protocol: &str) {
        // Answers to requests of another protocol are not valid for this one.
        self.address_book.update(Book::clear);
        self.edit(|d| {
            d.protocol = protocol.to_string();
            if protocol == CUSTOM && d.custom.trim().is_empty() {
                d.custom = first_custom();
            }
            d.take_protocol();
        });
    }

    /// Changes the draft.
    pub fn edit(self, change: impl FnOnce(&mut PlanDraft)) {
        self.draft.update(|draft| edit(draft, change));
    }

    /// Fills the form with a plan, without adding extra addresses to it.
    pub fn fill(self, plan: &Plan) {
        // A plan from a file may name nodes that this user does not want to contact.
        self.may_ask.set(false);
        self.address_book.update(|book| addresses::decided(book, &plan.cluster.nodes));
        self.replace(PlanDraft::from_plan(plan));
    }

    /// Fills the form with a plan, and opens it.
    pub fn open(self, plan: &Plan) {
        self.fill(plan);
        go(&Route::Plan(Prefill::default()));
    }

    /// Fills the form with a changed copy of its own draft.
    pub fn fill_draft(self, draft: PlanDraft) {
        self.replace(draft);
    }

    /// Fills the form with a preset, and keeps the nodes.
    pub fn apply_preset(self, name: &str) {
        if let Some(draft) = self.draft.with_untracked(|d| apply_preset(d, name)) {
            self.replace(draft);
        }
    }

    /// Fills the form with the settings in the address, and removes them from the address.
    pub fn prefill(self, prefill: &Prefill, notices: Notices) {
        if prefill.is_empty() {
            return;
        }

        if let Some(link) = &prefill.plan {
            match from_link(link) {
                Ok(plan) => self.fill(&plan),
                Err(problems) => {
                    problems
                        .iter()
                        .for_each(|p| notices.wrong(format!("The plan in the link: {p}")));
                }
            }
        }
        if let Some(name) = &prefill.preset {
            if preset(name).is_some() {
                self.apply_preset(name);
            } else {
                notices.wrong(format!("The link names an unknown preset: “{name}”."));
            }
        }
        prefill.node_problems().into_iter().for_each(|problem| notices.wrong(problem));
        if !prefill.nodes.is_empty() && !prefill.has_too_many_nodes() {
            if self.draft.with_untracked(PlanDraft::is_simulated) {
                self.use_own_cluster();
            }
            self.address_book.update(Book::clear);
            self.replace(with_nodes(self.draft.get_untracked(), &prefill.nodes));
        }
        if let Some(name) = &prefill.protocol {
            if built_in(name).is_some_and(|d| d.name() != SIMULATED) {
                self.speak(name);
            } else {
                notices.wrong(format!(
                    "The link names an unknown protocol: “{name}”. Choose one under “Protocol”."
                ));
            }
        }
        if let Ok(plan) = self.draft.with_untracked(PlanDraft::plan) {
            self.remember(&plan);
        }
        if prefill.plan.is_some() || !prefill.nodes.is_empty() {
            self.may_ask.set(true);
        }
        document::replace("#/");
    }

    /// Adds origins to the draft's trusted origins.
    pub fn trust(self, origins: &[String]) {
        self.edit(|d| {
            for origin in origins {
                if !d.trusted_origins.split_whitespace().any(|known| known == origin) {
                    d.trusted_origins = format!("{}\n{origin}", d.trusted_origins).trim().into();
                }
            }
        });
    }

    /// Returns the plan to use in a search for extra addresses, and tracks it; `None` if no search
    /// is necessary.
    pub fn addresses_wanted(self, look: Look) -> Option<Plan> {
        let plan = self.draft.with(PlanDraft::plan).ok()?;
        self.address_book.with(|book| addresses::wanted(&plan, book, look))
    }

    /// Adds the results of a search for extra addresses.
    pub fn take_found_addresses(self, look: Look, answers: &[NodeCheck]) {
        self.change_addresses(|draft, book| addresses::take(draft, book, look, answers));
    }

    /// Adapts the number of extra addresses that the page found to what the plan needs now.
    pub fn fit_addresses(self) {
        self.change_addresses(|draft, book| {
            addresses::fit(draft, book);
        });
    }

    /// Removes the extra addresses of all nodes.
    pub fn remove_addresses(self) {
        self.change_addresses(addresses::remove);
    }

    /// Notes that the user has edited the extra addresses of this node.
    pub fn addresses_by_user(self, address: &str) {
        if let Ok(url) = BaseUrl::parse(address) {
            self.address_book.update(|book| {
                book.insert(url, Known::User);
            });
        }
    }

    /// Writes only signals whose values have changed.
    fn change_addresses(self, change: impl FnOnce(&mut PlanDraft, &mut Book)) {
        let mut draft = self.draft.get_untracked();
        let mut book = self.address_book.get_untracked();
        change(&mut draft, &mut book);
        if self.draft.with_untracked(|d| *d != draft) {
            self.draft.set(draft);
        }
        if self.address_book.with_untracked(|b| *b != book) {
            self.address_book.set(book);
        }
    }

    /// Returns the API key, if there is one.
    pub fn key(self) -> Option<String> {
        Some(self.api_key.get_untracked()).filter(|key| !key.trim().is_empty())
    }

    /// Saves a plan for the next visit.
    pub fn remember(self, plan: &Plan) {
        prefs::set("plan", Some(&wire::to_json(plan)));
    }

    fn replace(self, draft: PlanDraft) {
        let rows = draft.nodes.iter().map(|_| new_row()).collect();
        self.checks.begin_anew();
        self.draft.set(draft);
        self.rows.set(rows);
    }

    pub fn add_node(self) {
        self.edit(|d| {
            let name = free_name(d);
            d.nodes.push(NodeDraft { name, ..NodeDraft::default() });
        });
        self.rows.update(|rows| rows.push(new_row()));
    }

    /// Replaces the nodes by those in a text of the user.
    pub fn take_addresses(self, text: &str) {
        self.may_ask.set(true);
        let before = self.draft.get_untracked();
        let mut draft = before.clone();
        edit(&mut draft, |draft| *draft = with_text(std::mem::take(draft), text));
        if draft.nodes != before.nodes {
            let count = draft.nodes.len();
            self.replace(draft);
            (0..count).for_each(|i| self.checks.touch(&format!("cluster.nodes.{i}.url")));
        }
    }

    /// Removes the nodes with these names.
    pub fn without(self, names: &[String]) {
        let mut draft = self.draft.get_untracked();
        draft.nodes.retain(|node| !names.contains(&node.name));
        self.replace(draft);
    }

    /// Removes the node of a row.
    pub fn remove_node(self, row: u32) {
        let Some(i) = self.index(row) else { return };
        self.edit(|d| {
            if i < d.nodes.len() {
                d.nodes.remove(i);
            }
        });
        self.checks.untouch();
        self.rows.update(|rows| rows.retain(|r| *r != row));
    }

    /// Returns the index in the draft of the node of a row.
    pub fn index(self, row: u32) -> Option<usize> {
        self.rows.with(|rows| rows.iter().position(|r| *r == row))
    }

    /// Scrolls to a field and gives it the focus.
    pub fn show(self, field: &str) {
        document::focus(&self.checks.id(field));
    }
}

impl From<PlanForm> for Checks {
    fn from(form: PlanForm) -> Checks {
        form.checks
    }
}
