//! User actions that involve more than one state context.
//!
//! An action on a single context is a method of that context. The tests are in tests/e2e.

mod import;
mod run;
mod secrets;

use std::sync::Arc;

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::{self, Experiment};
use fwit_analysis::run::link::decode_run_link;
use fwit_analysis::run::summary::build_run_view;
use fwit_engine::workload::interrupted::{InterruptedRun, KeyRemoval};
use fwit_export::ExportFormat;
use fwit_import::MAX_RESULT_FILES;
use fwit_import::zip_export::{EXPORT_FOLDER, ZipExportError, ZipPacker};
use fwit_plan::plan::serialization::plan_to_json;
use fwit_plan::plan::{Plan, PlanDraft, ValidationProblem, encode_plan_link};
use fwit_plan::secret::redact_secrets_in_json_text;
use fwit_run_file::faults::ActiveFaultRecord;
use fwit_run_file::labels::UserLabels;
use fwit_view_model::comparison::compared_runs::RunSource;
use fwit_view_model::document::Document;
use fwit_view_model::library::edit::LibraryEdit;
use fwit_view_model::library::{LibraryCard, labels, run_file_name};
use fwit_view_model::page::route::Route;
use fwit_view_model::page::view_state::ResultViewState;
use fwit_view_model::run::messages::other_tab_running_warning;
use fwit_worker_protocol::{DeleteLeftoverKeys, OpenedRun, UndoFault};
use gloo_timers::future::TimeoutFuture;
use leptos::prelude::*;

use self::run::RunningSweep;
use super::intervals::OpenedComparisonRuns;
use super::result_code::ResultCodeLoader;
use super::row_id::library_row_id;
use super::state::{
    CurrentRoute, EngineClient, ExportProgress, ImportQueue, LibraryItem, LibraryListState,
    NoticeQueue, PlanFormState, RunLibrary, navigate_to, published_url, run_lock_name,
};
use crate::browser::clock::today_in_utc;
use crate::browser::files::{self, ChunkedDownload, download_text_file};
use crate::browser::run_store::RunStoreError;
use crate::browser::{clipboard, focus, location, locks, prefs};

pub use self::run::{Rerun, RunEndCallback, RunOptions};
pub use self::secrets::SecretsRequest;

/// The session storage key of the experiment that is being set up.
const EXPERIMENT_KEY: &str = "experiment";

/// Time after which an interrupted run can be told apart from one in progress.
const RECOVERY_RETRY_DELAY_MS: u32 = 25_000;

/// Far more pairs than an experiment may have. Smaller numbers convert to `u32` exactly.
const PAIRS_LIMIT: f64 = 1e6;

/// Retries a run that failed to start, now trusting these origins. It outlives the view that
/// started the run.
type RetryWithTrustedOrigins = Arc<dyn Fn(&[String]) + Send + Sync>;

/// The page's actions, and the state contexts that they change.
#[derive(Clone, Copy)]
pub struct PageActions {
    route: CurrentRoute,
    result_code: ResultCodeLoader,
    pub(super) engine: EngineClient,
    pub(super) library: RunLibrary,
    list: StoredValue<LibraryListState>,
    pub(super) plan_form: PlanFormState,
    /// The file of the experiment that is being set up.
    pub(super) experiment_text: RwSignal<String>,
    pub(super) notices: NoticeQueue,
    pub(super) imports: StoredValue<ImportQueue>,
    /// The saved runs that the next run is compared with. Empty if the user wants no comparison.
    pub pending_baseline: RwSignal<Option<Vec<Arc<OpenedRun>>>>,
    /// The one that waits for the user to confirm it.
    pub rerun: RwSignal<Option<Arc<Rerun>>>,
    /// The load that waits for the secrets that its plans lack.
    pub secrets_request: RwSignal<Option<Arc<SecretsRequest>>>,
    pub sweep: RwSignal<Option<RunningSweep>>,
    /// Whether to download the run in progress when its next full checkpoint arrives.
    download_requested: StoredValue<bool>,
    /// Number of library exports started so far.
    export_count: StoredValue<u32>,
}

impl PageActions {
    pub fn from_context() -> PageActions {
        let experiment_text =
            RwSignal::new(prefs::get_session_value(EXPERIMENT_KEY).unwrap_or_default());
        Effect::new(move |_| prefs::set_session_value(EXPERIMENT_KEY, &experiment_text.read()));
        PageActions {
            route: expect_context(),
            result_code: expect_context(),
            engine: expect_context(),
            library: expect_context(),
            plan_form: expect_context(),
            list: StoredValue::new(expect_context()),
            experiment_text,
            notices: expect_context(),
            imports: StoredValue::new(expect_context()),
            pending_baseline: RwSignal::new(None),
            rerun: RwSignal::new(None),
            secrets_request: RwSignal::new(None),
            sweep: RwSignal::new(None),
            download_requested: StoredValue::new(false),
            export_count: StoredValue::new(0),
        }
    }

