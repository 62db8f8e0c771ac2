//! Reports the browsers' progress at regular intervals.

use std::pin::pin;
use std::time::Duration;

use fwit_analysis::run::remote_progress::RemoteProgressSnapshot;
use tokio::time::sleep;

use crate::states::BrowserProgressTracker;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// Waits for the browsers, and reports their progress meanwhile.
pub(crate) async fn await_with_progress<T>(
    work: impl Future<Output = T>,
    states: &BrowserProgressTracker,
    on_progress: &mut dyn FnMut(&RemoteProgressSnapshot),
) -> T {
    let mut work = pin!(work);
    loop {
        tokio::select! {
            result = &mut work => {
                on_progress(&states.combined_progress());
                return result;
            }
            () = sleep(PROGRESS_INTERVAL) => on_progress(&states.combined_progress()),
        }
    }
}
