//! Classifies the lines of fwit-t's output.

use super::command_line::find_command_line;
use super::log_line::parse_log_time_epoch_us;
use crate::units::{parse_go_duration_us, parse_rfc3339_to_epoch_us};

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
    EventsReceived {
        id: u32,
        client: &'a str,
        events: u64,
    },
    /// A subscriber ended: its number and the reason.
    SubscriberExited {
        id: u32,
        reason: &'a str,
    },
    /// A failure: its time, its client and its text.
    Failed {
        at_us: Option<i64>,
        client: &'a str,
        text: &'a str,
    },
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
        return Some(OutputLine::SubscriberExited { id: number, reason: reason.trim() });
    }
    let (client, events) = rest.strip_prefix("(listening to ")?.split_once(") received ")?;
    let events = events.strip_suffix(" events")?.trim().parse().ok()?;
    Some(OutputLine::EventsReceived { id: number, client: client.trim(), events })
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

fn is_shell_prompt(line: &str) -> bool {
    let shell = ["➜", "❯", "$ ", "% "].iter().any(|p| line.starts_with(p));
    let is_bare_prompt = line.ends_with(['$', '%', '✗']) && line.len() < MAX_PROMPT_BYTES;
    shell || is_bare_prompt
}

/// `[2026-01-31T12:00:00+01:00] Entity 'entity-6': what went wrong`.
fn parse_failure_line(line: &str) -> Option<OutputLine<'_>> {
    let (at, rest) = line.strip_prefix('[')?.split_once("] Entity '")?;
    let (client, text) = rest.split_once("':")?;
    Some(OutputLine::Failed { at_us: parse_rfc3339_to_epoch_us(at), client, text: text.trim() })
}

#[cfg(test)]
mod tests {
    use super::super::command_line::flag_value;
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
