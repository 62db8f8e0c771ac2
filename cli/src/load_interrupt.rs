//! Connects Ctrl-C to a load that may have browsers and fault commands.

use anyhow::Result;

use crate::browsers::BrowserStopHandle;
use crate::faults::ShellFaultInjector;
use crate::interrupt::InterruptFlag;
use crate::progress::ProgressReporter;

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
