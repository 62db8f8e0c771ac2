//! Handles Ctrl-C during a run: the first one stops and saves the run, the second one exits
//! immediately. SIGTERM and SIGHUP only ever stop the run, because a closing terminal or a
//! supervisor sends several.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{io, thread};

use anyhow::{Context as _, Result};
use tokio::runtime::Builder;

use crate::browsers::BrowserStopHandle;
use crate::exit::ExitOutcome;
use crate::faults::ShellFaultInjector;
use crate::progress::ProgressReporter;

/// A SIGINT that follows another one this quickly is a copy, forwarded by a wrapper such as
/// `timeout` or `npm`.
const MIN_KEY_PRESS_INTERVAL: Duration = Duration::from_millis(100);

pub const STOPPING_MESSAGE: &str =
    "Stopping, and saving what was measured. Press Ctrl-C again to exit immediately.";

#[derive(PartialEq, Eq)]
enum StopSignal {
    CtrlC,
    #[cfg(unix)]
    Other,
}

/// Whether Ctrl-C was pressed. Clones share the state.
#[derive(Clone, Debug, Default)]
pub struct InterruptFlag {
    requested: Arc<AtomicBool>,
}

impl InterruptFlag {
    /// Handles signals on a separate thread. The first Ctrl-C calls `print` with a message, and
    /// then `request_stop`. The second one calls `before_exit`, and exits the process.
    pub fn install_handler(
        print: impl Fn(&str) + Send + 'static,
        request_stop: impl Fn() + Send + 'static,
        before_exit: impl Fn() + Send + 'static,
    ) -> Result<InterruptFlag> {
        let interrupt = InterruptFlag::default();
        let requested = interrupt.requested.clone();
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let signals = runtime.block_on(async { InterruptSignals::new() });
        let mut signals = signals.context("cannot install the Ctrl-C handler")?;
        thread::spawn(move || {
            runtime.block_on(async {
                let mut first_ctrl_c = None;
                loop {
                    if signals.wait_for_signal().await == StopSignal::CtrlC
                        && first_ctrl_c.get_or_insert_with(Instant::now).elapsed()
                            >= MIN_KEY_PRESS_INTERVAL
                    {
                        before_exit();
                        std::process::exit(ExitOutcome::Interrupted.exit_code().into());
                    }
                    if requested.swap(true, Ordering::Relaxed) {
                        continue;
                    }
                    print(STOPPING_MESSAGE);
                    request_stop();
                }
            });
        });
        Ok(interrupt)
    }

    /// Whether Ctrl-C was pressed.
    pub fn is_interrupted(&self) -> bool {
        self.requested.load(Ordering::Relaxed)
    }
}

#[cfg(unix)]
struct InterruptSignals {
    ctrl_c: tokio::signal::unix::Signal,
    others: Vec<tokio::signal::unix::Signal>,
}

#[cfg(unix)]
impl InterruptSignals {
    fn new() -> io::Result<InterruptSignals> {
        use tokio::signal::unix::{SignalKind, signal};
        let mut kinds = vec![SignalKind::terminate()];
        if !ignores_hangup() {
            kinds.push(SignalKind::hangup());
        }
        Ok(InterruptSignals {
            ctrl_c: signal(SignalKind::interrupt())?,
            others: kinds.into_iter().map(signal).collect::<io::Result<_>>()?,
        })
    }

    async fn wait_for_signal(&mut self) -> StopSignal {
        std::future::poll_fn(|cx| {
            if self.ctrl_c.poll_recv(cx).is_ready() {
                std::task::Poll::Ready(StopSignal::CtrlC)
            } else if self.others.iter_mut().any(|signal| signal.poll_recv(cx).is_ready()) {
                std::task::Poll::Ready(StopSignal::Other)
            } else {
                std::task::Poll::Pending
            }
        })
        .await
    }
}

/// Whether SIGHUP is ignored, as under `nohup`. Child processes inherit that, so a shell tests it
/// by sending the signal to itself.
#[cfg(unix)]
fn ignores_hangup() -> bool {
    let status = std::process::Command::new("sh").args(["-c", "kill -HUP $$"]).status();
    status.is_ok_and(|status| status.success())
}

#[cfg(not(unix))]
struct InterruptSignals;

#[cfg(not(unix))]
impl InterruptSignals {
    fn new() -> io::Result<InterruptSignals> {
        Ok(InterruptSignals)
    }

    async fn wait_for_signal(&mut self) -> StopSignal {
        let _ = tokio::signal::ctrl_c().await;
        StopSignal::CtrlC
    }
}

/// The first Ctrl-C stops the browsers. The second one undoes the faults, before the process exits.
pub fn stop_load_on_interrupt(
    progress: &ProgressReporter,
    browsers: &BrowserStopHandle,
    faults: &ShellFaultInjector,
) -> Result<InterruptFlag> {
    let browsers = browsers.clone();
    let faults = faults.clone();
    InterruptFlag::install_handler(
        progress.line_printer(),
        move || browsers.request_stop(),
        move || faults.undo_all_detached(),
    )
}
