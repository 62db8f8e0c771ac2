//! Imports the files that the user has picked or dropped.

use fwit_analysis::grouping::GroupingChoice;
use fwit_import::MAX_SCANNED_FILES;
use fwit_page_forms::target::has_requests;
use fwit_plan::text_encoding::decode_text_file;
use fwit_view_model::comparison::compared_runs::MAX_COMPARED_RUNS;
use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

use super::run_ids_of;
use crate::browser::files::InputFile;
use crate::browser::location;
use crate::page::actions::PageActions;
use crate::page::compare::group_runs;
use crate::page::state::navigate_to;

/// A larger file is not read as a HAR file or an OpenAPI document.
const MAX_REQUESTS_FILE_BYTES: u64 = 300_000_000;

/// The text of a HAR file, an OpenAPI document or a script of curl commands.
async fn read_requests(file: &InputFile) -> Option<String> {
    if file.size > MAX_REQUESTS_FILE_BYTES {
        return None;
    }
    let bytes = file.read_bytes().await.ok()?;
    let text = decode_text_file(&bytes).ok()?;
    has_requests(&text).then(|| text.into_owned())
}

impl PageActions {
    /// Imports files that the user picked, dropped or pasted. Runs are added to the library, and a
    /// plan or requests fill the form. An unreadable file shows an error and does not stop the others.
    pub fn import_and_show(self, files: Vec<InputFile>) {
        if files.len() >= MAX_SCANNED_FILES {
            self.notices.show_error(format!(
                "Of these files only the first {MAX_SCANNED_FILES} are opened."
            ));
        }
        leptos::task::spawn_local(async move {
            let mut opened = self.import_files(InputFile::bundle_by_run(&files), &[], &[]).await;
            let has_no_results = opened.routes.is_empty() && !opened.cancelled;
            if has_no_results
                && let [file] = &files[..]
                && let Some(text) = read_requests(file).await
            {
                self.plan_form.open_requests_file(text);
                return navigate_to(&Route::Plan(PlanPrefill::default()));
            }
            // Separate files come in any order, so the oldest run of the first folder becomes the
            // baseline.
            if files.len() > 1 {
                opened.routes.sort_by_cached_key(|route| {
                    (opened.folders.get(&route.to_string()).cloned(), self.start_time_of(route))
                });
            }
            let Some(route) = self.report_import_outcome(opened) else { return };
            let route = self.with_baseline_first(route).await;
            let state = match files.as_slice() {
                [file] => fwit_export::view_state_of_report(&file.read_beginning().await),
                _ => None,
            };
            match state {
                Some(state) => {
                    location::navigate_to_hash(&state.apply_to_fragment(&route.to_string()));
                }
                None => navigate_to(&route),
            }
        });
    }

    /// Dropped files have no order of their own, so their names may choose the baseline.
    async fn with_baseline_first(self, route: Route) -> Route {
        let ids = run_ids_of(&route);
        if !(2..=MAX_COMPARED_RUNS).contains(&ids.len()) {
            return route;
        }
        let mut runs = Vec::new();
        for id in &ids {
            let Ok(run) = self.library.open_run(id).await else { return route };
            runs.push(run);
        }
        let order = group_runs(&runs, &GroupingChoice::default()).order_by_names();
        order.map_or(route, |order| {
            Route::Compare(Vec::from_iter(order.iter().map(|run| ids[*run].clone())).into())
        })
    }

    fn start_time_of(self, route: &Route) -> Option<String> {
        let cards = self.library.cards.read_untracked();
        let card = cards
            .iter()
            .flatten()
            .find(|card| matches!(route, Route::Result(id) if *id == card.id))?;
        Some(card.started_at.clone())
    }
}
