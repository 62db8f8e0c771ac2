//! Timestamps from the browser's wall clock.

use fwit_quantities::units::Micros;

/// Returns the time `ago` before now as RFC 3339 in UTC, to the millisecond.
pub fn rfc3339_ago(ago: Micros) -> String {
    let date = js_sys::Date::new_0();
    date.set_time(date.get_time() - ago.as_millis());
    String::from(date.to_iso_string())
}

pub fn now_rfc3339() -> String {
    rfc3339_ago(Micros::ZERO)
}
