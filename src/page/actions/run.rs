//! Starts runs, sweeps and experiments, and saves their results.

use std::rc::Rc;
use std::sync::Arc;

use fwit_analysis::experiment::format::{ExperimentFile, PeriodRecord};
use fwit_analysis::experiment::{self, Experiment, read_experiment};
use fwit_analysis::run::view::RunEndReason;
use fwit_analysis::sweep::{SweepProgress, SweepRun, in_typed_order, sweep_membership};
use fwit_page_forms::load::{LoadDraft, PlannedLoad};
use fwit_page_forms::target::is_local_cluster;
use fwit_plan::plan::serialization::parse_plan;
use fwit_plan::plan::{Plan, PlanDraft};
use fwit_plan::secret::{invalid_api_key_message, with_secrets};
use fwit_view_model::comparison::compared_runs::ComparedRuns;
use fwit_view_model::library::run_file_name;
use fwit_view_model::page::route::Route;
use fwit_view_model::run::messages::{SendScope, existing_records_warning, trust_origins_prompt};
use fwit_worker_protocol::native::QueuedRun;
use fwit_worker_protocol::{OpenedRun, RunFailure, SerializedRunCheckpoint};
use leptos::prelude::*;

use super::secrets::{INVALID_SECRET, plan_with_secrets};
use super::{PageActions, RetryWithTrustedOrigins, StartGuard};
use crate::browser::run_id::new_run_id;
use crate::browser::{files, storage_quota};
use crate::page::state::{
    EngineStatus, LibraryItem, NativeStart, ProgressCheckpoint, RunOutcome, RunStartOptions,
    navigate_to, own_runs,
};

const NO_PLAN: &str = "This run has no plan that fwit can execute.";
const UNREADABLE_LOAD: &str = "The page can't read the last load of fwit on this machine.";

impl PageActions {
    pub fn start_load(self, load: PlannedLoad, mut options: RunOptions) -> Result<(), String> {
        match load {
            PlannedLoad::Run(plan) => self.start_run(plan, options),
            PlannedLoad::Sweep(runs) => {
                self.start_sweep(runs, options.api_key, options.engine.test_id)
            }
            PlannedLoad::Capacity(plan, search) => {
                self.pending_baseline.set(None);
                options.engine.capacity = Some(search);
                self.start_run(plan, options)
            }
        }
    }

    /// Starts a run and shows its progress. A plan without a name is named after its settings.
    pub fn start_run(self, plan: Plan, options: RunOptions) -> Result<(), String> {
        let RunOptions { api_key, engine, on_end, allows_other_tabs } = options;
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let plan = plan.with_generated_name_if_unnamed();
        let (masked, key, settings) = (plan.clone(), api_key.clone(), engine.clone());
        let start = move |secrets: &_| {
            let options =
                RunOptions { engine: settings.clone(), ..RunOptions::with_key(key.clone()) };
            self.start_run(plan_with_secrets(&masked, secrets)?, options)
        };
        // A script is not asked. The engine refuses its plan.
        if on_end.is_none() && self.ask_for_missing_secrets(&[&plan], start) {
            return Ok(());
        }
        // A script's run ends on its own result.
        if on_end.is_some() {
            self.pending_baseline.set(None);
        }
        let guard = StartGuard {
            allows_other_tabs: allows_other_tabs || plan.cluster.sim.is_some(),
            warning: existing_records_warning(&[&plan], SendScope::Load),
            on_end,
        };
        self.start_or_ask(guard, move |on_end| {
            let options = RunOptions {
                engine: engine.clone(),
                on_end,
                ..RunOptions::with_key(api_key.clone())
            };
            let retry = self.retry_of_run(plan.clone(), &options);
            self.start_engine(plan.clone(), options, retry)?;
            navigate_to(&Route::Live);
            Ok(())
        });
        Ok(())
    }

