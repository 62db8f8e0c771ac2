//! The worker's clock: `performance.now()` and `setTimeout`.

use std::future::Future;

use fwit_engine::environment::Clock;
use fwit_quantities::units::Micros;
use gloo_timers::future::TimeoutFuture;
use web_sys::Performance;

use super::shared_timer::SharedTimer;

/// Waits of this length or longer share one timer. Each shorter wait has its own, to be on time.
const SHARED_TIMER_THRESHOLD: Micros = Micros(500_000);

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
        for _ in 0..5 {
            let start = self.performance.now();
            // Bounded, so that a clock that does not advance can't block the worker.
            for _ in 0..200_000 {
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
                // Timers take whole milliseconds. Rounded up, because waking early would mean
                // another sleep.
                let ms = remaining.0.div_ceil(1_000).min(i32::MAX as u64) as u32;
                TimeoutFuture::new(ms).await;
            }
        }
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
