//! User actions that involve more than one state context: starting a run, importing, opening,
//! deleting and sharing.
//!
//! An action on a single context is a method of that context. The tests are in tests/e2e.

mod compare;
mod import;
mod library;
mod reconnect;
mod recover;
mod report;
mod rerun;
mod sweep;

use std::rc::Rc;
use std::sync::Arc;

use self::sweep::RunningSweep;
use leptos::prelude::*;

pub use self::compare::open_embedded_run;
pub use self::rerun::PendingBaseline;
use super::state::EngineStatus;
use super::state::{
    CurrentRoute, EngineClient, ImportQueue, LibraryItem, LibraryListState, NativeStart,
    NoticeQueue, PlanFormState, ProgressCheckpoint, RunLibrary, RunOutcome, RunStartOptions,
    navigate_to,
};
use crate::browser::{clipboard, document, prefs};
use fwit_analysis::experiment::format::{ExperimentFile, PeriodRecord};
use fwit_analysis::experiment::{self, Experiment};
use fwit_page_forms::load::PlannedLoad;
use fwit_plan::plan::{Plan, PlanDraft, ValidationProblem, encode_plan_link};
use fwit_plan::secret::invalid_api_key_message;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::{self, trust_origins_prompt};
use fwit_worker_protocol::RunFailure;

/// The session storage key of the experiment that is being set up.
const EXPERIMENT_KEY: &str = "experiment";
/// Maximum number of attempts to find an unused id for an opened file.
const MAX_ID_ATTEMPTS: usize = 5;

/// Called with the result of a run.
pub type RunEndCallback = Rc<dyn Fn(RunOutcome)>;

#[derive(Default)]
pub struct RunOptions {
    pub api_key: Option<String>,
    pub engine: RunStartOptions,
    pub on_end: Option<RunEndCallback>,
    /// Otherwise, if another tab is running a load, a user must confirm the start, and a script gets
    /// an error.
    pub allows_other_tabs: bool,
}

impl RunOptions {
    pub fn with_key(api_key: Option<String>) -> RunOptions {
        RunOptions { api_key, ..RunOptions::default() }
    }
}

/// Retries a run that failed to start, now trusting these origins. It outlives the view that
/// started the run.
type RetryWithTrustedOrigins = Arc<dyn Fn(&[String]) + Send + Sync>;

/// Rejects an API key that cannot be sent in a header.
fn validate_api_key(key: Option<&str>) -> Result<(), String> {
    match key.and_then(invalid_api_key_message) {
        Some(problem) => Err(format!("The API key {problem}.")),
        None => Ok(()),
    }
}

