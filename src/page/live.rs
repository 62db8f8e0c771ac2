//! The live view, which follows the state of the engine.

mod frame;
mod no_run;
mod progress;
mod sweep;

use fwit_view_model::comparison::compared_runs::RunStyle;
use leptos::prelude::*;

pub use self::frame::render_live_frame;
use self::no_run::{NoRunMessage, RunFailedMessage, RunFinishedMessage};
use self::progress::RunProgressBar;
pub use self::progress::render_progress;
use self::sweep::sweep_progress_blocks;
use super::actions::PageActions;
use super::memo::memo_without_eq;
use super::state::{EngineClient, EngineStatus};

/// The live view. Without a run, it shows what to do next.
#[component]
pub fn LiveView() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let state = Memo::new(move |_| LiveViewState::from_status(engine.status.get()));
    move || match state.get() {
        LiveViewState::Idle => view! { <NoRunMessage /> }.into_any(),
        LiveViewState::Finished(id) => {
            let kind_label = if engine.experiment.with_untracked(Option::is_some) {
                "experiment"
            } else {
                "run"
            };
            view! { <RunFinishedMessage id kind_label /> }.into_any()
        }
        LiveViewState::Failed(messages) => view! { <RunFailedMessage messages /> }.into_any(),
        LiveViewState::Running => view! { <RunningView engine /> }.into_any(),
    }
}

/// The state of the live view. Starting and stopping count as running, so that the view is not
/// rebuilt.
#[derive(Clone, PartialEq)]
enum LiveViewState {
    Idle,
    Running,
    Finished(String),
    Failed(Vec<String>),
}

impl LiveViewState {
    fn from_status(status: EngineStatus) -> LiveViewState {
        match status {
            EngineStatus::Idle => LiveViewState::Idle,
            EngineStatus::Starting | EngineStatus::Running | EngineStatus::Stopping => {
                LiveViewState::Running
            }
            EngineStatus::Done(id) => LiveViewState::Finished(id),
            EngineStatus::Failed(messages) => LiveViewState::Failed(messages),
        }
    }
}

#[component]
fn RunningView(engine: EngineClient) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let findings = memo_without_eq(move || sweep_progress_blocks(actions));
    let style = Signal::derive(move || {
        let style = RunStyle::for_run(&engine.live.read().view);
        // The name is known before the first snapshot.
        RunStyle {
            name: engine.plan.read().as_ref().map_or(style.name, |plan| plan.name.clone()),
            ..style
        }
    });
    render_live_frame(engine, style, findings, view! { <RunProgressBar engine /> }.into_any())
}
