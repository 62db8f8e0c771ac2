//! Opens files that were picked, dropped, pasted, or named by a link.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use fwit_analysis::experiment::read_experiment;
use fwit_analysis::grouping::{GroupingChoice, entry_path, source_path};
use fwit_import::error::{describe_errors, describe_skipped_files};
use fwit_import::{ImportError, MAX_RESULT_FILES, MAX_SCANNED_FILES};
use fwit_page_forms::target::has_requests;
use fwit_plan::plan::serialization;
use fwit_plan::text_encoding::decode_text_file;
use fwit_run_file::relabel::{
    is_same_run_ignoring_labels, replace_id_in_json, replace_name_in_json, unused_run_id,
};
use fwit_view_model::comparison::compared_runs::{MAX_COMPARED_RUNS, RunSource};
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::groups::{add_group, group_by_folder, group_sweep_files};
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_worker_protocol::{OpenedItem, OpenedRun};
use leptos::prelude::*;

use super::{MAX_ID_ATTEMPTS, PageActions};
use crate::browser::document;
use crate::browser::fetch::fetch_blob;
use crate::browser::files::InputFile;
use crate::browser::run_store::RunStoreError;
use crate::page::compare::group_runs;
use crate::page::state::ImportItemResult;
use crate::page::state::remember_file_path;
use crate::page::state::{
    AmbiguousImportFile, LibraryItem, navigate_to, published_url, remember_published_url,
    with_current_filters,
};

/// A larger file is not read as a HAR file or an OpenAPI document.
const MAX_REQUESTS_FILE_BYTES: u64 = 300_000_000;
/// Begins the name of the folder in an exported library.
const EXPORT_FOLDER: &str = "fwit-runs";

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

fn run_ids_of(route: &Route) -> Vec<String> {
    match route {
        Route::Result(id) => vec![id.clone()],
        Route::Compare(runs) => runs.ids(),
        _ => Vec::new(),
    }
}

fn has_alternative_interpretations(run: &OpenedRun) -> bool {
    run.view.file.source.as_ref().is_some_and(|source| !source.readings.is_empty())
}

