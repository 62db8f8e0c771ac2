//! Imports the terminal output of fwit-t, insi's stress tester. Format: its source,
//! <https://github.com/InsulaLabs/insi>, `cmd/fwit-t/main.go`. Fixtures: `./fwit-t --config-file
//! FILE --entities 50 --duration 10m`; the tool has no version number.
//!
//! A text may contain several runs, mixed with prompts, log lines, Markdown and colour codes. Any
//! part of a run may be missing.
//!
//! - Imported: the command line, the start line, the client table with its totals, the subscribers,
//!   the failures, and the timestamps of log lines.
//! - Ignored: the subscribers' total, which is the sum of their counts.
//! - Timestamps: the start comes from log lines (wall clock with time zone); failures have whole
//!   seconds.
//! - Not in the file: values over time, and the latency distribution. The text has only means.

mod run;
mod table;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::import_source::file_stem;

use self::run::FwitTRun;
use self::table::{
    TableColumn, default_columns, is_row_without_table, parse_cells, parse_table_header,
};
use super::{Importer, MAX_RUNS_TO_PARSE, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::units::{parse_go_duration_us, parse_rfc3339_to_epoch_us};
use crate::url::url_host;

pub const LOG_IMPORTER: Importer = Importer {
    tool: "fwit-t",
    format: "text",
    layout: RecordLayout::Whole,
    recognizes: is_fwit_t_output,
    read: parse_fwit_t_output,
};

const FORMAT_NAME: &str = "fwit-t text";

fn is_fwit_t_output(head: &[u8]) -> bool {
    let head = String::from_utf8_lossy(head);
    let has = |needle: &str| head.contains(needle);
    let table = has("Entity") && has("| Sets") && has("| Failures");
    let started = has("Stress test started! Duration: ") && has("Chaos Monkey");
    let sections = (has("Subscriber Summary ---") && has("(listening to "))
        || (has("Detailed Error Log ---") && has("] Entity '"));
    table || started || sections || has("\"service\":\"fwit-t\"")
}

fn parse_fwit_t_output(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut parser = OutputParser::default();
    let name = file_stem(input.name()).to_string();
    let mut line_number = 0;
    while let Some(line) = input.next_line()? {
        line_number += 1;
        let line = anstream::adapter::strip_str(&line).to_string().replace('\r', "");
        parser.parse_line(&line, line_number, input.is_line_terminated());
        if parser.finished_run_count() >= MAX_RUNS_TO_PARSE {
            break;
        }
    }
    let mut runs = parser.into_drafts();
    let several = runs.len() > 1;
    for (i, run) in runs.iter_mut().enumerate() {
        if several && run.name.is_empty() {
            run.name = format!("fwit-t: {name}, run {}", i + 1).into();
        }
    }
    if runs.is_empty() {
        return Err(ImportError::no_requests(FORMAT_NAME, "there is no table of clients in it"));
    }
    Ok(runs)
}

/// The section of a run's output that the parser has reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum OutputSection {
    #[default]
    Nothing,
    Command,
    Setup,
    Started,
    Summary,
    Subscribers,
    Errors,
}

/// Follows the sections of fwit-t's output, to find out which run each line belongs to.
#[derive(Debug, Default)]
struct OutputParser {
    finished_runs: Vec<RunDraft>,
    run: FwitTRun,
    stage: OutputSection,
    /// The columns in the header of the current run's table.
    columns: Option<Vec<TableColumn>>,
    in_table: bool,
    heading: Option<String>,
    /// Whether other text follows the run.
    closed: bool,
}

impl OutputParser {
    fn finished_run_count(&self) -> usize {
        self.finished_runs.len()
    }

    /// Ends the current run, and returns all runs.
    fn into_drafts(mut self) -> Vec<RunDraft> {
        self.start_new_run(OutputSection::Nothing);
        self.finished_runs
    }

    /// Ends the run, and begins a new one at this stage.
    fn start_new_run(&mut self, section: OutputSection) {
        if self.stage > OutputSection::Nothing {
            let run = std::mem::take(&mut self.run);
            if self.stage >= OutputSection::Started {
                self.finished_runs.push(run.into_draft());
            }
            self.columns = None;
            self.in_table = false;
        }
        self.stage = section;
        self.run.draft.name = self.heading.take().unwrap_or_default().into();
        self.closed = false;
    }

    /// Advances to a section of the output. Starts a new run if the current one has already reached
    /// that section.
    fn enter_section_or_start_run(&mut self, section: OutputSection) {
        let again = section == OutputSection::Setup && self.stage == OutputSection::Setup;
        if self.stage == OutputSection::Nothing || (self.stage >= section && !again) {
            self.start_new_run(section);
        }
        self.stage = section;
        self.in_table = section == OutputSection::Summary;
    }