    fn retry_of_run(self, plan: Plan, options: &RunOptions) -> RetryWithTrustedOrigins {
        let api_key = options.api_key.clone();
        let engine = options.engine.clone();
        Arc::new(move |origins| {
            let mut plan = plan.clone();
            if plan.cluster.add_trusted_origins(origins).is_err() {
                return;
            }
            self.plan_form.add_trusted_origins(origins);
            self.plan_form.save_as_last_plan(&plan);
            let options =
                RunOptions { engine: engine.clone(), ..RunOptions::with_key(api_key.clone()) };
            self.notices.ok_or_show_error(self.start_run(plan, options));
        })
    }

    /// Sends the plan to the engine, without any question to the user.
    fn start_engine(
        self,
        plan: Plan,
        options: RunOptions,
        retry: RetryWithTrustedOrigins,
    ) -> Result<(), String> {
        let RunOptions { api_key, engine, on_end, .. } = options;
        let on_finished = Box::new(move |outcome| self.handle_run_end(outcome, on_end, retry));
        let on_checkpoint =
            Box::new(move |checkpoint: &ProgressCheckpoint| self.save_checkpoint(checkpoint));
        self.library.reset_checkpoint_counters(0);
        self.engine.start_run(plan, api_key, engine, on_checkpoint, on_finished)?;
        self.notices.clear_for_start();
        Ok(())
    }

    /// Starts no load.
    pub(super) async fn reconnect_to_native_load(self) -> Result<(), String> {
        let Some(load) = self.engine.connect_to_native_engine().await? else { return Ok(()) };
        let route = match &load.runs[..] {
            [only] if load.is_experiment => {
                let (_, experiment) =
                    read_experiment(only.plan_json.as_bytes()).map_err(|_| UNREADABLE_LOAD)?;
                self.launch_experiment(&experiment, Vec::new(), RunOptions::following(&only.id))?;
                Route::Experiment(None)
            }
            runs => self.follow_runs(runs).await.map(|()| Route::Live)?,
        };
        if self.route.matches_untracked(|route| matches!(route, Route::Plan(_))) {
            self.route.replace_route(route);
        }
        Ok(())
    }

    /// Follows the first run whose result this page has not saved, or else the last one.
    async fn follow_runs(self, runs: &[QueuedRun]) -> Result<(), String> {
        let planned: Vec<_> =
            runs.iter().map(read_queued_run).collect::<Option<_>>().ok_or(UNREADABLE_LOAD)?;
        let (_, earlier_runs) = runs.split_last().ok_or(UNREADABLE_LOAD)?;
        let ids = runs.iter().map(|run| run.id.clone()).collect();
        let mut sweep = RunningSweep::followed(planned, ids);
        for run in earlier_runs {
            let Ok(saved) = self.library.open_run(&run.id).await else { break };
            // A run that has ended the sweep is fetched again, so that the page says why.
            let mut advanced = sweep.clone();
            if !advanced.record_run(&saved) {
                break;
            }
            sweep = advanced;
        }

        let id = &runs[sweep.finished_runs().len()].id;
        let checkpoint = self.library.load_checkpoint(id, 0).await.ok().flatten();
        if let [only] = &sweep.planned[..] {
            let no_retry = Arc::new(|_: &[String]| ());
            self.start_engine(only.plan.clone(), RunOptions::following(id), no_retry)?;
        } else {
            self.start_next_run(sweep)?;
        }
        let saved_parts = checkpoint.map_or(0, |saved| saved.parts.len() as u32);
        self.library.reset_checkpoint_counters(saved_parts);
        Ok(())
    }

    /// Starts an experiment and shows its progress.
    pub fn start_experiment(
        self,
        experiment: &Experiment,
        options: RunOptions,
    ) -> Result<(), String> {
        self.resume_experiment(experiment.clone().with_default_name(), Vec::new(), options)
    }

