//! The fields for the weight of each operation.

use leptos::prelude::*;

use super::field::TextField;
use crate::page::state::PlanFormState;

#[component]
pub(super) fn OperationMixFields(form: PlanFormState) -> impl IntoView {
    let ops = Memo::new(move |_| {
        form.draft.with(|d| d.mix.iter().map(|(op, _)| op.clone()).collect::<Vec<_>>())
    });
    let set_all_weights = move |weight: &'static str| {
        form.edit_draft(|d| d.mix.iter_mut().for_each(|(_, w)| *w = weight.to_string()));
    };
    let mix_errors = Memo::new(move |_| form.validation.visible_problem_messages("mix"));
    view! {
        <fieldset id="f-mix" tabindex="-1">
            <legend>"Operation weights"</legend>
            <p class="hint">
                "Weight of each operation: 2 comes twice as often as 1, 0 never. "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("1")>
                    "All equal"
                </button>
                ", "
                <button type="button" class="button-link" on:click=move |_| set_all_weights("0")>
                    "all 0"
                </button>
            </p>
            <div class="mix">
                {move || ops.get().into_iter().enumerate().map(|(index, op)| render_weight_field(form, index, op)).collect_view()}
            </div>
            <div class="problems">
                {move || mix_errors.get().into_iter().map(|m| view! { <p>{m}</p> }).collect_view()}
            </div>
        </fieldset>
    }
}

/// `index` is the operation's place in the mix.
fn render_weight_field(form: PlanFormState, index: usize, op: String) -> impl IntoView {
    let value = Signal::derive(move || {
        form.draft.with(|draft| {
            draft.mix.get(index).map(|(_, weight)| weight.clone()).unwrap_or_default()
        })
    });
    let set = move |text: String| {
        form.edit_draft(|draft| {
            if let Some((_, weight)) = draft.mix.get_mut(index) {
                *weight = text;
            }
        });
    };
    view! { <TextField form field=format!("mix.{op}") label=op keyboard="numeric" value set /> }
}
