//! Runs a plan or an experiment in one or more real browsers, on this machine or in a Selenium
//! Grid. The result is a single run, even if some browsers fail.
//!
//! ```no_run
//! # async fn example(plan: fwit_plan::plan::Plan) -> Result<(), fwit_webdriver::BrowserRunError> {
//! use fwit_webdriver::{BrowserSettings, BrowserSource, BrowserStopHandle, run_plan_in_browsers};
//!
//! let settings = BrowserSettings {
//!     source: BrowserSource::Server("http://grid:4444".into()),
//!     browsers: 4,
//!     ..BrowserSettings::from_page_url("http://10.0.0.5:8080/")
//! };
//! let stop = BrowserStopHandle::default(); // Ctrl-C calls `request_stop` on a clone of it.
//! let outcome = run_plan_in_browsers(&plan, &settings, &stop, &mut |progress| {
//!     eprintln!("{} of {}: {:.0}/s", progress.elapsed, progress.total, progress.sum.rate_per_s);
//! })
//! .await?;
//! println!("{}", fwit_plan::json::to_compact_string(&outcome.file));
//! # Ok(()) }
//! ```
//!
//! This crate manages the drivers that it starts, the browser sessions, their simultaneous start,
//! and the checkpoints of a run in progress. It drives the page through `window.fwit`
//! (docs/reference/automation.md). Splitting a plan and merging runs (`fwit-plan`, `fwit-analysis`) and
//! terminal output are out of scope.
//!
//! Invariant: when a call ends, even with an error or a dropped future, no browser or driver that
//! it started is left running. All futures need a tokio runtime with I/O and time.
//!
//! Tests with browsers are in tests/e2e/tests/drive.rs and `cargo xtask prove grid`.

mod addresses;
mod browser_job;
mod clock;
mod driver;
mod error;
mod experiment;
mod fleet;
mod job_request;
mod outcome;
mod plan;
mod requested_browser;
mod session;
mod settings;
mod states;
mod stop;

use std::pin::pin;
use std::time::Duration;

use fwit_analysis::experiment::format::ExperimentFile;
use fwit_plan::plan::Plan;
use fwit_plan::plan::split::split_plan;
use tokio::time::timeout;

use crate::fleet::BrowserFleet;

pub use self::driver::WebDriverProcess;
pub use self::error::BrowserRunError;
pub use self::outcome::{
    BrowserCompletion, BrowserExperimentOutcome, BrowserRunOutcome, BrowserSessionResult,
};
pub use self::settings::{BrowserSettings, BrowserSource};
pub use self::stop::BrowserStopHandle;
pub use fwit_analysis::run::remote_progress::{
    BrowserProgress, PeriodProgress, ProgressStats, RemoteBrowserState, RemoteProgressSnapshot,
};

/// After a stop request, how long to wait for browsers that are still starting, so that they can be
/// closed properly.
const STARTUP_STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// Runs a plan, and returns one run. `on_progress` is called about once a second.
///
/// # Errors
/// If it could not begin in all browsers, or if no browser's part could be saved. Losing a browser
/// during the run is not an error: it is reported in [`BrowserRunOutcome::browsers`].
pub async fn run_plan_in_browsers(
    plan: &Plan,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserRunOutcome, BrowserRunError> {
    let plan = plan.clone().with_generated_name_if_unnamed();
    // A plan that can't be split is an error before any browser starts.
    split_plan(&plan, settings.browsers)?;
    let fleet = start_browsers(settings, stop).await?;
    let plan = addresses::with_discovered_extra_addresses(plan, &fleet, settings).await;
    let outcome = match split_plan(&plan, settings.browsers) {
        Ok(split) => {
            let draw = plan::new_shared_draw();
            plan::run_split_plan(&plan, &split, &draw, &fleet, settings, stop, on_progress).await
        }
        Err(error) => Err(error.into()),
    };
    fleet.close().await;
    outcome
}

/// Runs an experiment. `on_progress` is called about once a second. Several browsers share each
/// period's plan and begin it together. If one is lost, the experiment ends with the pairs
/// completed so far.
pub async fn run_experiment_in_browsers(
    file: &ExperimentFile,
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> Result<BrowserExperimentOutcome, BrowserRunError> {
    let experiment = experiment::validate_experiment(file)?;
    for variant in &experiment.variants {
        split_plan(&variant.plan, settings.browsers)?;
    }
    let fleet = start_browsers(settings, stop).await?;
    let experiment =
        addresses::add_extra_addresses_to_experiment(experiment, &fleet, settings).await;
    let outcome =
        experiment::run_experiment(&experiment, &fleet, settings, stop, on_progress).await;
    fleet.close().await;
    outcome
}

/// Starts the browsers, unless a stop is requested first.
async fn start_browsers(
    settings: &BrowserSettings,
    stop: &BrowserStopHandle,
) -> Result<BrowserFleet, BrowserRunError> {
    let mut opening = pin!(BrowserFleet::launch(settings));
    tokio::select! {
        fleet = &mut opening => fleet,
        () = stop.wait_for_stop_request() => {
            if let Ok(Ok(fleet)) = timeout(STARTUP_STOP_TIMEOUT, opening).await {
                fleet.close().await;
            }
            Err(BrowserRunError::Stopped)
        }
    }
}
