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

use self::progress::UnderWayView;
pub use self::result::ExperimentResult;
use self::setup::SetUp;
use super::state::{Engine, Status};

/// The form, or the progress of the current experiment.
#[component]
pub fn ExperimentView() -> impl IntoView {
    let engine = expect_context::<Engine>();
    let under_way = Memo::new(move |_| {
        engine.status.with(Status::is_busy) && engine.experiment.with(Option::is_some)
    });
    move || {
        if under_way.get() {
            view! { <UnderWayView /> }.into_any()
        } else {
            view! { <SetUp /> }.into_any()
        }
    }
}
