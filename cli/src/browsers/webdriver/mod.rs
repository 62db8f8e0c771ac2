//! Runs plans and experiments in real browsers. `fwit-webdriver` drives the browsers, and the CLI
//! serves their page.

mod outcomes;
mod progress;
mod watch;

use anyhow::{Result, anyhow};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_http_server::page as page_server;
use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::Plan;
use fwit_run_file::format::RunFile;
use fwit_view_model::page::route::Route;
pub use fwit_webdriver::BrowserStopHandle;
use fwit_webdriver::{BrowserRunError, BrowserSettings, BrowserSource, RemoteProgressSnapshot};

pub use self::outcomes::{BrowserOutcomes, write_browser_outcomes};
use self::progress::show_progress;
use self::watch::SharedWatchedRun;
use crate::api_key::read_api_key_from_env;
use crate::flags::BrowserFlags;
use crate::progress::ProgressReporter;
use crate::runtime::block_on_multi_thread;
use crate::validation::validation_error;
use crate::{announce, inputs, page};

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
        announce::announce_plans(&[&plan], &flags.data.from_target, progress);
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
            announce::announce_plans(&experiment.plans(), &flags.data.from_target, progress);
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
