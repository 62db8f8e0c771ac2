//! Experiments in the page: set-up, progress, result.
//!
//! Does not contain: rules of experiments (in `experiment`), arithmetic, words (in
//! `present::experiment`).
//! Invariant: the base plan is the one in the plan form.
//! Tests: `experiment` and `present::experiment`; the whole in tests/e2e.

mod design;
mod more;
mod progress;
mod result;
mod setup;
mod variants;

use leptos::prelude::*;

use self::progress::RunningExperimentView;
pub use self::result::ExperimentResultView;
use self::setup::ExperimentSetupForm;
use super::state::{EngineClient, EngineStatus};

/// The form, or the progress of the current experiment.
#[component]
pub fn ExperimentPage() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let is_running = Memo::new(move |_| {
        engine.status.with(EngineStatus::is_busy) && engine.experiment.with(Option::is_some)
    });
    move || {
        if is_running.get() {
            view! { <RunningExperimentView /> }.into_any()
        } else {
            view! { <ExperimentSetupForm /> }.into_any()
        }
    }
}
