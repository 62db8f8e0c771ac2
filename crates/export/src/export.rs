//! Exports a run in any format.

use fwit_analysis::run::view::RunView;
use fwit_run_file::format::RunFile;
use fwit_view_model::document::{self, run};
use fwit_view_model::library::run_file_name;

use crate::control_characters::control_characters_to_symbols;
use crate::embedding::{embed_files_in_report, pack_file_for_report};
use crate::error::ExportError;
use crate::format::{ExportFormat, ExportSelection, RunExportFile};
use crate::{hgrm, hlog, html, markdown, openmetrics, seconds_csv, summary_csv};

/// Of a file's name, without its suffix.
const MAX_NAME_CHARS: usize = 120;

/// Exports a run in the given format.
///
/// # Errors
/// The run lacks data that the format needs ([`ExportFormat::unavailable_reason`]), has no data for
/// the selected operation and measure, or its file is inconsistent.
pub fn export_run(
    format: ExportFormat,
    file: &RunFile,
    view: &RunView,
    selection: &ExportSelection,
) -> Result<RunExportFile, ExportError> {
    if let Some(reason) = format.unavailable_reason(view) {
        return Err(ExportError::MissingData(reason));
    }
    let document = || run::run_document(view, document::RunFilters::default());
    let text = match format {
        ExportFormat::HtmlReport => {
            let packed = pack_file_for_report(&fwit_plan::json::to_compact_string(file));
            embed_files_in_report(&html::render_html_report(&document()), &[packed])
        }
        ExportFormat::Markdown => markdown::render_markdown_summary(&document()),
        ExportFormat::SecondsCsv => seconds_csv::export_seconds_csv(file, view)?,
        ExportFormat::SummaryCsv => summary_csv::export_summary_csv(view)?,
        ExportFormat::HdrPercentiles => hgrm::export_hgrm(file, selection)?,
        ExportFormat::HdrLog => hlog::export_hlog(file, selection.measure)?,
        ExportFormat::OpenMetrics => openmetrics::export_openmetrics(file),
    };
    let name = run_file_name(&view.file.name, &view.file.id);
    let name = name.strip_suffix(".fwit.json").unwrap_or(&name);
    // The name is made from the run's name and ID, which may contain anything in a hostile file.
    let safe = |c: char| if c.is_alphanumeric() || "-_.".contains(c) { c } else { '-' };
    let name: String = name.chars().map(safe).take(MAX_NAME_CHARS).collect();
    Ok(RunExportFile {
        name: name + format.file_suffix(),
        mime: format.mime_type(),
        text: control_characters_to_symbols(&text),
    })
}