    /// Runs the periods that follow `done`.
    pub(super) fn resume_experiment(
        self,
        experiment: Experiment,
        done: Vec<PeriodRecord>,
        options: RunOptions,
    ) -> Result<(), String> {
        let RunOptions { api_key, on_end, allows_other_tabs, .. } = options;
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let (masked, periods, key) = (experiment.file.clone(), done.clone(), api_key.clone());
        let start = move |secrets: &_| {
            let mut file = masked.clone();
            (file.base, file.variants) = with_secrets(&(file.base, file.variants), secrets)?;
            let experiment = Experiment::from_file(&file).map_err(|_| INVALID_SECRET)?;
            self.resume_experiment(experiment, periods.clone(), RunOptions::with_key(key.clone()))
        };
        if on_end.is_none() && self.ask_for_missing_secrets(&experiment.plans(), start) {
            return Ok(());
        }
        let is_simulated = experiment.plans().iter().any(|plan| plan.cluster.sim.is_some());
        let guard = StartGuard {
            allows_other_tabs: allows_other_tabs || is_simulated,
            warning: existing_records_warning(&experiment.plans(), SendScope::Load),
            on_end,
        };
        self.start_or_ask(guard, move |on_end| {
            let options = RunOptions { on_end, ..RunOptions::with_key(api_key.clone()) };
            self.launch_experiment(&experiment, done.clone(), options)?;
            navigate_to(&Route::Experiment(None));
            Ok(())
        });
        Ok(())
    }

    /// Sends the experiment to the engine, without any question to the user.
    fn launch_experiment(
        self,
        experiment: &Experiment,
        done: Vec<PeriodRecord>,
        options: RunOptions,
    ) -> Result<(), String> {
        let RunOptions { api_key, engine, on_end, .. } = options;
        let retry = self.retry_of_experiment(experiment.clone(), done.clone(), api_key.clone());
        let on_finished = Box::new(move |outcome| self.handle_run_end(outcome, on_end, retry));
        let on_checkpoint =
            Box::new(move |checkpoint: &ProgressCheckpoint| self.save_checkpoint(checkpoint));
        self.engine.start_experiment(
            experiment,
            done,
            engine.native,
            api_key,
            on_checkpoint,
            on_finished,
        )?;
        self.notices.clear_for_start();
        Ok(())
    }

    fn retry_of_experiment(
        self,
        experiment: Experiment,
        done: Vec<PeriodRecord>,
        api_key: Option<String>,
    ) -> RetryWithTrustedOrigins {
        Arc::new(move |origins| {
            let Ok(experiment) = experiment.with_trusted_origins(origins) else { return };
            self.plan_form.add_trusted_origins(origins);
            let options = RunOptions::with_key(api_key.clone());
            self.notices.ok_or_show_error(self.resume_experiment(
                experiment,
                done.clone(),
                options,
            ));
        })
    }

    /// Saves the result, shows it, and calls `on_end`. Without `on_end`, a user who has not trusted
    /// the origin of the leader or the login is offered `retry`.
    fn handle_run_end(
        self,
        outcome: RunOutcome,
        on_end: Option<RunEndCallback>,
        retry: RetryWithTrustedOrigins,
    ) {
        leptos::task::spawn_local(async move {
            let kept = match outcome {
                Ok(item) => Ok(self.keep_result(item).await),
                Err(failure) => self.recover_result(failure).await,
            };
            let was_stopped = self.engine.status.get_untracked() == EngineStatus::Stopping;
            match &kept {
                Ok(kept) => self.engine.mark_run_finished(kept.item.id(), kept.is_stored),
                Err(failure) => self.engine.mark_run_failed(failure.messages.clone()),
            }
            let outcome = kept.map(|kept| kept.item);
            if let Err(failure) = &outcome
                && !failure.untrusted_origins.is_empty()
                && on_end.is_none()
            {
                self.ask_to_trust_origins(failure, retry);
            }
            self.show_result_or_continue(&outcome, was_stopped);
            if let Some(on_end) = on_end {
                on_end(outcome);
            }
        });
    }

    /// A run that can't be stored keeps its checkpoint.
    async fn keep_result(self, item: LibraryItem) -> KeptResult {
        if let LibraryItem::Run(run) = &item {
            own_runs::add(&run.view.file);
        }
        let is_stored = self.add_and_try_to_persist(item.clone()).await;
        if is_stored {
            self.library.delete_checkpoint(item.id()).await;
            let is_own_server = |plan: &Plan| {
                plan.cluster.sim.is_none() && !is_local_cluster(&PlanDraft::from_plan(plan))
            };
            if self.engine.plan.read_untracked().as_ref().is_some_and(is_own_server) {
                storage_quota::request_persistence_once();
            }
        }
        KeptResult { item, is_stored }
    }

