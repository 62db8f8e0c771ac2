//! The field for one data file of an HTTP API.

use fwit_plan::plan::{DataFileEntry, RowOrder};
use fwit_run_file::text_format::format_count_with_noun;
use leptos::prelude::*;

use crate::browser::files::InputFile;
use crate::page::components::FilePicker;
use crate::page::state::{EngineClient, PlanFormState, read_data_file};

const ROW_ORDERS: [(RowOrder, &str); 4] = [
    (RowOrder::Sequential, "rows in order"),
    (RowOrder::Random, "rows at random"),
    (RowOrder::Zipfian, "first rows most often"),
    (RowOrder::PerClient, "one row per client"),
];

#[component]
pub(super) fn DataFileField(form: PlanFormState, name: String) -> impl IntoView {
    let engine = expect_context::<EngineClient>();
    let name = StoredValue::new(name);
    let entry = Memo::new(move |_| {
        form.draft.read().data.get(&name.get_value()).cloned().unwrap_or_default()
    });
    let error = RwSignal::new(None::<String>);
    let on_picked = move |files: Vec<InputFile>| {
        let Some(file) = files.into_iter().next() else { return };
        let name = name.get_value();
        let protocol_json = form.draft.read_untracked().custom.clone();
        leptos::task::spawn_local(async move {
            let file = match read_data_file(&name, &file).await {
                Ok(file) => file,
                Err(message) => return drop(error.try_set(Some(message))),
            };
            engine.add_data_file(protocol_json, file, move |result| {
                error.try_set(result.as_ref().err().cloned());
                if let Ok(described) = result {
                    form.edit_draft(|draft| {
                        let entry = draft.data.entry(name).or_default();
                        *entry = DataFileEntry { order: entry.order, ..described };
                    });
                }
            });
        });
    };
    let status = move || match entry.get() {
        entry if entry.file.is_empty() => "No file is chosen.".into(),
        entry if !engine.inputs.read().has_file(&name.get_value(), &entry) => {
            format!("Choose {} again: files are not saved.", entry.file)
        }
        DataFileEntry { file, rows: 0, bytes, .. } => {
            format!("{file}, {}", format_count_with_noun(bytes, "byte"))
        }
        DataFileEntry { file, rows, .. } => {
            format!("{file}, {}", format_count_with_noun(rows, "row"))
        }
    };
    let set_order = move |label: String| {
        let order = ROW_ORDERS
            .into_iter()
            .find(|(_, other)| *other == label)
            .map(|(order, _)| order)
            .unwrap_or_default();
        form.edit_draft(|draft| draft.data.entry(name.get_value()).or_default().order = order);
    };
    view! {
        <div class="row data-file" role="group" aria-label=format!("Data file {}", name.get_value())>
            <strong>"Data file " <code>{name.get_value()}</code></strong>
            <FilePicker label="Choose file" class="button" on_files=on_picked />
            <select aria-label="Order of the rows" hidden=move || entry.read().rows == 0 on:change:target=move |event| set_order(event.target().value())>
                {ROW_ORDERS.map(|(order, label)| view! { <option prop:selected=move || entry.read().order == order>{label}</option> })}
            </select>
            <span class="hint" aria-live="polite">{status}</span>
            <p class="wrong" role="alert">{error}</p>
        </div>
    }
}
