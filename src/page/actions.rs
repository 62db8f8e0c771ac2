//! Actions of the page that change more than one of its states: start a run, import, open, delete,
//! share.
//!
//! Does not contain: views. Actions on a single state are methods of that state.
//! Tests: tests/e2e.

mod import;
mod library;
mod recover;

use std::rc::Rc;
use std::sync::Arc;

use leptos::prelude::*;

use super::state::{
    CurrentRoute, Engine, ExperimentForm, Imports, Item, Keep, Library, Notices, PlanForm, RunEnd,
    Way, go,
};
use crate::browser::{clipboard, document};
use fwit_messages::Failure;
use fwit_model::plan::{Plan, Problem, to_link};
use fwit_model::secret::key_problem;
use fwit_present::route::Route;
use fwit_present::sentence::{self, trust_question};
use fwit_report::experiment::wire::{ExperimentFile, PeriodFile};
use fwit_report::experiment::{self, Experiment};

/// How many ids are tried for a file until one is free.
const IDS_TRIED: usize = 5;

/// Called with the result of a run.
pub type OnEnd = Rc<dyn Fn(RunEnd)>;

/// Starts a run again that did not start, with these origins trusted. It outlives the view that
/// started the run.
type Trust = Arc<dyn Fn(&[String]) + Send + Sync>;

/// Refuses an API key that can't be sent in a header.
fn check_key(key: Option<&str>) -> Result<(), String> {
    match key.and_then(key_problem) {
        Some(why) => Err(format!("The API key {why}.")),
        None => Ok(()),
    }
}

/// The actions, with the states that they change.
#[derive(Clone, Copy)]
pub struct Actions {
    route: CurrentRoute,
    engine: Engine,
    library: Library,
    plan_form: PlanForm,
    experiment_form: ExperimentForm,
    notices: Notices,
    pub(super) imports: Imports,
    /// Whether to save the run in progress as a file when its next state arrives.
    to_save: StoredValue<bool>,
    /// How many exports of the library were started.
    exports: StoredValue<u32>,
}

impl Actions {
    pub fn from_context() -> Actions {
        Actions {
            route: expect_context(),
            engine: expect_context(),
            library: expect_context(),
            plan_form: expect_context(),
            experiment_form: expect_context(),
            notices: expect_context(),
            imports: expect_context(),
            to_save: StoredValue::new(false),
            exports: StoredValue::new(0),
        }
    }

    /// Starts a run and shows its progress. `on_end` is called with the result. A plan without a
    /// name is named after its settings. If another tab is running a load, the run does not start:
    /// the user is asked, or a script gets an error. Scripts can set `beside` to start it anyway.
    pub fn start(
        self,
        plan: Plan,
        api_key: Option<String>,
        on_end: Option<OnEnd>,
        beside: bool,
    ) -> Result<(), String> {
        self.start_in(Way::default(), plan, api_key, on_end, beside)
    }

    /// Like [`Actions::start`], with a start time or a search for the capacity.
    pub fn start_in(
        self,
        way: Way,
        plan: Plan,
        api_key: Option<String>,
        on_end: Option<OnEnd>,
        beside: bool,
    ) -> Result<(), String> {
        self.engine.is_free()?;
        check_key(api_key.as_deref())?;
        let plan = plan.named();
        let alone = beside || plan.cluster.sim.is_some();
        self.unless_another_tab_runs(alone, on_end, move |on_end| {
            self.start_now(way.clone(), plan.clone(), api_key.clone(), on_end)
        });
        Ok(())
    }

    fn start_now(
        self,
        way: Way,
        plan: Plan,
        api_key: Option<String>,
        on_end: Option<OnEnd>,
    ) -> Result<(), String> {
        let (again, key, kind) = (plan.clone(), api_key.clone(), way.clone());
        let trust: Trust = Arc::new(move |origins| {
            let mut plan = again.clone();
            if plan.cluster.trust(origins).is_ok() {
                self.plan_form.trust(origins);
                self.plan_form.remember(&plan);
                self.notices.check(self.start_in(kind.clone(), plan, key.clone(), None, false));
            }
        });
        let ended = Box::new(move |end| self.ended(end, on_end, trust));
        self.library.begin_under_way();
        let kept = Box::new(move |kept: &Keep| self.keep_so_far(kept));
        self.engine.start(plan, api_key, way, kept, ended)?;
        self.notices.withdraw_question();
        go(&Route::Live);
        Ok(())
    }

