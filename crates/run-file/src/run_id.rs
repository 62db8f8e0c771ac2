//! The IDs of runs, such as `20250131-235959-k7mqa`. They sort by their start time.

use crate::timestamp::parse_rfc3339_to_epoch_us;

/// Without `i`, `l`, `o`, `0` and `1`, which are easily confused.
const SUFFIX_ALPHABET: &[u8] = b"abcdefghjkmnpqrstuvwxyz23456789";

/// One random byte for each character of the suffix.
pub type SuffixBytes = [u8; 5];

/// `now` is the time in UTC, in RFC 3339.
pub fn format_run_id(now: &str, random: SuffixBytes) -> String {
    let to_the_second = now.split(['.', 'Z']).next().unwrap_or_default();
    let time = to_the_second.replace(['-', ':'], "").replace('T', "-");
    let to_char = |byte: u8| char::from(SUFFIX_ALPHABET[usize::from(byte) % SUFFIX_ALPHABET.len()]);
    format!("{time}-{}", String::from_iter(random.map(to_char)))
}

/// The time at the start of an ID, in µs since the epoch. `None` if it has another format.
pub fn time_of_id_us(id: &str) -> Option<i64> {
    let date = [id.get(..4)?, id.get(4..6)?, id.get(6..8)?].join("-");
    let time = [id.get(9..11)?, id.get(11..13)?, id.get(13..15)?].join(":");
    parse_rfc3339_to_epoch_us(&format!("{date}T{time}Z"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_has_the_time_to_the_second_and_a_suffix() {
        for now in ["2025-01-31T23:59:59Z", "2025-01-31T23:59:59.123Z"] {
            assert_eq!(format_run_id(now, [0, 1, 8, 30, 31]), "20250131-235959-abj9a");
        }
    }
}