    /// Adds an item to the library. Returns whether it was saved in the browser's store.
    async fn add_and_try_to_persist(self, item: LibraryItem) -> bool {
        let added = self.library.save_item(item).await;
        if let Err(error) = &added {
            self.notices.show_error(format!("The run is not kept in this browser. {error}"));
        }
        added.is_ok()
    }

    /// The run up to its last checkpoint, if it got that far.
    async fn recover_result(self, failure: RunFailure) -> Result<KeptResult, RunFailure> {
        if !failure.untrusted_origins.is_empty() {
            return Err(failure);
        }
        let recovered = self.recover_after_worker_crash(&failure.messages.join(" ")).await;
        recovered.map(|item| KeptResult { item, is_stored: true }).ok_or(failure)
    }

    fn ask_to_trust_origins(self, failure: &RunFailure, retry: RetryWithTrustedOrigins) {
        let origins = failure.untrusted_origins.clone();
        let [question, label] = trust_origins_prompt(&origins, failure.is_untrusted_login);
        let trust = Callback::new(move |()| {
            self.engine.inputs.update(|inputs| inputs.confirm_origins(&origins));
            retry(&origins);
        });
        let cancel = Callback::new(|()| {});
        self.notices.show_question(question, vec![(label, trust), ("Cancel".into(), cancel)]);
    }

    /// A user who has left the live view stays where they are.
    fn show_result_or_continue(self, outcome: &RunOutcome, was_stopped: bool) {
        let result = match self.sweep.try_update(Option::take).flatten() {
            Some(sweep) => self.continue_sweep(sweep, outcome, was_stopped),
            None => outcome.as_ref().ok().map(|item| self.route_after_run(item)),
        };
        let is_live = matches!(self.route.get_untracked(), Route::Live | Route::Experiment(None));
        if let Some(result) = result
            && is_live
        {
            self.route.replace_route(result);
        }
    }

    fn start_sweep(
        self,
        planned: Vec<SweepRun>,
        api_key: Option<String>,
        test_id: Option<String>,
    ) -> Result<(), String> {
        self.engine.ensure_idle()?;
        validate_api_key(api_key.as_deref())?;
        let (masked, key, test) = (planned.clone(), api_key.clone(), test_id.clone());
        let start = move |secrets: &_| {
            let mut planned = masked.clone();
            for run in &mut planned {
                run.plan = plan_with_secrets(&run.plan, secrets)?;
            }
            self.start_sweep(planned, key.clone(), test.clone())
        };
        if self.ask_for_missing_secrets(&Vec::from_iter(planned.iter().map(|run| &run.plan)), start)
        {
            return Ok(());
        }
        let guard = StartGuard {
            allows_other_tabs: planned.iter().all(|run| run.plan.cluster.sim.is_some()),
            warning: planned
                .first()
                .and_then(|run| existing_records_warning(&[&run.plan], SendScope::Load)),
            on_end: None,
        };
        let sweep = RunningSweep { test_id, ..RunningSweep::new(planned, api_key) };
        self.pending_baseline.set(None);
        self.start_or_ask(guard, move |_| {
            self.start_next_run(sweep.clone())?;
            navigate_to(&Route::Live);
            Ok(())
        });
        Ok(())
    }

    fn start_next_run(self, mut sweep: RunningSweep) -> Result<(), String> {
        let index = sweep.progress.next_run().ok_or("The sweep has no more runs.")?;
        let plan = sweep.planned[index].plan.clone();
        let mut options = RunOptions::with_key(sweep.api_key.clone());
        options.engine.test_id.clone_from(&sweep.test_id);
        options.engine.sweep = Some(sweep_membership(&sweep.id, &sweep.planned, index));
        options.engine.native = match sweep.native_ids.get(index) {
            Some(id) => NativeStart::Follow(id.clone()),
            None if self.engine.runs_natively(&plan) => {
                NativeStart::Sweep(sweep.queue_for_native_engine())
            }
            None => NativeStart::IfSelected,
        };
        let retried = sweep.clone();
        let retry = Arc::new(move |origins: &[String]| self.restart_sweep(&retried, origins));
        self.start_engine(plan, options, retry)?;
        self.sweep.set(Some(sweep));
        Ok(())
    }

