//! Starts the form's load when the user submits it.

use fwit_page_forms::credentials::accepts_single_user;
use fwit_page_forms::load::PlannedLoad;
use fwit_plan::plan::fields::field_label;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::nodes::check_nodes_then;
use super::plan_or_show_problems;
use crate::browser::focus;
use crate::page::actions::PageActions;
use crate::page::state::{BoxStatus, EngineClient, NoticeQueue, PlanFormState};

#[derive(Clone, Copy)]
pub(super) struct RunStarter {
    actions: PageActions,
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
        BoxStatus::Failed(_) => return Err("Complete the text in the box first.".into()),
        _ if draft.nodes.is_empty() => return Err("Enter a URL, or try an example.".into()),
        _ => {}
    }
    if let Some(problem) = form.validation.problems.read().first() {
        return Err(format!(
            "{} {}.",
            field_label(&problem.field),
            problem.message.trim_end_matches('.')
        ));
    }
    let plan = draft.to_plan().map_err(|_| "")?;
    let inputs = engine.inputs.read();
    if let Some(name) = plan
        .cluster
        .protocol
        .data_file_names()
        .into_iter()
        .find(|name| !inputs.supplies(&draft, name))
    {
        return Err(if accepts_single_user(&draft, name) {
            "Enter a user and a password, or choose a file of users.".into()
        } else {
            format!("Choose the data file “{name}” first.")
        });
    }
    let missing_key = form.credentials.read().describe_missing_key(std::slice::from_ref(&draft));
    form.load.read().plan_load(&draft, plan, 0).map(|load| load.describe() + missing_key)
}

impl RunStarter {
    /// Must be called in the form's component.
    pub(super) fn new() -> RunStarter {
        let form = expect_context::<PlanFormState>();
        let notices = expect_context::<NoticeQueue>();
        let engine = expect_context::<EngineClient>();
        let starter = RunStarter {
            actions: expect_context(),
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
        let form = self.actions.plan_form;
        let actions = self.actions;
        if form.target.status.get_untracked() == BoxStatus::Reading {
            return self.waits_for_box.set_value(true);
        }
        if self.is_preparing.get_value() || self.planned_load().is_none() {
            return;
        }
        form.finish_text();
        self.is_preparing.set_value(true);
        let sentence = self.sentence.get_untracked();
        leptos::task::spawn_local(async move {
            let start = move |without: Vec<String>| {
                // The user may have changed or left the form in the meantime.
                if self.sentence.try_get_untracked().as_ref() == Some(&sentence) {
                    self.start_without(&without);
                }
            };
            check_nodes_then(actions, None, start).await;
            self.is_preparing.try_set_value(false);
        });
    }

    fn planned_load(self) -> Option<PlannedLoad> {
        let form = self.actions.plan_form;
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
        let form = self.actions.plan_form;
        let actions = self.actions;
        if !nodes.is_empty() {
            form.remove_nodes_by_name(nodes);
        }
        let (Some(plan), Some(load)) = (plan_or_show_problems(form), self.planned_load()) else {
            return;
        };
        form.save_as_last_plan(&plan);
        actions.notices.ok_or_show_error(actions.start_load(load, form.entered_api_key()));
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
    view! {
        <div class="start-bar">
            <button type="submit" class="button button-main" disabled=move || is_busy.get() || engine.calibration.read().running title="Ctrl + Enter" aria-describedby="start-sentence">
                "Start"
            </button>
            <p id="start-sentence" tabindex="-1" class:wrong=is_wrong>{text}</p>
        </div>
    }
}
