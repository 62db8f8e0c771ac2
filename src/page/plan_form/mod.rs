//! The plan form: a short form first, everything else under "More settings".
//!
//! Does not contain: rules of the plan (in `fwit_model::plan`), words (in `fwit_present::form`).
//! Invariant: the draft is the only state, and problems are derived from it. The API key is stored
//! only here.
//! Tests: `present::form` and `plan`; the whole in tests/e2e.

mod action_bar;
mod addresses;
mod capacity;
mod check;
mod examples;
mod field;
mod load;
mod nodes;
mod protocol;
mod question;
mod reach;
mod status;
mod summary;
mod trial;

pub use addresses::{AddressButtons, AddressNotes, find_and, find_before_start};
pub use field::{Area, Field, Select, Switch};
pub use summary::Summary;

use leptos::prelude::*;

use self::action_bar::{ActionBar, check, valid};
use self::check::CheckReport;
use self::load::{EssentialLoad, MoreSettings};
use self::nodes::Nodes;
use self::question::{Choice, Question, QuestionNote, Silent};
use self::trial::TrialReport;
use super::actions::Actions;
use super::published::SeeOneFirst;
use super::state::{Engine, Notices, PlanForm};
use crate::browser::document;
use fwit_form::node_list::{NodeState, text};
use fwit_present::form::label;
use fwit_present::route::Prefill;

#[component]
pub fn PlanView(prefill: Prefill) -> impl IntoView {
    let (form, notices) = (expect_context::<PlanForm>(), expect_context::<Notices>());
    let actions = expect_context::<Actions>();
    form.prefill(&prefill, notices);
    let engine = expect_context::<Engine>();
    addresses::follow(form, engine);
    status::follow(form, engine);
    let start = move || {
        let Some(plan) = valid(form) else { return };
        form.remember(&plan);
        notices.check(actions.start(plan, form.key(), None, false));
    };
    let question = Question::new();
    // Asks first if a node does not answer, because its errors would affect all numbers.
    let begin = move || {
        let draft = form.draft.get_untracked();
        let names = |state| form.answers.read_untracked().names(&draft, state);
        match (names(NodeState::NeedsKey), names(NodeState::Unusable)) {
            (locked, _) if !locked.is_empty() => question.ask(Silent::Locked(locked)),
            (_, silent) if silent.is_empty() => start(),
            (_, silent) if silent.len() == draft.nodes.len() => question.ask(Silent::All),
            (_, silent) => question.ask(Silent::Some(silent)),
        }
    };
    // The question ends with its reason.
    let reason = Memo::new(move |_| {
        (text(&form.draft.read().nodes), form.draft.read().protocol.clone(), form.api_key.get())
    });
    Effect::new(move |_| {
        // A memo follows its sources only once it was read.
        reason.with(|_| ());
        question.withdraw();
    });
    let choose = Callback::new(move |choice| match choice {
        Choice::Without(nodes) => {
            if !nodes.is_empty() {
                form.without(&nodes);
            }
            start();
        }
        Choice::Check => check(form, engine),
        Choice::EnterKey => document::focus("f-api-key"),
    });
    let waits = StoredValue::new(false);
    let submit = move || {
        if valid(form).is_none() || waits.get_value() {
            return;
        }
        waits.set_value(true);
        // `try_set_value` returns `None` if the value was set. It returns the value if the user has
        // left the view in the meantime.
        reach::ask_first(form, notices, move |may| {
            if !may {
                waits.try_set_value(false);
                return;
            }
            addresses::find_before_start(form, engine, notices, move || {
                let answered =
                    status::ask(form, engine, form.key(), |state| state != Some(NodeState::Ready));
                leptos::task::spawn_local(async move {
                    answered.await;
                    form.may_ask.set(true);
                    if waits.try_set_value(false).is_none() {
                        begin();
                    }
                });
            });
        });
    };
    // This also works if no field has the focus.
    let keys = window_event_listener(leptos::ev::keydown, move |event| {
        let is_enter = event.key() == "Enter" && (event.ctrl_key() || event.meta_key());
        if is_enter && !document::has_dialog() {
            event.prevent_default();
            submit();
        }
    });
    on_cleanup(move || keys.remove());
    view! {
        <form
            class="plan"
            novalidate
            autocomplete="off"
            on:submit=move |event| {
                event.prevent_default();
                submit();
            }
        >
            <div class="view-head">
                <h1>"New run"</h1>
                <p class="lead">
                    "Clients in this page send a random mix of operations to a cluster, and \
                     the page measures how long each takes."
                </p>
                <SeeOneFirst />
            </div>
            <Summary
                form
                title="The run can't start yet"
                label
                show=move |field: String| form.show(&field)
            />
            <div class="cluster-choice">
                <Nodes form />
                <examples::Examples />
            </div>
            <CheckReport />
            <TrialReport />
            <EssentialLoad form />
            <MoreSettings form />
            <ActionBar>
                <QuestionNote question choose />
            </ActionBar>
        </form>
    }
}
