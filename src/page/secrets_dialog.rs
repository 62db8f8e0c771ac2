//! The dialog for the secrets that the plan of a result or a link lacks.

use std::collections::BTreeMap;
use std::sync::Arc;

use fwit_plan::secret::MissingSecret;
use leptos::prelude::*;

use super::actions::{PageActions, SecretsRequest};
use super::components::render_button;
use crate::browser::dialog;

#[component]
pub fn SecretsDialog() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    move || actions.secrets_request.get().map(|request| untrack(|| render_dialog(actions, request)))
}

fn render_dialog(actions: PageActions, request: Arc<SecretsRequest>) -> AnyView {
    let secrets = RwSignal::new(BTreeMap::<MissingSecret, String>::new());
    let render_field = |(index, missing): (usize, &MissingSecret)| {
        let (id, label, missing) =
            (format!("f-secret-{index}"), missing.to_string(), missing.clone());
        view! {
            <div class="field field-key">
                <label for=id.clone()>{label}</label>
                <input type="password" id=id autocomplete="off" required
                    on:input:target=move |event| { secrets.write().insert(missing.clone(), event.target().value()); } />
            </div>
        }
    };
    let fields = Vec::from_iter(request.missing.iter().enumerate().map(render_field));
    let origins = Vec::from_iter(request.origins.iter().cloned()).join(", ");
    let sentence = format!(
        "Results and links contain no secrets. What you enter here is sent to {origins}, and is not saved."
    );
    let element = NodeRef::<leptos::html::Dialog>::new();
    let close = move || element.get_untracked().iter().for_each(|dialog| dialog.close());
    let start = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        close();
        actions.notices.ok_or_show_error((request.start)(&secrets.read_untracked()));
    };
    request_animation_frame(|| dialog::show_modal_dialog("secrets"));
    view! {
        <dialog id="secrets" class="dialog" aria-labelledby="secrets-title" node_ref=element on:close=move |_: web_sys::Event| actions.secrets_request.set(None)>
            <h2 id="secrets-title">"Enter the plan's secrets"</h2>
            <form class="rerun" autocomplete="off" on:submit=start>
                <p>{sentence}</p>
                {fields}
                <div class="row">
                    <button class="button button-main">"Start"</button>
                    {render_button("button", "Cancel", close)}
                </div>
            </form>
        </dialog>
    }.into_any()
}
