//! The menu items that save a result's document as a file.

use fwit_export::ExportFormat;
use leptos::prelude::*;

use super::whole_document;
use crate::browser::download;
use crate::page::actions::PageActions;
use crate::page::components::MenuItem;
use crate::page::frame::DocumentSource;
use crate::page::state::NoticeQueue;

/// Menu items that download a document as an HTML report or as Markdown. `name` is the file name
/// without its extension, and `files` returns the JSON files that the report contains.
#[component]
pub fn SaveDocumentItems(
    source: DocumentSource,
    name: &'static str,
    files: Callback<(), Vec<String>>,
) -> impl IntoView {
    let actions = expect_context::<PageActions>();
    let notices = expect_context::<NoticeQueue>();
    let save_report =
        move |_| actions.save_html_report(name, &whole_document(source), files.run(()));
    let save_markdown = move |_| {
        let text = fwit_export::render_markdown_summary(&whole_document(source));
        let name = format!("{name}{}", ExportFormat::Markdown.file_suffix());
        notices.ok_or_show_error(download::download_text_file(
            &name,
            ExportFormat::Markdown.mime_type(),
            &text,
        ));
    };
    view! {
        <MenuItem label="Save report (HTML)" about="One file, which this page can open again" on_click=save_report />
        <MenuItem label="Save Markdown" about="A summary for a pull request" on_click=save_markdown />
    }
}
