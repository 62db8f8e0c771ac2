//! “Repeat to confirm”: a dialog that runs the settings of compared runs as an experiment.

use fwit_analysis::experiment::format::ExperimentFile;
use leptos::prelude::*;

use super::setup::ExperimentSetup;
use crate::browser::dialog;
use crate::page::actions::PageActions;

/// `experiment` alternates between the settings of compared runs.
#[component]
pub fn RepeatToConfirmButton(experiment: Callback<(), Option<ExperimentFile>>) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let dialog = NodeRef::<leptos::html::Dialog>::new();
    let is_open = RwSignal::new(false);
    let open = move |_| {
        let Some(file) = experiment.run(()) else { return };
        actions.set_up_experiment(&file);
        is_open.set(true);
        request_animation_frame(|| dialog::show_modal_dialog("repeat"));
    };
    // Questions before the start appear outside of the dialog.
    let close =
        Callback::new(move |()| dialog.get_untracked().iter().for_each(|dialog| dialog.close()));
    view! {
        <button type="button" class="button" on:click=open>"Repeat to confirm"</button>
        <dialog id="repeat" class="dialog repeat" aria-label="Repeat to confirm" node_ref=dialog on:close=move |_: web_sys::Event| is_open.set(false)>
            <Show when=move || is_open.get()>
                <div class="row">
                    <h2>"Repeat to confirm"</h2>
                    <span class="spacer"></span>
                    <button type="button" class="button-quiet" on:click=move |_| close.run(())>"Close"</button>
                </div>
                <p class="hint">"Runs these settings in turn. Differences within the margins do not matter."</p>
                <ExperimentSetup shows_text=false on_start=close />
            </Show>
        </dialog>
    }
}
