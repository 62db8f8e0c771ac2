//! Imports files into the library. Every source of files produces an [`ImportOutcome`].

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use fwit_analysis::experiment::read_experiment;
use fwit_analysis::grouping::{entry_path, source_path};
use fwit_import::skipped_files::{describe_errors, describe_skipped_files};
use fwit_import::zip_export::EXPORT_FOLDER;
use fwit_import::{ImportError, MAX_RESULT_FILES, MAX_SCANNED_FILES};
use fwit_page_forms::target::has_requests_to_import;
use fwit_plan::plan::serialization;
use fwit_plan::text_encoding::decode_text_file;
use fwit_plan::url_parts::without_query;
use fwit_run_file::relabel::{replace_id_in_json, replace_name_in_json, unused_run_id};
use fwit_view_model::comparison::compared_runs::{ComparedRuns, MAX_COMPARED_RUNS, RunSource};
use fwit_view_model::library::LibraryCard;
use fwit_view_model::library::edit::{EditableFields, LibraryEdit};
use fwit_view_model::library::groups::{add_group, group_by_folder};
use fwit_view_model::page::route::{PlanPrefill, Route, address_with_source, is_valid_run_id};
use fwit_view_model::page::view_state::ResultViewState;
use fwit_worker_protocol::{OpenedItem, OpenedRun};
use leptos::prelude::*;

use super::PageActions;
use crate::browser::fetch::fetch_blob;
use crate::browser::files::InputFile;
use crate::browser::location;
use crate::browser::run_store::RunStoreError;
use crate::page::state::{
    AmbiguousImportFile, ImportItemResult, LibraryItem, is_shareable_url, navigate_to,
    published_url, remember_file_path, remember_published_url,
};

/// Maximum number of attempts to find an unused id, which another tab may take at the same time.
const MAX_ID_ATTEMPTS: usize = 5;
/// Different runs with the same id are saved as `ID-2`, `ID-3` and so on. A file is compared with
/// those up to this number.
const MAX_ID_SUFFIX: u32 = 99;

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
    /// The IDs of the runs whose files record their tests.
    runs_with_tests: BTreeSet<String>,
    /// Whether a file was in an exported library.
    has_exported_files: bool,
    /// They wait here until they are joined.
    parts: Vec<RunPart>,
}

struct RunPart {
    path: String,
    json: String,
}

impl ImportOutcome {
    fn append(&mut self, later: ImportOutcome) {
        self.routes.extend(later.routes);
        self.errors.extend(later.errors);
        self.cancelled |= later.cancelled;
        self.folders.extend(later.folders);
        self.runs_with_tests.extend(later.runs_with_tests);
        self.has_exported_files |= later.has_exported_files;
        self.parts.extend(later.parts);
    }
}

fn run_ids_of(route: &Route) -> Vec<String> {
    match route {
        Route::Result(id) => vec![id.clone()],
        Route::Compare(runs) => runs.ids(),
        _ => Vec::new(),
    }
}

/// A larger file is not read as a HAR file or an OpenAPI document.
const MAX_REQUESTS_FILE_BYTES: u64 = 300_000_000;

