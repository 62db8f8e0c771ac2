//! Starts the form's load when the user submits it.

use fwit_page_forms::load::PlannedLoad;
use fwit_page_forms::request_rows::describe_form_problem;
use fwit_view_model::library::test_runs::plain_runs_of_test;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::nodes::check_nodes_then;
use super::{confirm_missing_key, plan_or_show_problems};
use crate::browser::focus;
use crate::page::actions::{PageActions, RunOptions};
use crate::page::state::{BoxStatus, EngineClient, NoticeQueue, PlanFormState, RunLibrary};

#[derive(Clone, Copy)]
pub(super) struct RunStarter {
    actions: StoredValue<PageActions>,
    pub baseline: Memo<Baseline>,
    library: RunLibrary,
    /// What Start would send, or why it can't.
    pub sentence: Memo<Result<String, String>>,
    /// Ignores further clicks during the preparation. It is disposed with the form's view.
    is_preparing: StoredValue<bool>,
    waits_for_box: StoredValue<bool>,
}

fn describe_start(form: PlanFormState, engine: EngineClient) -> Result<String, String> {
    let draft = form.draft.read();
    match form.target.status.get() {
        _ if draft.is_simulated() => {}
        BoxStatus::Choosing => return Err("Choose the operations first.".into()),
        BoxStatus::ChoosingOrder => return Err("Choose how to send the requests first.".into()),
        BoxStatus::Failed(_) => return Err("Complete the text in the box first.".into()),
        _ if draft.nodes().is_empty() => return Err("Enter a URL, or try an example.".into()),
        _ => {}
    }
    if let Some(problem) = form.validation.problems.read().first() {
        return Err(describe_form_problem(&draft, problem));
    }
    if let Some(problem) = form.target.row_text.get().and_then(|typed| typed.problem) {
        return Err(problem);
    }
    let plan = draft.to_plan().map_err(|_| "")?;
    if let Some(missing) = engine.inputs.read().describe_missing_file(&draft) {
        return Err(missing);
    }
    let missing_key = form.credentials.read().describe_missing_key(std::slice::from_ref(&draft));
    form.load.read().plan_load(&draft, plan, 0).map(|load| load.describe() + missing_key)
}

/// What the result of the form's load is compared with.
#[derive(Clone, PartialEq)]
pub(super) enum Baseline {
    None,
    /// The runs that the user has opened the form from, by the name of the first.
    Chosen(String),
    /// The ID of the latest plain run of the form's test.
    Previous(String),
}

impl Baseline {
    pub(super) fn describe(&self) -> Option<String> {
        match self {
            Baseline::None => None,
            Baseline::Chosen(name) => Some(format!("“{name}”")),
            Baseline::Previous(_) => Some("the previous run".into()),
        }
    }
}

fn find_baseline(actions: PageActions, library: RunLibrary) -> Option<Baseline> {
    let form = actions.plan_form;
    let draft = form.draft.read();
    let load = form.load.read().plan_load(&draft, draft.to_plan().ok()?, 0).ok()?;
    let PlannedLoad::Run(plan) = load else { return None };
    let test_id = form.continued_test_id(&plan)?;
    if let Some(chosen) = &*actions.pending_baseline.read()
        && library.test_id_of(&chosen.last()?.view.file) == test_id
    {
        return Some(Baseline::Chosen(chosen.first()?.view.file.name.clone()));
    }
    let cards = library.cards.read();
    let previous =
        plain_runs_of_test(cards.as_ref()?, &test_id).find(|card| card.measured_s > 0.0)?;
    Some(Baseline::Previous(previous.id.clone()))
}

impl RunStarter {
    /// Must be called in the form's component.
    pub(super) fn new() -> RunStarter {
        let form = expect_context::<PlanFormState>();
        let notices = expect_context::<NoticeQueue>();
        let engine = expect_context::<EngineClient>();
        let (actions, library) = (expect_context::<PageActions>(), expect_context::<RunLibrary>());
        let starter = RunStarter {
            actions: StoredValue::new(actions),
            baseline: Memo::new(move |_| find_baseline(actions, library).unwrap_or(Baseline::None)),
            library,
            sentence: Memo::new(move |_| describe_start(form, engine)),
            is_preparing: StoredValue::new(false),
            waits_for_box: StoredValue::new(false),
        };
        // A question before the start is about what the form had then.
        let asked_about = Memo::new(move |_| {
            (starter.sentence.get(), form.credentials.get(), form.target.text.get())
        });
        Effect::watch(
            move || asked_about.with(|_| ()),
            move |(), _, _| notices.withdraw_question(),
            false,
        );
        Effect::new(move |_| {
            if form.target.status.get() != BoxStatus::Reading && starter.waits_for_box.get_value() {
                starter.waits_for_box.set_value(false);
                untrack(|| starter.submit());
            }
        });
        starter
    }