    /// Starts again from the first run, with plans that trust these origins.
    fn restart_sweep(self, sweep: &RunningSweep, origins: &[String]) {
        let mut planned = sweep.planned.to_vec();
        if planned.iter_mut().all(|run| run.plan.cluster.add_trusted_origins(origins).is_ok()) {
            self.plan_form.add_trusted_origins(origins);
            self.notices.ok_or_show_error(self.start_sweep(
                planned,
                sweep.api_key.clone(),
                sweep.test_id.clone(),
            ));
        }
    }

    /// Starts the next run, or returns the view of the result.
    fn continue_sweep(
        self,
        mut sweep: RunningSweep,
        outcome: &RunOutcome,
        was_stopped: bool,
    ) -> Option<Route> {
        let counts = match outcome {
            Ok(LibraryItem::Run(run)) => sweep.record_run(run),
            _ => false,
        };
        if !counts || was_stopped {
            sweep.progress.stop();
        }
        let cut_short = match outcome {
            Ok(LibraryItem::Run(run)) if !counts && run.view.total.successes() > 0 => Some(run),
            _ => None,
        };
        let measured = sweep.finished.iter().chain(cut_short).map(|run| run.view.file.id.clone());
        let ids = in_typed_order(&sweep.planned, measured);

        if sweep.progress.next_run().is_some() {
            match self.start_next_run(sweep.clone()) {
                Ok(()) => return None,
                Err(message) => self.notices.show_error(message),
            }
        }
        if !sweep.progress.is_complete() {
            self.announce_early_end(&sweep, outcome);
        }
        match &ids[..] {
            [] => outcome.as_ref().ok().map(LibraryItem::route),
            [only] => Some(Route::Result(only.clone())),
            _ => Some(Route::Compare(ids.into())),
        }
    }

    fn announce_early_end(self, sweep: &RunningSweep, last_outcome: &RunOutcome) {
        let done = sweep.finished.len();
        let message = format!("The sweep ended after {done} of {} runs.", sweep.planned.len());
        match (last_outcome, sweep.progress.full_store_report()) {
            (Ok(_), Some(report)) => self.notices.show_error(format!("{message} {report}")),
            (Ok(_), None) => self.notices.show_success(message),
            // The live view shows why the first run has failed.
            (Err(_), _) if done == 0 => {}
            (Err(failure), _) => {
                self.notices.show_error(format!("{message} {}", failure.messages.join(" ")));
            }
        }
    }

    /// Repeats one run, or all runs of a sweep.
    pub fn run_again(self, runs: Vec<Arc<OpenedRun>>) {
        let files = Vec::from_iter(runs.iter().map(|run| &run.view.file));
        let Some(load) = PlannedLoad::repeating(&files) else {
            return self.notices.show_error(NO_PLAN);
        };
        let test_id = self.test_id_of_last(&runs);
        self.offer_rerun(&runs, Rerun { load, test_id, earlier: baseline_for_repeat(&runs) });
    }

    fn test_id_of_last(self, runs: &[Arc<OpenedRun>]) -> String {
        runs.last().map_or_else(new_run_id, |run| self.library.test_id_of(&run.view.file))
    }

    /// Runs `plan` and then compares it with the `earlier` runs. It starts at once if this tab has just
    /// sent their load.
    pub fn run_and_compare(self, earlier: Vec<Arc<OpenedRun>>, plan: Plan) {
        let is_recent = earlier.iter().all(|run| {
            self.engine.was_run_in_this_tab(&run.view.file.id) && own_runs::contains(&run.view.file)
        });
        let test_id = self.test_id_of_last(&earlier);
        let rerun = Rerun { load: PlannedLoad::Run(plan), test_id, earlier: earlier.clone() };
        if is_recent {
            self.start_rerun(&rerun);
        } else {
            self.offer_rerun(&earlier, rerun);
        }
    }

