//! Runs work in the next animation frame, once, however often it was requested.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use wasm_bindgen::prelude::*;

/// Runs its callback in the next animation frame after [`FrameScheduler::request_frame`], at most
/// once per frame. A hidden tab gets no frames, so the request waits until the tab is visible
/// again. Dropping the scheduler cancels a pending request.
#[derive(Clone)]
pub struct FrameScheduler {
    inner: Rc<SchedulerState>,
}

struct SchedulerState {
    pending: Cell<Option<i32>>,
    callback: RefCell<Option<Closure<dyn FnMut()>>>,
}

impl std::fmt::Debug for FrameScheduler {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FrameScheduler")
            .field("pending", &self.inner.pending.get())
            .finish_non_exhaustive()
    }
}

impl FrameScheduler {
    pub fn new(mut callback: impl FnMut() + 'static) -> FrameScheduler {
        let inner =
            Rc::new(SchedulerState { pending: Cell::new(None), callback: RefCell::new(None) });
        let weak = Rc::downgrade(&inner);
        let closure = Closure::<dyn FnMut()>::new(move || {
            if let Some(inner) = weak.upgrade() {
                inner.pending.set(None);
            }
            callback();
        });
        *inner.callback.borrow_mut() = Some(closure);
        FrameScheduler { inner }
    }

    /// Requests the next frame, if no request is pending.
    pub fn request_frame(&self) {
        if self.inner.pending.get().is_some() {
            return;
        }
        let callback = self.inner.callback.borrow();
        if let (Some(window), Some(callback)) = (web_sys::window(), callback.as_ref()) {
            self.inner
                .pending
                .set(window.request_animation_frame(callback.as_ref().unchecked_ref()).ok());
        }
    }
}

impl Drop for SchedulerState {
    fn drop(&mut self) {
        if let (Some(id), Some(window)) = (self.pending.get(), web_sys::window()) {
            let _ = window.cancel_animation_frame(id);
        }
    }
}
