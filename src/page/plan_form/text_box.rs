//! The box for URLs or curl commands.

use fwit_view_model::page::plan_form::control_id;
use leptos::prelude::*;

use crate::browser::click_guard::after_click;
use crate::browser::focus;
use crate::page::state::{BOX_FIELD, BoxStatus, PlanFormState};

#[component]
pub(super) fn TextBox(form: PlanFormState) -> impl IntoView {
    let target = form.target;
    let id = control_id(BOX_FIELD);
    let problems = Memo::new(move |_| match target.status.get() {
        _ if target.is_typing.get() => Vec::new(),
        BoxStatus::Failed(error) => vec![error],
        _ if form.draft.read().nodes.is_empty() => Vec::new(),
        _ => form.validation.visible_problem_messages(BOX_FIELD),
    });
    let leave = move || {
        // Switching to another window leaves the focus, and maybe half an address, in the box.
        let has_left = !focus::has_focus(&control_id(BOX_FIELD));
        // The native engine contacts only addresses that the user has entered.
        let may_contact_nodes =
            || target.is_typing.get_untracked() || !untrack(|| form.is_native());
        if has_left && may_contact_nodes() {
            after_click(move || form.finish_text());
        }
    };
    // Hiding secrets shortens the text. The box keeps its height until the user edits it again.
    let text_box = NodeRef::<leptos::html::Textarea>::new();
    let min_height = RwSignal::new(String::new());
    let keep_height = move || {
        let height = text_box.try_get_untracked().flatten().map(|element| element.offset_height());
        min_height.try_set(height.map(|height| format!("{height}px")).unwrap_or_default());
    };
    let on_input = move |text: String| {
        min_height.set(String::new());
        form.type_text(text);
    };
    let on_paste = move || {
        keep_height();
        form.finish_text();
    };
    view! {
        <div class="field" class:field-wrong=move || !problems.read().is_empty()>
            <label for=id.clone()>"URLs or curl commands"</label>
            <textarea
                id=id
                class="target-box"
                node_ref=text_box
                style:min-height=min_height
                rows=move || target.text.read().lines().count().max(1)
                spellcheck="false"
                autocapitalize="off"
                placeholder="https://api.example/items, or drop a HAR, OpenAPI or plan file"
                aria-describedby="box-problems"
                prop:value=target.text
                on:input:target=move |event| on_input(event.target().value())
                // Pasted text is in the box only after the next frame.
                on:paste=move |_| request_animation_frame(on_paste)
                on:change=move |_| leave()
                on:blur=move |_| {
                    keep_height();
                    leave();
                }
            />
            <div class="problems" id="box-problems" role="alert">
                {move || problems.get().into_iter().map(|text| view! { <p>{text}</p> }).collect_view()}
            </div>
        </div>
    }
}
