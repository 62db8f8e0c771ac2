//! Says what a rerun will send, and asks for the API key and the data files that it lacks.

use std::sync::Arc;

use fwit_page_forms::credentials::accepts_key;
use fwit_page_forms::load::common_name;
use fwit_plan::plan::PlanDraft;
use fwit_plan::plan::name::test_name;
use leptos::prelude::*;

use super::actions::{PageActions, Rerun};
use super::components::render_button;
use super::plan_form::{ApiKeyField, HttpApiInputs, check_nodes_then};
use crate::browser::dialog;

#[component]
pub fn RerunDialog() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    move || actions.rerun.get().map(|rerun| untrack(|| render_dialog(actions, rerun)))
}

fn render_dialog(actions: PageActions, rerun: Arc<Rerun>) -> AnyView {
    let PageActions { plan_form: form, engine, .. } = actions;
    let native = form.draft.read().native.clone();
    let mut drafts = Vec::from_iter(rerun.load.plans().into_iter().map(PlanDraft::from_plan));
    drafts.dedup_by(|a, b| a.file().cluster == b.file().cluster);
    drafts.iter_mut().for_each(|draft| draft.native.clone_from(&native));
    let first = drafts.first().cloned().unwrap_or_default();
    let title = format!("Run “{}” again", test_name(&common_name(&rerun.load.plans())));
    let takes_key = accepts_key(&first);
    // It gets the files that the user chooses.
    let draft = RwSignal::new(first);
    let drafts = Signal::stored(drafts);
    let problem = Memo::new(move |_| match draft.read().to_plan() {
        Ok(plan) => {
            let key = form.credentials.read().key_for(&drafts.read());
            let login = plan.cluster.protocol.login_for_key(key.as_deref());
            match login.and_then(|login| login.credentials().describe_missing(key.as_deref())) {
                Some(needed) => Some(format!("The login needs {needed}.")),
                None => engine.inputs.read().describe_missing_file(&draft.read()),
            }
        }
        Err(problems) => problems.first().map(ToString::to_string),
    });
    let description = rerun.load.describe();
    let sentence = move || {
        format!("{description}{}", form.credentials.read().describe_missing_key(&drafts.read()))
    };
    let element = NodeRef::<leptos::html::Dialog>::new();
    let close = move || element.get_untracked().iter().for_each(|dialog| dialog.close());
    let start = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let load = rerun.load.clone().with_data(&draft.read_untracked().file().data);
        let rerun = Arc::new(Rerun { load, ..Rerun::clone(&rerun) });
        // Questions before the start appear outside of the dialog.
        leptos::task::spawn_local(check_nodes_then(
            actions,
            Some(drafts.get_untracked()),
            move |_| actions.start_rerun(&rerun),
        ));
        close();
    };
    request_animation_frame(|| dialog::show_modal_dialog("rerun"));
    view! {
        <dialog id="rerun" class="dialog" aria-labelledby="rerun-title" node_ref=element on:close=move |_: web_sys::Event| actions.rerun.set(None)>
            <h2 id="rerun-title">{title}</h2>
            <form class="rerun" novalidate autocomplete="off" on:submit=start>
                <p>{sentence}</p>
                {takes_key.then(|| view! { <ApiKeyField drafts /> })}
                <HttpApiInputs draft />
                <div class="row">
                    <button class="button button-main" disabled=move || problem.read().is_some()>"Start"</button>
                    {render_button("button", "Cancel", close)}
                    <span class="hint" role="status">{problem}</span>
                </div>
            </form>
        </dialog>
    }.into_any()
}
