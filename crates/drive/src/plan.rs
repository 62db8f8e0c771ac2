//! Runs a plan that is split between the browsers: they start together, and the result is one run.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::try_join_all;
use fwit_model::plan::split::Split;
use fwit_model::plan::{Plan, wire};
use fwit_quantities::units::Micros;
use fwit_report::run::merge::{Merge, MergeError, Part};
use fwit_run::wire::RunFile;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::error::DriveError;
use crate::fleet::{Browser, Fleet};
use crate::follow::{self, Given, Work};
use crate::outcome::{BrowserEnd, End, Outcome};
use crate::session::now_ms;
use crate::settings::Settings;
use crate::states::BrowserStates;
use crate::stop::Stop;
use fwit_report::run::watch::Progress;

/// Time between two progress reports.
const TELL: Duration = Duration::from_secs(1);
/// Time before the common start of several browsers, s, in which they look for the leader.
const LEAD_S: f64 = 3.0;
/// Additional time, s, for subscribers to connect, and for reads before writes are checked.
const MORE_LEAD_S: f64 = 3.0;
/// Time that a run may take in addition to its load: for the start, the last requests, the check of
/// all writes, and the file.
const BESIDE: Duration = Duration::from_secs(300);

/// Time from the call of [`carry_out`] to the common start of several browsers, s.
pub(crate) fn lead_s(plan: &Plan) -> f64 {
    LEAD_S + if plan.subscribers > 0 || plan.verify { MORE_LEAD_S } else { 0.0 }
}

/// Runs the parts, and merges them into one run.
pub(crate) async fn carry_out(
    plan: &Plan,
    split: &Split,
    fleet: &Fleet,
    settings: &Settings,
    stop: &Stop,
    tell: &mut dyn FnMut(&Progress),
) -> Result<Outcome, DriveError> {
    let states = BrowserStates::new(fleet.browsers.iter().map(|b| b.name.clone()), Vec::new());
    let begin_ms = now_ms() + lead_s(plan) * 1e3;
    let work = |(part, browser): (&Plan, &Browser)| {
        // By the browser's own clock.
        let begin = (split.parts.len() > 1).then_some(begin_ms + browser.clock.ahead_s * 1e3);
        Work {
            what: "start",
            text: wire::to_json(part),
            options: options(settings, begin),
            at_most: Duration::from_micros(part.load.total().0 + part.load.timeout.0) + BESIDE,
        }
    };
    let works: Vec<Work> = split.parts.iter().zip(&fleet.browsers).map(work).collect();
    let parts = works.iter().zip(fleet.browsers.iter().enumerate());
    let parts = parts.map(|(work, browser)| follow::carry_out(browser, work, stop, &states));
    let given = with_progress(try_join_all(parts), &states, tell).await?;
    let mut outcome = match &fleet.browsers[..] {
        [browser] => alone(plan, browser, given)?,
        browsers => together(plan, browsers, given)?,
    };
    for note in &split.notes {
        outcome.file.health.hint(fwit_run::warning::WarningKind::SplitPlan, note);
    }
    Ok(outcome)
}

/// The options that a page gets with the plan.
pub(crate) fn options(settings: &Settings, begin_ms: Option<f64>) -> Value {
    json!({
        "apiKey": settings.api_key,
        "trustedOrigins": settings.trusted_origins,
        // The browser was just started, so no other load can be running in it.
        "beside": true,
        "beginAt": begin_ms,
    })
}

/// Waits for the browsers, and reports their progress meanwhile.
pub(crate) async fn with_progress<T>(
    work: impl Future<Output = T>,
    states: &BrowserStates,
    tell: &mut dyn FnMut(&Progress),
) -> T {
    let mut work = pin!(work);
    loop {
        tokio::select! {
            given = &mut work => {
                tell(&states.progress());
                return given;
            }
            () = sleep(TELL) => tell(&states.progress()),
        }
    }
}

/// How a browser ended, with its own run's file.
pub(crate) fn ended(browser: &Browser, end: End, run: Option<String>) -> BrowserEnd {
    let (name, program) = (browser.name.clone(), browser.session.program.clone());
    BrowserEnd { name, program, clock: browser.clock, end, run }
}

/// A part's run, complete or as far as it was saved, its file's text, and how it ended.
fn part_of(given: Given) -> Result<(RunFile, String, End), String> {
    let Given { kept, trouble } = given;
    if let Some(text) = kept.file {
        let run = fwit_run::read(text.as_bytes()).map_err(|error| error.to_string())?;
        return Ok((run, text, End::Whole));
    }
    let why = trouble.unwrap_or_else(|| "it gave no run.".into());
    let run = kept.recovered().ok_or_else(|| why.clone())??;
    let until = Micros::from_secs(run.window.warmup_s + run.window.measured_s);
    let text = fwit_model::json::write(&run);
    Ok((run, text, End::Recovered { why, until }))
}

/// The outcome of a run with a single browser.
fn alone(plan: &Plan, browser: &Browser, given: Vec<Given>) -> Result<Outcome, DriveError> {
    let given = given.into_iter().next().ok_or_else(|| DriveError::Nothing(String::new()))?;
    let (mut file, _, end) = part_of(given).map_err(DriveError::Nothing)?;
    // JavaScript can't represent all seeds above 2^53, so the browser may have changed it.
    file.plan.seed = plan.seed;
    Ok(Outcome { file, browsers: vec![ended(browser, end, None)] })
}

/// The outcome of a run with several browsers: their merged runs.
fn together(plan: &Plan, browsers: &[Browser], given: Vec<Given>) -> Result<Outcome, DriveError> {
    let failed = |error: MergeError| DriveError::Merge(error.to_string());
    let mut merge = Merge::new(plan, browsers.len() as u32).map_err(failed)?;
    let (mut ends, mut id) = (Vec::new(), None);
    for ((number, browser), given) in (0..).zip(browsers).zip(given) {
        let added = part_of(given).and_then(|(run, text, end)| {
            let run_id = run.id.clone();
            let (name, clock) = (browser.name.clone(), browser.clock);
            let trouble = match &end {
                End::Recovered { why, .. } => Some(why.clone()),
                End::Whole | End::Lost(_) => None,
            };
            let part = Part { number, name, clock, trouble, run };
            merge.add(part).map_err(|error| error.to_string())?;
            id.get_or_insert(run_id);
            Ok((end, Some(text)))
        });
        let (end, text) = match added {
            Ok(end) => end,
            Err(why) => {
                merge.lost(number, &browser.name, &why).map_err(failed)?;
                (End::Lost(why), None)
            }
        };
        ends.push(ended(browser, end, text));
    }
    let Some(id) = id else {
        let why = |end: &BrowserEnd| match &end.end {
            End::Lost(why) => format!("{}: {why}", end.name),
            End::Whole | End::Recovered { .. } => String::new(),
        };
        return Err(DriveError::Nothing(ends.iter().map(why).collect::<Vec<_>>().join(" ")));
    };
    let file = merge.finish(&format!("{id}-all")).map_err(failed)?;
    Ok(Outcome { file, browsers: ends })
}
