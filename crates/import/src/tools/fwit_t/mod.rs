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

mod lines;
mod run;

use fwit_run_file::import_source::file_stem;

use self::lines::{
    OutputLine, TableColumn, classify_line, default_columns, parse_count_and_mean_us,
    parse_table_header, redact_urls, strip_ansi_codes,
};
use self::run::{FwitTRun, MAX_SUBSCRIBERS, MAX_SUM, OutputSection, RowTotals, extend_time_range};
use super::{Importer, MAX_RUNS_TO_PARSE, RecordLayout};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;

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
        let line = strip_ansi_codes(&line).into_owned();
        parser.parse_line(&line, line_number, input.is_line_terminated());
        if parser.finished_runs.len() >= MAX_RUNS_TO_PARSE {
            break;
        }
    }
    parser.start_new_run(OutputSection::Nothing);
    let mut runs = parser.finished_runs;
    let several = runs.len() > 1;
    for (i, run) in runs.iter_mut().enumerate() {
        if several && run.name.is_empty() {
            run.name = format!("fwit-t: {name}, run {}", i + 1);
        }
    }
    if runs.is_empty() {
        return Err(ImportError::no_requests(FORMAT_NAME, "there is no table of clients in it"));
    }
    Ok(runs)
}

#[derive(Debug, Default)]
struct OutputParser {
    finished_runs: Vec<RunDraft>,
    run: FwitTRun,
    heading: Option<String>,
    /// Whether other text follows the run.
    closed: bool,
}

impl OutputParser {
    /// Ends the run, and begins a new one at this stage.
    fn start_new_run(&mut self, section: OutputSection) {
        if self.run.stage > OutputSection::Nothing {
            let mut run = std::mem::take(&mut self.run);
            if run.stage >= OutputSection::Started {
                run.fill_draft();
                self.finished_runs.push(run.draft);
            }
        }
        self.run.stage = section;
        self.run.draft.name = self.heading.take().unwrap_or_default();
        self.closed = false;
    }

    /// Advances to a section of the output. Starts a new run if the current one has already reached
    /// that section.
    fn enter_section_or_start_run(&mut self, section: OutputSection) {
        let again = section == OutputSection::Setup && self.run.stage == OutputSection::Setup;
        if self.run.stage == OutputSection::Nothing || (self.run.stage >= section && !again) {
            self.start_new_run(section);
        }
        self.run.stage = section;
        self.run.in_table = section == OutputSection::Summary;
    }

    fn parse_line(&mut self, line: &str, line_number: u64, is_terminated: bool) {
        let text = line.trim_matches(|c: char| c.is_whitespace() || c == '>');
        match classify_line(text) {
            OutputLine::Command(command) => {
                self.start_new_run(OutputSection::Command);
                self.run.log_range_before_start = None;
                self.run.apply_command_line(command);
            }
            OutputLine::Setup(cluster) => {
                self.enter_section_or_start_run(OutputSection::Setup);
                self.run.set_environment_entry("Cluster", cluster);
            }
            OutputLine::Started { planned_us, clients, chaos } => {
                self.enter_section_or_start_run(OutputSection::Started);
                self.run.planned_us = planned_us.or(self.run.planned_us);
                self.run.draft.clients_planned = clients.or(self.run.draft.clients_planned);
                let chaos = chaos.map(|on| if on { "deletes entities" } else { "off" });
                self.run.set_environment_entry("Chaos", chaos);
            }
            OutputLine::Stopped => self.run.stopped = true,
            OutputLine::SummaryTitle => self.enter_section_or_start_run(OutputSection::Summary),
            OutputLine::SubscribersTitle => {
                self.enter_section_or_start_run(OutputSection::Subscribers);
            }
            OutputLine::ErrorsTitle => self.enter_section_or_start_run(OutputSection::Errors),
            OutputLine::EventsReceived(id, client, events) => {
                if self.run.stage < OutputSection::Subscribers {
                    self.enter_section_or_start_run(OutputSection::Subscribers);
                }
                if let Some(subscriber) = self.run.subscriber_entry(id) {
                    subscriber.client = client.to_string();
                    subscriber.received_events = Some(events.min(MAX_SUM));
                }
            }
            OutputLine::SubscriberExited(id, reason) => {
                // Disconnecting at the end of the run is normal.
                let normal = reason.contains("close 1000") || lines::is_cancellation_error(reason);
                if let Some(subscriber) = self.run.subscriber_entry(id).filter(|_| !normal) {
                    subscriber.error = Some(redact_urls(reason));
                }
            }
            OutputLine::Failed(at_us, client, text) => {
                if self.run.stage < OutputSection::Errors {
                    self.enter_section_or_start_run(OutputSection::Errors);
                }
                self.run.add_listed_failure(at_us, client, text);
            }
            OutputLine::Log(at_us) => self.handle_log_line(at_us, text),
            OutputLine::Heading(heading) => {
                self.closed = true;
                self.heading = Some(heading.to_string()).filter(|h| !h.is_empty());
            }
            OutputLine::Separator => self.closed |= self.run.stage >= OutputSection::Summary,
            OutputLine::Other if text.contains('|') => {
                // Spaces after the last number show that the number is complete.
                self.parse_table_row(text, line_number, is_terminated || line.ends_with(' '));
            }
            OutputLine::Other => {}
        }
    }

