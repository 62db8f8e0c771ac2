//! Exports a run in any format.

use fwit_analysis::run::view::RunView;
use fwit_run_file::format::RunFile;
use fwit_view_model::document;
use fwit_view_model::document::run;
use fwit_view_model::library::run_file_name;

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
            let packed = html::pack_file_for_report(&fwit_plan::json::to_compact_string(file));
            html::embed_files_in_report(&html::render_html_report(&document()), &[packed])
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

/// Replaces control characters, which a terminal would execute, with their symbols: `␛` for ESC.
pub(crate) fn control_characters_to_symbols(text: &str) -> String {
    const CONTROL_PICTURES: u32 = 0x2400;
    let symbol = |c: char| match c {
        '\t' | '\n' | '\r' => c,
        '\0'..='\u{1f}' => char::from_u32(CONTROL_PICTURES + u32::from(c)).unwrap_or(c),
        _ if c.is_control() => char::REPLACEMENT_CHARACTER,
        _ => c,
    };
    text.chars().map(symbol).collect()
}