    /// The plan is from the runs `sources`. If those are from a file or a link, it opens in the form first.
    fn offer_rerun(self, sources: &[Arc<OpenedRun>], rerun: Rerun) {
        let Some(plan) = rerun.load.plans().first().copied() else { return };
        if sources.iter().all(|run| own_runs::contains(&run.view.file)) {
            self.offer_own_rerun(rerun);
        } else {
            self.edit_and_compare(rerun.earlier.clone(), plan, rerun.test_id.clone());
        }
    }

    /// For a load that follows this browser's own runs. A simulation needs no question.
    pub fn offer_own_rerun(self, rerun: Rerun) {
        if rerun.load.plans().iter().all(|plan| plan.cluster.sim.is_some()) {
            self.start_rerun(&rerun);
        } else {
            self.rerun.set(Some(Arc::new(rerun)));
        }
    }

    /// The form keeps what the user has in it.
    pub fn start_rerun(self, rerun: &Rerun) {
        let drafts = Vec::from_iter(rerun.load.plans().into_iter().map(PlanDraft::from_plan));
        let api_key = self.plan_form.credentials.read_untracked().key_for(&drafts);
        self.pending_baseline.set(Some(rerun.earlier.clone()));
        let options = RunOptions::for_test(rerun.test_id.clone(), api_key);
        self.notices.ok_or_show_error(self.start_load(rerun.load.clone(), options));
    }

    pub fn edit_last_run(self, runs: Vec<Arc<OpenedRun>>) {
        let files = Vec::from_iter(runs.iter().map(|run| &run.view.file));
        if let Some((plan, load)) = LoadDraft::for_sweep(&files).filter(|_| runs.len() > 1) {
            return self.edit_follow_up(&runs, &plan, load);
        }
        let load = runs.last().and_then(|run| PlannedLoad::repeating(&[&run.view.file]));
        let Some(load) = load else { return self.notices.show_error(NO_PLAN) };
        self.edit_and_compare(
            baseline_for_repeat(&runs),
            load.plans()[0],
            self.test_id_of_last(&runs),
        );
    }

    /// Offers a load that follows up these runs, and leaves the form as it is. Only the plan of a file
    /// or a link opens there first.
    pub fn run_follow_up(self, runs: &[Arc<OpenedRun>], plan: &Plan, load: LoadDraft) {
        if !runs.iter().all(|run| own_runs::contains(&run.view.file)) {
            return self.edit_follow_up(runs, plan, load);
        }
        let order_seed = js_sys::Math::random().to_bits();
        let planned = load.plan_load(&PlanDraft::from_plan(plan), plan.clone(), order_seed);
        if let Some(load) = self.notices.ok_or_show_error(planned) {
            let test_id = self.test_id_of_last(runs);
            self.offer_rerun(runs, Rerun { load, test_id, earlier: Vec::new() });
        }
    }

    fn edit_follow_up(self, runs: &[Arc<OpenedRun>], plan: &Plan, load: LoadDraft) {
        self.edit_and_compare(Vec::new(), plan, self.test_id_of_last(runs));
        self.plan_form.load.set(load);
    }

    /// Opens the form. The `earlier` runs are saved first, if they are from a link. Without any, the
    /// form chooses what to compare with.
    fn edit_and_compare(self, earlier: Vec<Arc<OpenedRun>>, plan: &Plan, test_id: String) {
        self.plan_form.open_with_plan(plan, test_id);
        leptos::task::spawn_local(async move {
            let mut saved = Vec::new();
            for run in &earlier {
                let opened = async { self.library.open_run(&self.ensure_saved(run).await?).await };
                saved.extend(self.notices.ok_or_show_error(opened.await));
            }
            self.pending_baseline.set(Some(saved).filter(|saved| !saved.is_empty()));
        });
    }

