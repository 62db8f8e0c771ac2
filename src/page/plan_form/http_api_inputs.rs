//! Asks for what an HTTP API needs from the user besides the credentials.

use fwit_plan::plan::{BaseUrl, PlanDraft};
use leptos::prelude::*;

use super::data_file::DataFileField;
use crate::page::state::{EngineClient, PlanFormState};

#[component]
pub fn HttpApiInputs(form: PlanFormState) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let protocol = Memo::new(move |_| form.draft.with(PlanDraft::resolve_protocol));
    let file_names = move || {
        protocol
            .read()
            .iter()
            .flat_map(|protocol| protocol.data_file_names())
            .map(String::from)
            .collect::<Vec<_>>()
    };
    let unconfirmed_origin = Memo::new(move |_| {
        let origin = BaseUrl::parse(protocol.get()?.login()?.origin()?).ok()?.origin();
        Some(origin).filter(|origin| !engine.inputs.read().is_confirmed(origin))
    });
    let confirmation = move |origin: String| {
        view! {
            <p class="note note-warn">
                {format!("The login sends your credentials to {origin}. ")}
                <button type="button" class="button" on:click=move |_| engine.confirm_origins(std::slice::from_ref(&origin))>"Trust this origin"</button>
            </p>
        }
    };
    view! {
        {move || unconfirmed_origin.get().map(confirmation)}
        <For each=file_names key=String::clone let:name>
            <DataFileField form name />
        </For>
    }
}
