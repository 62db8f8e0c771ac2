//! Decides whether the lines of a text have log prefixes.

use super::prefixes::strip_log_prefixes;

/// Lines that are examined to find out whether a text has prefixes.
const DETECTION_LINES: usize = 50;

/// Whether nearly all lines begin with a prefix.
pub(super) fn has_line_prefixes(head: &[u8]) -> bool {
    let lines = head.split(|b| *b == b'\n').filter(|line| !line.trim_ascii().is_empty());
    if is_pipe_separated_table(lines.clone()) {
        return false;
    }
    let has_prefix = |line: &[u8]| strip_log_prefixes(line).len() < line.len();
    let first = lines.clone().next().unwrap_or_default();
    let prefixed: Vec<bool> = lines.take(DETECTION_LINES).map(has_prefix).collect();
    let unprefixed_count = prefixed.iter().filter(|has| !**has).count();
    match prefixed.as_slice() {
        // Autocannon writes all of its JSON in one line.
        [has] => *has && strip_log_prefixes(first).starts_with(b"{"),
        // The last line may be a shell prompt, which has no prefix.
        [before @ .., _] => {
            before.iter().all(|has| *has) || unprefixed_count * 10 <= prefixed.len()
        }
        [] => false,
    }
}

/// Whether the lines are a table separated by `|`: each has the same number of bars, and the text
/// before the first bar varies, so it is not a container name.
fn is_pipe_separated_table<'l>(lines: impl Iterator<Item = &'l [u8]>) -> bool {
    let bars = |line: &[u8]| line.iter().filter(|b| **b == b'|').count();
    let first = |line: &'l [u8]| line.split(|b| *b == b'|').next().unwrap_or_default();
    // There may be a title above.
    let mut rows = lines.skip_while(|line| bars(line) == 0).take(3);
    let Some(header) = rows.next().filter(|header| bars(header) > 1) else { return false };
    let rows: Vec<_> = rows.collect();
    rows.iter().all(|row| bars(row) == bars(header))
        && (rows.is_empty() || rows.iter().any(|row| first(row) != first(header)))
}
