//! `fwit convert`: exports runs to other formats.

use std::path::Path;

use anyhow::{Context as _, Result, bail};
use fwit_export::{ExportFormat, ExportSelection, RunExportFile, export_run};
use fwit_plan::json;
use fwit_plan::secret::redact_secrets_in_json_text;
use fwit_quantities::sample::Measure;
use fwit_view_model::library::run_file_name;

use crate::files::{self, LoadedRun};
use crate::flags::ConvertFlags;
use crate::opened_runs::{describe_paths, open_runs};
use crate::terminal;

/// Converts the runs of a file to another format.
///
/// # Errors
/// When the file can't be opened, or a run can't be written in that format.
pub fn run_convert(flags: &ConvertFlags) -> Result<()> {
    let export_format = chosen_format(flags);
    let measure = Measure::ALL.into_iter().find(|measure| measure.name() == flags.measure);
    let choice =
        ExportSelection { op: flags.op.clone(), measure: measure.unwrap_or(Measure::Cluster) };
    let folder = flags.output.as_ref().filter(|path| files::names_folder(path));
    if let Some(folder) = folder {
        for run in open_runs(&flags.file, &flags.read)? {
            let RunExportFile { name, text, .. } =
                convert_run_to_format(&run, export_format, &choice)?;
            let path = folder.join(name);
            files::write_output(&path, &text)?;
            terminal::print_stderr_line(&path.display().to_string());
        }
        return Ok(());
    }

    let mut runs = open_runs(&flags.file, &flags.read)?;
    let count = runs.len();
    let (Some(run), 1) = (runs.pop(), count) else {
        bail!(
            "{} has {count} runs: name a folder with --output to write one file per run. A new folder needs a final slash, as in `-o runs/`",
            describe_paths(&flags.file)
        );
    };
    let converted = convert_run_to_format(&run, export_format, &choice)?;
    files::write_to_file_or_stdout(flags.output.as_deref(), &converted.text)
}

/// `None` means fwit's own format.
pub fn chosen_format(flags: &ConvertFlags) -> Option<ExportFormat> {
    match &flags.to {
        Some(name) => ExportFormat::from_name(name),
        None => format_from_extension(flags.output.as_ref()?),
    }
}

/// The export format that a file's name implies. `None` means fwit's own format.
fn format_from_extension(path: &Path) -> Option<ExportFormat> {
    let name = path.to_string_lossy().to_lowercase();
    ExportFormat::ALL
        .into_iter()
        .find(|export_format| name.ends_with(export_format.file_suffix()))
        .or_else(|| {
            // `.csv` alone is the summary.
            name.ends_with(".csv").then_some(ExportFormat::SummaryCsv)
        })
}

/// Converts a run to a format; `None` is fwit's own.
pub fn convert_run_to_format(
    run: &LoadedRun,
    export_format: Option<ExportFormat>,
    choice: &ExportSelection,
) -> Result<RunExportFile> {
    run.warn_of_unread_data();
    let Some(export_format) = export_format else {
        let name = run_file_name(&run.view.file.name, &run.view.file.id);
        return Ok(RunExportFile {
            name,
            mime: "application/json",
            text: redact_secrets_in_json_text(&json::to_compact_string(&run.file)).into(),
        });
    };
    export_run(export_format, &run.file, &run.view, choice).with_context(|| {
        format!("{} can't be converted to {}", run.source_name, export_format.label())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn infers_format_from_file_extension() {
        let format_name =
            |name: &str| format_from_extension(Path::new(name)).map(ExportFormat::name);
        assert_eq!(format_name("a/b.HTML"), Some("html"));
        assert_eq!(format_name("run.seconds.csv"), Some("seconds-csv"));
        assert_eq!(format_name("run.csv"), Some("summary-csv"));
        assert_eq!(format_name("run.fwit.json"), None);
    }
}