    /// Begins at once if `alone` is set. Otherwise checks first whether another tab is running a
    /// load.
    fn unless_another_tab_runs(
        self,
        alone: bool,
        on_end: Option<OnEnd>,
        begin: impl Fn(Option<OnEnd>) -> Result<(), String> + Send + Sync + 'static,
    ) {
        self.engine.announce();
        leptos::task::spawn_local(async move {
            let other = if alone { None } else { self.library.other_tab_runs().await };
            let stopped = self.engine.decided();
            let failed = |message: String| match &on_end {
                Some(on_end) => on_end(Err(message.into())),
                None => self.notices.wrong(message),
            };
            match other {
                None => match begin(on_end.clone()) {
                    Ok(()) if stopped => self.engine.stop(),
                    Ok(()) => {}
                    Err(message) => failed(message),
                },
                Some(name) if on_end.is_some() => failed(format!(
                    "{} Stop it there first, or give the option `beside: true`.",
                    sentence::other_tab_runs(&name)
                )),
                Some(name) => {
                    let yes = Callback::new(move |()| {
                        self.notices.check(begin(None));
                    });
                    let no = ("Cancel".to_string(), Callback::new(|()| {}));
                    let text = sentence::other_tab_runs(&name);
                    self.notices.ask(text, vec![("Start anyway".into(), yes), no]);
                }
            }
        });
    }

    /// Starts an experiment and shows its progress. `on_end` is called with the result.
    pub fn start_experiment(
        self,
        experiment: &Experiment,
        api_key: Option<String>,
        on_end: Option<OnEnd>,
        beside: bool,
    ) -> Result<(), String> {
        self.go_on(experiment.clone().named(), Vec::new(), api_key, on_end, beside)
    }

    /// Adds pairs to an experiment of the library, or runs its missing pairs if `more` is 0. Shows
    /// the progress. `on_end` is called with the result.
    ///
    /// # Errors
    /// When the experiment can't be extended; as [`Actions::start`].
    pub async fn extend_experiment(
        self,
        id: &str,
        more: u32,
        api_key: Option<String>,
        on_end: Option<OnEnd>,
        beside: bool,
    ) -> Result<(), String> {
        let file = self.experiment_file(id).await?;
        let file = if more == 0 {
            file
        } else {
            experiment::extend(&file, more).map_err(|problem| problem.to_string())?
        };
        let texts = |problems: Vec<Problem>| {
            problems.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
        };
        let experiment = Experiment::from_file(&file).map_err(texts)?;
        self.go_on(experiment, file.periods, api_key, on_end, beside)
    }

    async fn experiment_file(self, id: &str) -> Result<ExperimentFile, String> {
        let opened = self.library.open_experiment(id).await?;
        let (file, _) =
            experiment::read(opened.json.as_bytes()).map_err(|error| error.to_string())?;
        Ok(file)
    }

    /// Fills the form of an experiment with an experiment's file, and shows the form.
    pub fn set_up(self, json: &str) -> Result<(), String> {
        self.experiment_form.fill(self.plan_form, json)?;
        go(&Route::Experiment(None));
        Ok(())
    }

    /// Combines several experiments of the library into one, saves it and shows it. Returns its id.
    pub async fn combine_experiments(self, ids: &[String]) -> Result<String, String> {
        let mut files = Vec::new();
        for id in ids {
            files.push(self.experiment_file(id).await?);
        }
        let all = experiment::combine(&files).map_err(|problem| problem.to_string())?;
        let json = fwit_model::json::write(&all);
        let route = self.open(&all.name, json.into_bytes()).await?;
        go(&route);
        Ok(match route {
            Route::Experiment(Some(id)) => id,
            _ => all.id,
        })
    }

