//! Creates the IDs of new runs. They sort by their start time.

use js_sys::Date;

/// Without `i`, `l`, `o`, `0` and `1`, which are easily confused.
const SUFFIX_ALPHABET: &[u8] = b"abcdefghjkmnpqrstuvwxyz23456789";

const SUFFIX_CHARS: usize = 5;

/// Returns the time in UTC and a random suffix, such as `20250131-235959-k7mqa`.
pub fn new_run_id() -> String {
    let now = Date::new_0();
    format!(
        "{:04}{:02}{:02}-{:02}{:02}{:02}-{}",
        now.get_utc_full_year(),
        now.get_utc_month() + 1,
        now.get_utc_date(),
        now.get_utc_hours(),
        now.get_utc_minutes(),
        now.get_utc_seconds(),
        random_suffix()
    )
}

fn random_suffix() -> String {
    let mut bytes = [0_u8; SUFFIX_CHARS];
    if let Some(crypto) = web_sys::window().and_then(|window| window.crypto().ok()) {
        // This fails only for a buffer of more than 64 KiB.
        let _ = crypto.get_random_values_with_u8_array(&mut bytes);
    }
    let to_char = |byte: u8| char::from(SUFFIX_ALPHABET[usize::from(byte) % SUFFIX_ALPHABET.len()]);
    bytes.into_iter().map(to_char).collect()
}
