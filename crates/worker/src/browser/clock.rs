//! The worker's clock: `performance.now()` and `setTimeout`.

use std::future::Future;

use fwit_engine::environment::Clock;
use fwit_quantities::units::Micros;
use gloo_timers::future::TimeoutFuture;
use web_sys::Performance;

use super::shared_timer::{SharedTimer, to_timer_delay_ms};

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
