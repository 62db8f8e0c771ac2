//! Rejects runs in browsers, in a build without the feature `webdriver`.

use anyhow::{Error, Result};
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_plan::plan::Plan;
use fwit_run_file::format::RunFile;

use crate::flags::BrowserFlags;
use crate::progress::ProgressReporter;
use crate::terminal::TerminalTextBuilder;
use crate::unavailable::missing_feature_error;

#[derive(Clone, Debug, Default)]
pub struct BrowserStopHandle(());

impl BrowserStopHandle {
    pub fn request_stop(&self) {}
}

#[derive(Debug, Default)]
pub struct BrowserOutcomes(());

pub fn is_stopped_before_start(_: &Error) -> bool {
    false
}

pub fn run_plan_in_browsers(
    _: &Plan,
    _: &BrowserFlags,
    _: &BrowserStopHandle,
    _: &ProgressReporter,
) -> Result<(RunFile, BrowserOutcomes)> {
    Err(no_browser_error())
}

pub fn run_experiment_in_browsers(
    _: &ExperimentFile,
    _: &BrowserFlags,
    _: &BrowserStopHandle,
    _: &ProgressReporter,
) -> Result<(ExperimentFile, BrowserOutcomes)> {
    Err(no_browser_error())
}

pub fn write_browser_outcomes(_: &mut TerminalTextBuilder, _: &BrowserOutcomes) {}

fn no_browser_error() -> Error {
    let alternative = "Or send the load without a browser, with --native.";
    missing_feature_error("support for runs in a browser", "webdriver", alternative)
}
