//! The engine's short tasks before a load: address search, calibration, connection check and trial.

use fwit_analysis::run::view::BrowserCalibration;
use fwit_engine::diagnostics::connection_check::NodeConnectionCheck;
use fwit_engine::diagnostics::trial::TrialReport;
use fwit_plan::plan::{Plan, serialization};
use fwit_view_model::run::browser;
use fwit_worker_protocol::{CalibrateBrowser, FindAddresses, TryProtocol};
use leptos::prelude::*;

use super::{EngineClient, EngineClientInner};
use crate::browser::location;

/// Called with the probe results of a search for extra addresses.
pub(super) type AddressSearchCallback = Box<dyn FnOnce(&[NodeConnectionCheck])>;

/// A running or queued search for extra addresses.
pub(super) struct AddressSearch {
    /// `None` after it was sent.
    request: Option<FindAddresses>,
    on_done: AddressSearchCallback,
}

impl EngineClient {
    /// Probes for about a second which of a plan's extra addresses reach its nodes. Searches run
    /// one at a time. `on_done` is called once with the results.
    pub fn search_extra_addresses(
        self,
        probe_plan: &Plan,
        api_key: Option<String>,
        on_done: AddressSearchCallback,
    ) {
        let request = FindAddresses { plan_json: serialization::plan_to_json(probe_plan), api_key };
        let was_idle = self.inner.try_update_value(|inner| {
            inner.address_searches.push_back(AddressSearch { request: Some(request), on_done });
            inner.address_searches.len() == 1
        });
        self.update_searching_signal();
        if was_idle == Some(true) {
            self.start_next_address_search();
        }
    }

    fn update_searching_signal(self) {
        let is_searching = self.inner.with_value(|inner| !inner.address_searches.is_empty());
        if self.is_searching_addresses.get_untracked() != is_searching {
            self.is_searching_addresses.set(is_searching);
        }
    }

    /// Starts the oldest queued search.
    fn start_next_address_search(self) {
        let next = |inner: &mut EngineClientInner| {
            inner.address_searches.front_mut().and_then(|search| search.request.take())
        };
        let Some(request) = self.inner.try_update_value(next).flatten() else { return };
        self.send_request(request, move |result| {
            let finished =
                self.inner.try_update_value(|inner| inner.address_searches.pop_front()).flatten();
            self.update_searching_signal();
            self.start_next_address_search();
            if let Some(AddressSearch { on_done, .. }) = finished {
                on_done(&result.unwrap_or_default());
            }
        });
    }

    /// Measures this browser's speed, using the connections to one address. `on_done` is called
    /// once. No run or check can start in the meantime. Fails on a page served from another
    /// machine, because its host has not agreed to the load.
    pub fn calibrate(self, plan: &Plan, on_done: CalibrationCallback) {
        if let Err(reason) = browser::check_calibration_allowed(&location::page_host_and_port()) {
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

    /// Checks every address of the plan's nodes.
    pub fn check_connections(self, plan: &Plan, api_key: Option<String>) {
        if self.status.get_untracked().is_busy()
            || self.check.get_untracked() == ConnectionCheckState::Running
        {
            return;
        }
        self.check.set(ConnectionCheckState::Running);
        let request = fwit_worker_protocol::CheckConnections {
            plan_json: serialization::plan_to_json(plan),
            api_key,
        };
        self.inner.update_value(|inner| inner.latest_check_id += 1);
        let latest_check_id = move || self.inner.with_value(|inner| inner.latest_check_id);
        let check_id = latest_check_id();
        self.send_to_selected_engine(request, move |result| {
            // The form may have other nodes by now.
            if check_id == latest_check_id()
                && self.check.get_untracked() == ConnectionCheckState::Running
            {
                self.check.set(
                    result.map_or_else(ConnectionCheckState::Failed, ConnectionCheckState::Done),
                );
            }
        });
    }

    /// Sends one request of each operation of the plan.
    pub fn run_protocol_trial(self, plan: &Plan, api_key: Option<String>) {
        if self.status.get_untracked().is_busy()
            || self.trial.get_untracked() == TrialState::Running
        {
            return;
        }
        self.trial.set(TrialState::Running);
        self.send_to_selected_engine(
            TryProtocol {
                plan_json: serialization::plan_to_json(plan),
                api_key,
                inputs: self.take_inputs_for(&[plan]),
            },
            move |result| {
                self.trial.set(result.map_or_else(TrialState::Failed, TrialState::Done));
            },
        );
    }
}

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

/// The state of the connection check.
#[derive(Clone, Debug, PartialEq)]
pub enum ConnectionCheckState {
    NotStarted,
    Running,
    /// The result for each node.
    Done(Vec<NodeConnectionCheck>),
    /// The check failed, for this reason.
    Failed(String),
}

/// The state of the trial, which sends one request of each operation.
#[derive(Clone, Debug, PartialEq)]
pub enum TrialState {
    NotStarted,
    Running,
    /// The requests and their responses.
    Done(TrialReport),
    /// No request could be sent, for this reason.
    Failed(String),
}
