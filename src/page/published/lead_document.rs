//! Builds the document of the leading published result. Its files are read, but not saved.

use std::sync::Arc;

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::view::Percentile;
use fwit_view_model::comparison::compared_runs::RunStyle;
use fwit_view_model::document::experiment::experiment_document;
use fwit_view_model::document::run::first_screen_document;
use fwit_view_model::document::{BuiltTabs, Document, RunFilters};
use fwit_view_model::library::published::PublishedRunEntry;
use fwit_view_model::page::view_state::ResultTab;
use fwit_worker_protocol::OpenedRun;

use crate::browser::fetch::fetch_blob;
use crate::browser::files::InputFile;
use crate::page::compare::group_runs;
use crate::page::state::{LibraryItem, RunLibrary};
use crate::page::whole_comparison::{compare_with_intervals, summary_document};

const FIRST_TAB: BuiltTabs = BuiltTabs::Only(ResultTab::Summary);

pub(super) async fn load_document(
    library: RunLibrary,
    entries: Vec<PublishedRunEntry>,
    folder: String,
) -> Result<Document, String> {
    let mut runs = Vec::new();
    for PublishedRunEntry { name, file, .. } in entries {
        let item = load_item(library, &format!("{folder}{file}")).await;
        match item.map_err(|error| format!("“{name}” was not opened. {error}"))? {
            LibraryItem::Experiment(experiment) => {
                return Ok(experiment_document(&experiment.view, Percentile::P50, FIRST_TAB));
            }
            LibraryItem::Run(run) => {
                let mut run = Arc::unwrap_or_clone(run);
                run.view.file.name = name;
                runs.push(Arc::new(run));
            }
        }
    }
    match &runs[..] {
        [run] => Ok(first_screen_document(&run.view, RunFilters::default())),
        _ => compare_runs(library, &runs).await,
    }
}

async fn load_item(library: RunLibrary, url: &str) -> Result<LibraryItem, String> {
    let bytes = InputFile::from_blob(url, fetch_blob(url).await?).read_bytes().await?;
    library.parse_file_in_worker(bytes).await
}

async fn compare_runs(library: RunLibrary, runs: &[Arc<OpenedRun>]) -> Result<Document, String> {
    let views = Vec::from_iter(runs.iter().map(|run| &run.view));
    let grouping = group_runs(runs, &GroupingChoice::default());
    let names = grouping.run_names(&views);
    let (comparison, intervals) = compare_with_intervals(library, runs, &names).await?;
    let styles = RunStyle::for_names(&names);
    Ok(summary_document(&comparison, Some(&*intervals), &views, &styles, &grouping))
}
