//! The data inside an HTML report with which fwit can open it again.

use std::io::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use flate2::Compression;
use flate2::write::GzEncoder;
use fwit_plan::secret::redact_secrets_in_json_text;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;
use maud::html;

/// Packs a run or experiment file for [`embed_files_in_report`]. Secrets in the plan's headers are
/// removed.
pub fn pack_file_for_report(json: &str) -> String {
    let mut packed = GzEncoder::new(Vec::new(), Compression::default());
    // Writing to memory does not fail.
    let packed = packed
        .write_all(redact_secrets_in_json_text(json).as_bytes())
        .and_then(|()| packed.finish());
    BASE64.encode(packed.unwrap_or_default())
}

const FILTER_TAG: &str = "fwit-view";
const COMPARISON_TAG: &str = "fwit-comparison";

/// What the sender of a report saw.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ReportView {
    pub state: ResultViewState,
    /// The order, names, pairs and grouping of its runs, all of which are in the report.
    pub compared: Option<ComparedRuns>,
}

impl ReportView {
    /// Stores it near the beginning of the report.
    pub fn embed_in(&self, report: &str) -> String {
        let compared = self.compared.clone().map(|runs| Route::Compare(from_library(runs)));
        let tags = html! {
            meta name=(FILTER_TAG) content=(self.state.apply_to_fragment("")); "\n"
            @if let Some(route) = compared {
                meta name=(COMPARISON_TAG) content=(route.to_string()); "\n"
            }
        };
        report.replacen("<title>", &format!("{}<title>", tags.into_string()), 1)
    }

    /// Reads it from the beginning of a report.
    pub fn of_report(head: &str) -> Option<ReportView> {
        // An address is percent-encoded, so `&` is the only character that is escaped.
        let content = |name: &str| {
            let (_, rest) = head.split_once(&format!("<meta name=\"{name}\" content=\""))?;
            Some(rest.split_once('"')?.0.replace("&amp;", "&"))
        };
        let compared = match content(COMPARISON_TAG).map(|address| Route::parse(&address)) {
            Some(Route::Compare(runs)) => Some(from_library(runs)),
            _ => None,
        };
        Some(ReportView { state: ResultViewState::from_fragment(&content(FILTER_TAG)?), compared })
    }
}

/// A report has its own runs, and must not make the page fetch others.
fn from_library(runs: ComparedRuns) -> ComparedRuns {
    runs.with_sources(std::iter::repeat(RunSource::Library))
}

/// Embeds packed files in a report, so that fwit can import the report.
pub fn embed_files_in_report(report: &str, packed_files: &[String]) -> String {
    let templates = html! {
        @for (index, data) in packed_files.iter().enumerate() {
            template id={ "fwit-run" @if index > 0 { "-" (index + 1) } } { (data) } "\n"
        }
    };
    report.replacen("</body>", &format!("{}</body>", templates.into_string()), 1)
}
