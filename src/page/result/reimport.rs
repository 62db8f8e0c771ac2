//! Offers other ways to read the file that a run was imported from.

use fwit_view_model::run::import_source::reimport_button_label;
use leptos::prelude::*;

use crate::page::actions::PageActions;

/// Buttons that import an ambiguous file again with another option, if this page still has the
/// file.
#[component]
pub(super) fn ReimportButtons(id: String, interpretations: Vec<String>) -> impl IntoView {
    let actions = use_context::<PageActions>();
    let page_actions = actions.filter(|_| !interpretations.is_empty())?;
    if page_actions.imports.ambiguous_source_file(&id).is_none() {
        let text = "To read it in another way, open the file again.";
        return Some(view! { <p class="hint">{text}</p> }.into_any());
    }
    let button = |name: String| {
        let id = id.clone();
        let option_label = reimport_button_label(&name)?;
        Some(view! {
            <button
                type="button"
                class="button"
                on:click=move |_| page_actions.reimport_with_option(&id, &name)
            >
                {option_label}
            </button>
        })
    };
    let buttons = interpretations.into_iter().filter_map(button).collect_view();
    Some(view! { <p class="row" role="group" aria-label="Read the file in another way">{buttons}</p> }.into_any())
}