    /// Runs two plans in turn, and then compares them.
    pub fn run_both_and_compare(
        self,
        baseline: Plan,
        other: Plan,
        test_id: Option<String>,
    ) -> Result<(), String> {
        let drafts = [&baseline, &other].map(PlanDraft::from_plan);
        let api_key = self.plan_form.credentials.read_untracked().key_for(&drafts);
        let engine = RunStartOptions { test_id, ..RunStartOptions::default() };
        let options = RunOptions { engine, ..RunOptions::with_key(api_key) };
        let other_options = options.clone();
        let run_other = move |outcome: RunOutcome| {
            // The live view shows a failure, and the result of a stopped run.
            let Ok(LibraryItem::Run(run)) = outcome else { return };
            let file = &run.view.file;
            if file.ended != RunEndReason::Completed {
                return;
            }
            self.pending_baseline.set(Some(vec![run.clone()]));
            self.notices.ok_or_show_error(self.start_run(other.clone(), other_options.clone()));
        };
        self.start_run(baseline, RunOptions { on_end: Some(Rc::new(run_other)), ..options })
    }

    /// The view for a run or experiment that has just ended.
    fn route_after_run(self, item: &LibraryItem) -> Route {
        let earlier = self.pending_baseline.try_update(Option::take).flatten().unwrap_or_default();
        let is_comparable = |run: &&Arc<OpenedRun>| {
            run.view.total.successes() > 0 && self.library.contains_id(&run.view.file.id)
        };
        // A spike is another test than the steady load before it.
        let has_stages = matches!(item, LibraryItem::Run(run) if run.view.stages.is_some());
        let alike = earlier.iter().filter(|run| run.view.stages.is_some() == has_stages);
        let mut ids =
            Vec::from_iter(alike.filter(is_comparable).map(|run| run.view.file.id.clone()));
        if ids.is_empty() || !matches!(item, LibraryItem::Run(run) if is_comparable(&run)) {
            return item.route();
        }
        ids.push(item.id().into());
        Route::Compare(ComparedRuns::from(ids))
    }

    /// Saves a checkpoint of the run or experiment in progress.
    fn save_checkpoint(self, checkpoint: &ProgressCheckpoint) {
        match checkpoint {
            ProgressCheckpoint::Experiment(item) => {
                let item = item.clone();
                leptos::task::spawn_local(async move {
                    // Ignore errors: the complete experiment is saved at its end, which reports
                    // them.
                    let _ = self.library.save_item(item).await;
                });
            }
            ProgressCheckpoint::Run(checkpoint) => {
                if checkpoint.starts_at_first_second && self.download_requested.get_value() {
                    self.download_requested.set_value(false);
                    leptos::task::spawn_local(self.download_partial_run(checkpoint.clone()));
                }
                let id = self.engine.run_id();
                leptos::task::spawn_local(self.store_run_checkpoint(id, checkpoint.clone()));
            }
        }
    }

    /// If the store fails, offers the results so far as a download.
    async fn store_run_checkpoint(self, id: String, checkpoint: SerializedRunCheckpoint) {
        let Err(error) = self.library.save_checkpoint(&id, &checkpoint).await else { return };
        let save = Callback::new(move |()| {
            self.download_requested.set_value(true);
            self.engine.request_full_checkpoint();
        });
        self.notices.show_error_with_action(
            format!(
                "The run in progress can't be kept: it is lost if this page closes before its \
                 end. {error}"
            ),
            ("Save partial results".into(), save),
        );
    }

    async fn download_partial_run(self, checkpoint: SerializedRunCheckpoint) {
        let item = self.library.build_run_from_full_checkpoint(checkpoint).await;
        let Some(item) = self.notices.ok_or_show_error(item) else { return };
        let name = run_file_name(&item.summary_card().name, item.id());
        self.notices.ok_or_show_error(files::download_text_file(
            &name,
            "application/json",
            item.file_json(),
        ));
    }