    /// Downloads runs and experiments as one zip file. Setting `progress`
    /// to `None` cancels the export. Only one run at a time is in WebAssembly memory; the packed
    /// data is held in JavaScript.
    pub fn export_as_zip(
        self,
        cards: Vec<LibraryCard>,
        progress: RwSignal<Option<ExportProgress>>,
    ) {
        let notices = self.notices;
        if cards.is_empty() || progress.get_untracked().is_some() {
            return;
        }
        if cards.len() > MAX_RESULT_FILES {
            return notices.show_error(ZipExportError::TooManyFiles.to_string());
        }
        progress.set(Some(ExportProgress { packed: 0, total: cards.len() }));
        // Number the exports, so that a cancelled one stops even if another has started in the
        // meantime.
        let export_id = self.export_count.try_update_value(|exports| {
            *exports += 1;
            *exports
        });
        let is_active = move || {
            export_id == self.export_count.try_get_value() && progress.get_untracked().is_some()
        };
        leptos::task::spawn_local(async move {
            let packed = self.build_zip(&cards, progress, &is_active).await;
            let cancelled = !is_active();
            if !cancelled {
                progress.set(None);
            }
            let Some(PackedRuns { archive, missing }) = notices.ok_or_show_error(packed) else {
                return;
            };
            if cancelled {
                return notices.show_success("The export was cancelled: nothing was saved.");
            }
            self.download_zip(&archive, cards.len() - missing.len(), &missing);
        });
    }

    /// `missing` has an error message for each run that is not in the archive.
    fn download_zip(self, archive: &ChunkedDownload, run_count: usize, missing: &[String]) {
        let notices = self.notices;
        let name = format!("{EXPORT_FOLDER}-{}.zip", today_in_utc());
        if let Err(error) = archive.download(&name, "application/zip") {
            let reason = crate::browser::describe_js_error(&error);
            return notices.show_error(format!("The browser could not save “{name}”: {reason}."));
        }
        let exported = labels::run_count_label(run_count);
        notices
            .show_success(format!("{exported} in “{name}”. Open it here or in another browser."));
        if !missing.is_empty() {
            notices.show_error(format!("Not exported: {}", missing.join(" ")));
        }
    }

    async fn build_zip(
        self,
        cards: &[LibraryCard],
        progress: RwSignal<Option<ExportProgress>>,
        should_continue: &impl Fn() -> bool,
    ) -> Result<PackedRuns, String> {
        let archive = ChunkedDownload::default();
        let mut missing = Vec::new();
        let mut packer = ZipPacker::new();
        for (i, card) in cards.iter().enumerate() {
            if !should_continue() {
                break;
            }
            match self.library.load_json_for_export(&card.id).await {
                Ok(json) => {
                    let packed = packer.add_file_and_take_output(
                        &run_file_name(&card.name, &card.id),
                        json.as_bytes(),
                    );
                    archive.push(&packed.map_err(|error| error.to_string())?);
                }
                Err(error) => missing.push(format!("“{}”: {error}", card.name)),
            }
            if should_continue() {
                progress.set(Some(ExportProgress { packed: i + 1, total: cards.len() }));
            }
        }
        archive.push(&packer.finish().map_err(|error| error.to_string())?);
        Ok(PackedRuns { archive, missing })
    }

    /// Adds this browser's interrupted runs to the library, and shows a notice. If another tab has
    /// a run in progress, waits for that run to end, because the tab may be closed first.
    pub fn start_interrupted_run_recovery(self) {
        leptos::task::spawn_local(async move {
            // A native load is not interrupted by a reload.
            self.notices.ok_or_show_error(self.reconnect_to_native_load().await);
            self.recover_checkpointed_runs().await;
            // Without Web Locks, a run that was just interrupted looks like one in another tab.
            if locks::held_lock_names().await.is_none() {
                TimeoutFuture::new(RECOVERY_RETRY_DELAY_MS).await;
                self.recover_checkpointed_runs().await;
            }
        });
    }

    async fn recover_checkpointed_runs(self) {
        for id in self.library.run_ids_with_checkpoint().await {
            leptos::task::spawn_local(async move {
                let _lock = locks::acquire_lock(&run_lock_name(&id)).await;
                self.recover_run(&id).await;
            });
        }
    }

