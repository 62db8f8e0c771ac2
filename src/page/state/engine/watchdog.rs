//! Detects a worker that stops sending messages during a run. A worker can die without reporting an
//! error.

use std::time::Duration;

use fwit_analysis::run::view::LiveRunPhase;
use fwit_worker_protocol::ToWorker;
use leptos::prelude::*;

use super::EngineClient;
use crate::browser::clock::monotonic_now_s;
use crate::browser::worker_link::WorkerLinkError;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// A gap between two polls longer than this means that the whole page was suspended (for example,
/// the laptop slept), and the worker with it.
const SUSPEND_THRESHOLD_S: f64 = 4.0;
/// Silence after which the user is warned. Snapshots come once per second.
const SILENCE_TIMEOUT_S: f64 = 5.0;
/// The timeout before an experiment's first period, while the browser is being calibrated.
const STARTUP_SILENCE_TIMEOUT_S: f64 = 15.0;
/// The timeout at the end of a run, while the worker creates the run file.
const DRAIN_SILENCE_TIMEOUT_S: f64 = 60.0;
/// How long an unresponsive worker may take to react to Stop.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// The watchdog's state. Times are seconds on the page's monotonic clock.
#[derive(Default)]
pub(super) struct WorkerWatchdog {
    last_message_s: f64,
    last_poll_s: f64,
    /// Set while the watchdog is active.
    poll_timer: Option<IntervalHandle>,
}

impl EngineClient {
    /// Records that the worker has sent a message.
    pub(super) fn record_worker_activity(self) {
        self.inner.update_value(|inner| inner.watchdog.last_message_s = monotonic_now_s());
        if self.unresponsive_s.with_untracked(Option::is_some) {
            self.unresponsive_s.set(None);
        }
    }

    pub(super) fn start_watchdog(self) {
        self.stop_watchdog();
        let poll_timer = set_interval_with_handle(move || self.poll_watchdog(), POLL_INTERVAL).ok();
        let now = monotonic_now_s();
        let watchdog = WorkerWatchdog { last_message_s: now, last_poll_s: now, poll_timer };
        self.inner.update_value(|inner| inner.watchdog = watchdog);
    }

    pub(super) fn stop_watchdog(self) {
        self.inner.update_value(|inner| {
            if let Some(poll_timer) = inner.watchdog.poll_timer.take() {
                poll_timer.clear();
            }
        });
        self.unresponsive_s.set(None);
    }

    fn poll_watchdog(self) {
        let now = monotonic_now_s();
        let silent = self.inner.try_update_value(|inner| {
            let watchdog = &mut inner.watchdog;
            if now - watchdog.last_poll_s > SUSPEND_THRESHOLD_S {
                watchdog.last_message_s = now;
            }
            watchdog.last_poll_s = now;
            now - watchdog.last_message_s
        });
        let limit = match self.live.with_untracked(|live| live.phase) {
            LiveRunPhase::Starting => STARTUP_SILENCE_TIMEOUT_S,
            LiveRunPhase::Warmup | LiveRunPhase::Measuring => SILENCE_TIMEOUT_S,
            LiveRunPhase::Draining => DRAIN_SILENCE_TIMEOUT_S,
        };
        let silent = silent.filter(|s| *s >= limit).map(|s| s as u32);
        if self.unresponsive_s.get_untracked() != silent {
            self.unresponsive_s.set(silent);
        }
    }

    /// Called when the user presses Stop. If the worker is already unresponsive, terminates it
    /// after [`STOP_TIMEOUT`].
    pub(super) fn force_stop_if_unresponsive(self) {
        if self.unresponsive_s.with_untracked(Option::is_none) {
            return;
        }
        set_timeout(
            move || {
                if self.unresponsive_s.with_untracked(Option::is_some) {
                    self.force_stop();
                }
            },
            STOP_TIMEOUT,
        );
    }

    /// Terminates the current run's worker. The run's checkpoint is preserved.
    pub fn force_stop(self) {
        if self.status.get_untracked().is_busy() {
            if self.is_native_run() {
                // The connection is given up whether or not this arrives.
                let _ = self.send_message(ToWorker::Stop);
                return self.handle_native_message(Err(WorkerLinkError::Disconnected));
            }
            self.terminate_worker();
            self.finish_run(Err("The load worker stopped responding, so fwit ended it.".into()));
        }
    }
}
