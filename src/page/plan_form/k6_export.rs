//! Exports the plan as a k6 script.

use fwit_plan::plan::{Plan, serialization};
use fwit_worker_protocol::ExportK6Script;
use leptos::prelude::*;

use crate::browser::download;
use crate::page::actions::PageActions;

#[derive(Clone)]
pub(super) struct K6Export {
    /// The name of the saved file.
    name: String,
    /// What the plan does, and the script does not.
    omissions: Vec<String>,
}

/// Saves the script as a file, and then sets `exported`.
pub(super) fn export_k6_script(
    actions: PageActions,
    plan: &Plan,
    exported: RwSignal<Option<K6Export>>,
) {
    let PageActions { engine, notices, .. } = actions;
    engine.send_request(
        ExportK6Script { plan_json: serialization::plan_to_json(plan) },
        move |reply| {
            let saved = reply.and_then(|(file, omissions)| {
                download::download_text_file(&file.name, &file.mime, &file.text)
                    .map(|()| K6Export { name: file.name, omissions })
            });
            exported.try_set(notices.ok_or_show_error(saved));
        },
    );
}

/// Explains how to run the exported k6 script, and what it omits.
#[component]
pub(super) fn K6ExportNote(exported: RwSignal<Option<K6Export>>) -> impl IntoView {
    let note = move |K6Export { name, omissions }: K6Export| {
        let command = format!("k6 run --out json=results.json.gz {name}");
        let omissions = omissions.into_iter().map(|text| view! { <li>{text}</li> });
        view! {
            <div class="note">
                <p>"Run it, then open results.json.gz here: " <code>{command}</code></p>
                <p>"k6 does not do all that fwit does:"</p>
                <ul>{omissions.collect_view()}</ul>
                <button type="button" class="button" on:click=move |_| exported.set(None)>
                    "Close"
                </button>
            </div>
        }
    };
    view! { <div aria-live="polite">{move || exported.get().map(note)}</div> }
}
