//! The menu of simulated clusters, which takes the place of the box for URLs.

use fwit_plan::plan::SIM_PRESETS;
use fwit_view_model::page::plan_form::simulated_cluster_preset_name;
use leptos::prelude::*;

use crate::page::state::PlanFormState;

#[component]
pub(super) fn SimulatedClusterField(form: PlanFormState) -> impl IntoView {
    let preset = Memo::new(move |_| form.draft.with(simulated_cluster_preset_name));
    let option = move |name: &'static str| view! { <option prop:selected=move || preset.get() == Some(name)>{name}</option> };
    view! {
        <div class="field">
            <label for="f-sim-preset">"Simulated cluster"</label>
            <select id="f-sim-preset" on:change:target=move |event| form.apply_preset(&event.target().value())>
                <option disabled prop:selected=move || preset.get().is_none()>"with its own parameters"</option>
                {SIM_PRESETS.map(|known| option(known.name))}
            </select>
            <p class="hint">{move || SIM_PRESETS.iter().find(|known| Some(known.name) == preset.get()).map(|known| known.description)}</p>
        </div>
    }
}
