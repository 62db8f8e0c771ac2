//! Compares a browser's clock with this machine's.

use std::time::{SystemTime, UNIX_EPOCH};

use fwit_analysis::run::merge::ClockOffset;
use serde_json::Value;

use crate::session::{BrowserCommandError, BrowserSession, COMMAND_TIMEOUT};

/// Number of requests for a browser's time.
const CLOCK_SAMPLES: usize = 9;

/// This machine's clock, ms since 1970.
pub(crate) fn unix_time_ms() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |since| since.as_secs_f64() * 1e3)
}

/// Of several requests, the one with the shortest round trip is used.
pub(crate) async fn measure_clock_offset(
    session: &BrowserSession,
) -> Result<ClockOffset, BrowserCommandError> {
    let mut best = ClockOffset { ahead_s: 0.0, uncertainty_s: f64::INFINITY };
    for _ in 0..CLOCK_SAMPLES {
        let sent_ms = unix_time_ms();
        let browser_ms =
            session.execute_script("return Date.now();", Value::Null, COMMAND_TIMEOUT).await?;
        let received_ms = unix_time_ms();
        // The browser returns whole milliseconds, rounded down.
        let browser_ms = browser_ms.as_f64().unwrap_or(f64::NAN) + 0.5;
        let within_s = ((received_ms - sent_ms) / 2.0 + 0.5) / 1e3;
        if browser_ms.is_finite() && within_s < best.uncertainty_s {
            best = ClockOffset {
                ahead_s: (browser_ms - (sent_ms + received_ms) / 2.0) / 1e3,
                uncertainty_s: within_s,
            };
        }
    }
    if best.uncertainty_s.is_finite() {
        Ok(best)
    } else {
        Err(BrowserCommandError::Unresponsive(
            "it does not respond to a request for its time.".into(),
        ))
    }
}
