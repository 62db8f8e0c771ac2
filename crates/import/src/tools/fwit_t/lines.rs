//! Classifies the lines of fwit-t's output.

use crate::units::{parse_go_duration_us, parse_rfc3339_to_epoch_us};
use crate::url::url_host;

/// A longer line is no prompt of a shell.
const MAX_PROMPT_BYTES: usize = 200;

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
    let is_bare_prompt = line.ends_with(['$', '%', '✗']) && line.len() < MAX_PROMPT_BYTES;
    shell || is_bare_prompt
}

fn parse_log_time_epoch_us(line: &str) -> Option<i64> {
    const TIME_KEY: &str = "\"time\":\"";
    let json = line.starts_with(['{', '"']);
    let at = line.find(TIME_KEY).filter(|at| json && *at < 3)?;
    parse_rfc3339_to_epoch_us(line.get(at + TIME_KEY.len()..)?.split_once('"')?.0)
}

/// The client that a log line belongs to, and the host that it connects to.
pub fn parse_client_and_host(line: &str) -> Option<(&str, &str)> {
    // The JSON string that follows `before`, and begins with `start`.
    let quoted = |before: &str, start: &str| {
        let at = line.find(&format!("{before}\"{start}"))? + before.len() + 1;
        line.get(at..)?.split_once('"').map(|(value, _)| value)
    };
    let url = quoted("\"url\":", "ws")?;
    Some((quoted("", "entity-")?, url_host(url)))
}

/// `[2026-01-31T12:00:00+01:00] Entity 'entity-6': what went wrong`.
fn parse_failure_line(line: &str) -> Option<OutputLine<'_>> {
    let (at, rest) = line.strip_prefix('[')?.split_once("] Entity '")?;
    let (client, text) = rest.split_once("':")?;
    Some(OutputLine::Failed(parse_rfc3339_to_epoch_us(at), client, text.trim()))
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
}
