//! Selections and exports of the runs that the user views. Each file is parsed only once.

use std::cell::RefCell;

use fwit_analysis::run::operation_aliases::{OperationAliases, rename_operations};
use fwit_analysis::run::select::{
    RunSelection, SelectionView, build_selection_view, extract_selection,
};
use fwit_analysis::run::{link, summary};
use fwit_export::{ExportFormat, ExportSelection, RunExportFile, export_run};
use fwit_run_file::format::RunFile;
use fwit_run_file::read_run_file;
use fwit_worker_protocol::run_cache::RunCache;
use fwit_worker_protocol::{ExportedFile, LINK_FORMAT, OpenedRun, RunKey};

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

    /// Extracts a part of a run as a new run.
    pub fn extract_selection_as_run(
        &self,
        key: &RunKey,
        json: Option<String>,
        selection: &RunSelection,
    ) -> Result<OpenedRun, String> {
        self.with_cached_run(key, json, |file| {
            Ok(super::to_opened_run(&extract_selection(file, selection)))
        })
    }

    /// A run with the baseline's names for its operations.
    pub fn rename_operations(
        &self,
        key: &RunKey,
        json: Option<String>,
        aliases: &OperationAliases,
    ) -> Result<OpenedRun, String> {
        let mut file = self.with_cached_run(key, json, |file| Ok(file.clone()))?;
        rename_operations(&mut file, aliases);
        Ok(super::to_opened_run(&file))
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
        if format == LINK_FORMAT {
            return self.with_cached_run(key, json, |file| {
                let text = link::encode_run_link(file).map_err(|error| error.to_string())?;
                Ok(ExportedFile { name: String::new(), mime: "text/plain".into(), text })
            });
        }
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

pub fn export_k6_script(plan_json: &str) -> Result<(ExportedFile, Vec<String>), String> {
    let script = fwit_export::k6::export_k6_script(&super::parse_plan(plan_json)?)
        .map_err(|error| error.to_string())?;
    let mime = "text/javascript;charset=utf-8".into();
    Ok((ExportedFile { name: script.name, mime, text: script.text }, script.limitations))
}
