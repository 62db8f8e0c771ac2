//! Reads files, and handles each item in them: a run, a part of a run, an experiment or a plan.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use fwit_analysis::grouping::{entry_path, source_path};
use fwit_import::{ImportError, MAX_RESULT_FILES};
use fwit_plan::plan::serialization;
use fwit_run_file::relabel::replace_name_in_json;
use fwit_view_model::page::route::{PlanPrefill, Route};
use fwit_worker_protocol::{OpenedItem, OpenedRun};

use super::{ImportOutcome, LooseFile, RunPart};
use crate::browser::files::InputFile;
use crate::page::actions::PageActions;
use crate::page::state::{AmbiguousImportFile, ImportItemResult, LibraryItem, remember_file_path};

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
            return self.actions.imports.cancel();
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
                self.actions.imports.remember_ambiguous_file(AmbiguousImportFile {
                    file,
                    import_options,
                    ids,
                });
            }
        }
        self.outcome
    }
}

impl PageActions {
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
    pub(super) async fn import_files_except_parts(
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
        let cancelled =
            self.imports.read_files_and_report_cancellation(files, import_options, add_item).await;
        ImportOutcome { cancelled, ..batch.finish(import_options) }
    }

    pub(super) async fn save_joined_parts(self, mut outcome: ImportOutcome) -> ImportOutcome {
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
        let route = match self.save_imported_item(&name, item).await {
            Ok(route) => route,
            Err(error) => {
                outcome.errors.push((name, error));
                return None;
            }
        };
        if let Route::Result(id) = &route
            && let Ok(run) = self.library.open_run(id).await
        {
            remember_file_path(&run.view.file, path);
            let (folder, _) = path.rsplit_once('/').unwrap_or_default();
            outcome.folders.insert(route.to_string(), folder.into());
            if folder.is_empty() {
                outcome.loose_files.push(LooseFile { run_id: id.clone(), name: path.into() });
            }
        }
        outcome.routes.push(route.clone());
        Some(route)
    }

    fn load_plan_into_form(self, name: &str, text: &str) -> Result<Route, String> {
        let plan = serialization::parse_plan(text).map_err(|problems| {
            problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        })?;
        self.plan_form.fill_from_plan(&plan);
        self.notices.show_success(format!("The plan of “{name}” is in the form."));
        Ok(Route::Plan(PlanPrefill::default()))
    }
}
