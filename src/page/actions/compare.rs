//! Opens the runs of a comparison, wherever they are kept.

use std::sync::Arc;

use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::summary::build_run_view;
use fwit_view_model::comparison::compared_runs::RunSource;
use fwit_view_model::page::route::Route;
use fwit_worker_protocol::OpenedRun;

use super::PageActions;
use crate::page::state::published_url;

/// Decodes a run that is embedded in a URL.
pub fn open_embedded_run(link: &str) -> Result<Arc<OpenedRun>, String> {
    let file = decode_run_link(link).map_err(|error| error.to_string())?;
    Ok(Arc::new(OpenedRun::new(fwit_plan::json::to_compact_string(&file), build_run_view(&file))))
}

impl PageActions {
    /// A published run is added to the library; an embedded one is not.
    pub async fn open_compared_run(
        self,
        id: &str,
        source: &RunSource,
    ) -> Result<Arc<OpenedRun>, String> {
        let url = match source {
            RunSource::Library => return self.library.open_run(id).await,
            RunSource::Embedded(link) => return open_embedded_run(link),
            RunSource::Published(url) => url,
        };
        if let Ok(run) = self.library.open_run(id).await
            && published_url(&run.view.file).as_ref() == Some(url)
        {
            return Ok(run);
        }
        let outcome = self.download_and_import(std::slice::from_ref(url), &[]).await;
        match (outcome.routes.first(), outcome.errors.first()) {
            (Some(Route::Result(id)), _) => self.library.open_run(id).await,
            (_, Some((_, error))) => Err(format!("“{url}” was not opened. {error}")),
            _ => Err(format!("“{url}” contains no run.")),
        }
    }
}