    fn parse_line(&mut self, line: &str, line_number: u64, is_terminated: bool) {
        let text = line.trim_matches(|c: char| c.is_whitespace() || c == '>');
        match classify_line(text) {
            OutputLine::Command(command) => {
                self.start_new_run(OutputSection::Command);
                self.run.timing.forget_log_before_start();
                self.run.apply_command_line(command);
            }
            OutputLine::Setup(cluster) => {
                self.enter_section_or_start_run(OutputSection::Setup);
                self.run.set_environment_entry("Cluster", cluster);
            }
            OutputLine::Started { planned_us, clients, chaos } => {
                self.enter_section_or_start_run(OutputSection::Started);
                self.run.timing.planned_us = planned_us.or(self.run.timing.planned_us);
                self.run.draft.clients_planned = clients.or(self.run.draft.clients_planned);
                let chaos = chaos.map(|on| if on { "deletes entities" } else { "off" });
                self.run.set_environment_entry("Chaos", chaos);
            }
            OutputLine::Stopped => self.run.timing.was_stopped = true,
            OutputLine::SummaryTitle => self.enter_section_or_start_run(OutputSection::Summary),
            OutputLine::SubscribersTitle => {
                self.enter_section_or_start_run(OutputSection::Subscribers);
            }
            OutputLine::ErrorsTitle => self.enter_section_or_start_run(OutputSection::Errors),
            OutputLine::EventsReceived { id, client, events } => {
                if self.stage < OutputSection::Subscribers {
                    self.enter_section_or_start_run(OutputSection::Subscribers);
                }
                self.run.subscribers.record_events(id, client, events);
            }
            OutputLine::SubscriberExited { id, reason } => {
                self.run.subscribers.record_exit(id, reason);
            }
            OutputLine::Failed { at_us, client, text } => {
                if self.stage < OutputSection::Errors {
                    self.enter_section_or_start_run(OutputSection::Errors);
                }
                self.run.failures.add_listed(&mut self.run.draft, at_us, client, text);
            }
            OutputLine::Log(at_us) => self.handle_log_line(at_us, text),
            OutputLine::Heading(heading) => {
                self.closed = true;
                self.heading = Some(heading.to_string()).filter(|h| !h.is_empty());
            }
            OutputLine::Separator => self.closed |= self.stage >= OutputSection::Summary,
            OutputLine::Other if text.contains('|') => {
                // Spaces after the last number show that the number is complete.
                self.parse_table_row(text, line_number, is_terminated || line.ends_with(' '));
            }
            OutputLine::Other => {}
        }
    }

    fn handle_log_line(&mut self, at_us: i64, line: &str) {
        if self.stage >= OutputSection::Summary {
            if !self.closed {
                return;
            }
            // After other text, this line belongs to the next run.
            let heading = self.heading.take();
            self.start_new_run(OutputSection::Nothing);
            self.heading = heading;
        }
        self.run.timing.record_log_line(at_us, self.stage == OutputSection::Started);
        if let Some((client, host)) = parse_client_and_host(line) {
            self.run.subscribers.record_host(client, host);
        }
    }

    /// Reads a line with vertical bars: a header, a client, totals, or something else.
    fn parse_table_row(&mut self, text: &str, line_number: u64, is_complete: bool) {
        let cells: Vec<&str> = text.trim_matches('|').split('|').map(str::trim).collect();
        if let Some(columns) = parse_table_header(&cells) {
            if !self.in_table || self.columns.is_some() {
                self.enter_section_or_start_run(OutputSection::Summary);
            }
            self.columns = Some(columns);
            return;
        }
        let Some((name, cells)) = cells.split_first() else { return };
        if !self.in_table {
            if !is_complete || !is_row_without_table(name, cells) {
                return;
            }
            self.enter_section_or_start_run(OutputSection::Summary);
        }

        if cells.iter().all(|c| c.chars().all(|c| matches!(c, '-' | ':' | '='))) {
            return;
        }
        let columns = self.columns.clone().or_else(|| default_columns(cells.len() + 1));
        let sums = columns.and_then(|columns| parse_cells(&columns, cells));
        match sums.filter(|_| is_complete) {
            Some(sums) if *name == "TOTALS" => {
                self.run.table.set_totals(sums);
                self.in_table = false;
            }
            Some(sums) => self.run.add_client_row(name, &sums, line_number),
            None => self.run.table.record_malformed_row(line_number),
        }
    }
}

/// A longer line is no prompt of a shell.
const MAX_PROMPT_BYTES: usize = 200;

/// The kind of a line, with its values.
#[derive(Debug, PartialEq)]
enum OutputLine<'a> {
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
fn classify_line(line: &str) -> OutputLine<'_> {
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

/// Log lines are searched as text, so that a damaged line still yields its values.
fn parse_log_time_epoch_us(line: &str) -> Option<i64> {
    const TIME_KEY: &str = "\"time\":\"";
    let json = line.starts_with(['{', '"']);
    let at = line.find(TIME_KEY).filter(|at| json && *at < 3)?;
    parse_rfc3339_to_epoch_us(line.get(at + TIME_KEY.len()..)?.split_once('"')?.0)
}

/// The client that a log line belongs to, and the host that it connects to.
fn parse_client_and_host(line: &str) -> Option<(&str, &str)> {
    // The JSON string that follows `before`, and begins with `start`.
    let quoted = |before: &str, start: &str| {
        let at = line.find(&format!("{before}\"{start}"))? + before.len() + 1;
        line.get(at..)?.split_once('"').map(|(value, _)| value)
    };
    let url = quoted("\"url\":", "ws")?;
    Some((quoted("", "entity-")?, url_host(url)))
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
fn flag_value<'a>(command: &'a str, name: &str) -> Option<&'a str> {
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

/// An operation of fwit-t.
#[derive(Clone, Copy, Debug)]
struct Operation {
    /// The title of its column, in lower case.
    title: &'static str,
    name: &'static str,
    kind: OperationKind,
}

/// In the order of the table's columns.
const OPERATIONS: [Operation; 9] = [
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
