//! Shows the state of a comparison's computations.

use leptos::prelude::*;

use super::filtered_runs::FilteredRuns;
use crate::page::intervals::{ConfidenceIntervalComputation, IntervalComputationStatus};

/// Errors of the filter and the confidence intervals, and the progress of the latter.
pub(super) fn computation_status(
    filtered: FilteredRuns,
    intervals: ConfidenceIntervalComputation,
) -> impl IntoView {
    let error = |text: String| view! { <span class="wrong" role="alert">{text}</span> }.into_any();
    move || match (filtered.error.get(), intervals.state.get()) {
        (Some(text), _) => error(format!("The filter was not applied. {text}")),
        (_, IntervalComputationStatus::Failed(text)) => {
            error(format!("There are no confidence intervals. {text}"))
        }
        (_, IntervalComputationStatus::Done) => ().into_any(),
        _ => view! { <span class="hint busy-line">"Computing…"</span> }.into_any(),
    }
}
