//! Runs an experiment. A single browser runs it by itself; several browsers share each period's
//! load.

use std::cell::RefCell;
use std::time::Duration;

use fwit_model::plan::split::split;
use fwit_model::plan::{validate, wire};
use fwit_quantities::units::Micros;
use fwit_report::experiment::wire::ExperimentFile;
use fwit_report::experiment::{self, About, Begin, Event, Experiment, Which, in_order};
use fwit_report::run::view::Ended;
use fwit_run::wire::RunFile;
use tokio::time::Instant;

use crate::addresses;
use crate::error::DriveError;
use crate::fleet::{Browser, Fleet};
use crate::follow::{self, Work};
use crate::outcome::{BrowserEnd, End, ExperimentOutcome};
use crate::plan::{self, ended, options, with_progress};
use crate::settings::Settings;
use crate::states::BrowserStates;
use crate::stop::Stop;
use fwit_report::run::watch::{PeriodProgress, Progress};

/// Time that an experiment may take in addition to its periods: for calibration at the start, and
/// analysis at the end.
const BESIDE: Duration = Duration::from_secs(600);

/// Checks the experiment's file.
pub(crate) fn read(file: &ExperimentFile) -> Result<Experiment, DriveError> {
    let refused = |problems: Vec<fwit_model::plan::Problem>| {
        DriveError::Refused(problems.iter().map(ToString::to_string).collect())
    };
    Experiment::from_file(file).map_err(refused)
}

/// The experiment with the extra addresses that a browser finds for the nodes of its base plan. An
/// experiment that is continued keeps its original plan.
pub(crate) async fn with_addresses(
    experiment: Experiment,
    fleet: &Fleet,
    settings: &Settings,
) -> Experiment {
    let Some(base) =
        validate(&experiment.file.base).ok().filter(|_| experiment.file.periods.is_empty())
    else {
        return experiment;
    };
    let base = wire::to_file(&addresses::found(base, fleet, settings).await);
    read(&ExperimentFile { base, ..experiment.file.clone() }).unwrap_or(experiment)
}

/// Runs it in one browser.
pub(crate) async fn alone(
    experiment: &Experiment,
    browser: &Browser,
    settings: &Settings,
    stop: &Stop,
    tell: &mut dyn FnMut(&Progress),
) -> Result<ExperimentOutcome, DriveError> {
    let variants = experiment.variants.iter().map(|variant| variant.name.clone()).collect();
    let states = BrowserStates::new(std::iter::once(browser.name.clone()), variants);
    let work = Work {
        what: "experiment",
        text: fwit_model::json::write(&experiment.file),
        options: options(settings, None),
        // Each pair may have to be repeated.
        at_most: Duration::from_micros(experiment.about().0.saturating_mul(2)) + BESIDE,
    };
    let given =
        with_progress(follow::carry_out((0, browser), &work, stop, &states), &states, tell).await?;
    let why = given.trouble.unwrap_or_else(|| "it gave no experiment.".into());
    let text = given.kept.file.ok_or_else(|| DriveError::Nothing(why.clone()))?;
    let read = experiment::read(text.as_bytes()).map_err(|error| DriveError::Unreadable {
        browser: browser.name.clone(),
        why: error.to_string(),
    });
    let mut file = read?.0;
    let end = if given.kept.done {
        End::Whole
    } else {
        file.trouble.get_or_insert_with(|| format!("The browser was lost: {why}"));
        End::Lost(why)
    };
    Ok(ExperimentOutcome { file, browsers: vec![ended(browser, end, None)] })
}

/// Runs it in several browsers. Each period is one run, which all browsers begin together, and
/// whose parts are merged.
pub(crate) async fn together(
    experiment: &Experiment,
    fleet: &Fleet,
    settings: &Settings,
    stop: &Stop,
    tell: &mut dyn FnMut(&Progress),
) -> Result<ExperimentOutcome, DriveError> {
    let start = Instant::now();
    let (tell, now) = (RefCell::new(tell), RefCell::new(None));
    let ends = RefCell::new(Vec::new());
    let about = RefCell::new(About::default());
    let begin = Begin {
        before: experiment.file.periods.clone(),
        since_start: Micros::ZERO,
        passed: &|| Micros(u64::try_from(start.elapsed().as_micros()).unwrap_or(u64::MAX)),
        is_stopped: &|| stop.is_asked(),
    };
    let period = async |which: Which, since_start: Micros| {
        let Some(plan) = experiment.period_plan(which.variant, which.pair) else { return Ok(None) };
        let parts = split(&plan, settings.browsers)?;
        let mut tell = |progress: &Progress| {
            (tell.borrow_mut())(&Progress { period: now.borrow().clone(), ..progress.clone() });
        };
        let outcome = plan::carry_out(&plan, &parts, fleet, settings, stop, &mut tell).await?;
        let gone = gone(&outcome.browsers);
        ends.replace(outcome.browsers);
        let run = outcome.file;
        if run.ended == Ended::Stopped {
            return Ok(None);
        }
        note(&mut about.borrow_mut(), &run);
        match gone {
            Some(gone) => Err(gone),
            None => {
                let started_s = since_start.as_secs() + plan::lead_s(&plan);
                Ok(Some(experiment::of_run(which, started_s, leaders(&run), run)))
            }
        }
    };
    let on = |event: Event<'_>| {
        if let Event::Period(seen) = event {
            now.replace(Some(PeriodProgress {
                variant: experiment
                    .variants
                    .get(seen.variant as usize)
                    .map(|a| a.name.clone())
                    .unwrap_or_default(),
                pair: seen.pair + 1,
                pairs: seen.pairs,
                left: Micros(seen.left_us),
            }));
        }
    };
    let carried = in_order(experiment, begin, period, &on).await?;
    if carried.periods.is_empty() {
        return Err(DriveError::Stopped);
    }
    let finished = experiment::finish(experiment, carried, about.take());
    let (file, _) = finished.map_err(|error| DriveError::Merge(error.to_string()))?;
    // The files of single runs are dropped: the experiment has them merged.
    let browsers = ends.take().into_iter().map(|end| BrowserEnd { run: None, ..end }).collect();
    Ok(ExperimentOutcome { file, browsers })
}

/// The error for the first browser that was lost.
fn gone(browsers: &[BrowserEnd]) -> Option<DriveError> {
    browsers.iter().find_map(|browser| match &browser.end {
        End::Whole => None,
        End::Recovered { why, .. } | End::Lost(why) => {
            Some(DriveError::Fewer { browser: browser.name.clone(), why: why.clone() })
        }
    })
}

/// Copies id, times and environment from a period's run for the experiment's file.
fn note(about: &mut About, run: &RunFile) {
    if about.id.is_empty() {
        about.id = format!("{}-pairs", run.id);
        about.started_at.clone_from(&run.started_at);
        about.environment = run.environment.clone().into_iter().collect();
    }
    about.finished_at.clone_from(&run.finished_at);
}

/// The leaders at the start and at the end of a run.
fn leaders(run: &RunFile) -> [Option<String>; 2] {
    let spans = run.leadership.as_ref().map(|leadership| &leadership.spans[..]).unwrap_or_default();
    [spans.first(), spans.last()].map(|span| span.and_then(|span| span.node.clone()))
}
