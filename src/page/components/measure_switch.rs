//! The switch between latency measures.

use fwit_analysis::run::view::Measure;
use leptos::prelude::*;

/// Selects the latency measure for the tables and curves.
#[component]
pub fn LatencyMeasureSwitch(
    measure: RwSignal<Measure>,
    /// The measures that the run has.
    measures: Vec<Measure>,
) -> impl IntoView {
    view! {
        <div class="row"><fieldset class="switch">
            <legend class="visually-hidden">"Latency shown"</legend>
            {measures
                .into_iter()
                .map(|m| {
                    view! {
                        <label title=m.description()>
                            <input
                                type="radio"
                                name="measure"
                                prop:checked=move || measure.get() == m
                                on:change=move |_| measure.set(m)
                            />
                            <span>{m.label()}</span>
                        </label>
                    }
                })
                .collect_view()}
        </fieldset>
        <p class="hint">{move || measure.get().description()}</p></div>
    }
}
