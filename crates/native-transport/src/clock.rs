//! The machine's clock, and its timers.

use std::time::{Duration, Instant};

use fwit_engine::environment::Clock;
use fwit_quantities::units::Micros;

/// A wait that is longer than any run.
const MAX_SLEEP: Duration = Duration::from_secs(400 * 86_400);

/// Microseconds since the clock was created.
#[derive(Clone, Copy, Debug)]
pub struct NativeClock(Instant);

impl NativeClock {
    /// A clock that starts now.
    pub fn start() -> NativeClock {
        NativeClock(Instant::now())
    }
}

impl Clock for NativeClock {
    fn unix_time_ms(&self) -> i64 {
        std::time::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as i64)
    }

    fn now(&self) -> Micros {
        let elapsed = self.0.elapsed();
        Micros(elapsed.as_secs() * 1_000_000 + u64::from(elapsed.subsec_micros()))
    }

    async fn sleep_until(&self, at: Micros) {
        // A timer takes at least a millisecond, so a client without a pause must not use one.
        let deadline = self.0 + Duration::from_micros(at.0).min(MAX_SLEEP);
        if deadline > Instant::now() {
            tokio::time::sleep_until(deadline.into()).await;
        }
    }
}
