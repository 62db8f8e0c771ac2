//! A row of radio buttons that looks like one segmented control.

use leptos::prelude::*;

/// The choices are identified by their index, so that this is compiled only once.
#[component]
pub fn RadioSwitch(
    /// The `name` attribute of the radio buttons.
    name: &'static str,
    legend: &'static str,
    labels: Vec<String>,
    #[prop(into)] chosen: Signal<Option<usize>>,
    #[prop(into)] on_choice: Callback<usize>,
) -> impl IntoView {
    let radio = |(index, label): (usize, String)| {
        view! {
            <label>
                <input
                    type="radio"
                    name=name
                    prop:checked=move || chosen.get() == Some(index)
                    on:change=move |_| on_choice.run(index)
                />
                <span>{label}</span>
            </label>
        }
    };
    view! {
        <fieldset class="switch">
            <legend class="visually-hidden">{legend}</legend>
            {labels.into_iter().enumerate().map(radio).collect_view()}
        </fieldset>
    }
}
