//! Recognizes what container runtimes and CI systems write before each line.

pub(super) const MAX_PREFIX_BYTES: usize = 300;

/// The text of a line without its prefixes, such as `web-1  | ` and `2026-11-27T21:27:08.37Z `.
pub(super) fn strip_log_prefixes(line: &[u8]) -> &[u8] {
    let start = line.get(..line.len().min(MAX_PREFIX_BYTES)).unwrap_or_default();
    let Some(text) = start.utf8_chunks().next().map(|chunk| chunk.valid()) else { return line };
    let mut rest = text;
    while let Some(after) = strip_one_prefix(rest) {
        rest = after;
    }
    line.get(text.len() - rest.len()..).unwrap_or_default()
}

fn strip_one_prefix(text: &str) -> Option<&str> {
    // GitLab writes the number of the stream after the time: `01O `.
    let stream = text.get(..3).is_some_and(|t| t.starts_with("0") && t.ends_with(['O', 'E']));
    if let (true, Some(rest)) = (stream, text.get(3..)) {
        return rest.strip_prefix([' ', '+']);
    }
    if let Some(rest) = text.strip_prefix("> ") {
        return Some(rest);
    }
    if let Some(inside) = text.strip_prefix('[') {
        let (inside, rest) = inside.split_once("] ")?;
        return (!inside.contains(['"', '{', '[', ','])).then_some(rest);
    }
    // Docker Compose: a name, spaces and a bar.
    if let Some((name, rest)) = text.split_once("| ")
        && is_container_or_step_name(name.trim_end())
    {
        return Some(rest);
    }
    // Argo and others: a name and a colon.
    if let Some((name, rest)) = text.split_once(':')
        && is_container_or_step_name(name.trim_start())
        && rest.starts_with([' ', '\t'])
        // redis-benchmark begins its lines with the test's name.
        && (rest.contains(':') || !rest.contains(" requests per second"))
    {
        return rest.get(1..);
    }
    // `gh run view --log`: the names of job and step.
    let mut columns = text.splitn(3, '\t');
    if let (Some(_), Some(_), Some(rest)) = (columns.next(), columns.next(), columns.next())
        && strip_timestamp(rest).is_some()
    {
        return Some(rest);
    }
    strip_timestamp(text).or_else(|| strip_syslog_prefix(text))
}

/// Whether a text may be the name of a container or of a step. Numbers are columns of a table.
fn is_container_or_step_name(text: &str) -> bool {
    text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
        && text.contains(|c: char| c.is_ascii_alphabetic())
        // k6 fills the names of its metrics with dots.
        && !text.ends_with("..")
}

/// Strips a timestamp (`2026-11-27T21:27:08.37Z`, `21:27:08`) and the space after it.
fn strip_timestamp(text: &str) -> Option<&str> {
    let (time, rest) = text.split_once(' ')?;
    let (date, clock) = time.split_once('T').unwrap_or(("", time));
    let is_date = date.is_empty() || date.len() == 10 && date.matches('-').count() == 2;
    let is_clock = clock.len() >= 8
        && clock.matches(':').count() >= 2
        && clock.chars().all(|c| c.is_ascii_digit() || ":.+-Z".contains(c));
    (is_date && is_clock).then_some(rest)
}

/// Strips a prefix such as `Nov 27 21:27:08 host wrk[123]: `.
fn strip_syslog_prefix(text: &str) -> Option<&str> {
    let month =
        ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
    let (before, rest) = text.split_once("]: ")?;
    let has_time = before.split(' ').any(|word| word.matches(':').count() == 2);
    (has_time && month.iter().any(|name| before.starts_with(name))).then_some(rest)
}
