//! Opens files that were picked, dropped, pasted, or named by a link.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use leptos::prelude::*;

use super::{MAX_ID_ATTEMPTS, PageActions};
use crate::browser::fetch::fetch_blob;
use crate::browser::files::{InputFile, MAX_FOLDER_FILES};
use crate::browser::run_store::RunStoreError;
use crate::page::state::ImportItemResult;
use crate::page::state::{AmbiguousImportFile, LibraryItem, navigate_to};
use fwit_plan::plan::serialization;
use fwit_run_file::relabel::{
    is_same_run_ignoring_labels, replace_id_in_json, replace_name_in_json, unused_run_id,
};
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_worker_protocol::{OpenedItem, OpenedRun};

/// Maximum number of files whose errors are shown individually.
const MAX_ERRORS_SHOWN: usize = 5;
/// Maximum number of imported runs that are compared directly. With more, the library is shown.
const MAX_RUNS_TO_COMPARE: usize = 12;

/// The outcome of importing files.
#[derive(Default)]
pub struct ImportOutcome {
    /// The routes of the imported items.
    pub routes: Vec<Route>,
    /// `(file name, error message)` for each file that could not be imported.
    pub errors: Vec<(String, String)>,
    /// Whether the user cancelled the import.
    pub cancelled: bool,
}

fn has_alternative_interpretations(run: &OpenedRun) -> bool {
    run.view.file.source.as_ref().is_some_and(|source| !source.readings.is_empty())
}

