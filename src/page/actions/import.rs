//! Opens files that were picked, dropped, pasted, or named by a link.

mod read;
mod report;
mod save;

use std::collections::BTreeMap;

use fwit_analysis::grouping::GroupingChoice;
use fwit_import::MAX_SCANNED_FILES;
use fwit_page_forms::target::has_requests;
use fwit_plan::text_encoding::decode_text_file;
use fwit_view_model::comparison::compared_runs::{ComparedRuns, MAX_COMPARED_RUNS, RunSource};
use fwit_view_model::library::LibraryCard;
use fwit_view_model::page::route::{PlanPrefill, Route};
use leptos::prelude::*;

use super::PageActions;
use crate::browser::document;
use crate::browser::fetch::fetch_blob;
use crate::browser::files::InputFile;
use crate::page::compare::group_runs;
use crate::page::state::{
    navigate_to, published_url, remember_published_url, with_current_filters,
};

/// A larger file is not read as a HAR file or an OpenAPI document.
const MAX_REQUESTS_FILE_BYTES: u64 = 300_000_000;

/// The outcome of importing files.
#[derive(Default)]
pub struct ImportOutcome {
    /// The routes of the imported items.
    pub routes: Vec<Route>,
    /// `(file name, error message)` for each file that could not be imported.
    pub errors: Vec<(String, String)>,
    /// Whether the user cancelled the import.
    pub cancelled: bool,
    /// The folder of each imported run, by its route.
    folders: BTreeMap<String, String>,
    /// The ID and the file's name of each run that is in no folder.
    loose_files: Vec<(String, String)>,
    /// The path and the JSON of each part of a run, until they are joined.
    parts: Vec<(String, String)>,
}

impl ImportOutcome {
    fn append(&mut self, later: ImportOutcome) {
        self.routes.extend(later.routes);
        self.errors.extend(later.errors);
        self.cancelled |= later.cancelled;
        self.folders.extend(later.folders);
        self.loose_files.extend(later.loose_files);
        self.parts.extend(later.parts);
    }
}

fn file_name_from_url(url: &str) -> String {
    // The last segment of a `data:` URL is file content, not a name.
    if url.starts_with("data:") {
        return "link".into();
    }
    let path = url.split(['?', '#']).next().unwrap_or(url);
    let last_segment = path.rsplit('/').find(|part| !part.is_empty()).unwrap_or(url);
    last_segment.replace("%2F", "/")
}

fn run_ids_of(route: &Route) -> Vec<String> {
    match route {
        Route::Result(id) => vec![id.clone()],
        Route::Compare(runs) => runs.ids(),
        _ => Vec::new(),
    }
}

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
                    document::navigate_to_hash(&state.apply_to_fragment(&route.to_string()));
                }
                None => navigate_to(&route),
            }
        });
    }

    /// Imports pasted text. If the runs of earlier texts, whose IDs are in `pasted`, are still
    /// shown, it is compared with them.
    pub fn import_pasted_text(self, text: &str, pasted: StoredValue<Vec<String>>) {
        let is_for_box = ["curl ", "http://", "https://"]
            .iter()
            .any(|start| text.trim_start().starts_with(start));
        if is_for_box && self.route.matches_untracked(|route| matches!(route, Route::Plan(_))) {
            self.plan_form.type_text(text.into());
            return self.plan_form.finish_text();
        }
        let shown = run_ids_of(&self.route.get_untracked());
        let earlier = if shown == pasted.get_value() { shown } else { Vec::new() };
        let name = if earlier.is_empty() {
            "pasted text".into()
        } else {
            format!("pasted text ({})", earlier.len() + 1)
        };
        let files = Vec::from_iter(InputFile::from_text(&name, text));
        leptos::task::spawn_local(async move {
            let mut opened = self.import_files(files, &[], &[]).await;
            if matches!(opened.routes[..], [Route::Result(_), ..]) {
                opened.routes.splice(..0, earlier.into_iter().map(Route::Result));
            }
            if let Some(route) = self.report_import_outcome(opened) {
                pasted.set_value(run_ids_of(&route));
                navigate_to(&route);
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

    /// Imports a run's source file again with an additional import option, and replaces the run
    /// with the result.
    pub fn reimport_with_option(self, id: &str, import_option: &str) {
        let Some(previous) = self.imports.ambiguous_source_file(id) else {
            return self.notices.show_error("Open the file again: this page no longer has it.");
        };
        let import_options = [previous.import_options, vec![import_option.to_string()]].concat();
        leptos::task::spawn_local(async move {
            let opened = self.import_files(vec![previous.file], &[], &import_options).await;
            let new_routes: Vec<String> = opened.routes.iter().map(ToString::to_string).collect();
            let is_replaced = |card: &LibraryCard| {
                let route = Route::Result(card.id.clone()).to_string();
                previous.ids.contains(&card.id) && !new_routes.contains(&route)
            };
            if !new_routes.is_empty() {
                let cards = self.library.cards.get_untracked().unwrap_or_default();
                let old: Vec<LibraryCard> = cards.into_iter().filter(is_replaced).collect();
                self.notices.ok_or_show_error(self.library.delete_items(&old).await);
            }
            self.report_import_outcome(opened).inspect(navigate_to);
        });
    }

    /// Downloads, imports and shows the files at these URLs. `titles` may give a name for each.
    pub async fn import_urls(self, links: &[String], titles: &[String]) {
        let hash = document::location_hash();
        let outcome = self.download_and_import(links, titles).await;
        let route = self.report_import_outcome(outcome).unwrap_or(Route::LIBRARY);
        let route = match route {
            Route::Compare(runs) => Route::Compare(self.with_published_sources(runs).await),
            other => other,
        };
        // Replaces the history entry, because Back would otherwise import the files again.
        if document::location_hash() == hash {
            document::replace_hash(&with_current_filters(&route));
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

    pub(super) async fn download_and_import(
        self,
        links: &[String],
        titles: &[String],
    ) -> ImportOutcome {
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
