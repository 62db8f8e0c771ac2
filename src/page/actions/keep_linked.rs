//! Saves runs that came from a link in the library.

use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedRun;

use super::PageActions;
use crate::page::intervals::OpenedComparisonRuns;

impl PageActions {
    /// Returns the run's id in the library, where it is saved first if it came from a link.
    pub(super) async fn ensure_saved(self, run: &OpenedRun) -> Result<String, String> {
        let id = &run.view.file.id;
        if run.view.file.left_out.is_empty() && self.library.contains_id(id) {
            return Ok(id.clone());
        }
        match self.open_fwit_file("link", run.json.clone().into_bytes()).await? {
            Route::Result(id) => Ok(id),
            _ => Err("The link contains no run.".into()),
        }
    }

    pub fn save_compared_runs(self, runs: OpenedComparisonRuns) {
        leptos::task::spawn_local(async move {
            for run in runs.iter() {
                if self.notices.ok_or_show_error(self.ensure_saved(run).await).is_none() {
                    return;
                }
            }
            self.notices.show_success("The runs are in your library now.");
        });
    }
}