    fn handle_log_line(&mut self, at_us: i64, line: &str) {
        if self.run.stage >= OutputSection::Summary {
            if !self.closed {
                return;
            }
            // After other text, this line belongs to the next run.
            let heading = self.heading.take();
            self.start_new_run(OutputSection::Nothing);
            self.heading = heading;
        }
        let range = if self.run.stage == OutputSection::Started {
            &mut self.run.log_range_after_start
        } else {
            &mut self.run.log_range_before_start
        };
        extend_time_range(range, at_us);
        if let Some((client, host)) = lines::parse_client_and_host(line)
            && self.run.hosts.len() < MAX_SUBSCRIBERS
        {
            self.run.hosts.insert(client.to_string(), crate::error::truncate_to_line(host));
        }
    }

    /// Reads a line with vertical bars: a header, a client, totals, or something else.
    fn parse_table_row(&mut self, text: &str, line_number: u64, is_complete: bool) {
        let cells: Vec<&str> = text.trim_matches('|').split('|').map(str::trim).collect();
        if let Some(columns) = parse_table_header(&cells) {
            if !self.run.in_table || self.run.columns.is_some() {
                self.enter_section_or_start_run(OutputSection::Summary);
            }
            self.run.columns = Some(columns);
            return;
        }
        let Some((name, cells)) = cells.split_first() else { return };
        if !self.run.in_table {
            if !is_complete || !is_row_without_table(name, cells) {
                return;
            }
            self.enter_section_or_start_run(OutputSection::Summary);
        }
        let run = &mut self.run;
        if cells.iter().all(|c| c.chars().all(|c| matches!(c, '-' | ':' | '='))) {
            return;
        }
        let columns = run.columns.clone().or_else(|| default_columns(cells.len() + 1));
        let sums = columns.and_then(|columns| parse_cells(&columns, cells));
        match sums.filter(|_| is_complete) {
            Some(sums) if *name == "TOTALS" => {
                run.totals = Some(sums);
                run.in_table = false;
            }
            Some(sums) => run.add_client_row(name, &sums, line_number),
            None => run.record_malformed_row(line_number),
        }
    }
}

/// `cells` are those after the name. `None` unless each column has a valid one.
fn parse_cells(columns: &[TableColumn], cells: &[&str]) -> Option<RowTotals> {
    if columns.len() != cells.len() {
        return None;
    }
    let mut sums = RowTotals::default();
    for (column, text) in columns.iter().zip(cells) {
        match column {
            TableColumn::Op(op) => sums.ops.get_mut(*op)?.add_calls(parse_count_and_mean_us(text)?),
            TableColumn::Failures => sums.failures = parse_count_and_mean_us(text)?.0,
            TableColumn::Unknown => {}
        }
    }
    Some(sums)
}

/// If the table's title and header are missing, only a row whose every cell is valid shows that it
/// has begun.
fn is_row_without_table(name: &str, cells: &[&str]) -> bool {
    let Some(columns) = default_columns(cells.len() + 1) else { return false };
    let has_means = cells.iter().any(|cell| cell.ends_with(')'));
    !name.is_empty() && has_means && parse_cells(&columns, cells).is_some()
}
