//! The worker's clock: `performance.now()` and `setTimeout`.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use fwit_engine::environment::Clock;
use fwit_quantities::units::Micros;
use gloo_timers::callback::Timeout;
use gloo_timers::future::TimeoutFuture;
use web_sys::Performance;

/// Waits of this length or longer share one timer. Each shorter wait has its own, to be on time.
const SHARED_TIMER_THRESHOLD: Micros = Micros(500_000);
/// The clock's resolution is the smallest of this many steps.
const MEASURED_STEPS: u32 = 5;
/// Bounds the wait for a step, so that a clock that does not advance can't block the worker.
const MAX_READINGS_PER_STEP: u32 = 200_000;

/// The worker's clock, in microseconds since its time origin.
#[derive(Clone, Debug)]
pub struct BrowserClock {
    performance: Performance,
    shared_timer: SharedTimer,
}

impl BrowserClock {
    /// Makes a clock from a global's `performance`.
    pub fn new(performance: Performance) -> BrowserClock {
        BrowserClock { shared_timer: SharedTimer::new(performance.clone()), performance }
    }

    /// Returns the resolution of the clock, which is measured for a moment: 0.1 ms, or 0.005 ms in
    /// an isolated page.
    pub fn measure_resolution(&self) -> Micros {
        let mut min_step_ms = f64::INFINITY;
        for _ in 0..MEASURED_STEPS {
            let start = self.performance.now();
            for _ in 0..MAX_READINGS_PER_STEP {
                let now = self.performance.now();
                if now > start {
                    min_step_ms = min_step_ms.min(now - start);
                    break;
                }
            }
        }
        Micros::from_millis(if min_step_ms.is_finite() { min_step_ms } else { 0.0 })
    }
}

impl Clock for BrowserClock {
    fn now(&self) -> Micros {
        Micros::from_millis(self.performance.now())
    }

    fn sleep_until(&self, at: Micros) -> impl Future<Output = ()> {
        let remaining = at.since(self.now());
        let shared_sleep =
            (remaining >= SHARED_TIMER_THRESHOLD).then(|| self.shared_timer.sleep_until(at));
        async move {
            if let Some(shared_sleep) = shared_sleep {
                shared_sleep.await;
            } else if remaining > Micros::ZERO {
                TimeoutFuture::new(to_timer_delay_ms(remaining)).await;
            }
        }
    }
}

/// Timers take whole milliseconds, at most `i32::MAX`. Rounds up, because waking early would mean
/// another sleep.
fn to_timer_delay_ms(delay: Micros) -> u32 {
    delay.0.div_ceil(1_000).min(i32::MAX as u64) as u32
}

/// Long waits that share one timer of the browser. Otherwise each request would set and clear a
/// timer for its timeout.
///
/// The pending waits. Clones share them.
#[derive(Clone, Debug)]
struct SharedTimer {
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
    fn new(performance: Performance) -> SharedTimer {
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
    fn sleep_until(&self, at: Micros) -> SharedTimerSleep {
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
struct SharedTimerSleep {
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

/// Returns the time `ago` before now as RFC 3339 in UTC, to the millisecond.
pub fn rfc3339_ago(ago: Micros) -> String {
    let date = js_sys::Date::new_0();
    date.set_time(date.get_time() - ago.as_millis());
    String::from(date.to_iso_string())
}

pub fn now_rfc3339() -> String {
    rfc3339_ago(Micros::ZERO)
}
