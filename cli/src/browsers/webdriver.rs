//! Runs plans and experiments in real browsers. `fwit-webdriver` drives the browsers, and the CLI
//! serves their page.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

use anyhow::{Result, anyhow};
use axum::Router;
use axum::http::header;
use axum::routing::get;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::run::remote_progress::RemoteProgressWithHistory;
use fwit_export::openmetrics::CurrentLoad;
use fwit_http_server::page as page_server;
use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_view_model::page::route::Route;
use fwit_view_model::page::watch::{self};
use fwit_view_model::run::messages::SendScope;
use fwit_webdriver::{
    BrowserCompletion, BrowserRunError, BrowserSessionResult, BrowserSettings, BrowserSource,
    RemoteBrowserState, RemoteProgressSnapshot,
};

use crate::flags::BrowserFlags;
use crate::inputs::{self, read_api_key_from_env};
use crate::page;
use crate::progress::{self, ProgressReporter, StatusLine};
use crate::run_totals::merge_run_measurements;
use crate::runtime::block_on_multi_thread;
use crate::terminal::{TerminalTextBuilder, TerminalTone};
use crate::validation::validation_error;

pub use fwit_webdriver::BrowserStopHandle;

/// Whether Ctrl-C ended a run before its browsers had started.
pub fn is_stopped_before_start(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(BrowserRunError::Stopped))
}

/// Runs a plan in browsers.
///
/// # Errors
/// When there is no page, no browser (the error says what to install), or the run produced no data.
pub fn run_plan_in_browsers(
    plan: &Plan,
    flags: &BrowserFlags,
    stop: &BrowserStopHandle,
    progress: &ProgressReporter,
) -> Result<(RunFile, BrowserOutcomes)> {
    block_on_multi_thread(async {
        let mut plan = plan.clone();
        let supplied = inputs::read_supplied_inputs(flags)?;
        check_browsers_can_send(&[&plan], &supplied)?;
        inputs::load_plan_inputs(&mut plan, supplied.clone())?;
        progress::announce_plans(&[&plan], SendScope::Load, progress)?;
        let (settings, watch) =
            serve_page_for_browsers(flags, supplied, &plan.name, progress).await?;
        let mut on_progress =
            |status: &RemoteProgressSnapshot| show_progress(status, progress, &watch);
        let outcome =
            fwit_webdriver::run_plan_in_browsers(&plan, &settings, stop, &mut on_progress).await;
        let outcome = outcome.map_err(|error| with_flag_hint(error, flags))?;
        Ok((outcome.file, BrowserOutcomes(outcome.browsers)))
    })
}

pub fn run_experiment_in_browsers(
    file: &ExperimentFile,
    flags: &BrowserFlags,
    stop: &BrowserStopHandle,
    progress: &ProgressReporter,
) -> Result<(ExperimentFile, BrowserOutcomes)> {
    block_on_multi_thread(async {
        let supplied = inputs::read_supplied_inputs(flags)?;
        if let Ok(experiment) = fwit_analysis::experiment::Experiment::from_file(file) {
            check_browsers_can_send(&experiment.plans(), &supplied)?;
            progress::announce_plans(&experiment.plans(), SendScope::Load, progress)?;
        }
        let (settings, watch) =
            serve_page_for_browsers(flags, supplied, &file.name, progress).await?;
        let mut on_progress =
            |status: &RemoteProgressSnapshot| show_progress(status, progress, &watch);
        let outcome =
            fwit_webdriver::run_experiment_in_browsers(file, &settings, stop, &mut on_progress)
                .await;
        let outcome = outcome.map_err(|error| with_flag_hint(error, flags))?;
        Ok((outcome.file, BrowserOutcomes(outcome.browsers)))
    })
}

/// Suggests `--page-url` when browsers on another machine can't reach the page, and `--native` when
/// they can't reach the nodes.
fn with_flag_hint(error: BrowserRunError, flags: &BrowserFlags) -> anyhow::Error {
    let own_page = flags.webdriver.is_some() && flags.page_url.is_none();
    match error {
        BrowserRunError::PageLoad { .. } if own_page => anyhow!(
            "{error}\nThat page is on this machine's loopback address. Browsers on other machines \
             need a --page-url that they can reach: a hosted page, or `fwit serve --address \
             0.0.0.0` here"
        ),
        BrowserRunError::Rejected(_) => anyhow!(
            "{error}\nWith --native, fwit sends the load itself, so CORS and a browser's other limits don't apply."
        ),
        error => error.into(),
    }
}

/// Refuses what only a native run can send.
fn check_browsers_can_send(plans: &[&Plan], supplied: &SuppliedInputs) -> Result<()> {
    if let Some((name, _)) = supplied.secret_headers.0.first() {
        anyhow::bail!("the credentials in {name} need --native. For a browser, use --key-env");
    }
    let problems = Vec::from_iter(plans.iter().flat_map(|plan| plan.browser_problems()));
    anyhow::ensure!(problems.is_empty(), validation_error("the plan", &problems));
    Ok(())
}