/// The text of a HAR file, an OpenAPI document or a script of curl commands.
async fn read_requests(file: &InputFile) -> Option<String> {
    let bytes = (file.size <= MAX_REQUESTS_FILE_BYTES).then_some(file)?.read_bytes().await.ok()?;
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
            if let ([file], [], false) = (&files[..], &opened.routes[..], opened.cancelled)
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
        // A comparison's address names the published files, so that it can be sent as it is.
        let route = match route {
            Route::Compare(runs) => {
                let mut sources = Vec::new();
                for id in runs.ids() {
                    let url = self
                        .library
                        .open_run(&id)
                        .await
                        .ok()
                        .and_then(|run| published_url(&run.view.file));
                    sources.push(url.map_or(RunSource::Library, RunSource::Published));
                }
                Route::Compare(runs.with_sources(sources))
            }
            other => other,
        };
        // Replaces the history entry, because Back would otherwise import the files again.
        if document::location_hash() == hash {
            document::replace_hash(&with_current_filters(&route));
            self.route.sync_from_url();
        }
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
            let path = link.split(['?', '#']).next().unwrap_or(link);
            let last = path.rsplit('/').find(|part| !part.is_empty()).unwrap_or(link);
            // The last segment of a `data:` URL is file content, not a name.
            let name = if link.starts_with("data:") { "link" } else { last };
            let title = titles.get(i..=i).unwrap_or_default();
            let imported = self
                .import_files_except_parts(
                    vec![InputFile::from_blob(&name.replace("%2F", "/"), blob)],
                    title,
                    &[],
                )
                .await;
            if let [Route::Result(id)] = imported.routes.as_slice()
                && let Ok(run) = self.library.open_run(id).await
            {
                remember_published_url(&run.view.file, link);
            }
            outcome.errors.extend(imported.errors);
            outcome.routes.extend(imported.routes);
            outcome.folders.extend(imported.folders);
            outcome.loose_files.extend(imported.loose_files);
            outcome.parts.extend(imported.parts);
            if imported.cancelled {
                return ImportOutcome { cancelled: true, ..outcome };
            }
        }
        self.save_joined_parts(outcome).await
    }

    async fn save_joined_parts(self, mut outcome: ImportOutcome) -> ImportOutcome {
        let (paths, files): (Vec<_>, Vec<_>) =
            std::mem::take(&mut outcome.parts).into_iter().unzip();
        let Some(first_path) = paths.first().filter(|_| !outcome.cancelled) else { return outcome };
        let runs = self.library.join_parts(files).await.unwrap_or_else(|error| {
            outcome.errors.push((first_path.clone(), error));
            Vec::new()
        });
        for (first_file, run) in runs {
            let run_id = run.view.file.joined.as_ref().map_or("", |joined| &joined.run_id);
            let path = entry_path(paths.get(first_file).unwrap_or(first_path), run_id);
            match self.save_imported_item(&path, LibraryItem::Run(Arc::new(run))).await {
                Ok(route) => self.add_saved_item(&mut outcome, route, &path).await,
                Err(error) => outcome.errors.push((path, error)),
            }
        }
        outcome
    }

    async fn add_saved_item(self, outcome: &mut ImportOutcome, route: Route, path: &str) {
        if let Route::Result(id) = &route
            && let Ok(run) = self.library.open_run(id).await
        {
            remember_file_path(&run.view.file, path);
            let folder = path.rsplit_once('/').unwrap_or_default().0;
            outcome.folders.insert(route.to_string(), folder.into());
            outcome.loose_files.extend(folder.is_empty().then(|| (id.clone(), path.into())));
        }
        outcome.routes.push(route);
    }

    /// Imports files and saves their items. A non-empty title names the first run of its file.
    /// `import_options` resolve what is ambiguous in a file.
    pub async fn import_files(
        self,
        files: Vec<InputFile>,
        titles: &[String],
        import_options: &[String],
    ) -> ImportOutcome {
        let outcome = self.import_files_except_parts(files, titles, import_options).await;
        self.save_joined_parts(outcome).await
    }

    async fn import_files_except_parts(
        self,
        files: Vec<InputFile>,
        titles: &[String],
        import_options: &[String],
    ) -> ImportOutcome {
        let mut opened = ImportOutcome::default();
        let picked = files.clone();
        let mut ambiguous: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        let mut titles = titles.to_vec();
        let mut result_files = BTreeSet::new();
        let cancelled = self
            .imports
            .read_files_and_report_cancellation(files, import_options, async |ImportItemResult { file_index, name, item }| {
                if item.is_ok() && result_files.insert(file_index) && result_files.len() > MAX_RESULT_FILES {
                    opened.errors.insert(0, (name, ImportError::too_many_results().to_string()));
                    return self.imports.cancel();
                }
                let mut path = entry_path(picked.get(file_index).map_or("", |file| &file.name), &name);
                let item = match item {
                    Ok(OpenedItem::Part(json)) => return opened.parts.push((path, json)),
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
                if let Ok(LibraryItem::Run(run)) = &item {
                    path = source_path(&run.view.file, &path).into();
                }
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
                        self.add_saved_item(&mut opened, route, &path).await;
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

    /// Reports the errors, and returns the view that shows the imported items.
    fn report_import_outcome(self, outcome: ImportOutcome) -> Option<Route> {
        let ImportOutcome { routes, errors, cancelled, folders, loose_files, .. } = outcome;
        let is_library_export = routes.len() > MAX_COMPARED_RUNS
            && folders.values().all(|folder| folder.starts_with(EXPORT_FOLDER));
        if cancelled {
            self.notices
                .show_success("The opening was cancelled. What was opened until then is in Runs.");
        }
        // A folder may hold unrelated files.
        let (unrelated, errors) = match routes.len() {
            0 | 1 if errors.len() < 2 || routes.is_empty() => {
                (None, describe_errors(errors.iter()))
            }
            _ => describe_skipped_files(&errors),
        };
        unrelated.into_iter().for_each(|line| self.notices.show_success(line));
        errors.into_iter().for_each(|line| self.notices.show_error(line));
        let mut seen = BTreeSet::new();
        let mut distinct: Vec<Route> =
            routes.into_iter().filter(|route| seen.insert(route.to_string())).collect();
        self.remember_folders(&distinct, &folders);
        for group in
            group_sweep_files(loose_files.iter().map(|(id, name)| (id.clone(), name.as_str())))
        {
            self.list.edit_groups(|groups| add_group(groups, group));
        }
        let id =
            |route: &Route| if let Route::Result(id) = route { Some(id.clone()) } else { None };
        match distinct.iter().map(id).collect::<Option<Vec<String>>>() {
            _ if distinct.len() <= 1 => distinct.pop(),
            Some(ids) if !cancelled && !is_library_export => Some(Route::Compare(ids.into())),
            _ => {
                self.notices.show_success(format!("{} runs opened.", distinct.len()));
                Some(Route::LIBRARY)
            }
        }
    }

    /// The library lists the runs of each top-level folder as one row.
    fn remember_folders(self, routes: &[Route], folders: &BTreeMap<String, String>) {
        let paths = routes.iter().filter_map(|route| {
            Some((run_ids_of(route).pop()?, folders.get(&route.to_string())?.as_str()))
        });
        for group in group_by_folder(paths.filter(|(_, path)| !path.starts_with(EXPORT_FOLDER))) {
            self.list.edit_groups(|groups| add_group(groups, group));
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
    /// run yet is set up instead.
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
            let (file, _) =
                read_experiment(experiment.json.as_bytes()).map_err(|error| error.to_string())?;
            self.set_up_experiment(&file);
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
