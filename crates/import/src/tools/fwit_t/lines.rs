//! Classifies the lines of fwit-t's output and parses their values. The functions are stateless.

use std::borrow::Cow;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;

use crate::request_classification::{classify_failure, url_host};
use crate::units::{MAX_LATENCY_US, parse_go_duration_us, parse_rfc3339_to_epoch_us};

/// An operation of fwit-t.
#[derive(Clone, Copy, Debug)]
pub struct Operation {
    /// The title of its column, in lower case.
    title: &'static str,
    pub name: &'static str,
    pub kind: OperationKind,
}

/// In the order of the table's columns.
pub const OPERATIONS: [Operation; 9] = [
    Operation { title: "sets", name: "set", kind: OperationKind::Write },
    Operation { title: "gets", name: "get", kind: OperationKind::Read },
    Operation { title: "deletes", name: "delete", kind: OperationKind::Write },
    Operation { title: "caches", name: "cache_set", kind: OperationKind::Write },
    Operation { title: "publishes", name: "publish", kind: OperationKind::Publish },
    Operation { title: "bumps", name: "bump", kind: OperationKind::Write },
    Operation { title: "blob sets", name: "blob_set", kind: OperationKind::Write },
    Operation { title: "blob gets", name: "blob_get", kind: OperationKind::Read },
    Operation { title: "blob dels", name: "blob_delete", kind: OperationKind::Write },
];
/// The first operations are those of versions without blobs.
const OPERATIONS_WITHOUT_BLOBS: usize = 6;

/// Substrings of error messages, and the name of the operation that they identify. The more
/// specific ones come first.
const ERROR_OPERATION_HINTS: [(&str, &str); 13] = [
    ("/blob/set", "blob_set"),
    ("/blob/get", "blob_get"),
    ("/blob/delete", "blob_delete"),
    ("/cache/set", "cache_set"),
    ("/v1/events", "publish"),
    ("/v1/bump", "bump"),
    ("/v1/delete", "delete"),
    ("/v1/set", "set"),
    ("/v1/get", "get"),
    ("blob upload", "blob_set"),
    ("get blob", "blob_get"),
    ("delete blob", "blob_delete"),
    ("publish", "publish"),
];

/// Largest accepted number of calls in a cell.
const MAX_CELL_COUNT: u64 = 1_000_000_000;