    pub(super) fn submit(self) {
        let form = self.actions.get_value().plan_form;
        let actions = self.actions.get_value();
        if form.target.status.get_untracked() == BoxStatus::Reading {
            return self.waits_for_box.set_value(true);
        }
        if self.is_preparing.get_value() || self.planned_load().is_none() {
            return;
        }
        form.finish_text();
        confirm_missing_key(actions, move || self.check_nodes_and_start());
    }

    fn check_nodes_and_start(self) {
        // The user may have left the form since the question.
        let Some(actions) = self.actions.try_get_value() else { return };
        self.is_preparing.set_value(true);
        let sentence = self.sentence.get_untracked();
        let baseline = self.baseline.get_untracked();
        leptos::task::spawn_local(async move {
            // If it can't be opened, the run is shown alone.
            let earlier = match baseline {
                Baseline::Previous(id) => {
                    self.library.open_run(&id).await.ok().map(|run| vec![run])
                }
                Baseline::Chosen(_) => actions.pending_baseline.get_untracked(),
                Baseline::None => None,
            };
            let start = move |without: Vec<String>| {
                // The user may have changed or left the form in the meantime.
                if self.sentence.try_get_untracked().as_ref() == Some(&sentence) {
                    // With other nodes, it is another test.
                    actions.pending_baseline.set(earlier.clone().filter(|_| without.is_empty()));
                    self.start_without(&without);
                }
            };
            check_nodes_then(actions, None, start).await;
            self.is_preparing.try_set_value(false);
        });
    }

    fn planned_load(self) -> Option<PlannedLoad> {
        let form = self.actions.get_value().plan_form;
        let plan = plan_or_show_problems(form)?;
        if self.sentence.read_untracked().is_err() {
            form.validation.submit_attempted.set(true);
            focus::reveal_and_focus("start-sentence");
            return None;
        }
        let order_seed = js_sys::Math::random().to_bits();
        let load =
            form.load.read_untracked().plan_load(&form.draft.read_untracked(), plan, order_seed);
        load.inspect_err(|_| focus::reveal_and_focus("start-sentence")).ok()
    }

    fn start_without(self, nodes: &[String]) {
        let form = self.actions.get_value().plan_form;
        let actions = self.actions.get_value();
        if !nodes.is_empty() {
            form.remove_nodes_by_name(nodes);
        }
        let (Some(plan), Some(load)) = (plan_or_show_problems(form), self.planned_load()) else {
            return;
        };
        let options = RunOptions::for_test(form.record_start(&plan), form.entered_api_key());
        actions.notices.ok_or_show_error(actions.start_load(load, options));
    }
}

/// `sentence` says what Start would send, or why it can't.
#[component]
pub(super) fn StartBar(sentence: Memo<Result<String, String>>) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let form = expect_context::<PlanFormState>();
    let is_busy = Memo::new(move |_| engine.status.read().is_busy());
    let is_wrong = move || sentence.read().is_err() && form.validation.submit_attempted.get();
    let text = move || match is_busy.get() {
        true => {
            view! { "A run is in progress. " <a href=Route::Live.to_string()>"See it live"</a> }
                .into_any()
        }
        false => sentence.get().unwrap_or_else(|problem| problem).into_any(),
    };
    // A field applies its text when it loses the focus, which may move this button. So the focus
    // moves only once the click is complete.
    let take_focus =
        |event: leptos::ev::MouseEvent| drop(event_target::<web_sys::HtmlElement>(&event).focus());
    view! {
        <div class="start-bar">
            <button type="submit" on:mousedown=|event| event.prevent_default() on:click=take_focus class="button button-main" disabled=move || is_busy.get() || engine.calibration.read().running title="Ctrl + Enter" aria-describedby="start-sentence">
                "Start"
            </button>
            <p id="start-sentence" tabindex="-1" class:wrong=is_wrong>{text}</p>
        </div>
    }
}