    /// Adds an interrupted run to the library, unless it has ended normally in the meantime.
    async fn recover_run(self, id: &str) {
        let item = match self.library.restore_from_checkpoint(id).await {
            Ok(Some(item)) => item,
            Ok(None) => return,
            Err(error) => {
                let id = id.to_string();
                let forget = Callback::new(move |()| {
                    let id = id.clone();
                    leptos::task::spawn_local(async move {
                        self.library.delete_checkpoint(&id).await;
                    });
                });
                self.notices.show_error_with_action(
                    format!("A run that was cut off can't be read. {error}"),
                    ("Discard it".into(), forget),
                );
                return;
            }
        };
        match self.library.add_recovered_run(item.clone()).await {
            Ok(()) => {
                self.library.delete_checkpoint(id).await;
                let route = item.route();
                let is_idle = !self.engine.status.read_untracked().is_busy();
                if is_idle && self.route.get_untracked() == Route::Live {
                    self.route.replace_route(route.clone());
                }
                let show = Callback::new(move |()| navigate_to(&route));
                self.notices.show_info(
                    labels::recovered_run_message(&item.summary_card()),
                    ("Show".into(), show),
                );
            }
            // A run that is in the library was recovered before, or ended normally.
            Err(RunStoreError::DuplicateId) => self.library.delete_checkpoint(id).await,
            Err(error) => self.notices.show_error(error.to_string()),
        }
    }

    /// After the worker has died, restores its run from the checkpoint and adds it to the library.
    async fn recover_after_worker_crash(self, reason: &str) -> Option<LibraryItem> {
        let id = self.engine.run_id();
        let item = match self.library.restore_from_checkpoint(&id).await {
            Ok(Some(item)) => {
                let added = self.library.add_recovered_run(item.clone()).await;
                if self.notices.ok_or_show_error(added).is_some() {
                    self.library.delete_checkpoint(&id).await;
                }
                item
            }
            Ok(None) if self.library.contains_id(&id) => self.library.open_item(&id).await.ok()?,
            Ok(None) => return None,
            Err(error) => {
                self.notices.show_error(error);
                return None;
            }
        };
        self.notices.show_error(format!(
            "{reason} {}",
            labels::recovered_run_message(&item.summary_card())
        ));
        Some(item)
    }

    /// Adds pairs to an experiment in the library, or runs its missing pairs if `extra_pairs` is 0.
    ///
    /// # Errors
    /// If the experiment cannot be extended, and as for [`PageActions::start_run`].
    pub async fn extend_experiment(
        self,
        id: &str,
        extra_pairs: u32,
        options: RunOptions,
    ) -> Result<(), String> {
        let file = self.load_experiment_file(id).await?;
        let file = if extra_pairs == 0 {
            file
        } else {
            experiment::extend_experiment(&file, extra_pairs)
                .map_err(|problem| problem.to_string())?
        };
        let join_problems = |problems: Vec<ValidationProblem>| {
            problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        };
        let experiment = Experiment::from_file(&file).map_err(join_problems)?;
        self.resume_experiment(experiment, file.periods, options)
    }

    /// Combines several saved experiments into one, saves it and shows it. Returns its id.
    pub async fn combine_experiments(self, ids: &[String]) -> Result<String, String> {
        let mut files = Vec::new();
        for id in ids {
            files.push(self.load_experiment_file(id).await?);
        }
        let combined =
            experiment::combine_experiments(&files).map_err(|problem| problem.to_string())?;
        let json = fwit_plan::json::to_compact_string(&combined);
        let route = self.open_fwit_file(&combined.name, json.into_bytes()).await?;
        navigate_to(&route);
        Ok(match route {
            Route::Experiment(Some(id)) => id,
            _ => combined.id,
        })
    }

    /// The API key, if it was entered for the nodes of this saved experiment.
    pub async fn api_key_for_experiment(self, id: &str) -> Option<String> {
        let experiment = Experiment::from_file(&self.load_experiment_file(id).await.ok()?).ok()?;
        let drafts = Vec::from_iter(experiment.plans().into_iter().map(PlanDraft::from_plan));
        self.plan_form.credentials.read_untracked().key_for(&drafts)
    }

    async fn load_experiment_file(self, id: &str) -> Result<ExperimentFile, String> {
        let opened = self.library.open_experiment(id).await?;
        let (file, _) = experiment::read_experiment(opened.json.as_bytes())
            .map_err(|error| error.to_string())?;
        Ok(file)
    }

