//! The Start button, with the sentence that says what it would send.

use fwit_view_model::page::route::Route;
use leptos::prelude::*;

use crate::page::state::{EngineClient, PlanFormState};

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
