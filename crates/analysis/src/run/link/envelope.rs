//! The text around the packed run: `VERSION.DATA.CHECK`.

use flate2::Crc;

use super::error::LinkError;

/// The versions of the format. The second is written only if the payload has `totals`.
pub(super) const BASE_VERSION: &str = "1";
pub(super) const VERSION_WITH_TOTALS: &str = "2";
/// The length of a CRC-32 in hexadecimal.
const CHECKSUM_CHARS: usize = 8;

pub(super) fn wrap_data(version: &str, data: &str) -> String {
    format!("{version}.{data}.{}", checksum_hex(data))
}

/// The `DATA` of a link, if its version is known and its checksum is right.
pub(super) fn verified_data(link: &str) -> Result<&str, LinkError> {
    let mut parts = link.splitn(3, '.');
    let version = parts.next().unwrap_or_default();
    if version.is_empty() || !version.bytes().all(|b| b.is_ascii_digit()) {
        return Err(LinkError::NoRun);
    }
    if ![BASE_VERSION, VERSION_WITH_TOTALS].contains(&version) {
        return Err(LinkError::TooNew(version.into()));
    }
    let data = parts.next().unwrap_or_default();
    match parts.next() {
        Some(sum) if sum == checksum_hex(data) => {}
        Some(sum) if sum.len() >= CHECKSUM_CHARS => return Err(LinkError::Corrupted),
        _ => return Err(LinkError::Truncated(data.len())),
    }
    Ok(data)
}

/// CRC-32 in hexadecimal.
fn checksum_hex(data: &str) -> String {
    let mut crc = Crc::new();
    crc.update(data.as_bytes());
    format!("{:08x}", crc.sum())
}
