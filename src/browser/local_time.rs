//! Converts timestamps to the user's time zone.

use js_sys::Date;
use wasm_bindgen::JsValue;

use super::clock::now_rfc3339;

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
