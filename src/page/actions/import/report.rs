//! Reports the outcome of an import to the user.

use std::collections::BTreeSet;

use fwit_import::skipped_files::{describe_errors, describe_skipped_files};
use fwit_view_model::comparison::compared_runs::MAX_COMPARED_RUNS;
use fwit_view_model::page::route::Route;

use super::ImportOutcome;
use crate::page::actions::PageActions;
use crate::page::actions::export::EXPORT_FOLDER;

/// `None` if a route is not that of a single run.
fn run_ids_if_only_runs(routes: &[Route]) -> Option<Vec<String>> {
    let run_id = |route: &Route| match route {
        Route::Result(id) => Some(id.clone()),
        _ => None,
    };
    routes.iter().map(run_id).collect()
}

impl PageActions {
    /// Reports the errors, and returns the view that shows the imported items.
    pub(super) fn report_import_outcome(self, outcome: ImportOutcome) -> Option<Route> {
        let ImportOutcome { mut routes, errors, cancelled, folders, loose_files, .. } = outcome;
        let is_library_export = routes.len() > MAX_COMPARED_RUNS
            && folders.values().all(|folder| folder.starts_with(EXPORT_FOLDER));
        if cancelled {
            self.notices
                .show_success("The opening was cancelled. What was opened until then is in Runs.");
        }
        self.show_import_errors(&errors, routes.len());

        let mut seen = BTreeSet::new();
        routes.retain(|route| seen.insert(route.to_string()));
        self.remember_folders(&routes, &folders);
        self.remember_sweeps(&loose_files);

        if routes.len() <= 1 {
            return routes.pop();
        }
        match run_ids_if_only_runs(&routes) {
            Some(ids) if !cancelled && !is_library_export => Some(Route::Compare(ids.into())),
            _ => {
                self.notices.show_success(format!("{} runs opened.", routes.len()));
                Some(Route::LIBRARY)
            }
        }
    }

    /// A folder may hold unrelated files besides its results. These are counted, and not listed as
    /// errors.
    fn show_import_errors(self, errors: &[(String, String)], imported_count: usize) {
        let may_be_folder = imported_count > 1 || (imported_count == 1 && errors.len() > 1);
        let (unrelated, lines) = if may_be_folder {
            describe_skipped_files(errors)
        } else {
            (None, describe_errors(errors.iter()))
        };
        if let Some(unrelated) = unrelated {
            self.notices.show_success(unrelated);
        }
        for line in lines {
            self.notices.show_error(line);
        }
    }
}
