//! The IDs of runs, such as `20250131-235959-k7mqa`. They sort by their start time.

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
