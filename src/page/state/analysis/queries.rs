//! The requests to the analysis worker that have a single response.

use std::sync::Arc;

use fwit_analysis::run::link::LinkOptions;
use fwit_analysis::run::select::{ComparedPart, RunSelection, SelectionView, build_selection_view};
use fwit_worker_protocol::{
    EncodeLink, ExportRun, ExportedFile, ExtractComparedPart, JoinParts, OpenFile, OpenedRun,
    PackForReport, RecoverRun, SummarizeSelection,
};

use super::AnalysisWorkerClient;
use crate::page::state::item::LibraryItem;
use crate::page::state::without_worker::{
    open_first_run_without_worker, parse_small_run_without_worker,
};

impl AnalysisWorkerClient {
    /// Reads a run's or an experiment's file.
    pub async fn open_file(&self, bytes: Vec<u8>) -> Result<LibraryItem, String> {
        match open_first_run_without_worker(&bytes) {
            Some(run) => run,
            None => self.send_request(OpenFile { bytes }).await?,
        }
        .try_into()
    }

    /// Restores a run from its checkpoint: the latest head and all parts.
    pub async fn recover_from_checkpoint(
        &self,
        head: String,
        parts: Vec<String>,
    ) -> Result<LibraryItem, String> {
        Ok(LibraryItem::Run(Arc::from(self.send_request(RecoverRun { head, parts }).await?)))
    }

    /// Each run comes with the index of its first file.
    pub async fn join_parts(&self, files: Vec<String>) -> Result<Vec<(usize, OpenedRun)>, String> {
        self.send_request(JoinParts { files }).await
    }

    /// Computes the metrics of a selected part of a run.
    pub async fn compute_selection(
        &self,
        run: &OpenedRun,
        selection: RunSelection,
    ) -> Result<SelectionView, String> {
        if let Some(file) = parse_small_run_without_worker(run) {
            return Ok(build_selection_view(&file, &selection));
        }
        let query = |run, json| SummarizeSelection { run, json, selection };
        Ok(*self.send_request_about(run, query).await?)
    }

    /// Creates a new run from the compared part of a run.
    pub async fn extract_compared_part(
        &self,
        run: &OpenedRun,
        part: ComparedPart,
    ) -> Result<Arc<OpenedRun>, String> {
        if let Some(file) = parse_small_run_without_worker(run) {
            let (file, view) = part.extract_from(&file);
            return Ok(Arc::new(OpenedRun::new(fwit_plan::json::to_compact_string(&file), view)));
        }
        let query = |run, json| ExtractComparedPart { run, json, part };
        Ok(self.send_request_about(run, query).await?.into())
    }

    /// Encodes a run as part of a URL.
    pub async fn encode_link(
        &self,
        run: &OpenedRun,
        options: LinkOptions,
    ) -> Result<String, String> {
        self.send_request_about(run, |run, json| EncodeLink { run, json, options }).await
    }

    /// Compresses a run or experiment file for an HTML report.
    pub async fn pack_for_report(&self, json: String) -> Result<String, String> {
        self.send_request(PackForReport { json }).await
    }

    /// Writes a run in another format.
    pub async fn export_run(&self, run: &OpenedRun, format: &str) -> Result<ExportedFile, String> {
        let query = |run, json| ExportRun { run, json, form: format.into() };
        Ok(*self.send_request_about(run, query).await?)
    }
}
