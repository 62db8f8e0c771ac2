//! Asks the user for the manual steps that a plan schedules.

use fwit_engine::load::controls::RunControl;
use leptos::prelude::*;

use super::state::EngineClient;

/// What the plan asks the user to do now.
#[component]
pub fn ManualSteps(engine: EngineClient) -> impl IntoView {
    let steps = Memo::new(move |_| engine.live.read().pending_user_actions.clone());
    let step = move |(index, instruction): (u32, String)| {
        view! {
            <div class="note note-warn" role="alert">
                <p>{format!("The plan asks you to do this now: {instruction}")}</p>
                <button type="button" class="button" on:click=move |_| engine.send_control(RunControl::ConfirmManualAction(index))>
                    "Done now"
                </button>
            </div>
        }
    };
    move || steps.get().into_iter().map(step).collect_view()
}
