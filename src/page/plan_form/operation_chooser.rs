//! Lets the user choose the operations of an OpenAPI document.

use fwit_request_import::OperationChoice;
use leptos::prelude::*;

use crate::page::state::PlanFormState;

/// Maximum number of operations that the list shows at a time.
const MAX_SHOWN_CHOICES: usize = 300;

#[component]
pub fn OperationChooser(form: PlanFormState) -> impl IntoView {
    let choices = form.target.operations;
    let filter = RwSignal::new(String::new());
    let matching = Memo::new(move |_| {
        let words = filter.read().to_lowercase();
        let all = choices.read();
        let matches = |choice: &OperationChoice| {
            let text = format!("{} {}", choice.label, choice.id).to_lowercase();
            words.split_whitespace().all(|word| text.contains(word))
        };
        all.iter()
            .enumerate()
            .filter(|(_, listed)| matches(&listed.operation))
            .map(|(index, listed)| (index, listed.operation.clone()))
            .collect::<Vec<_>>()
    });
    let chosen = move || {
        choices
            .read()
            .iter()
            .filter(|listed| listed.is_chosen)
            .map(|listed| listed.operation.label.clone())
            .collect::<Vec<_>>()
    };
    let set_chosen = move |index: usize, is_chosen: bool| {
        choices.update(|all| {
            all.get_mut(index).into_iter().for_each(|entry| entry.is_chosen = is_chosen);
        });
    };
    // Dangerous operations can only be chosen one by one.
    let set_matching = move |is_chosen: bool| {
        let matching = matching
            .get_untracked()
            .into_iter()
            .filter(|(_, choice)| !is_chosen || choice.risk.is_none());
        matching.for_each(|(index, _)| set_chosen(index, is_chosen));
    };
    let item = move |(index, choice): (usize, OperationChoice)| {
        view! {
            <label class="radio">
                <input
                    type="checkbox"
                    prop:checked=move || choices.read().get(index).is_some_and(|entry| entry.is_chosen)
                    on:change:target=move |event| set_chosen(index, event.target().checked())
                />
                <code>{choice.label}</code>
                {choice.risk.map(|risk| view! { <span class="wrong">{risk}</span> })}
            </label>
        }
    };
    view! {
        <fieldset class="operation-chooser">
            <legend>"Choose the operations"</legend>
            <div class="row">
                <input type="search" aria-label="Filter the operations" placeholder="Filter" on:input:target=move |event| filter.set(event.target().value()) />
                <button type="button" class="button-link" on:click=move |_| set_matching(true)>"All"</button>
                <button type="button" class="button-link" on:click=move |_| set_matching(false)>"None"</button>
                <span class="hint">{move || format!("{} match. Dangerous operations are off until you choose them.", matching.read().len())}</span>
            </div>
            <div class="operation-choices">{move || matching.get().into_iter().take(MAX_SHOWN_CHOICES).map(item).collect_view()}</div>
            <button
                type="button"
                class="button"
                disabled=move || chosen().is_empty()
                on:click=move |_| form.apply_text(chosen())
            >
                {move || format!("Use {} chosen", chosen().len())}
            </button>
        </fieldset>
    }
}