impl PageActions {
    /// Imports files that the user picked, dropped or pasted. Runs are added to the library, and a
    /// plan fills the form. An unreadable file shows an error and does not stop the others.
    pub fn import_and_show(self, files: Vec<InputFile>) {
        if files.len() >= MAX_FOLDER_FILES {
            self.notices.show_error(format!(
                "Of these files only the first {MAX_FOLDER_FILES} are opened."
            ));
        }
        leptos::task::spawn_local(async move {
            let opened = self.import_files(InputFile::bundle_by_run(&files), &[], &[]).await;
            self.show_import_outcome(opened, false);
        });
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
            self.show_import_outcome(opened, false);
        });
    }

    /// Downloads, imports and shows the files at these URLs. `titles` may give a name for each.
    pub async fn import_urls(self, links: &[String], titles: &[String]) {
        let (mut files, mut names) = (Vec::new(), Vec::new());
        let mut opened = ImportOutcome::default();
        for (i, link) in links.iter().enumerate() {
            match fetch_blob(link).await {
                Ok(blob) => {
                    let path = link.split(['?', '#']).next().unwrap_or(link);
                    let last = path.rsplit('/').find(|part| !part.is_empty()).unwrap_or(link);
                    // The last segment of a `data:` URL is file content, not a name.
                    let name = if link.starts_with("data:") { "link" } else { last };
                    files.push(InputFile::from_blob(name, blob));
                    names.push(titles.get(i).cloned().unwrap_or_default());
                }
                Err(error) => opened.errors.push((link.clone(), error)),
            }
        }
        let imported = self.import_files(files, &names, &[]).await;
        opened.errors.extend(imported.errors);
        opened.routes = imported.routes;
        opened.cancelled = imported.cancelled;
        self.show_import_outcome(opened, true);
    }

    /// Imports files and saves their items. A non-empty title names the first run of its file.
    /// `import_options` resolve what is ambiguous in a file.
    pub async fn import_files(
        self,
        files: Vec<InputFile>,
        titles: &[String],
        import_options: &[String],
    ) -> ImportOutcome {
        let mut opened = ImportOutcome::default();
        let picked = files.clone();
        let mut ambiguous: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        let mut titles = titles.to_vec();
        let cancelled = self
            .imports
            .read_files_and_report_cancellation(files, import_options, async |ImportItemResult { file_index, name, item }| {
                let item = match item {
                    Ok(OpenedItem::Run(run)) => {
                        let mut run = *run;
                        let title = titles.get_mut(file_index).map(std::mem::take).unwrap_or_default();
                        if !title.trim().is_empty()
                            && let Some(json) = replace_name_in_json(&run.json, &title)
                        {
                            run.view.file.name = title;
                            run.json = json;
                        }
                        Ok(LibraryItem::Run(Arc::new(run)))
                    }
                    Ok(OpenedItem::Experiment(experiment)) => {
                        Ok(LibraryItem::Experiment(Arc::new(*experiment)))
                    }
                    Ok(OpenedItem::Plan(text)) => {
                        match self.load_plan_into_form(&name, &text) {
                            Ok(route) => opened.routes.push(route),
                            Err(error) => opened.errors.push((name, error)),
                        }
                        return;
                    }
                    Err(error) => Err(error),
                };
                let is_ambiguous = matches!(&item, Ok(LibraryItem::Run(run)) if has_alternative_interpretations(run));
                let saved = match item {
                    Ok(item) => self.save_imported_item(&name, item).await,
                    Err(error) => Err(error),
                };
                match saved {
                    Ok(route) => {
                        if let (true, Route::Result(id)) = (is_ambiguous, &route) {
                            ambiguous.entry(file_index).or_default().push(id.clone());
                        }
                        opened.routes.push(route);
                    }
                    Err(error) => opened.errors.push((name, error)),
                }
            })
            .await;
        for (file_index, ids) in ambiguous {
            if let Some(file) = picked.get(file_index).cloned() {
                self.imports.remember_ambiguous_file(AmbiguousImportFile {
                    file,
                    import_options: import_options.to_vec(),
                    ids,
                });
            }
        }
        opened.cancelled = cancelled;
        opened
    }

    /// Navigates to the imported items and reports the errors.
    fn show_import_outcome(self, outcome: ImportOutcome, is_from_link: bool) {
        let ImportOutcome { routes, errors, cancelled } = outcome;
        if cancelled {
            self.notices
                .show_success("The opening was cancelled. What was opened until then is in Runs.");
        }
        for (name, error) in errors.iter().take(MAX_ERRORS_SHOWN) {
            self.notices.show_error(format!("“{name}” was not opened. {error}"));
        }
        if errors.len() > MAX_ERRORS_SHOWN {
            let more = errors.len() - MAX_ERRORS_SHOWN;
            self.notices.show_error(format!("{more} more files were not opened."));
        }
        let distinct: BTreeSet<String> = routes.iter().map(ToString::to_string).collect();
        let runs: Vec<String> = routes
            .iter()
            .filter_map(|route| match route {
                Route::Result(id) => Some(id.clone()),
                _ => None,
            })
            .collect();
        match routes.as_slice() {
            [] if is_from_link => navigate_to(&Route::LIBRARY),
            [] => {}
            [route, ..] if distinct.len() == 1 => navigate_to(route),
            many => {
                let text = format!("{} runs opened.", distinct.len());
                if runs.len() != many.len() || runs.len() > MAX_RUNS_TO_COMPARE {
                    self.notices.show_success(text);
                    navigate_to(&Route::LIBRARY);
                } else if is_from_link {
                    self.notices.show_success(text);
                    navigate_to(&Route::Compare(runs.into()));
                } else {
                    let compare =
                        Callback::new(move |()| navigate_to(&Route::Compare(runs.clone().into())));
                    self.notices.show_success_with_action(text, ("Compare them".into(), compare));
                    navigate_to(&Route::LIBRARY);
                }
            }
        }
    }

    fn load_plan_into_form(self, name: &str, text: &str) -> Result<Route, String> {
        let plan = serialization::parse_plan(text).map_err(|problems| {
            problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        })?;
        self.plan_form.fill_from_plan(&plan);
        self.notices.show_success(format!("The plan of “{name}” is in the form."));
        Ok(Route::Plan(PlanPrefill::default()))
    }

    /// Opens and saves a run or experiment file, and returns its route. An experiment that has not
    /// run yet fills the form instead.
    pub async fn open_fwit_file(self, name: &str, bytes: Vec<u8>) -> Result<Route, String> {
        self.save_imported_item(name, self.library.parse_file_in_worker(bytes).await?).await
    }

    /// For a run that is imported again: copies the file's tags and note to the saved run if that
    /// has none.
    async fn copy_labels_if_missing(self, stored: &LibraryItem, opened: &LibraryItem) {
        if stored.labels().is_empty() && !opened.labels().is_empty() {
            let labels = Some(opened.labels().clone());
            let was = Some(stored.labels().clone());
            let edit = LibraryEdit { name: None, labels, expected_labels: was };
            // Labels that another tab has changed in the meantime are kept.
            let _ = self.library.edit_name_or_labels(stored.id(), edit).await;
        }
    }

    async fn save_imported_item(self, name: &str, mut item: LibraryItem) -> Result<Route, String> {
        if let LibraryItem::Experiment(experiment) = &item
            && experiment.view.ended.is_none()
        {
            self.experiment_form.fill_from_json(self.plan_form, &experiment.json)?;
            return Ok(Route::Experiment(None));
        }
        let id = item.id().to_string();
        if !fwit_view_model::page::route::is_valid_run_id(&id) {
            return Err(format!(
                "Its id “{id}” has other characters than letters, digits, “-”, “_” and “.”."
            ));
        }
        if let LibraryItem::Run(run) = &item {
            for warning in &run.view.warnings {
                self.notices.show_error(format!("“{name}”: {warning}"));
            }
        }
        self.library.ensure_cards_loaded().await;
        for _ in 0..MAX_ID_ATTEMPTS {
            let id = item.id().to_string();
            if self.library.contains_id(&id) {
                if let Ok(stored) = self.library.open_item(&id).await
                    && is_same_run_ignoring_labels(stored.file_json(), item.file_json())
                {
                    self.copy_labels_if_missing(&stored, &item).await;
                    return Ok(stored.route());
                }
                // Another run has the same id. Keep both, unless the library already has both.
                for copy in (2..100).map(|n| format!("{id}-{n}")) {
                    if !self.library.contains_id(&copy) {
                        break;
                    }
                    if let (Ok(stored), Some(renamed)) = (
                        self.library.open_item(&copy).await,
                        replace_id_in_json(item.file_json(), &copy),
                    ) && is_same_run_ignoring_labels(stored.file_json(), &renamed)
                    {
                        self.copy_labels_if_missing(&stored, &item).await;
                        return Ok(stored.route());
                    }
                }
                let free = unused_run_id(&id, |id| self.library.contains_id(id));
                let json = replace_id_in_json(item.file_json(), &free)
                    .ok_or("The file has no id to change.")?;
                item = item.with_id(&free, json);
                self.notices.show_success(format!(
                    "There is another run with the id “{id}” here. Both are kept: this one is now \
                     “{free}”."
                ));
            }
            match self.library.save_new_item(item.clone()).await {
                // Another tab has just used this id. After the refresh, the list contains it.
                Err(RunStoreError::DuplicateId) => self.library.refresh_cards().await,
                Err(error) => {
                    self.notices
                        .show_error(format!("The run is not kept in this browser. {error}"));
                    return Ok(item.route());
                }
                Ok(()) => return Ok(item.route()),
            }
        }
        Err("Other tabs keep saving runs with the same id. Try again.".into())
    }
}
