//! Answers queries about the runs that the user views. Each file is parsed only once.

use std::cell::RefCell;

use fwit_analysis::run::select::{ComparedPart, RunSelection, SelectionView, build_selection_view};
use fwit_analysis::run::{link, summary};
use fwit_export::{ExportFormat, ExportSelection, RunExportFile, export_run};
use fwit_run_file::format::RunFile;
use fwit_run_file::read_run_file;
use fwit_worker_protocol::run_cache::RunCache;
use fwit_worker_protocol::{ExportedFile, OpenedRun, RunKey};

/// The files that were used most recently. If a file is missing here, the page sends it with the
/// request.
#[derive(Default)]
pub struct RunFileCache {
    runs: RefCell<RunCache<RunFile>>,
}

impl RunFileCache {
    /// The statistics of a part of a run.
    pub fn summarize_selection(
        &self,
        key: &RunKey,
        json: Option<String>,
        selection: &RunSelection,
    ) -> Result<SelectionView, String> {
        self.with_cached_run(key, json, |file| Ok(build_selection_view(file, selection)))
    }

    pub fn extract_compared_part(
        &self,
        key: &RunKey,
        json: Option<String>,
        part: &ComparedPart,
    ) -> Result<OpenedRun, String> {
        self.with_cached_run(key, json, |file| {
            let (file, view) = part.extract_from(file);
            Ok(OpenedRun::new(fwit_plan::json::to_compact_string(&file), view))
        })
    }

    pub fn encode_link(
        &self,
        key: &RunKey,
        json: Option<String>,
        options: &link::LinkOptions,
    ) -> Result<String, String> {
        self.with_cached_run(key, json, |file| {
            link::encode_run_link(file, options).map_err(|error| error.to_string())
        })
    }

    /// A run in another format.
    ///
    /// # Errors
    /// As [`RunFileCache::summarize_selection`]; or the run lacks the data for the format.
    pub fn export_run(
        &self,
        key: &RunKey,
        json: Option<String>,
        format: &str,
    ) -> Result<ExportedFile, String> {
        let format = ExportFormat::from_name(format)
            .ok_or_else(|| format!("“{format}” is not an export format for runs."))?;
        self.with_cached_run(key, json, |file| {
            let view = summary::build_run_view(file);
            let document = export_run(format, file, &view, &ExportSelection::default());
            let RunExportFile { name, mime, text } = document.map_err(|error| error.to_string())?;
            Ok(ExportedFile { name, mime: mime.into(), text })
        })
    }

    fn with_cached_run<R>(
        &self,
        key: &RunKey,
        json: Option<String>,
        compute: impl FnOnce(&RunFile) -> Result<R, String>,
    ) -> Result<R, String> {
        let mut runs = self.runs.borrow_mut();
        if let Some(json) = json {
            let file = read_run_file(json.as_bytes()).map_err(|error| error.to_string())?;
            runs.insert(key.clone(), json.len(), file);
        }
        let result = match runs.get(key) {
            Some(file) => compute(file),
            None => Err("The run is no longer loaded: open it again.".into()),
        };
        // The page removes the run from its list too.
        result.inspect_err(|_| runs.remove(key))
    }
}
