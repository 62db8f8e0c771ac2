//! Information about the browser and the machine, and the current time.

use js_sys::{Date, Reflect};
use wasm_bindgen::JsValue;

/// Returns the time now as RFC 3339 in UTC, to the millisecond.
pub fn now_rfc3339() -> String {
    String::from(Date::new_0().to_iso_string())
}

/// Returns the time in `days` days as RFC 3339 in UTC.
pub fn rfc3339_days_from_now(days: u32) -> String {
    let date = Date::new_0();
    date.set_time(date.get_time() + f64::from(days) * 86_400_000.0);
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

/// Converts an RFC 3339 timestamp to seconds since 1970 in the user's time zone. Returns 0 if it
/// cannot be parsed.
pub fn local_epoch_seconds(rfc3339: &str) -> f64 {
    let date = Date::new(&JsValue::from_str(rfc3339));
    let seconds = date.get_time() / 1_000.0 - date.get_timezone_offset() * 60.0;
    if seconds.is_finite() { seconds } else { 0.0 }
}

/// Returns the date of an RFC 3339 timestamp in the user's time zone.
pub fn format_local_date(rfc3339: &str) -> String {
    format_local_date_time(rfc3339).chars().take(10).collect()
}

/// Returns a new id for a run: the time in UTC, to the second, and five random letters.
pub fn new_run_id() -> String {
    let now = now_rfc3339();
    let digits: String = now.chars().take(19).filter(char::is_ascii_digit).collect();
    let (day, time) = digits.split_at(digits.len().min(8));
    let mut bytes = [0_u8; 5];
    if let Some(crypto) = web_sys::window().and_then(|w| w.crypto().ok()) {
        let _ = crypto.get_random_values_with_u8_array(&mut bytes);
    }
    let letters: String = bytes
        .iter()
        .map(|b| char::from(b"abcdefghjkmnpqrstuvwxyz23456789"[usize::from(b % 31)]))
        .collect();
    format!("{day}-{time}-{letters}")
}

pub fn user_agent() -> String {
    web_sys::window().and_then(|w| w.navigator().user_agent().ok()).unwrap_or_default()
}

/// Returns `(label, value)` pairs that describe the browser and the machine, for the run file.
pub fn describe_environment() -> Vec<(String, String)> {
    let mut list = Vec::new();
    let mut add = |label: &str, value: Option<String>| {
        if let Some(value) = value.filter(|v| !v.is_empty()) {
            list.push((label.to_string(), value));
        }
    };
    let Some(window) = web_sys::window() else { return list };
    let navigator = window.navigator();
    add("Browser", Some(user_agent()));
    add("Cores", Some(navigator.hardware_concurrency().to_string()));
    let memory = Reflect::get(&navigator, &"deviceMemory".into()).ok().and_then(|m| m.as_f64());
    add("Memory", memory.map(|gb| format!("{gb} GB or more")));
    add("Page", window.location().origin().ok());
    let isolated =
        Reflect::get(&window, &"crossOriginIsolated".into()).ok().and_then(|v| v.as_bool());
    add("Isolated (fine clock)", isolated.map(|yes| if yes { "yes" } else { "no" }.to_string()));
    add("fwit", Some(env!("CARGO_PKG_VERSION").to_string()));
    list
}
