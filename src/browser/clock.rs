//! Reads the browser's clocks.

use js_sys::Date;

const MS_PER_DAY: f64 = 86_400_000.0;

/// Returns the time now as RFC 3339 in UTC, to the millisecond.
pub fn now_rfc3339() -> String {
    String::from(Date::new_0().to_iso_string())
}

/// Returns today's date in UTC, as `YYYY-MM-DD`.
pub fn today_in_utc() -> String {
    now_rfc3339().split('T').next().unwrap_or_default().to_string()
}

/// Returns the time in `days` days as RFC 3339 in UTC.
pub fn rfc3339_days_from_now(days: u32) -> String {
    let date = Date::new_0();
    date.set_time(date.get_time() + f64::from(days) * MS_PER_DAY);
    String::from(date.to_iso_string())
}

/// Returns the seconds elapsed since an RFC 3339 timestamp, or `None` if it cannot be parsed.
pub fn seconds_since(rfc3339: &str) -> Option<f64> {
    let seconds = (Date::now() - Date::parse(rfc3339)) / 1_000.0;
    seconds.is_finite().then_some(seconds)
}

/// Returns `performance.now()` in seconds, or 0 if it is unavailable.
pub fn monotonic_now_s() -> f64 {
    web_sys::window().and_then(|w| w.performance()).map_or(0.0, |p| p.now() / 1_000.0)
}
