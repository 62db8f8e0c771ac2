//! Creates the IDs of runs.

use anyhow::Result;

/// Characters of ids, without those that look alike.
const ID_ALPHABET: &[u8; 31] = b"abcdefghjkmnpqrstuvwxyz23456789";

/// An id in the same format as the page's: the time and five random characters.
pub fn new_run_id() -> Result<String> {
    let mut bytes = [0_u8; 5];
    getrandom::fill(&mut bytes)?;
    let letters = bytes.iter().filter_map(|b| ID_ALPHABET.get(usize::from(*b) % ID_ALPHABET.len()));
    let letters: String = letters.map(|letter| char::from(*letter)).collect();
    Ok(format!("{}-{letters}", jiff::Timestamp::now().strftime("%Y%m%d-%H%M%S")))
}
