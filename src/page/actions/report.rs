//! Saves a result as an HTML report.

use fwit_export::ExportFormat;
use fwit_view_model::document::Document;
use fwit_view_model::page::view_state::ResultViewState;

use super::PageActions;
use crate::browser::{download, location};

impl PageActions {
    /// Downloads a document as an HTML report that contains these run or experiment files. `name`
    /// has no extension.
    pub fn save_html_report(
        self,
        name: &'static str,
        document: &Document,
        json_files: Vec<String>,
    ) {
        let state = ResultViewState::from_fragment(&location::location_hash());
        let report = fwit_export::embed_view_state_in_report(
            &fwit_export::render_html_report(document),
            &state,
        );
        let save = async move {
            let mut packed = Vec::new();
            for json in json_files {
                packed.push(self.library.analysis_client().pack_for_report(json).await?);
            }
            let report = fwit_export::embed_files_in_report(&report, &packed);
            let format = ExportFormat::HtmlReport;
            download::download_text_file(
                &format!("{name}{}", format.file_suffix()),
                format.mime_type(),
                &report,
            )
        };
        leptos::task::spawn_local(async move {
            self.notices.ok_or_show_error(save.await);
        });
    }
}