    fn go_on(
        self,
        experiment: Experiment,
        periods: Vec<PeriodFile>,
        api_key: Option<String>,
        on_end: Option<OnEnd>,
        beside: bool,
    ) -> Result<(), String> {
        self.engine.is_free()?;
        check_key(api_key.as_deref())?;
        let alone =
            beside || experiment.variants.iter().any(|variant| variant.plan.cluster.sim.is_some());
        self.unless_another_tab_runs(alone, on_end, move |on_end| {
            self.go_on_now(experiment.clone(), periods.clone(), api_key.clone(), on_end)
        });
        Ok(())
    }

    fn go_on_now(
        self,
        experiment: Experiment,
        periods: Vec<PeriodFile>,
        api_key: Option<String>,
        on_end: Option<OnEnd>,
    ) -> Result<(), String> {
        let (again, key, before) = (experiment.clone(), api_key.clone(), periods.clone());
        let trust: Trust = Arc::new(move |origins| {
            if let Ok(experiment) = again.trusting(origins) {
                self.plan_form.trust(origins);
                let (before, key) = (before.clone(), key.clone());
                self.notices.check(self.go_on(experiment, before, key, None, false));
            }
        });
        let ended = Box::new(move |end| self.ended(end, on_end, trust));
        let kept = Box::new(move |kept: &Keep| self.keep_so_far(kept));
        self.engine.start_experiment(&experiment, periods, api_key, kept, ended)?;
        self.notices.withdraw_question();
        go(&Route::Experiment(None));
        Ok(())
    }

    /// Saves a run that has ended, shows it, and calls `on_end`. If the run did not start because
    /// the leader's origin is not trusted, asks the user who started it: `trust` starts it again.
    fn ended(self, end: RunEnd, on_end: Option<OnEnd>, trust: Trust) {
        leptos::task::spawn_local(async move {
            let end = match end {
                Ok(item) => {
                    let kept = self.keep(item).await;
                    // A run that could not be saved stays in the store as in progress.
                    if kept.1 {
                        self.library.forget_under_way(kept.0.id()).await;
                    }
                    Ok(kept)
                }
                Err(failure) if failure.untrusted.is_empty() => {
                    match self.rescued(&failure.messages.join(" ")).await {
                        Some(item) => Ok((item, true)),
                        None => Err(failure),
                    }
                }
                Err(failure) => Err(failure),
            };
            match &end {
                // If the run is only in memory, the browser still asks before the user leaves the
                // page.
                Ok((item, kept)) => self.engine.done(item.id(), *kept),
                Err(failure) => self.engine.failed(failure.messages.clone()),
            }
            if let Err(Failure { untrusted, .. }) = &end
                && !untrusted.is_empty()
                && on_end.is_none()
            {
                let origins = untrusted.clone();
                let yes = Callback::new(move |()| trust(&origins));
                let [text, label] = trust_question(untrusted);
                let no = ("Cancel".to_string(), Callback::new(|()| {}));
                self.notices.ask(text, vec![(label, yes), no]);
            }
            let end = end.map(|(item, _)| item);
            if let (Ok(item), Route::Live | Route::Experiment(None)) =
                (&end, self.route.get_untracked())
            {
                self.route.replace(item.route());
            }
            if let Some(on_end) = on_end {
                on_end(end);
            }
        });
    }

    /// Adds an item to the library. Returns it, and whether it was saved in the browser's store.
    async fn keep(self, item: Item) -> (Item, bool) {
        let added = self.library.add(item.clone()).await;
        if let Err(error) = &added {
            self.notices.wrong(format!("The run is not kept in this browser. {error}"));
        }
        (item, added.is_ok())
    }

    /// Copies a link to a plan to the clipboard.
    pub fn copy_plan_link(self, plan: &Plan) {
        let link = format!("{}#/?plan={}", document::address(), to_link(plan));
        leptos::task::spawn_local(async move {
            if self.notices.check(clipboard::write(&link).await).is_some() {
                self.notices.done("The plan's link is on the clipboard. It holds no API key.");
            }
        });
    }
}
