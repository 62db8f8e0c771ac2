//! The views of experiments.
//!
//! The rules of experiments are in `fwit_analysis::experiment` and the messages in
//! `fwit_view_model::experiment`, with their tests. The views are tested in tests/e2e.

mod actions;
mod add_pairs;
mod number_fields;
mod pairs_offer;
mod progress;
mod progress_bar;
mod repeat_dialog;
mod result;
mod setup;
mod setup_view;

use leptos::prelude::*;

use self::progress::RunningExperimentView;
pub use self::repeat_dialog::RepeatToConfirmButton;
pub use self::result::ExperimentResultView;
use self::setup_view::ExperimentSetupView;
use super::state::{EngineClient, EngineStatus};

/// The set-up, or the progress of the current experiment.
#[component]
pub fn ExperimentSetupOrProgress() -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let is_running = Memo::new(move |_| {
        engine.status.with(EngineStatus::is_busy) && engine.experiment.with(Option::is_some)
    });
    move || {
        if is_running.get() {
            view! { <RunningExperimentView /> }.into_any()
        } else {
            view! { <ExperimentSetupView /> }.into_any()
        }
    }
}
