//! All problems of a form, listed at its top.

use leptos::prelude::*;

use crate::page::state::FormValidation;

/// Each problem has a link to its field. They are shown after the user has tried to start.
#[component]
pub fn FormErrorSummary(
    #[prop(into)] form: FormValidation,
    title: &'static str,
    /// Returns the label of a field.
    label: fn(&str) -> String,
    /// Scrolls to a field.
    #[prop(into)]
    show: Callback<String>,
) -> impl IntoView {
    let is_visible = move || form.submit_attempted.get() && form.problems.with(|p| !p.is_empty());
    view! {
        <div id=form.field_dom_id("") tabindex="-1" class="problems-box" role="alert">
            <Show when=is_visible>
                <h2>{title}</h2>
                <ul>
                    {move || {
                        form.problems
                            .get()
                            .into_iter()
                            .map(|problem| {
                                let field = problem.field.clone();
                                view! {
                                    <li>
                                        <button
                                            type="button"
                                            class="button-link"
                                            on:click=move |_| show.run(field.clone())
                                        >
                                            {label(&problem.field)}
                                        </button>
                                        " "
                                        {problem.message}
                                    </li>
                                }
                            })
                            .collect_view()
                    }}
                </ul>
            </Show>
        </div>
    }
}