    /// Keeps the settings of an experiment, without its results, for the next start.
    pub fn set_up_experiment(self, file: &ExperimentFile) {
        self.experiment_text.set(file.to_setup_json());
        // Data files are picked for the form's plan.
        if let Some(plan) =
            fwit_plan::plan::validate_plan(&file.base).ok().filter(|plan| !plan.data.is_empty())
        {
            self.plan_form.fill_from_plan(&plan, file.test.as_ref().map(|test| test.id.clone()));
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
}

/// Called with the result of a run.
pub type RunEndCallback = Rc<dyn Fn(RunOutcome)>;

/// How a run or an experiment is started.
#[derive(Clone, Default)]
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

    pub fn for_test(test_id: String, api_key: Option<String>) -> RunOptions {
        let engine = RunStartOptions { test_id: Some(test_id), ..RunStartOptions::default() };
        RunOptions { engine, ..RunOptions::with_key(api_key) }
    }

    /// Shows a load that the native engine has begun, and starts none.
    fn following(run_id: &str) -> RunOptions {
        let native = NativeStart::Follow(run_id.into());
        RunOptions {
            engine: RunStartOptions { native, ..RunStartOptions::default() },
            ..RunOptions::default()
        }
    }
}

/// Rejects an API key that cannot be sent in a header.
fn validate_api_key(key: Option<&str>) -> Result<(), String> {
    match key.and_then(invalid_api_key_message) {
        Some(problem) => Err(format!("The API key {problem}.")),
        None => Ok(()),
    }
}

fn read_queued_run(run: &QueuedRun) -> Option<SweepRun> {
    Some(SweepRun {
        plan: parse_plan(&run.plan_json).ok()?,
        settings: run.settings.clone(),
        combination: run.combination,
    })
}

struct KeptResult {
    item: LibraryItem,
    /// Otherwise it is only in memory, and the browser warns before the user leaves the page.
    is_stored: bool,
}

#[derive(Clone)]
pub struct RunningSweep {
    id: String,
    test_id: Option<String>,
    pub planned: Arc<[SweepRun]>,
    progress: SweepProgress,
    /// In the order of execution.
    finished: Vec<Arc<OpenedRun>>,
    api_key: Option<String>,
    /// The IDs of all runs, if the native engine executes the sweep and the page only follows it.
    native_ids: Vec<String>,
}

impl RunningSweep {
    fn new(planned: Vec<SweepRun>, api_key: Option<String>) -> RunningSweep {
        RunningSweep {
            id: new_run_id(),
            test_id: None,
            progress: SweepProgress::new(planned.len()),
            planned: planned.into(),
            finished: Vec::new(),
            api_key,
            native_ids: Vec::new(),
        }
    }

    /// A sweep that the native engine has begun.
    fn followed(planned: Vec<SweepRun>, native_ids: Vec<String>) -> RunningSweep {
        RunningSweep { native_ids, ..RunningSweep::new(planned, None) }
    }

    /// In the order in which the values were typed.
    pub fn finished_runs(&self) -> Vec<Arc<OpenedRun>> {
        in_typed_order(&self.planned, self.finished.iter().cloned())
    }

    pub fn finished_count(&self) -> usize {
        self.finished.len()
    }

    pub fn latest_run(&self) -> Option<Arc<OpenedRun>> {
        self.finished.last().cloned()
    }

    /// Takes the result of the current run, and returns whether it counts.
    fn record_run(&mut self, run: &Arc<OpenedRun>) -> bool {
        let counts = self.progress.record_run(&run.view.file);
        if counts {
            self.finished.push(run.clone());
        }
        counts
    }

    /// Gives each run an ID, by which the page follows it in the native engine.
    fn queue_for_native_engine(&mut self) -> Vec<QueuedRun> {
        let queue = |run: &SweepRun| QueuedRun {
            id: new_run_id(),
            plan_json: run.plan.to_source_json(),
            combination: run.combination,
            settings: run.settings.clone(),
        };
        let runs = Vec::from_iter(self.planned.iter().map(queue));
        self.native_ids = runs.iter().map(|run| run.id.clone()).collect();
        runs
    }
}

/// A load that repeats saved runs, perhaps with another setting.
#[derive(Clone)]
pub struct Rerun {
    pub load: PlannedLoad,
    pub test_id: String,
    /// The runs that its result is compared with.
    pub earlier: Vec<Arc<OpenedRun>>,
}

/// Only a single run that is no capacity search and no part of a sweep is compared with its repeat.
fn baseline_for_repeat(runs: &[Arc<OpenedRun>]) -> Vec<Arc<OpenedRun>> {
    match runs {
        [run] if run.view.file.capacity.is_none() && run.view.file.sweep.is_none() => runs.into(),
        _ => Vec::new(),
    }
}
