//! Lets the tasks of the engine's thread wait for each other.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::{Poll, Waker};

#[derive(Debug, Default)]
pub(crate) struct WaitingTasks(RefCell<Vec<Waker>>);

impl WaitingTasks {
    pub fn register(&self, waker: &Waker) {
        // A wait may be polled at every step of the run, so keep only one waker per task.
        let mut wakers = self.0.borrow_mut();
        if !wakers.iter().any(|known| known.will_wake(waker)) {
            wakers.push(waker.clone());
        }
    }

    pub fn wake_all(&self) {
        self.0.take().into_iter().for_each(Waker::wake);
    }
}

/// A flag that tasks can wait for.
#[derive(Debug, Default)]
pub struct Signal {
    is_raised: Cell<bool>,
    waiting: WaitingTasks,
}

impl Signal {
    pub(crate) fn raise(&self) {
        self.is_raised.set(true);
        self.waiting.wake_all();
    }

    pub(crate) fn is_raised(&self) -> bool {
        self.is_raised.get()
    }

    pub async fn wait(&self) {
        poll_fn(|cx| {
            if self.is_raised() {
                return Poll::Ready(());
            }
            self.waiting.register(cx.waker());
            Poll::Pending
        })
        .await;
    }
}
