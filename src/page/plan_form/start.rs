//! Start, the sentence beside it, and the checks that come before any load.

use fwit_page_forms::load::PlannedLoad;
use fwit_page_forms::node_list::NodeProbeState;
use fwit_plan::plan::PlanDraft;
use fwit_plan::plan::field_labels::field_label;
use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use super::{extra_addresses, network_access, node_status, plan_or_show_problems};
use crate::browser::document;
use crate::page::actions::PageActions;
use crate::page::state::{BoxStatus, EngineClient, NoticeQueue, PlanFormState};

#[derive(Clone, Copy)]
pub(super) struct RunStarter {
    actions: PageActions,
    /// What Start would send, or why it can't.
    sentence: Memo<Result<String, String>>,
    /// Ignores further clicks during the preparation. It is disposed with the form's view.
    is_preparing: StoredValue<bool>,
    waits_for_box: StoredValue<bool>,
}

fn describe_start(form: PlanFormState) -> Result<String, String> {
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
    let missing_key = form.credentials.read().describe_missing_key(std::slice::from_ref(&draft));
    form.load.read().plan_load(&draft, plan, 0).map(|load| load.describe() + missing_key)
}

impl RunStarter {
    /// Must be called in the form's component.
    pub(super) fn new() -> RunStarter {
        let form = expect_context::<PlanFormState>();
        let notices = expect_context::<NoticeQueue>();
        let starter = RunStarter {
            actions: expect_context(),
            sentence: Memo::new(move |_| describe_start(form)),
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
        let order_seed = js_sys::Math::random().to_bits();
        let load =
            form.load.read_untracked().plan_load(&form.draft.read_untracked(), plan, order_seed);
        load.inspect_err(|_| document::reveal_and_focus("start-sentence")).ok()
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

/// Gets the browser's permission and probes the nodes of `drafts`, or else of the form. If one can't
/// be used, asks first, because its errors would affect all metrics. `start` gets the names of the
/// nodes to leave out.
pub async fn check_nodes_then(
    actions: PageActions,
    drafts: Option<Vec<PlanDraft>>,
    start: impl Fn(Vec<String>) + Clone + Send + Sync + 'static,
) {
    let PageActions { plan_form: form, engine, notices, .. } = actions;
    let is_form = drafts.is_none();
    let drafts = drafts.unwrap_or_else(|| vec![form.draft.get_untracked()]);
    for draft in &drafts {
        if !network_access::ensure_network_access(draft, notices).await {
            return;
        }
        if is_form {
            extra_addresses::find_addresses_before_start(form, engine, notices).await;
        }
        node_status::probe_nodes(form, engine, draft, |state| state != Some(NodeProbeState::Ready))
            .await;
    }
    let statuses = form.node_statuses.get_untracked();
    let Some((draft, problem)) =
        drafts.iter().find_map(|draft| Some((draft, statuses.describe_problems(draft)?)))
    else {
        return start(Vec::new());
    };
    let choice = |label: &str, without: Vec<String>| {
        let start = start.clone();
        (label.to_string(), Callback::new(move |()| start(without.clone())))
    };
    let unusable = statuses.node_names_in_state(draft, NodeProbeState::Unusable);
    let can_leave_out = is_form && (1..draft.nodes.len()).contains(&unusable.len());
    let mut choices = Vec::from_iter(
        can_leave_out.then(|| choice(&format!("Start without {}", unusable.join(", ")), unusable)),
    );
    choices.extend([choice("Start anyway", Vec::new()), ("Cancel".into(), Callback::new(|()| {}))]);
    notices.show_question(format!("{problem} Starting anyway sends the whole load."), choices);
}

#[component]
pub(super) fn StartBar(starter: RunStarter) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let is_busy = Memo::new(move |_| engine.status.read().is_busy());
    let is_wrong = move || {
        starter.sentence.read().is_err()
            && starter.actions.plan_form.validation.submit_attempted.get()
    };
    let sentence = move || match is_busy.get() {
        true => {
            view! { "A run is in progress. " <a href=Route::Live.to_string()>"See it live"</a> }
                .into_any()
        }
        false => starter.sentence.get().unwrap_or_else(|problem| problem).into_any(),
    };
    view! {
        <div class="start-bar">
            <button type="submit" class="button button-main" disabled=move || is_busy.get() || engine.calibration.read().running title="Ctrl + Enter" aria-describedby="start-sentence">
                "Start"
            </button>
            <p id="start-sentence" tabindex="-1" class:wrong=is_wrong>{sentence}</p>
        </div>
    }
}