/// The kind of a line, with its values.
#[derive(Debug, PartialEq)]
pub enum OutputLine<'a> {
    /// A command line, from the tool's name on.
    Command(&'a str),
    /// A setup line before a run, with the cluster if the line names it.
    Setup(Option<&'a str>),
    /// The start of a run: its planned duration, the number of clients, and whether chaos mode
    /// deletes clients.
    Started {
        planned_us: Option<f64>,
        clients: Option<u32>,
        chaos: Option<bool>,
    },
    /// The run was stopped manually.
    Stopped,
    SummaryTitle,
    SubscribersTitle,
    ErrorsTitle,
    /// A subscriber's number, its client, and the number of events that it received.
    EventsReceived(u32, &'a str, u64),
    /// A subscriber ended: its number and the reason.
    SubscriberExited(u32, &'a str),
    /// A failure: its time, its client and its text.
    Failed(Option<i64>, &'a str, &'a str),
    /// A log line, with its timestamp in µs.
    Log(i64),
    Heading(&'a str),
    /// Code fences and prompts, which are not output of the tool.
    Separator,
    /// Anything else.
    Other,
}

/// Classifies a line. It must be trimmed and free of colour codes.
pub fn classify_line(line: &str) -> OutputLine<'_> {
    if let Some(at) = parse_log_time_epoch_us(line) {
        return OutputLine::Log(at);
    }
    if let Some(failed) = parse_failure_line(line) {
        return failed;
    }
    if let Some(command) = find_command_line(line) {
        return OutputLine::Command(command);
    }
    let has = |needle: &str| line.contains(needle);
    let after = |needle: &str| line.split_once(needle).map(|(_, rest)| rest.trim());
    if let Some(rest) = after("Stress test started!") {
        return parse_start_line(rest);
    }
    let title = line.ends_with("---") && line.trim_start_matches(['#', ' ']).starts_with("---");
    if title && has("Stress Test Summary") {
        return OutputLine::SummaryTitle;
    }
    if title && has("Subscriber Summary") {
        return OutputLine::SubscribersTitle;
    }
    if title && has("Detailed Error Log") {
        return OutputLine::ErrorsTitle;
    }
    if has("Shutdown signal received, stopping stress test") {
        return OutputLine::Stopped;
    }
    if let Some(subscriber_line) = after("Subscriber ").and_then(parse_subscriber_line) {
        return subscriber_line;
    }
    if let Some(from) = after("Using existing cluster configuration from:") {
        return OutputLine::Setup(Some(from));
    }
    if let Some(size) = after("Starting a new local cluster of ") {
        return OutputLine::Setup(Some(size));
    }
    if has("(one goroutine per entity)") || (has("Starting ") && has(" event subscribers")) {
        return OutputLine::Setup(None);
    }
    if line.starts_with("```") || line.starts_with("~~~") || is_shell_prompt(line) {
        return OutputLine::Separator;
    }
    match line.strip_prefix('#').map(|rest| rest.trim_start_matches('#')) {
        Some(text) if text.starts_with(' ') => OutputLine::Heading(text.trim()),
        _ => OutputLine::Other,
    }
}

/// Parses what follows the word “Subscriber”.
fn parse_subscriber_line(rest: &str) -> Option<OutputLine<'_>> {
    let (number, rest) = rest.split_once(' ')?;
    if rest.starts_with("is listening to events") {
        return Some(OutputLine::Setup(None));
    }
    let number = number.parse().ok()?;
    if let Some(reason) = rest.strip_prefix("exited with error:") {
        return Some(OutputLine::SubscriberExited(number, reason.trim()));
    }
    let (client, events) = rest.strip_prefix("(listening to ")?.split_once(") received ")?;
    let events = events.strip_suffix(" events")?.trim().parse().ok()?;
    Some(OutputLine::EventsReceived(number, client.trim(), events))
}

/// Parses the rest of the start line: `Duration: 10m0s, Entities: 50 (Chaos Monkey Disabled)`.
fn parse_start_line(rest: &str) -> OutputLine<'_> {
    let field = |name: &str, end: char| {
        let from = rest.split_once(name)?.1;
        from.split_once(end).map(|(value, _)| value.trim())
    };
    let chaos = |word: &str| rest.contains(&format!("Chaos Monkey {word}"));
    OutputLine::Started {
        planned_us: field("Duration:", ',').and_then(parse_go_duration_us),
        clients: field("Entities:", '(').and_then(|n| n.parse().ok()),
        chaos: if chaos("Disabled") { Some(false) } else { chaos("Enabled").then_some(true) },
    }
}

/// A command line that runs the tool, from its name on: the part before may contain secrets.
fn find_command_line(line: &str) -> Option<&str> {
    let mut rest = line;
    while let Some(at) = rest.find("fwit-t") {
        let before = rest.get(..at)?;
        let here = rest.get(at..)?;
        let after = here.get("fwit-t".len()..)?;
        let flag = |text: &str| {
            let letters = text.trim_start_matches('-');
            text.starts_with('-') && letters.starts_with(|c: char| c.is_ascii_lowercase())
        };
        let called = before.ends_with('/');
        let alone = before.is_empty() || before.ends_with([' ', '/']);
        let flags = after.starts_with(' ') && flag(after.trim_start());
        if alone && (flags || (called && after.trim().is_empty())) {
            return Some(here.trim_end_matches(['`', ' ']));
        }
        rest = after;
    }
    None
}

/// The value of a flag of a command line: `--name value`, `-name=value`.
pub fn flag_value<'a>(command: &'a str, name: &str) -> Option<&'a str> {
    let mut args = command.split_whitespace();
    while let Some(word) = args.next() {
        let Some(bare) = word.strip_prefix('-').map(|w| w.strip_prefix('-').unwrap_or(w)) else {
            continue;
        };
        match bare.split_once('=') {
            Some((key, value)) if key == name => return Some(value),
            None if bare == name => return args.next(),
            _ => {}
        }
    }
    None
}

fn is_shell_prompt(line: &str) -> bool {
    let shell = ["➜", "❯", "$ ", "% "].iter().any(|p| line.starts_with(p));
    shell || line.ends_with(['$', '%', '✗']) && line.len() < 200
}

fn parse_log_time_epoch_us(line: &str) -> Option<i64> {
    let json = line.starts_with(['{', '"']);
    let at = line.find("\"time\":\"").filter(|at| json && *at < 3)?;
    parse_rfc3339_to_epoch_us(line.get(at + 8..)?.split_once('"')?.0)
}

