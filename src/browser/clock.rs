//! Reads the browser's clocks.

use js_sys::Date;
use wasm_bindgen::JsValue;

/// Returns the time now as RFC 3339 in UTC, to the millisecond.
pub fn now_rfc3339() -> String {
    String::from(Date::new_0().to_iso_string())
}

/// Returns today's date in UTC, as `YYYY-MM-DD`.
pub fn today_in_utc() -> String {
    now_rfc3339().split('T').next().unwrap_or_default().to_string()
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

/// Formats an RFC 3339 timestamp in the user's time zone. Returns any other text unchanged.
pub fn format_local_date_time(rfc3339: &str) -> String {
    let date = Date::new(&JsValue::from_str(rfc3339));
    if date.get_time().is_nan() {
        return rfc3339.to_string();
    }
    let two_digits = |n: u32| format!("{n:02}");
    // The same format in all languages, so that lists are easy to scan.
    format!(
        "{}-{}-{} {}:{}:{}",
        date.get_full_year(),
        two_digits(date.get_month() + 1),
        two_digits(date.get_date()),
        two_digits(date.get_hours()),
        two_digits(date.get_minutes()),
        two_digits(date.get_seconds())
    )
}

/// Returns the date of an RFC 3339 timestamp in the user's time zone. Any other text is cut to the
/// length of a date.
pub fn format_local_date(rfc3339: &str) -> String {
    format_local_date_time(rfc3339).chars().take("YYYY-MM-DD".len()).collect()
}

/// Shortens the result of [`format_local_date_time`]: to the hour and minute if it is today, and
/// otherwise to the date.
pub fn shorten_local_date_time(date_time: &str) -> &str {
    let (date, time) = date_time.split_once(' ').unwrap_or_default();
    let is_today = date == format_local_date(&now_rfc3339());
    if is_today { time.get(.."hh:mm".len()).unwrap_or(time) } else { date }
}

/// Converts an RFC 3339 timestamp to seconds since 1970 in the user's time zone. Returns 0 if it
/// cannot be parsed.
pub fn local_epoch_seconds(rfc3339: &str) -> f64 {
    let date = Date::new(&JsValue::from_str(rfc3339));
    let seconds = date.get_time() / 1_000.0 - date.get_timezone_offset() * 60.0;
    if seconds.is_finite() { seconds } else { 0.0 }
}
