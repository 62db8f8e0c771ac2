//! The machine's clock, and its timers.

use std::time::{Duration, Instant};

use fwit_engine::environment::Clock;
use fwit_quantities::units::Micros;

/// A wait that is longer than any run.
const MAX_SLEEP: Duration = Duration::from_secs(400 * 86_400);

/// Microseconds since the clock was created.
#[derive(Clone, Copy, Debug)]
pub struct NativeClock {
    started: Instant,
    /// [`monotonic_ns`] just before `started`, so that no timer ends before its time.
    origin_ns: u64,
}

/// A request reads the clock about ten times. `Instant::elapsed` takes three times as many
/// instructions as this.
#[cfg(target_os = "linux")]
fn monotonic_ns() -> u64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

#[cfg(not(target_os = "linux"))]
fn monotonic_ns() -> u64 {
    static FIRST_READING: std::sync::LazyLock<Instant> = std::sync::LazyLock::new(Instant::now);
    FIRST_READING.elapsed().as_nanos() as u64
}

impl NativeClock {
    /// A clock that starts now.
    pub fn start() -> NativeClock {
        let origin_ns = monotonic_ns();
        NativeClock { started: Instant::now(), origin_ns }
    }
}

impl Clock for NativeClock {
    fn unix_time_ms(&self) -> i64 {
        std::time::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as i64)
    }

    fn now(&self) -> Micros {
        Micros(monotonic_ns().saturating_sub(self.origin_ns) / 1_000)
    }

    async fn sleep_until(&self, at: Micros) {
        // A timer takes at least a millisecond, so a client without a pause must not use one.
        if at > self.now() {
            let after = Duration::from_micros(at.0).min(MAX_SLEEP);
            tokio::time::sleep_until((self.started + after).into()).await;
        }
    }
}