/// The client that a log line belongs to, and the host that it connects to.
pub fn parse_client_and_host(line: &str) -> Option<(&str, &str)> {
    let quoted = |start: &str, skip: usize| {
        let at = line.find(start)? + skip;
        line.get(at..)?.split_once('"').map(|(value, _)| value)
    };
    let url = quoted("\"url\":\"ws", 7)?;
    Some((quoted("\"entity-", 1)?, url_host(url)))
}

/// `[2026-01-31T12:00:00+01:00] Entity 'entity-6': what went wrong`.
fn parse_failure_line(line: &str) -> Option<OutputLine<'_>> {
    let (at, rest) = line.strip_prefix('[')?.split_once("] Entity '")?;
    let (client, text) = rest.split_once("':")?;
    Some(OutputLine::Failed(parse_rfc3339_to_epoch_us(at), client, text.trim()))
}

/// The operation that an error message refers to.
pub fn operation_from_error(text: &str) -> Option<Operation> {
    let (_, name) = ERROR_OPERATION_HINTS.iter().find(|(hint, _)| text.contains(hint))?;
    OPERATIONS.into_iter().find(|operation| operation.name == *name)
}

/// Whether this is the error that requests get when the end of the run interrupts them.
pub fn is_cancellation_error(text: &str) -> bool {
    text.contains("context deadline exceeded") || text.contains("context canceled")
}

/// The outcome of a request, from the client's error text.
pub fn outcome_from_error(text: &str) -> RequestOutcome {
    let lower = text.to_ascii_lowercase();
    let status = |word: &str| {
        let rest = lower.split_once(word)?.1;
        rest.get(..3)?.parse::<u16>().ok().filter(|n| (400..600).contains(n))
    };
    if let Some(status) = status("status ").or_else(|| status("status: ")) {
        return classify_failure(status, "");
    }
    let any = |needles: &[&str]| needles.iter().any(|w| lower.contains(w));
    if any(&["rate limit"]) {
        RequestOutcome::RateLimited
    } else if any(&["api key", "tombstone", "limit exceeded", "(404)", "conflict"]) {
        // The tool counts a conflict between clients as a failure.
        RequestOutcome::Rejected
    } else if any(&["redirects, last", "missing location"]) {
        RequestOutcome::NotLeader
    } else {
        classify_failure(0, text)
    }
}

/// Removes credentials and queries from the URLs in a text, because they may contain keys and
/// tokens.
pub fn redact_urls(text: &str) -> String {
    let mut out = String::new();
    let mut rest = text;
    while let Some(at) = rest.find("://") {
        let (before, here) = rest.split_at(at + 3);
        let end = here.find(|c: char| c.is_whitespace() || "\"'<>)".contains(c));
        let (url, after) = here.split_at(end.unwrap_or(here.len()));
        let path = url.find(['/', '?', '#']).unwrap_or(url.len());
        let host = url.get(..path).map_or("", |host| host.rsplit('@').next().unwrap_or(host));
        let path = url.get(path..).unwrap_or_default();
        let query = path.find(['?', '#']).unwrap_or(path.len());
        out.push_str(before);
        out.push_str(host);
        out.push_str(path.get(..query).unwrap_or_default());
        // Keeps the colon of `…/get?key=a: what went wrong`, where the address has no quotes.
        out.push_str(if query < path.len() && url.ends_with(':') { ":" } else { "" });
        rest = after;
    }
    out.push_str(rest);
    out
}

/// A cell: the number of calls, and their mean in µs if it has one. `None`: the cell is
/// incomplete.
pub fn parse_count_and_mean_us(text: &str) -> Option<(u64, Option<f64>)> {
    let number = |n: &str| n.trim().parse().ok().filter(|n| *n <= MAX_CELL_COUNT);
    let Some((count, mean)) = text.split_once('(') else {
        return Some((number(text)?, None));
    };
    let mean = mean.trim().strip_suffix(')')?.trim();
    match number(count)? {
        0 => Some((0, None)),
        _ if mean == "n/a" => None,
        count => parse_go_duration_us(mean)
            .filter(|us| *us <= MAX_LATENCY_US)
            .map(|us| (count, Some(us))),
    }
}

/// What a column contains: an operation, or failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TableColumn {
    Op(usize),
    Failures,
    Unknown,
}