/// The page's actions, and the state contexts that they change.
#[derive(Clone, Copy)]
pub struct PageActions {
    route: CurrentRoute,
    pub(super) engine: EngineClient,
    library: RunLibrary,
    list: LibraryListState,
    pub(super) plan_form: PlanFormState,
    /// The file of the experiment that is being set up.
    pub(super) experiment_text: RwSignal<String>,
    pub(super) notices: NoticeQueue,
    pub(super) imports: ImportQueue,
    pub pending_baseline: RwSignal<Option<PendingBaseline>>,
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
            engine: expect_context(),
            library: expect_context(),
            plan_form: expect_context(),
            list: expect_context(),
            experiment_text,
            notices: expect_context(),
            imports: expect_context(),
            pending_baseline: RwSignal::new(None),
            sweep: RwSignal::new(None),
            download_requested: StoredValue::new(false),
            export_count: StoredValue::new(0),
        }
    }

    pub fn start_load(self, load: PlannedLoad, api_key: Option<String>) -> Result<(), String> {
        match load {
            PlannedLoad::Run(plan) => self.start_run(plan, RunOptions::with_key(api_key)),
            PlannedLoad::Sweep(runs) => self.start_sweep(runs, api_key),
            PlannedLoad::Capacity(plan, search) => {
                let engine =
                    RunStartOptions { capacity: Some(search), ..RunStartOptions::default() };
                self.start_run(plan, RunOptions { engine, ..RunOptions::with_key(api_key) })
            }
        }
    }

    /// Starts a run and shows its progress. A plan without a name is named after its settings.
    pub fn start_run(self, plan: Plan, options: RunOptions) -> Result<(), String> {
        let RunOptions { api_key, engine, on_end, allows_other_tabs } = options;
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let plan = plan.with_generated_name_if_unnamed();
        let skip_tab_check = allows_other_tabs || plan.cluster.sim.is_some();
        let warning = messages::existing_records_warning(&[&plan]);
        self.start_or_ask(skip_tab_check, warning, on_end, move |on_end| {
            self.launch_run(engine.clone(), plan.clone(), api_key.clone(), on_end)
        });
        Ok(())
    }

    fn launch_run(
        self,
        mode: RunStartOptions,
        plan: Plan,
        api_key: Option<String>,
        on_end: Option<RunEndCallback>,
    ) -> Result<(), String> {
        let (retry_plan, key, retry_mode) = (plan.clone(), api_key.clone(), mode.clone());
        let retry_with_trust: RetryWithTrustedOrigins = Arc::new(move |origins| {
            let mut plan = retry_plan.clone();
            if plan.cluster.add_trusted_origins(origins).is_ok() {
                self.plan_form.add_trusted_origins(origins);
                self.plan_form.save_as_last_plan(&plan);
                let options =
                    RunOptions { engine: retry_mode.clone(), ..RunOptions::with_key(key.clone()) };
                self.notices.ok_or_show_error(self.start_run(plan, options));
            }
        });
        self.start_engine(mode, plan, api_key, on_end, retry_with_trust)?;
        navigate_to(&Route::Live);
        Ok(())
    }

    fn start_engine(
        self,
        mode: RunStartOptions,
        plan: Plan,
        api_key: Option<String>,
        on_end: Option<RunEndCallback>,
        retry_with_trust: RetryWithTrustedOrigins,
    ) -> Result<(), String> {
        let on_finished = Box::new(move |end| self.handle_run_end(end, on_end, retry_with_trust));
        self.library.reset_checkpoint_counters(0);
        let on_checkpoint =
            Box::new(move |checkpoint: &ProgressCheckpoint| self.save_checkpoint(checkpoint));
        self.engine.start_run(plan, api_key, mode, on_checkpoint, on_finished)?;
        self.notices.withdraw_question();
        Ok(())
    }

    /// Calls `begin` after checking that no other tab is running a load, unless `skip_tab_check` is
    /// set. A user must also confirm the `warning`; a script, which has `on_end`, is never asked.
    fn start_or_ask(
        self,
        skip_tab_check: bool,
        warning: Option<String>,
        on_end: Option<RunEndCallback>,
        begin: impl Fn(Option<RunEndCallback>) -> Result<(), String> + Send + Sync + 'static,
    ) {
        self.engine.show_pending_start();
        leptos::task::spawn_local(async move {
            let is_own = |id: &str| self.engine.was_run_in_this_tab(id);
            let other_tab_run = if skip_tab_check {
                None
            } else {
                self.library.run_name_in_other_tab(is_own).await
            };
            let stop_requested = self.engine.take_pending_start_cancelled();
            let report_failure = |message: String| match &on_end {
                Some(on_end) => on_end(Err(message.into())),
                None => self.notices.show_error(message),
            };
            match other_tab_run {
                None if warning.is_none() || on_end.is_some() => match begin(on_end.clone()) {
                    Ok(()) if stop_requested => self.engine.stop(),
                    Ok(()) => {}
                    Err(message) => report_failure(message),
                },
                Some(name) if on_end.is_some() => report_failure(format!(
                    "{} Stop it there first, or give the option `beside: true`.",
                    messages::other_tab_running_warning(&name)
                )),
                name => {
                    let yes = Callback::new(move |()| {
                        self.notices.ok_or_show_error(begin(None));
                    });
                    let no = ("Cancel".to_string(), Callback::new(|()| {}));
                    let busy = name.map(|name| messages::other_tab_running_warning(&name));
                    let text = Vec::from_iter(warning.into_iter().chain(busy)).join(" ");
                    self.notices.show_question(text, vec![("Start anyway".into(), yes), no]);
                }
            }
        });
    }

    /// Starts an experiment and shows its progress. `on_end` is called with the result.
    pub fn start_experiment(
        self,
        experiment: &Experiment,
        api_key: Option<String>,
        on_end: Option<RunEndCallback>,
        allow_concurrent: bool,
    ) -> Result<(), String> {
        self.start_or_resume_experiment(
            experiment.clone().with_default_name(),
            Vec::new(),
            api_key,
            on_end,
            allow_concurrent,
        )
    }

    /// Adds pairs to an experiment in the library, or runs its missing pairs if `extra_pairs` is 0.
    /// Shows the progress. `on_end` is called with the result.
    ///
    /// # Errors
    /// If the experiment cannot be extended, and as for [`PageActions::start_run`].
    pub async fn extend_experiment(
        self,
        id: &str,
        extra_pairs: u32,
        api_key: Option<String>,
        on_end: Option<RunEndCallback>,
        allow_concurrent: bool,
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
        self.start_or_resume_experiment(experiment, file.periods, api_key, on_end, allow_concurrent)
    }

    async fn load_experiment_file(self, id: &str) -> Result<ExperimentFile, String> {
        let opened = self.library.open_experiment(id).await?;
        let (file, _) = experiment::read_experiment(opened.json.as_bytes())
            .map_err(|error| error.to_string())?;
        Ok(file)
    }

    /// The API key, if it was entered for the nodes of this saved experiment.
    pub async fn api_key_for_experiment(self, id: &str) -> Option<String> {
        let experiment = Experiment::from_file(&self.load_experiment_file(id).await.ok()?).ok()?;
        let drafts = Vec::from_iter(experiment.plans().into_iter().map(PlanDraft::from_plan));
        self.plan_form.credentials.read_untracked().key_for(&drafts)
    }

    /// Keeps the settings of an experiment, without its results, for the next start.
    pub fn set_up_experiment(self, file: &ExperimentFile) {
        self.experiment_text.set(file.to_setup_json());
        // Data files are picked for the form's plan.
        if let Some(plan) =
            fwit_plan::plan::validate_plan(&file.base).ok().filter(|plan| !plan.data.is_empty())
        {
            self.plan_form.fill_from_plan(&plan);
        }
    }

    /// Shows the settings of an experiment file, so that the user can edit and start it.
    pub fn open_experiment_setup(self, json: &str) -> Result<(), String> {
        let (file, _) =
            experiment::read_experiment(json.as_bytes()).map_err(|error| error.to_string())?;
        self.set_up_experiment(&file);
        navigate_to(&Route::Experiment(None));
        Ok(())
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

    fn start_or_resume_experiment(
        self,
        experiment: Experiment,
        periods: Vec<PeriodRecord>,
        api_key: Option<String>,
        on_end: Option<RunEndCallback>,
        allow_concurrent: bool,
    ) -> Result<(), String> {
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let skip_tab_check = allow_concurrent
            || experiment.variants.iter().any(|variant| variant.plan.cluster.sim.is_some());
        let warning = messages::existing_records_warning(&experiment.plans());
        self.start_or_ask(skip_tab_check, warning, on_end, move |on_end| {
            self.launch_experiment(
                experiment.clone(),
                periods.clone(),
                NativeStart::IfSelected,
                api_key.clone(),
                on_end,
            )
            .map(|()| navigate_to(&Route::Experiment(None)))
        });
        Ok(())
    }

    fn launch_experiment(
        self,
        experiment: Experiment,
        periods: Vec<PeriodRecord>,
        native: NativeStart,
        api_key: Option<String>,
        on_end: Option<RunEndCallback>,
    ) -> Result<(), String> {
        let (retry_experiment, key, earlier_periods) =
            (experiment.clone(), api_key.clone(), periods.clone());
        let retry_with_trust: RetryWithTrustedOrigins = Arc::new(move |origins| {
            if let Ok(experiment) = retry_experiment.with_trusted_origins(origins) {
                self.plan_form.add_trusted_origins(origins);
                let (earlier_periods, key) = (earlier_periods.clone(), key.clone());
                self.notices.ok_or_show_error(self.start_or_resume_experiment(
                    experiment,
                    earlier_periods,
                    key,
                    None,
                    false,
                ));
            }
        });
        let on_finished = Box::new(move |end| self.handle_run_end(end, on_end, retry_with_trust));
        let on_checkpoint =
            Box::new(move |on_checkpoint: &ProgressCheckpoint| self.save_checkpoint(on_checkpoint));
        self.engine.start_experiment(
            &experiment,
            periods,
            native,
            api_key,
            on_checkpoint,
            on_finished,
        )?;
        self.notices.withdraw_question();
        Ok(())
    }

    /// Saves a finished run, shows it, and calls `on_end`. If a run that the user started failed
    /// because the origin of the leader or the login is not trusted, asks whether to trust it, and
    /// then calls `retry_with_trust`.
    fn handle_run_end(
        self,
        outcome: RunOutcome,
        on_end: Option<RunEndCallback>,
        retry_with_trust: RetryWithTrustedOrigins,
    ) {
        leptos::task::spawn_local(async move {
            let outcome = match outcome {
                Ok(item) => {
                    let saved = self.add_and_try_to_persist(item).await;
                    // A run that could not be saved keeps its checkpoint.
                    if saved.1 {
                        self.library.delete_checkpoint(saved.0.id()).await;
                    }
                    Ok(saved)
                }
                Err(failure) if failure.untrusted_origins.is_empty() => {
                    match self.recover_after_worker_crash(&failure.messages.join(" ")).await {
                        Some(item) => Ok((item, true)),
                        None => Err(failure),
                    }
                }
                Err(failure) => Err(failure),
            };
            let was_stopped = self.engine.status.get_untracked() == EngineStatus::Stopping;
            match &outcome {
                // If the run is only in memory, the browser still warns before the user leaves the
                // page.
                Ok((item, saved)) => self.engine.mark_run_finished(item.id(), *saved),
                Err(failure) => self.engine.mark_run_failed(failure.messages.clone()),
            }
            if let Err(RunFailure { untrusted_origins: untrusted, is_untrusted_login, .. }) =
                &outcome
                && !untrusted.is_empty()
                && on_end.is_none()
            {
                let origins = untrusted.clone();
                let yes = Callback::new(move |()| {
                    self.engine.confirm_origins(&origins);
                    retry_with_trust(&origins);
                });
                let [text, label] = trust_origins_prompt(untrusted, *is_untrusted_login);
                let no = ("Cancel".to_string(), Callback::new(|()| {}));
                self.notices.show_question(text, vec![(label, yes), no]);
            }
            let outcome = outcome.map(|(item, _)| item);
            let result = match self.sweep.try_update(Option::take).flatten() {
                Some(sweep) => self.continue_sweep(sweep, &outcome, was_stopped),
                None => outcome.as_ref().ok().map(|item| self.route_after_run(item)),
            };
            if let (Some(result), Route::Live | Route::Experiment(None)) =
                (result, self.route.get_untracked())
            {
                self.route.replace_route(result);
            }
            if let Some(on_end) = on_end {
                on_end(outcome);
            }
        });
    }

    /// Adds an item to the library. Returns it, and whether it was saved in the browser's store.
    async fn add_and_try_to_persist(self, item: LibraryItem) -> (LibraryItem, bool) {
        let added = self.library.save_item(item.clone()).await;
        if let Err(error) = &added {
            self.notices.show_error(format!("The run is not kept in this browser. {error}"));
        }
        (item, added.is_ok())
    }

    /// Copies a link to a plan to the clipboard.
    pub fn copy_plan_link(self, plan: &Plan) {
        let link = format!("{}#/?plan={}", document::url_without_hash(), encode_plan_link(plan));
        leptos::task::spawn_local(async move {
            if self.notices.ok_or_show_error(clipboard::copy_text(&link).await).is_some() {
                self.notices
                    .show_success("The plan's link is on the clipboard. It contains no API key.");
            }
        });
    }
}
