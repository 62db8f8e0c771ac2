//! Requests to the engine's worker besides runs: the connection check, one request of each
//! operation, the search for extra addresses, the calibration.

use leptos::prelude::*;
use std::sync::atomic::{AtomicU32, Ordering};

use super::{Engine, Inner, OnAddressesLooked, OnCalibrated};
use crate::browser::document;
use fwit_engine::check::NodeCheck;
use fwit_engine::trial::TrialStep;
use fwit_messages::{Calibrate, FindAddresses, Try};
use fwit_model::plan::{Plan, wire};
use fwit_present::browser_share;
use fwit_report::run::view::Calibration;

/// The state of the connection check.
#[derive(Clone, Debug, PartialEq)]
pub enum Check {
    None,
    Running,
    /// The result for each node.
    Done(Vec<NodeCheck>),
    /// The check failed, for this reason.
    Failed(String),
}

/// The measured speed of this browser.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Calibrated {
    /// The latest measurement, which is used for later runs.
    pub known: Option<Calibration>,
    /// Whether a measurement is in progress.
    pub running: bool,
    /// Why the last measurement failed.
    pub failure: Option<String>,
}

/// A search for extra addresses that is in progress or waits.
pub(super) struct Look {
    /// `None` after it was sent.
    ask: Option<FindAddresses>,
    tell: OnAddressesLooked,
}

/// The state of the test that sends one request of each operation.
#[derive(Clone, Debug, PartialEq)]
pub enum Trial {
    None,
    Running,
    /// The requests and their responses.
    Done(Vec<TrialStep>),
    /// No request could be sent, for this reason.
    Failed(String),
}

impl Engine {
    /// Checks every address of the plan's nodes.
    pub fn check(self, plan: &Plan, api_key: Option<String>) {
        if self.status.get_untracked().is_busy() || self.check.get_untracked() == Check::Running {
            return;
        }
        self.check.set(Check::Running);
        let question = fwit_messages::Check { plan_json: wire::to_json(plan), api_key };
        static LATEST: AtomicU32 = AtomicU32::new(0);
        let number = LATEST.fetch_add(1, Ordering::Relaxed) + 1;
        self.ask(question, move |result| {
            // The form may have other nodes by now.
            if number == LATEST.load(Ordering::Relaxed)
                && self.check.get_untracked() == Check::Running
            {
                self.check.set(result.map_or_else(Check::Failed, Check::Done));
            }
        });
    }

    /// Sends one request of each operation of the plan.
    pub fn try_each(self, plan: &Plan, api_key: Option<String>) {
        if self.status.get_untracked().is_busy() || self.trial.get_untracked() == Trial::Running {
            return;
        }
        self.trial.set(Trial::Running);
        self.ask(Try { plan_json: wire::to_json(plan), api_key }, move |result| {
            self.trial.set(result.map_or_else(Trial::Failed, Trial::Done));
        });
    }

    /// Checks for about a second which extra addresses of a plan lead to its nodes. Searches run
    /// one after another. `tell` is called once with the answers of the addresses.
    pub fn look_for_addresses(
        self,
        asked: &Plan,
        api_key: Option<String>,
        tell: OnAddressesLooked,
    ) {
        let question = FindAddresses { plan_json: wire::to_json(asked), api_key };
        let was_idle = self.inner.try_update_value(|inner| {
            inner.looks.push_back(Look { ask: Some(question), tell });
            inner.looks.len() == 1
        });
        self.show_looks();
        if was_idle == Some(true) {
            self.next_look();
        }
    }

    /// Updates the signal that shows whether a search for extra addresses is in progress.
    fn show_looks(self) {
        let looking = self.inner.with_value(|inner| !inner.looks.is_empty());
        if self.looking.get_untracked() != looking {
            self.looking.set(looking);
        }
    }

    /// Starts the search that has waited longest.
    fn next_look(self) {
        let next = |inner: &mut Inner| inner.looks.front_mut().and_then(|look| look.ask.take());
        let Some(question) = self.inner.try_update_value(next).flatten() else { return };
        self.ask(question, move |result| {
            let over = self.inner.try_update_value(|inner| inner.looks.pop_front()).flatten();
            self.show_looks();
            self.next_look();
            if let Some(Look { tell, .. }) = over {
                tell(&result.unwrap_or_default());
            }
        });
    }

    /// Measures how fast this browser is, with the connections to one address. `tell` is called
    /// once. No run and no check can start in the meantime. A page from another machine is refused,
    /// because its host did not agree to the load.
    pub fn calibrate(self, plan: &Plan, tell: OnCalibrated) {
        if let Err(why) = browser_share::may_measure(&document::host()) {
            return tell(Err(why));
        }
        if self.status.get_untracked().is_busy() || self.check.get_untracked() == Check::Running {
            return tell(Err("A run or a check is under way: wait for its end.".into()));
        }
        self.inner.update_value(|inner| inner.on_calibrated.push(tell));
        if self.calibration.with_untracked(|c| c.running) {
            return;
        }
        self.calibration.update(|c| (c.running, c.failure) = (true, None));
        let question = Calibrate { plan_json: wire::to_json(plan) };
        self.ask(question, move |result| self.calibrated(result));
    }

    fn calibrated(self, result: Result<Calibration, String>) {
        self.calibration.update(|c| {
            c.running = false;
            match &result {
                Ok(known) => c.known = Some(known.clone()),
                Err(error) => c.failure = Some(error.clone()),
            }
        });
        let waiting = self.inner.try_update_value(|inner| std::mem::take(&mut inner.on_calibrated));
        for tell in waiting.unwrap_or_default() {
            tell(result.clone());
        }
    }
}
