//! Long waits that share one timer of the browser. Otherwise each request would set and clear a
//! timer for its timeout.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use fwit_quantities::units::Micros;
use gloo_timers::callback::Timeout;
use web_sys::Performance;

/// Timers take whole milliseconds, at most `i32::MAX`. Rounds up, because waking early would mean
/// another sleep.
pub(super) fn to_timer_delay_ms(delay: Micros) -> u32 {
    delay.0.div_ceil(1_000).min(i32::MAX as u64) as u32
}

/// The pending waits. Clones share them.
#[derive(Clone, Debug)]
pub(super) struct SharedTimer {
    inner: Rc<SharedTimerState>,
}

#[derive(Debug)]
struct SharedTimerState {
    performance: Performance,
    next_ticket: Cell<u64>,
    /// The wakers, by instant and ticket.
    waiting: RefCell<BTreeMap<(Micros, u64), Waker>>,
    /// The timer, and the time that it is set for: not later than the first wait.
    armed: RefCell<Option<(Micros, Timeout)>>,
}

impl SharedTimer {
    pub(super) fn new(performance: Performance) -> SharedTimer {
        SharedTimer {
            inner: Rc::new(SharedTimerState {
                performance,
                next_ticket: Cell::new(0),
                waiting: RefCell::default(),
                armed: RefCell::default(),
            }),
        }
    }

    /// Returns a future that resolves at that time or a moment later.
    pub(super) fn sleep_until(&self, at: Micros) -> SharedTimerSleep {
        let ticket = self.inner.next_ticket.replace(self.inner.next_ticket.get() + 1);
        SharedTimerSleep { inner: self.inner.clone(), key: (at, ticket), is_registered: false }
    }
}

impl SharedTimerState {
    fn arm_timer(self: &Rc<Self>) {
        let first_wait = self.waiting.borrow().keys().next().copied();
        let Some((at, _)) = first_wait else { return };
        if self.armed.borrow().as_ref().is_some_and(|(armed, _)| *armed <= at) {
            return;
        }
        let remaining = at.since(Micros::from_millis(self.performance.now()));
        let inner = Rc::downgrade(self);
        let on_timeout = move || {
            if let Some(inner) = inner.upgrade() {
                inner.wake_due_sleepers();
            }
        };
        let timer = Timeout::new(to_timer_delay_ms(remaining), on_timeout);
        self.armed.replace(Some((at, timer)));
    }

    fn wake_due_sleepers(self: &Rc<Self>) {
        if let Some((_, timer)) = self.armed.take() {
            // The timer has just fired, so it need not be cleared.
            timer.forget();
        }
        let now = Micros::from_millis(self.performance.now());
        let mut waiting = self.waiting.borrow_mut();
        let later = waiting.split_off(&(now + Micros(1), 0));
        let due = std::mem::replace(&mut *waiting, later);
        drop(waiting);
        due.into_values().for_each(Waker::wake);
        self.arm_timer();
    }
}

#[derive(Debug)]
pub(super) struct SharedTimerSleep {
    inner: Rc<SharedTimerState>,
    key: (Micros, u64),
    is_registered: bool,
}

impl Future for SharedTimerSleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let mut waiting = self.inner.waiting.borrow_mut();
        if self.is_registered {
            return match waiting.get_mut(&self.key) {
                Some(waker) => {
                    waker.clone_from(cx.waker());
                    Poll::Pending
                }
                None => Poll::Ready(()),
            };
        }
        waiting.insert(self.key, cx.waker().clone());
        drop(waiting);
        self.inner.arm_timer();
        self.is_registered = true;
        Poll::Pending
    }
}

impl Drop for SharedTimerSleep {
    fn drop(&mut self) {
        // The timer is kept: it finds the next wait when it fires.
        self.inner.waiting.borrow_mut().remove(&self.key);
    }
}
