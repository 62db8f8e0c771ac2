//! Recognizes IDs and keys by their characters.

/// A shorter hexadecimal text may be a word, such as `facade`.
const MIN_HEX_ID_CHARS: usize = 16;
/// Shorter names, such as `v1beta2`, mix letters and digits too.
const MIN_RANDOM_ID_CHARS: usize = 10;

/// Whether a path segment looks like one item's ID: a number, a UUID, or a long hexadecimal text.
pub fn is_literal_id(segment: &str) -> bool {
    let is_number = !segment.is_empty() && segment.bytes().all(|byte| byte.is_ascii_digit());
    let is_hex = segment.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
    is_number || (is_hex && segment.len() >= MIN_HEX_ID_CHARS)
}

/// Whether a segment is an ID of random letters and digits, such as `cus_9s6XKzkNRiz8i3`.
pub fn is_random_id(segment: &str) -> bool {
    let tail = segment.rsplit(['_', '-']).next().unwrap_or_default();
    let numbers =
        tail.split(|c: char| !c.is_ascii_digit()).filter(|digits| !digits.is_empty()).count();
    let capitals = tail.bytes().filter(u8::is_ascii_uppercase).count();
    // Words in camel case have at most one number, and capitals are up to a third of them.
    tail.len() >= MIN_RANDOM_ID_CHARS
        && tail.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && (numbers >= 2 || 3 * capitals > tail.len())
}

/// Whether a text is random in mixed case: it often changes between capitals, small letters and
/// digits, and words make up little of it, unlike in `getOrdersByUserIdAndDate`.
pub(crate) fn is_random_in_mixed_case(text: &str) -> bool {
    /// A word also has the character before these, which is usually its capital.
    const MIN_WORD_SMALL_LETTERS: usize = 3;
    let pairs =
        || text.as_bytes().windows(2).filter(|pair| pair.iter().all(u8::is_ascii_alphanumeric));
    let case_changes = pairs().filter(|pair| {
        pair.iter().any(u8::is_ascii_lowercase) && pair.iter().any(u8::is_ascii_uppercase)
    });
    let boundaries = pairs().filter(|pair| {
        pair[0].is_ascii_digit() != pair[1].is_ascii_digit()
            || pair[0].is_ascii_lowercase() && pair[1].is_ascii_uppercase()
    });
    let boundaries = boundaries.count();
    let runs = text.split(|c: char| !c.is_ascii_lowercase()).map(str::len);
    let in_words: usize =
        runs.filter(|run| *run >= MIN_WORD_SMALL_LETTERS).map(|run| run + 1).sum();
    // Of 24 random letters and digits, about 10 follow a boundary, and 6 seem to be in words.
    case_changes.count() >= 2
        && 6 * boundaries >= text.bytes().filter(u8::is_ascii_alphanumeric).count()
        && 5 * boundaries >= 2 * in_words
}
