//! Stops a run or an experiment, also from another thread.

use tokio::sync::watch;

/// Stops a run or an experiment. Clones share their state.
#[derive(Clone, Debug)]
pub struct BrowserStopHandle {
    requested: watch::Sender<bool>,
}

impl Default for BrowserStopHandle {
    fn default() -> BrowserStopHandle {
        BrowserStopHandle { requested: watch::Sender::new(false) }
    }
}

impl BrowserStopHandle {
    /// Ends the load of all browsers now. The measurements until then are kept. May be called from
    /// any thread.
    pub fn request_stop(&self) {
        self.requested.send_replace(true);
    }

    pub(crate) fn is_stop_requested(&self) -> bool {
        *self.requested.borrow()
    }

    pub(crate) async fn wait_for_stop_request(&self) {
        // This can't fail: the sender lives as long as `self`.
        let _ = self.requested.subscribe().wait_for(|requested| *requested).await;
    }
}