/// The columns after the name, if a line is the table's header.
pub fn parse_table_header(cells: &[&str]) -> Option<Vec<TableColumn>> {
    let (first, rest) = cells.split_first()?;
    let column = |cell: &&str| {
        let name = cell.to_ascii_lowercase();
        let name = name.split('(').next().unwrap_or_default().trim();
        match OPERATIONS.iter().position(|operation| operation.title == name) {
            Some(op) => TableColumn::Op(op),
            None if name == "failures" => TableColumn::Failures,
            None => TableColumn::Unknown,
        }
    };
    let columns: Vec<TableColumn> = rest.iter().map(column).collect();
    let whole = columns.last() == Some(&TableColumn::Failures) && columns.len() > 1;
    (first.eq_ignore_ascii_case("entity") && whole).then_some(columns)
}

/// The columns of a table without a header, inferred from the number of cells.
pub fn default_columns(cell_count: usize) -> Option<Vec<TableColumn>> {
    // The first cell has the client's name, and the last one its failures.
    let ops = cell_count.checked_sub(2)?;
    if ops != OPERATIONS.len() && ops != OPERATIONS_WITHOUT_BLOBS {
        return None;
    }
    Some((0..ops).map(TableColumn::Op).chain([TableColumn::Failures]).collect())
}

/// Removes terminal colour codes from a line.
pub fn strip_ansi_codes(line: &str) -> Cow<'_, str> {
    if !line.contains(['\u{1b}', '\r']) {
        return Cow::Borrowed(line);
    }
    let mut out = String::with_capacity(line.len());
    let mut chars = line.chars();
    while let Some(c) = chars.next() {
        match c {
            '\u{1b}' => match chars.next() {
                Some('[') => drop(chars.find(|c| ('@'..='~').contains(c))),
                Some(']') => drop(chars.find(|c| matches!(c, '\u{7}' | '\u{1b}'))),
                _ => {}
            },
            '\r' => {}
            c => out.push(c),
        }
    }
    Cow::Owned(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_command_lines_from_prose() {
        let command_line = "TOKEN=abc ./fwit-t --config-file prod.yaml -duration=10m";
        assert_eq!(
            classify_line(command_line),
            OutputLine::Command("fwit-t --config-file prod.yaml -duration=10m")
        );
        assert_eq!(
            flag_value("fwit-t --config-file prod.yaml -duration=10m", "duration"),
            Some("10m")
        );
        assert_eq!(flag_value("fwit-t --entities 50", "entities"), Some("50"));
        assert_eq!(classify_line("$ ./build/fwit-t"), OutputLine::Command("fwit-t"));
        for prose in
            ["The tool `fwit-t` - a hammer", "fwit-t is simple", "about fwit-t", "fwit-t -"]
        {
            assert!(!matches!(classify_line(prose), OutputLine::Command(_)), "{prose}");
        }
    }

    #[test]
    fn rejects_incomplete_cells() {
        assert_eq!(parse_count_and_mean_us("294   (270.966655ms)"), Some((294, Some(270_966.655))));
        assert_eq!(parse_count_and_mean_us("0 (n/a)"), Some((0, None)));
        assert_eq!(parse_count_and_mean_us("12"), Some((12, None)));
        let wrong = ["", "x", "-1 (1ms)", "5 (n/a)", "294 (270.96", "3 (1e9h)", "99999999999 (1s)"];
        for text in wrong {
            assert_eq!(parse_count_and_mean_us(text), None, "{text}");
        }
    }

    #[test]
    fn redacts_credentials_and_queries_in_urls() {
        let text = "Get \"https://me:pw@host:443/v1/get?key=k-1\": EOF";
        assert_eq!(redact_urls(text), "Get \"https://host:443/v1/get\": EOF");
        assert_eq!(redact_urls("for GET http://a/b?token=x: no"), "for GET http://a/b: no");
        assert_eq!(redact_urls("http://me:pw@"), "http://");
    }

    #[test]
    fn classifies_outcomes_by_error_message() {
        for (text, expected) in [
            ("server error (status 401): TOMBSTONE - the key is gone", RequestOutcome::Rejected),
            (
                "server returned status 503 for POST http://a/b: no leader",
                RequestOutcome::Unavailable,
            ),
            ("rate limited (limit: 10, burst: 20)", RequestOutcome::RateLimited),
            (
                "http request failed: dial tcp 127.0.0.1:9: connection refused",
                RequestOutcome::Network,
            ),
            ("Post \"http://a\": context deadline exceeded", RequestOutcome::Timeout),
            ("unknown api key", RequestOutcome::Rejected),
            ("stopped after 10 redirects, last URL: http://a", RequestOutcome::NotLeader),
        ] {
            assert_eq!(outcome_from_error(text), expected, "{text}");
        }
    }
}