    /// Calls `begin`, with the guard's `on_end`, once the guard allows it.
    fn start_or_ask(
        self,
        guard: StartGuard,
        begin: impl Fn(Option<RunEndCallback>) -> Result<(), String> + Send + Sync + 'static,
    ) {
        let StartGuard { allows_other_tabs, warning, on_end } = guard;
        self.engine.show_pending_start();
        leptos::task::spawn_local(async move {
            let busy = if allows_other_tabs { None } else { self.other_tab_warning().await };
            let was_cancelled = self.engine.take_pending_start_cancelled();
            if on_end.is_none() && (warning.is_some() || busy.is_some()) {
                let question = Vec::from_iter(warning.into_iter().chain(busy)).join(" ");
                return self.ask_before_start(question, move || begin(None));
            }
            let started = match busy {
                Some(busy) => {
                    Err(format!("{busy} Stop it there first, or give the option `beside: true`."))
                }
                None => begin(on_end.clone()),
            };
            match (started, on_end) {
                (Ok(()), _) if was_cancelled => self.engine.stop(),
                (Ok(()), _) => {}
                (Err(message), Some(on_end)) => on_end(Err(message.into())),
                (Err(message), None) => self.notices.show_error(message),
            }
        });
    }

    async fn other_tab_warning(self) -> Option<String> {
        let is_own = |id: &str| self.engine.was_run_in_this_tab(id);
        let name = self.library.run_name_in_other_tab(is_own).await?;
        Some(other_tab_running_warning(&name))
    }

    fn ask_before_start(
        self,
        question: String,
        begin: impl Fn() -> Result<(), String> + Send + Sync + 'static,
    ) {
        let start = Callback::new(move |()| {
            self.notices.ok_or_show_error(begin());
        });
        let cancel = Callback::new(|()| {});
        let answers = vec![("Start anyway".into(), start), ("Cancel".into(), cancel)];
        self.notices.show_question(question, answers);
    }