/// The text of a HAR file, an OpenAPI document or a script of curl commands.
async fn read_requests(file: &InputFile) -> Option<String> {
    if file.size > MAX_REQUESTS_FILE_BYTES {
        return None;
    }
    let bytes = file.read_bytes().await.ok()?;
    let text = decode_text_file(&bytes).ok()?;
    has_requests_to_import(&text).then_some(text)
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
                    (opened.folders.get(&route.to_string()).cloned(), self.order_of(route))
                });
            }
            let Some(route) = self.report_import_outcome(opened) else { return };
            let view = match files.as_slice() {
                [file] => fwit_export::ReportView::of_report(&file.read_beginning().await),
                _ => None,
            };
            let Some(view) = view else {
                return navigate_to(&self.with_baseline_first(route).await);
            };
            let opened = run_ids_of(&route);
            let route =
                match view.compared.filter(|it| it.ids().iter().all(|id| opened.contains(id))) {
                    Some(runs) => Route::Compare(runs),
                    None => self.with_baseline_first(route).await,
                };
            location::navigate_to_hash(&view.state.apply_to_fragment(&route.to_string()));
        });
    }

    /// Dropped files have no order of their own, so their names may choose the baseline.
    async fn with_baseline_first(self, route: Route) -> Route {
        let ids = run_ids_of(&route);
        if !(2..=MAX_COMPARED_RUNS).contains(&ids.len()) {
            return route;
        }
        let (Ok(runs), Ok(code)) = (self.library.open_runs(&ids).await, self.result_code.0().await)
        else {
            return route;
        };
        let order = (code.order_by_names)(&runs);
        order.map_or(route, |order| {
            Route::Compare(Vec::from_iter(order.iter().map(|run| ids[*run].clone())).into())
        })
    }

    /// A sort key: the start time. A sweep runs its settings in a shuffled order, so its runs share
    /// the sweep's start time and follow the order in which the values were typed.
    fn order_of(self, route: &Route) -> Option<(String, usize, String)> {
        let cards = self.library.cards.read_untracked();
        let cards = cards.as_ref()?;
        let card =
            cards.iter().find(|card| matches!(route, Route::Result(id) if *id == card.id))?;
        let Some(sweep) = &card.sweep else {
            return Some((card.started_at.clone(), 0, String::new()));
        };
        let members =
            cards.iter().filter(|it| it.sweep.as_ref().is_some_and(|it| it.id == sweep.id));
        let sweep_start = members.map(|it| &it.started_at).min()?;
        Some((sweep_start.clone(), sweep.combination, card.started_at.clone()))
    }

    /// Downloads, imports and shows the files at these URLs. `titles` may give a name for each.
    pub async fn import_urls(self, links: &[String], titles: &[String]) {
        let hash = location::location_hash();
        let outcome = self.download_and_import(links, titles).await;
        let route = self.report_import_outcome(outcome).unwrap_or(Route::LIBRARY);
        let route = match route {
            Route::Compare(runs) => Route::Compare(self.with_published_sources(runs).await),
            other => other,
        };
        let address = match (&route, links) {
            (Route::Result(id) | Route::Experiment(Some(id)), [link])
                if is_shareable_url(link) && self.library.contains_id(id) =>
            {
                address_with_source(&route, link)
            }
            _ => route.to_string(),
        };
        // Replaces the history entry, because Back would otherwise import the files again.
        if location::location_hash() == hash {
            location::replace_hash(
                &ResultViewState::from_fragment(&hash).apply_to_fragment(&address),
            );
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

    /// Imports pasted text. If the runs of earlier texts, whose IDs are in `pasted`, are still
    /// shown, it is compared with them.
    pub fn import_pasted_text(self, text: &str, pasted: StoredValue<Vec<String>>) {
        if is_request_or_url(text)
            && self.route.matches_untracked(|route| matches!(route, Route::Plan(_)))
        {
            return self.plan_form.paste_text(text.into());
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

    /// Imports a run's source file again with an additional import option, and replaces the run
    /// with the result.
    pub fn reimport_with_option(self, id: &str, import_option: &str) {
        let Some(previous) = self.imports.get_value().ambiguous_source_file(id) else {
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

    /// The parts of a run are only collected, because later files may have further parts.
    async fn import_files_except_parts(
        self,
        files: Vec<InputFile>,
        titles: &[String],
        import_options: &[String],
    ) -> ImportOutcome {
        let mut batch = ImportBatch {
            actions: self,
            files: files.clone(),
            titles: titles.to_vec(),
            files_with_results: BTreeSet::new(),
            ambiguous_ids: BTreeMap::new(),
            outcome: ImportOutcome::default(),
        };
        let add_item = async |result: ImportItemResult| batch.add_item(result).await;
        let cancelled = self
            .imports
            .get_value()
            .read_files_and_report_cancellation(files, import_options, add_item)
            .await;
        ImportOutcome { cancelled, ..batch.finish(import_options) }
    }

    async fn save_joined_parts(self, mut outcome: ImportOutcome) -> ImportOutcome {
        let (paths, files): (Vec<_>, Vec<_>) = std::mem::take(&mut outcome.parts)
            .into_iter()
            .map(|RunPart { path, json }| (path, json))
            .unzip();
        let Some(first_path) = paths.first().filter(|_| !outcome.cancelled) else { return outcome };
        let runs = self.library.join_parts(files).await.unwrap_or_else(|error| {
            outcome.errors.push((first_path.clone(), error));
            Vec::new()
        });
        for (first_file, run) in runs {
            let run_id = run.view.file.joined.as_ref().map_or("", |joined| &joined.run_id);
            let path = entry_path(paths.get(first_file).unwrap_or(first_path), run_id);
            let item = LibraryItem::Run(Arc::new(run));
            self.save_and_record(&mut outcome, path.clone(), &path, item).await;
        }
        outcome
    }

    /// Saves an item, and adds its route or its error to `outcome`. Returns the route.
    async fn save_and_record(
        self,
        outcome: &mut ImportOutcome,
        name: String,
        path: &str,
        item: LibraryItem,
    ) -> Option<Route> {
        let has_test = matches!(&item, LibraryItem::Run(run) if run.view.file.test.is_some());
        let route = match self.save_imported_item(&name, item).await {
            Ok(route) => route,
            Err(error) => {
                outcome.errors.push((name, error));
                return None;
            }
        };
        // The name of a backup says nothing about its runs.
        if path.split('/').rev().skip(1).any(|folder| folder.starts_with(EXPORT_FOLDER)) {
            outcome.has_exported_files = true;
        } else if let Route::Result(id) = &route
            && let Ok(run) = self.library.open_run(id).await
        {
            remember_file_path(&run.view.file, path);
            let (folder, _) = path.rsplit_once('/').unwrap_or_default();
            outcome.folders.insert(route.to_string(), folder.into());
            outcome.runs_with_tests.extend(has_test.then(|| id.clone()));
        }
        outcome.routes.push(route.clone());
        Some(route)
    }

    fn load_plan_into_form(self, name: &str, text: &str) -> Result<Route, String> {
        let plan = serialization::parse_plan(text).map_err(|problems| {
            problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        })?;
        self.plan_form.fill_from_plan(&plan, None);
        self.notices.show_success(format!("The plan of “{name}” is in the form."));
        Ok(Route::Plan(PlanPrefill::default()))
    }

    /// Opens and saves a run or experiment file, and returns its route. An experiment that has not
    /// run yet is set up instead.
    pub async fn open_fwit_file(self, name: &str, bytes: Vec<u8>) -> Result<Route, String> {
        let route =
            self.save_imported_item(name, self.library.parse_file_in_worker(bytes).await?).await?;
        self.library.refresh_cards().await;
        Ok(route)
    }

    /// `name` identifies the file in messages.
    async fn save_imported_item(self, name: &str, item: LibraryItem) -> Result<Route, String> {
        if let LibraryItem::Experiment(experiment) = &item
            && experiment.view.ended.is_none()
        {
            let (file, _) =
                read_experiment(experiment.json.as_bytes()).map_err(|error| error.to_string())?;
            self.set_up_experiment(&file);
            return Ok(Route::Experiment(None));
        }
        let id = item.id();
        if !is_valid_run_id(id) {
            return Err(format!(
                "Its id “{id}” has other characters than letters, digits, “-”, “_” and “.”."
            ));
        }
        if let LibraryItem::Run(run) = &item {
            for warning in &run.view.warnings {
                self.notices.show_error(format!("“{name}”: {warning}"));
            }
        }
        self.save_unless_known(item).await
    }

    async fn save_unless_known(self, mut item: LibraryItem) -> Result<Route, String> {
        self.library.ensure_cards_loaded().await;
        for _ in 0..MAX_ID_ATTEMPTS {
            if self.library.contains_id(item.id()) {
                if let Some((copy, order)) = self.find_saved_copy(&item).await {
                    let route = copy.route();
                    return self.update_saved_copy(copy, order).await.map(|()| route);
                }
                item = self.with_unused_id(item)?;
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

    /// Finds the same measurement in the library, under its own id or under one with a suffix.
    /// Returns the item with that id, and whether it has more than the saved one.
    async fn find_saved_copy(self, item: &LibraryItem) -> Option<(LibraryItem, Ordering)> {
        let mut copy = item.clone();
        for next_suffix in 2..=MAX_ID_SUFFIX {
            if let Ok(stored) = self.library.open_item(copy.id()).await
                && let Some(order) = copy.compare_with_copy(&stored)
            {
                return Some((copy, order));
            }
            let id = Some(format!("{}-{next_suffix}", item.id()))
                .filter(|id| self.library.contains_id(id))?;
            copy = item.clone().with_id(&id, replace_id_in_json(item.file_json(), &id)?);
        }
        None
    }

    /// Also tells the user the new id.
    fn with_unused_id(self, item: LibraryItem) -> Result<LibraryItem, String> {
        let id = item.id().to_string();
        let free = unused_run_id(&id, |id| self.library.contains_id(id));
        let json =
            replace_id_in_json(item.file_json(), &free).ok_or("The file has no id to change.")?;
        self.notices.show_success(format!(
            "There is another run with the id “{id}” here. Both are kept: this one is now \
             “{free}”."
        ));
        Ok(item.with_id(&free, json))
    }

    /// A copy that has more of the measurement replaces the saved one. The later edits of both stay.
    async fn update_saved_copy(self, copy: LibraryItem, order: Ordering) -> Result<(), String> {
        if order.is_gt() {
            return self.library.save_item(copy).await.map_err(|error| error.to_string());
        }
        let Some(saved) = self.library.find_card(copy.id()) else { return Ok(()) };
        let (saved, imported) =
            (EditableFields::from_card(&saved), EditableFields::from_card(&copy.summary_card()));
        let mut merged = saved.clone();
        merged.merge(&imported);
        if merged == saved {
            return Ok(());
        }
        let edit = LibraryEdit::Merge(Box::new(imported));
        self.library.write_edit(copy.id(), &edit).await.map_err(|error| error.to_string())
    }

    /// Reports the errors, and returns the view that shows the imported items.
    fn report_import_outcome(self, outcome: ImportOutcome) -> Option<Route> {
        let ImportOutcome {
            mut routes,
            errors,
            cancelled,
            folders,
            runs_with_tests,
            has_exported_files,
            ..
        } = outcome;
        let is_library_export = has_exported_files && folders.is_empty();
        if cancelled {
            self.notices
                .show_success("The opening was cancelled. What was opened until then is in Runs.");
        }
        self.show_import_errors(&errors, routes.len());

        let mut seen = BTreeSet::new();
        routes.retain(|route| seen.insert(route.to_string()));
        self.remember_folders(&routes, &folders, &runs_with_tests);
        leptos::task::spawn_local(self.library.refresh_cards());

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

    /// The library lists the runs of each top-level folder as one row. `runs_with_tests` stay in their tests.
    fn remember_folders(
        self,
        routes: &[Route],
        folders: &BTreeMap<String, String>,
        runs_with_tests: &BTreeSet<String>,
    ) {
        let paths = routes.iter().filter_map(|route| {
            Some((run_ids_of(route).pop()?, folders.get(&route.to_string())?.as_str()))
        });
        for group in group_by_folder(paths.filter(|(id, _)| !runs_with_tests.contains(id))) {
            self.list.get_value().edit_groups(|groups| add_group(groups, group));
        }
    }
}

fn file_name_from_url(url: &str) -> String {
    // The last segment of a `data:` URL is file content, not a name.
    if url.starts_with("data:") {
        return "link".into();
    }
    let path = without_query(url);
    let last_segment = path.rsplit('/').find(|part| !part.is_empty()).unwrap_or(url);
    last_segment.replace("%2F", "/")
}

/// Such text belongs in the form's box, and is not the output of a load tester.
fn is_request_or_url(text: &str) -> bool {
    ["curl ", "http://", "https://"].iter().any(|start| text.trim_start().starts_with(start))
}

fn has_alternative_interpretations(run: &OpenedRun) -> bool {
    run.view.file.source.as_ref().is_some_and(|source| !source.readings.is_empty())
}

/// An import in progress. Files are identified by their index in `files`.
struct ImportBatch {
    actions: PageActions,
    files: Vec<InputFile>,
    /// The name for the first run of each file. It is empty once it has been used.
    titles: Vec<String>,
    files_with_results: BTreeSet<usize>,
    /// The ids of the runs that could also be read in another way, by their file.
    ambiguous_ids: BTreeMap<usize, Vec<String>>,
    outcome: ImportOutcome,
}

impl ImportBatch {
    async fn add_item(&mut self, result: ImportItemResult) {
        let ImportItemResult { file_index, name, item } = result;
        let item = match item {
            Ok(item) => item,
            Err(error) => return self.outcome.errors.push((name, error)),
        };
        let is_first_of_file = self.files_with_results.insert(file_index);
        if is_first_of_file && self.files_with_results.len() > MAX_RESULT_FILES {
            self.outcome.errors.insert(0, (name, ImportError::too_many_results().to_string()));
            return self.actions.imports.get_value().cancel();
        }

        let path = entry_path(self.files.get(file_index).map_or("", |file| &file.name), &name);
        match item {
            OpenedItem::Part(json) => self.outcome.parts.push(RunPart { path, json }),
            OpenedItem::Plan(text) => match self.actions.load_plan_into_form(&name, &text) {
                Ok(route) => self.outcome.routes.push(route),
                Err(error) => self.outcome.errors.push((name, error)),
            },
            OpenedItem::Run(run) => self.add_run(file_index, name, &path, *run).await,
            OpenedItem::Experiment(experiment) => {
                let item = LibraryItem::Experiment(Arc::from(experiment));
                self.actions.save_and_record(&mut self.outcome, name, &path, item).await;
            }
        }
    }

    async fn add_run(&mut self, file_index: usize, name: String, path: &str, mut run: OpenedRun) {
        let title = self.titles.get_mut(file_index).map(std::mem::take).unwrap_or_default();
        if !title.trim().is_empty()
            && let Some(json) = replace_name_in_json(&run.json, &title)
        {
            run.view.file.name = title;
            run.json = json;
        }
        let path = source_path(&run.view.file, path).to_string();
        let is_ambiguous = has_alternative_interpretations(&run);

        let item = LibraryItem::Run(Arc::new(run));
        let route = self.actions.save_and_record(&mut self.outcome, name, &path, item).await;
        if is_ambiguous && let Some(Route::Result(id)) = route {
            self.ambiguous_ids.entry(file_index).or_default().push(id);
        }
    }

    /// Keeps the ambiguous files, so that the user can import them again with other options.
    fn finish(self, import_options: &[String]) -> ImportOutcome {
        for (file_index, ids) in self.ambiguous_ids {
            if let Some(file) = self.files.get(file_index).cloned() {
                let import_options = import_options.to_vec();
                self.actions.imports.get_value().remember_ambiguous_file(AmbiguousImportFile {
                    file,
                    import_options,
                    ids,
                });
            }
        }
        self.outcome
    }
}

/// `None` if a route is not that of a single run.
fn run_ids_if_only_runs(routes: &[Route]) -> Option<Vec<String>> {
    let run_id = |route: &Route| match route {
        Route::Result(id) => Some(id.clone()),
        _ => None,
    };
    routes.iter().map(run_id).collect()
}
