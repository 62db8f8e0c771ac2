//! The row of a flow in the list of an HTTP API's requests.

use leptos::prelude::*;

use super::weights::{is_switched_on, set_weight_of, weight_for_switch, weight_of};
use crate::page::components::ManualLink;
use crate::page::state::PlanFormState;

/// A flow's weight, and the problems of its steps.
#[component]
pub(super) fn FlowRow(form: PlanFormState, name: String) -> impl IntoView {
    let flow = StoredValue::new(name.clone());
    let field = format!("cluster.custom.flows.{name}");
    let weight = move || weight_of(form, &flow.get_value());
    let set_weight = move |text: String| set_weight_of(form, &flow.get_value(), text);
    let is_on = move || is_switched_on(&weight());
    let problems = move || {
        let all = form.validation.problems.read();
        let own = all
            .iter()
            .filter(|problem| format!("{}.", problem.field).starts_with(&format!("{field}.")));
        own.map(|problem| view! { <p>{problem.message.clone()}</p> }).collect_view()
    };
    view! {
        <div class="request" class:is-off=move || !is_on()>
            <input
                type="checkbox"
                role="switch"
                aria-label=format!("Send the flow {name}")
                prop:checked=is_on
                on:change:target=move |event| set_weight(weight_for_switch(event.target().checked()))
            />
            <code><b>"Flow"</b>{name.clone()}</code>
            <span>"Weight "{weight}</span>
            <details class="menu">
                <summary>"Edit"<span class="visually-hidden">{name}</span></summary>
                <div class="request-fields">
                    <label class="field">
                        "Weight"
                        <input type="text" inputmode="numeric" prop:value=weight on:input:target=move |event| set_weight(event.target().value()) />
                    </label>
                    <ManualLink page="flows.html" text="Steps, pauses and captured values" />
                </div>
            </details>
            <div class="problems">{problems}</div>
        </div>
    }
}