    /// Downloads a document as an HTML report that contains these run or experiment files. `name`
    /// has no extension.
    pub fn save_html_report(
        self,
        name: &'static str,
        document: &Document,
        state: ResultViewState,
        json_files: Vec<String>,
    ) {
        let compared = match self.route.get_untracked() {
            Route::Compare(runs) => Some(runs),
            _ => None,
        };
        let report = fwit_export::ReportView { state, compared }
            .embed_in(&fwit_export::render_html_report(document));
        let save = async move {
            let mut packed = Vec::new();
            for json in json_files {
                packed.push(self.library.analysis_client().pack_for_report(json).await?);
            }
            let report = fwit_export::embed_files_in_report(&report, &packed);
            let format = ExportFormat::HtmlReport;
            files::download_text_file(
                &format!("{name}{}", format.file_suffix()),
                format.mime_type(),
                &report,
            )
        };
        leptos::task::spawn_local(async move {
            self.notices.ok_or_show_error(save.await);
        });
    }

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
        self.library.refresh_cards().await;
        match (outcome.routes.first(), outcome.errors.first()) {
            (Some(Route::Result(id)), _) => self.library.open_run(id).await,
            (_, Some((_, error))) => Err(format!("“{url}” was not opened. {error}")),
            _ => Err(format!("“{url}” contains no run.")),
        }
    }

    /// Deletes runs and experiments atomically, and offers to undo it.
    pub fn delete_with_undo(self, cards: Vec<LibraryCard>) {
        let PageActions { library, notices, .. } = self;
        if cards.is_empty() {
            return;
        }
        leptos::task::spawn_local(async move {
            let Some(deletion_id) = notices.ok_or_show_error(library.delete_items(&cards).await)
            else {
                return;
            };
            let undo = Callback::new(move |()| {
                leptos::task::spawn_local(self.undo_deletion(deletion_id));
            });
            notices.show_success_with_undo(labels::deleted_message(&cards), undo);
        });
    }

    async fn undo_deletion(self, deletion_id: u32) {
        let restored = self.library.restore_deleted(deletion_id).await;
        let ids = self.notices.ok_or_show_error(restored).unwrap_or_default();
        if let Some(id) = ids.first() {
            // This has no effect unless the list is shown.
            focus::focus_when_rendered(&library_row_id(id));
        }
    }

    /// Returns the run's id in the library, where it is saved first if it came from a link.
    async fn ensure_saved(self, run: &OpenedRun) -> Result<String, String> {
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

    /// Adds the tags that the user typed to runs and experiments. Stops at the first failure.
    pub async fn add_tags(self, cards: Vec<LibraryCard>, tags: &str) -> Result<(), String> {
        for LibraryCard { id, name, labels, .. } in cards {
            let error_message = |error: String| format!("“{name}” was not tagged. {error}");
            let tagged = UserLabels::from_user_input(
                &format!("{},{tags}", labels.comma_separated_tags()),
                &labels.note,
            )
            .map_err(error_message)?;
            self.library
                .edit_item(&id, LibraryEdit::Label { labels: tagged, expected: labels })
                .await
                .map_err(|error| error_message(error.to_string()))?;
        }
        Ok(())
    }

    /// The stored file has the current tags and note. If the item was deleted, the opened file is
    /// saved instead.
    pub fn download_item_json(self, name: &str, item: LibraryItem) {
        let file_name = run_file_name(name, item.id());
        leptos::task::spawn_local(async move {
            let stored = self.library.load_json_for_export(item.id()).await;
            let json =
                stored.unwrap_or_else(|_| redact_secrets_in_json_text(item.file_json()).into());
            self.notices.ok_or_show_error(download_text_file(
                &file_name,
                "application/json",
                &json,
            ));
        });
    }

    /// Sends the request that ends a fault of a recovered run. `on_undone` is called if the node confirms.
    pub fn undo_fault(
        self,
        plan: &Plan,
        active: ActiveFaultRecord,
        on_undone: impl FnOnce() + 'static,
    ) {
        let api_key =
            self.plan_form.credentials.read_untracked().key_for(&[PlanDraft::from_plan(plan)]);
        let query = UndoFault { plan_json: plan_to_json(plan), api_key, active };
        self.engine.send_to_selected_engine(query, move |reply| {
            if self.notices.ok_or_show_error(reply).is_some() {
                on_undone();
            }
        });
    }

    /// Deletes the keys of a recovered run, once the user has entered the secrets that its plan lacks.
    pub fn delete_leftover_keys(
        self,
        plan: &Plan,
        run: InterruptedRun,
        is_deleting: RwSignal<bool>,
        on_end: impl Fn(Result<KeyRemoval, String>) + Clone + Send + Sync + 'static,
    ) {
        let send = move |plan: &Plan| {
            let drafts = [PlanDraft::from_plan(plan)];
            let query = DeleteLeftoverKeys {
                plan_json: plan_to_json(plan),
                api_key: self.plan_form.credentials.read_untracked().key_for(&drafts),
                inputs: Box::new(self.engine.take_inputs_for(&[plan])),
                run: run.clone(),
            };
            let on_end = on_end.clone();
            is_deleting.try_set(true);
            self.engine.send_to_selected_engine(query, move |reply| {
                is_deleting.try_set(false);
                on_end(reply);
            });
        };
        let (masked, send_later) = (plan.clone(), send.clone());
        let needs_secrets = self.ask_for_missing_secrets(&[plan], move |entered| {
            secrets::plan_with_secrets(&masked, entered).map(|plan| send_later(&plan))
        });
        if !needs_secrets {
            send(plan);
        }
    }

    /// Copies a link to a plan to the clipboard.
    pub fn copy_plan_link(self, plan: &Plan) {
        let link = format!("{}#/?plan={}", location::url_without_hash(), encode_plan_link(plan));
        leptos::task::spawn_local(async move {
            if self.notices.ok_or_show_error(clipboard::copy_text(&link).await).is_some() {
                self.notices
                    .show_success("The plan's link is on the clipboard. It contains no API key.");
            }
        });
    }
}

struct PackedRuns {
    archive: ChunkedDownload,
    /// An error message for each run that could not be read.
    missing: Vec<String>,
}

/// Converts the number of pairs that a user or a script asks for. `None` unless it is a whole
/// number, 0 or more.
pub fn to_pair_count(number: f64) -> Option<u32> {
    (number.fract() == 0.0 && (0.0..PAIRS_LIMIT).contains(&number)).then_some(number as u32)
}

/// What may keep a load from starting at once.
struct StartGuard {
    allows_other_tabs: bool,
    /// What a user must confirm.
    warning: Option<String>,
    /// Only a script has it. A script is never asked: it starts, or gets an error.
    on_end: Option<RunEndCallback>,
}

/// Decodes a run that is embedded in a URL.
pub fn open_embedded_run(link: &str) -> Result<Arc<OpenedRun>, String> {
    let file = decode_run_link(link).map_err(|error| error.to_string())?;
    Ok(Arc::new(OpenedRun::new(fwit_plan::json::to_compact_string(&file), build_run_view(&file))))
}
