//! Imports the files that a link names.

use fwit_view_model::comparison::compared_runs::{ComparedRuns, RunSource};
use fwit_view_model::page::route::Route;

use super::ImportOutcome;
use crate::browser::fetch::fetch_blob;
use crate::browser::files::InputFile;
use crate::browser::location;
use crate::page::actions::PageActions;
use crate::page::state::{published_url, remember_published_url, with_current_filters};

fn file_name_from_url(url: &str) -> String {
    // The last segment of a `data:` URL is file content, not a name.
    if url.starts_with("data:") {
        return "link".into();
    }
    let path = url.split(['?', '#']).next().unwrap_or(url);
    let last_segment = path.rsplit('/').find(|part| !part.is_empty()).unwrap_or(url);
    last_segment.replace("%2F", "/")
}

impl PageActions {
    /// Downloads, imports and shows the files at these URLs. `titles` may give a name for each.
    pub async fn import_urls(self, links: &[String], titles: &[String]) {
        let hash = location::location_hash();
        let outcome = self.download_and_import(links, titles).await;
        let route = self.report_import_outcome(outcome).unwrap_or(Route::LIBRARY);
        let route = match route {
            Route::Compare(runs) => Route::Compare(self.with_published_sources(runs).await),
            other => other,
        };
        // Replaces the history entry, because Back would otherwise import the files again.
        if location::location_hash() == hash {
            location::replace_hash(&with_current_filters(&route));
            self.route.sync_from_url();
        }
    }

    /// Names the published files in a comparison's address, so that it can be sent as it is.
    async fn with_published_sources(self, runs: ComparedRuns) -> ComparedRuns {
        let mut sources = Vec::new();
        for id in runs.ids() {
            let run = self.library.open_run(&id).await.ok();
            let url = run.and_then(|run| published_url(&run.view.file));
            sources.push(url.map_or(RunSource::Library, RunSource::Published));
        }
        runs.with_sources(sources)
    }

    pub async fn download_and_import(self, links: &[String], titles: &[String]) -> ImportOutcome {
        let mut outcome = ImportOutcome::default();
        for (i, link) in links.iter().enumerate() {
            let blob = match fetch_blob(link).await {
                Ok(blob) => blob,
                Err(error) => {
                    outcome.errors.push((link.clone(), error));
                    continue;
                }
            };
            let file = InputFile::from_blob(&file_name_from_url(link), blob);
            let title = titles.get(i..=i).unwrap_or_default();
            let imported = self.import_files_except_parts(vec![file], title, &[]).await;
            if let [Route::Result(id)] = imported.routes.as_slice()
                && let Ok(run) = self.library.open_run(id).await
            {
                remember_published_url(&run.view.file, link);
            }
            outcome.append(imported);
            if outcome.cancelled {
                return outcome;
            }
        }
        self.save_joined_parts(outcome).await
    }
}
