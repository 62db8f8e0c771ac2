//! The menu that chooses the protocol of the nodes.

use fwit_page_forms::protocol::protocol_options;
use fwit_page_forms::target::OWN_PROTOCOL;
use fwit_plan::plan::SIM_PRESETS;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, SIMULATED_PROTOCOL};
use leptos::prelude::*;

use crate::page::state::PlanFormState;

#[component]
pub fn ProtocolMenu(form: PlanFormState) -> impl IntoView {
    let choice = form.target.choice;
    let selected = Memo::new(move |_| match form.draft.read().protocol.as_str() {
        CUSTOM_PROTOCOL if choice.read().is_active() => OWN_PROTOCOL.into(),
        name => name.to_string(),
    });
    let own_title = Memo::new(move |_| choice.read().own_protocol_title(&form.draft.read()));
    let option = move |(name, title): (&'static str, String)| {
        view! { <option value=name prop:selected=move || selected.get() == name>{title}</option> }
    };
    let choose = move |name: String| match name.as_str() {
        SIMULATED_PROTOCOL => form.apply_preset(SIM_PRESETS[0].name),
        name => form.choose_protocol(name),
    };
    view! {
        <label class="protocol-menu">
            "Protocol: "
            <select id="f-cluster-dialect" on:change:target=move |event| choose(event.target().value())>
                {option((CUSTOM_PROTOCOL, "HTTP requests".into()))}
                {move || own_title.get().map(|title| option((OWN_PROTOCOL, title)))}
                {protocol_options().into_iter().map(option).collect_view()}
                {option((SIMULATED_PROTOCOL, "simulated cluster".into()))}
            </select>
        </label>
    }
}
