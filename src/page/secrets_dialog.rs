//! The dialog for the secrets that the plan of a result, a link or a reloaded form lacks.

use std::sync::Arc;

use fwit_page_forms::supplied_secrets::SuppliedSecrets;
use fwit_plan::secret::MissingSecret;
use leptos::prelude::*;

use super::actions::{PageActions, SecretsRequest};
use super::components::render_button;
use crate::browser::dialog;

#[component]
pub fn SecretsDialog() -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let supplied = StoredValue::new(SuppliedSecrets::default());
    let dialog = move |request| untrack(|| render_dialog(actions, request, supplied));
    move || actions.secrets_request.get().map(dialog)
}

/// `supplied` fills in what the user has entered before.
fn render_dialog(
    actions: PageActions,
    request: Arc<SecretsRequest>,
    supplied: StoredValue<SuppliedSecrets>,
) -> AnyView {
    let secrets = RwSignal::new(supplied.read_value().values_for(&request.needed));
    let render_field = |(index, (missing, label)): (usize, (MissingSecret, String))| {
        let id = format!("f-secret-{index}");
        let earlier = secrets.read_untracked().get(&missing).cloned().unwrap_or_default();
        view! {
            <div class="field field-key">
                <label for=id.clone()>{label}</label>
                <input type="password" id=id autocomplete="off" required prop:value=earlier
                    on:input:target=move |event| { secrets.write().insert(missing.clone(), event.target().value()); } />
            </div>
        }
    };
    let fields =
        Vec::from_iter(request.needed.missing.iter().cloned().enumerate().map(render_field));
    let origins = Vec::from_iter(request.needed.origins.iter().cloned()).join(", ");
    let sentence = format!(
        "fwit saves no secrets. What you enter here is sent to {origins}, and kept only until a reload."
    );
    let element = NodeRef::<leptos::html::Dialog>::new();
    let close = move || element.get_untracked().iter().for_each(|dialog| dialog.close());
    let start = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        supplied.set_value(SuppliedSecrets::new(request.needed.clone(), secrets.get_untracked()));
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
