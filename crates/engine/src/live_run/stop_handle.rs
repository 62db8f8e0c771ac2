//! The handle with which the user, or a threshold, ends a run early.

use std::cell::Cell;
use std::rc::Rc;

use crate::signal::Signal;

/// Ends a run from outside.
#[derive(Clone, Debug, Default)]
pub struct StopHandle {
    inner: Rc<StopState>,
}

#[derive(Debug, Default)]
struct StopState {
    request: Signal,
    is_finished: Cell<bool>,
}

impl StopHandle {
    /// Ends the run as soon as possible. The results until then are kept.
    pub fn request_stop(&self) {
        self.inner.request.raise();
    }

    /// Whether [`StopHandle::request_stop`] was called.
    pub fn is_stop_requested(&self) -> bool {
        self.inner.request.is_raised()
    }

    pub fn mark_run_finished(&self) {
        self.inner.is_finished.set(true);
    }

    pub fn is_run_finished(&self) -> bool {
        self.inner.is_finished.get()
    }

    pub(super) async fn wait_for_stop_request(&self) {
        self.inner.request.wait().await;
    }
}
