//! Reads column names and integers as spreadsheets save them.

/// Switzerland uses an apostrophe.
pub(crate) const THOUSANDS_SEPARATORS: [char; 7] = ['.', ',', ' ', '\u{a0}', '\u{202f}', '\'', '’'];

/// Removes the thousands separators from an integer (`1.200`, `12'345`). Returns `None` for any
/// other text.
pub(crate) fn strip_thousands_separators(text: &str) -> Option<String> {
    let separator =
        text.chars().find(|c| !c.is_ascii_digit()).filter(|c| THOUSANDS_SEPARATORS.contains(c))?;
    let mut groups = text.split(separator);
    let first = groups.next()?;
    let digits = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
    let valid = (1..=3).contains(&first.len())
        && !first.starts_with('0')
        && digits(first)
        && groups.all(|group| group.len() == 3 && digits(group));
    valid.then(|| text.replace(separator, ""))
}

/// Compares column names, ignoring case, spaces and punctuation.
pub(crate) fn is_same_column_name(a: &str, b: &str) -> bool {
    fn lowercase_alphanumerics(name: &str) -> impl Iterator<Item = char> {
        name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase)
    }
    lowercase_alphanumerics(a).eq(lowercase_alphanumerics(b))
}
