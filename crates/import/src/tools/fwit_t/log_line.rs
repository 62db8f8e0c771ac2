//! Reads values from fwit-t's JSON log lines. They are searched as text, so that a damaged line
//! still yields them.

use crate::units::parse_rfc3339_to_epoch_us;
use crate::url::url_host;

pub(super) fn parse_log_time_epoch_us(line: &str) -> Option<i64> {
    const TIME_KEY: &str = "\"time\":\"";
    let json = line.starts_with(['{', '"']);
    let at = line.find(TIME_KEY).filter(|at| json && *at < 3)?;
    parse_rfc3339_to_epoch_us(line.get(at + TIME_KEY.len()..)?.split_once('"')?.0)
}

/// The client that a log line belongs to, and the host that it connects to.
pub fn parse_client_and_host(line: &str) -> Option<(&str, &str)> {
    // The JSON string that follows `before`, and begins with `start`.
    let quoted = |before: &str, start: &str| {
        let at = line.find(&format!("{before}\"{start}"))? + before.len() + 1;
        line.get(at..)?.split_once('"').map(|(value, _)| value)
    };
    let url = quoted("\"url\":", "ws")?;
    Some((quoted("", "entity-")?, url_host(url)))
}
