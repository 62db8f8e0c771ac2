//! Asks the worker to measure this browser's speed.

use fwit_analysis::run::view::BrowserCalibration;
use fwit_plan::plan::{Plan, serialization};
use fwit_view_model::run::browser as browser_overhead;
use fwit_worker_protocol::CalibrateBrowser;
use leptos::prelude::*;

use super::EngineClient;
use super::connection_check::ConnectionCheckState;
use crate::browser::location;

/// Called with the result of a calibration.
pub(super) type CalibrationCallback = Box<dyn FnOnce(Result<BrowserCalibration, String>)>;

/// The state of the calibration, which measures this browser's speed.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CalibrationState {
    /// The latest measurement, which is used for later runs.
    pub latest: Option<BrowserCalibration>,
    /// Whether a measurement is in progress.
    pub running: bool,
    /// Why the last measurement failed.
    pub failure: Option<String>,
}

impl EngineClient {
    /// Measures this browser's speed, using the connections to one address. `on_done` is called
    /// once. No run or check can start in the meantime. Fails on a page served from another
    /// machine, because its host has not agreed to the load.
    pub fn calibrate(self, plan: &Plan, on_done: CalibrationCallback) {
        if let Err(reason) =
            browser_overhead::check_calibration_allowed(&location::page_host_and_port())
        {
            return on_done(Err(reason));
        }
        if self.status.get_untracked().is_busy()
            || self.check.get_untracked() == ConnectionCheckState::Running
        {
            return on_done(Err("A run or a check is in progress: wait for it to finish.".into()));
        }
        self.inner.update_value(|inner| inner.on_calibrated.push(on_done));
        if self.calibration.with_untracked(|c| c.running) {
            return;
        }
        self.calibration.update(|c| (c.running, c.failure) = (true, None));
        let request = CalibrateBrowser { plan_json: serialization::plan_to_json(plan) };
        self.send_request(request, move |result| self.finish_calibration(result));
    }

    fn finish_calibration(self, result: Result<BrowserCalibration, String>) {
        self.calibration.update(|c| {
            c.running = false;
            match &result {
                Ok(calibration) => c.latest = Some(calibration.clone()),
                Err(error) => c.failure = Some(error.clone()),
            }
        });
        let waiting = self.inner.try_update_value(|inner| std::mem::take(&mut inner.on_calibrated));
        for on_done in waiting.unwrap_or_default() {
            on_done(result.clone());
        }
    }
}