/// Serves the page, where the run can be watched too, and returns the browsers' settings.
async fn serve_page_for_browsers(
    flags: &BrowserFlags,
    supplied: SuppliedInputs,
    name: &str,
    progress: &ProgressReporter,
) -> Result<(BrowserSettings, SharedWatchedRun)> {
    let watch = SharedWatchedRun::new(name);
    let address = match page::page_files_router(flags.page.as_deref()) {
        Ok(files) => {
            let router = page_server::with_page_headers_and_null_route(
                files.merge(watch.watch_json_router()),
            );
            Some(page_server::serve_on_loopback(router, 0).await? + "/")
        }
        // The browsers use the page at --page-url. The run can't be watched.
        Err(_) if flags.page_url.is_some() => None,
        Err(error) if flags.page.is_none() => {
            return Err(error.context("add --native to send the load without a browser"));
        }
        Err(error) => return Err(error),
    };
    if let Some(address) = &address {
        progress.print_line(&format!("Watch it at {address}{}", Route::Watch));
    }
    let page = flags.page_url.clone().or(address).unwrap_or_default();
    let api_key = read_api_key_from_env(flags)?;
    let source = match &flags.webdriver {
        Some(url) => BrowserSource::Server(url.clone()),
        None => {
            BrowserSource::Local { driver: flags.driver.clone(), browser: flags.browser.clone() }
        }
    };
    let settings = BrowserSettings {
        source,
        browsers: flags.browsers.unwrap_or(1),
        firefox: flags.firefox,
        page,
        api_key,
        trusted_origins: flags.trust.clone(),
        data_files: supplied.files,
        warn: crate::terminal::print_stderr_line,
    };
    Ok((settings, watch))
}

/// How each browser of a run ended. Empty for a run without browsers.
#[derive(Debug, Default)]
pub struct BrowserOutcomes(Vec<BrowserSessionResult>);

/// Reports how the browsers ended, if there were several or one did not run to the end.
pub fn write_browser_outcomes(sheet: &mut TerminalTextBuilder, outcomes: &BrowserOutcomes) {
    let BrowserOutcomes(browsers) = outcomes;
    if browsers.len() > 1 {
        let completed = browsers
            .iter()
            .filter(|browser| browser.completion == BrowserCompletion::Complete)
            .count();
        sheet.add_blank_line();
        let text = format!("{} browsers, {completed} of them finished.", browsers.len());
        sheet.add_paragraph(TerminalTone::Strong, &text);
    }
    for browser in browsers {
        let name = format!("{} ({})", browser.name, browser.description);
        match &browser.completion {
            BrowserCompletion::Complete => {}
            BrowserCompletion::Recovered { reason, until } => {
                let text = format!(
                    "{name} disconnected: {reason}. Its results are included up to {until}."
                );
                sheet.add_list_item("!", TerminalTone::Warn, &text);
            }
            BrowserCompletion::Lost(reason) => {
                sheet.add_list_item(
                    "!",
                    TerminalTone::Bad,
                    &format!("{name} disconnected: {reason}. None of its results were saved."),
                );
            }
        }
    }
}

/// Shows the progress in the terminal and in the page.
pub fn show_progress(
    status: &RemoteProgressSnapshot,
    progress: &ProgressReporter,
    watch: &SharedWatchedRun,
) {
    progress.update(progress_fraction(status), &progress_label(status));
    if status.period.is_none() {
        let sum = status.sum;
        let load = CurrentLoad {
            in_flight: sum.in_flight,
            waiting: sum.waiting,
            target_load: sum.target_load,
        };
        progress
            .metrics
            .publish_run(load, || merge_run_measurements(status.runs.iter().map(|run| &**run)));
    }
    watch.update(status);
}

/// The completed fraction of the run, 0 to 1.
fn progress_fraction(status: &RemoteProgressSnapshot) -> f64 {
    match &status.period {
        Some(period) => f64::from(period.pair.saturating_sub(1)) / f64::from(period.pairs.max(1)),
        None => StatusLine::from(status).progress_fraction(),
    }
}

fn progress_label(status: &RemoteProgressSnapshot) -> String {
    let mut text = watch::period_prefix(status) + &StatusLine::from(status).to_text();
    let gone =
        status.browsers.iter().filter(|b| matches!(b.state, RemoteBrowserState::Gone(_))).count();
    if gone > 0 {
        text += &format!(" · {gone} of {} browsers lost", status.browsers.len());
    }
    text
}

impl From<&RemoteProgressSnapshot> for StatusLine {
    fn from(status: &RemoteProgressSnapshot) -> StatusLine {
        StatusLine {
            phase: status.phase,
            verify: false,
            elapsed: status.elapsed,
            total: status.total,
            recent: status.sum.recent,
            total_errors: status.sum.errors,
            search: None,
            progress: None,
        }
    }
}

/// The state of a run for the page, which reads it from `watch.json`. Clones share it.
#[derive(Clone, Debug)]
pub struct SharedWatchedRun {
    start: Instant,
    watched: Arc<Mutex<RemoteProgressWithHistory>>,
}

impl SharedWatchedRun {
    /// The state of a run whose plan has this name.
    fn new(name: &str) -> SharedWatchedRun {
        SharedWatchedRun {
            start: Instant::now(),
            watched: Arc::new(Mutex::new(RemoteProgressWithHistory::new(name))),
        }
    }

    fn update(&self, status: &RemoteProgressSnapshot) {
        let elapsed = Micros(u64::try_from(self.start.elapsed().as_micros()).unwrap_or(u64::MAX));
        self.watched.lock().unwrap_or_else(PoisonError::into_inner).update(status, elapsed);
    }

    /// The router that serves `watch.json`.
    fn watch_json_router(&self) -> Router {
        let watched = self.watched.clone();
        let handler = async move || {
            let text = fwit_plan::json::to_compact_string(
                &*watched.lock().unwrap_or_else(PoisonError::into_inner),
            );
            ([(header::CONTENT_TYPE, "application/json")], text)
        };
        Router::new().route("/watch.json", get(handler))
    }
}
