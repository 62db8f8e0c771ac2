//! The choice of where the load is sent from. It is shown only if there is a native engine.

use leptos::prelude::*;

use crate::page::components::RadioSwitch;
use crate::page::state::{EngineClient, PlanFormState};

#[component]
pub fn EngineSwitch(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let choose = move |index| {
        form.node_statuses.set(Default::default());
        engine.select_engine(index == 1);
    };
    let credentials = move || {
        let origins = engine.native.get()?.credential_origins.join(", ");
        let text = format!(
            "The credentials and fault commands of fwit's command line apply to {origins}."
        );
        (engine.sends_natively() && !origins.is_empty())
            .then(|| view! { <p class="hint">{text}</p> })
    };
    view! {
        <Show when=move || engine.native.read().is_some() && !form.draft.read().is_simulated()>
            <div class="field" inert=move || engine.status.read().is_busy()>
                <span aria-hidden="true">"Send from"</span>
                <RadioSwitch
                    name="engine"
                    legend="Send from"
                    labels=vec!["this browser".into(), "fwit on this machine".into()]
                    chosen=Signal::derive(move || Some(usize::from(engine.sends_natively())))
                    on_choice=choose
                />
            </div>
            {credentials}
        </Show>
    }
}
