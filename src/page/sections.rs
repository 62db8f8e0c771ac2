//! The layout of every result: the first screen, followed by tabbed sections.

use std::sync::Arc;

use leptos::prelude::*;

use super::actions::PageActions;
use super::blocks::{DocumentInteraction, render_blocks};
use super::components::{MenuItem, StatisticalMethodLink};
use super::state::NoticeQueue;
use crate::browser::environment::format_date_time_with_offset;
use crate::browser::files;
use crate::browser::listener::EventListener;
use fwit_export::ExportFormat;
use fwit_view_model::document::{Document, Section};
use fwit_view_model::page::view_state::ResultTab;

/// The line below a title, with the start in local time.
pub fn metadata_line(document: &Document) -> String {
    let start = document.started_at.as_deref().map(format_date_time_with_offset);
    document.facts.iter().cloned().chain(start).collect::<Vec<_>>().join(" · ")
}

pub fn render_document_metadata_line(document: Memo<Document>) -> impl IntoView {
    view! { <p class="hint">{move || document.with(metadata_line)}</p> }
}

/// Renders a document with one tab visible at a time. A tab is built when it is first opened, or
/// before printing, because a printed page shows all tabs.
#[component]
pub fn DocumentView(
    document: Memo<Document>,
    tab: RwSignal<ResultTab>,
    interaction: DocumentInteraction,
) -> impl IntoView {
    let tabs = Memo::new(move |_| {
        let has = |tab: &ResultTab| document.read().sections.iter().any(|s| s.tab == *tab);
        ResultTab::ALL.into_iter().filter(has).collect::<Vec<_>>()
    });
    let open = Memo::new(move |_| {
        let tabs = tabs.read();
        tabs.iter().find(|known| **known == tab.get()).or(tabs.first()).copied()
    });
    let button = move |value: ResultTab| {
        let pressed = move || (open.get() == Some(value)).to_string();
        view! {
            <button type="button" class="tab" aria-pressed=pressed on:click=move |_| tab.set(value)>
                {value.label()}
            </button>
        }
    };
    let was_printed = RwSignal::new(false);
    StoredValue::new_local(EventListener::on_window("beforeprint", move |_| was_printed.set(true)));
    let built = Memo::new(move |before: Option<&Vec<ResultTab>>| {
        let mut built = before.cloned().unwrap_or_default();
        built.extend(open.get().filter(|tab| !built.contains(tab)));
        built
    });
    let outline = move || {
        let (built, document) = (built.read(), document.read());
        let is_built = |section: &&Section| was_printed.get() || built.contains(&section.tab);
        let empty = |section: &Section| Section { blocks: Vec::new(), ..*section };
        document.sections.iter().filter(is_built).map(empty).collect::<Vec<_>>()
    };
    let section = move |Section { id, tab, heading, method, ignores_selection, .. }: Section| {
        let content = move || {
            let document = document.read();
            let section = document.sections.iter().find(|section| section.id == id);
            section.map(|section| section.blocks.clone()).unwrap_or_default()
        };
        view! {
            <div class:tab-off=move || open.get() != Some(tab)>
                <section class="panel" class:of-run=ignores_selection id=id>
                    <h2>{heading} {method.map(|method| view! { <StatisticalMethodLink method /> })}</h2>
                    {render_blocks(Arc::new(content), interaction)}
                </section>
            </div>
        }
    };
    view! {
        <div class="first-screen">{render_blocks(Arc::new(move || document.read().lead.clone()), interaction)}</div>
        <nav class="tabs" aria-label="Parts of the result">
            {move || tabs.get().into_iter().map(button).collect_view()}
        </nav>
        <div class="tab-parts">
            <For each=outline key=|section| section.id children=section />
        </div>
    }
}

/// Menu items that download a document as an HTML report or as Markdown. `name` is the file name
/// without its extension, and `files` returns the JSON files that the report contains.
#[component]
pub fn SaveDocumentItems(
    document: Memo<Document>,
    name: &'static str,
    files: Callback<(), Vec<String>>,
) -> impl IntoView {
    let (actions, notices) = (expect_context::<PageActions>(), expect_context::<NoticeQueue>());
    let save_report =
        move |_| actions.save_html_report(name, &document.read_untracked(), files.run(()));
    let save_markdown = move |_| {
        let (format, text) =
            (ExportFormat::Markdown, document.with_untracked(fwit_export::render_markdown_summary));
        let name = format!("{name}{}", format.file_suffix());
        notices.ok_or_show_error(files::download_text_file(&name, format.mime_type(), &text));
    };
    view! {
        <MenuItem label="Save report (HTML)" about="One file, which this page can open again" on_click=save_report />
        <MenuItem label="Save Markdown" about="A summary for a pull request" on_click=save_markdown />
    }
}
