//! Follows the sections of fwit-t's output, to find out which run each line belongs to.

use super::cells::{
    TableColumn, default_columns, is_row_without_table, parse_cells, parse_table_header,
};
use super::lines::{OutputLine, classify_line};
use super::log_line::parse_client_and_host;
use super::run::FwitTRun;
use crate::draft::RunDraft;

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

#[derive(Debug, Default)]
pub(super) struct OutputParser {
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
    pub(super) fn finished_run_count(&self) -> usize {
        self.finished_runs.len()
    }

    /// Ends the current run, and returns all runs.
    pub(super) fn into_drafts(mut self) -> Vec<RunDraft> {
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
        self.run.draft.name = self.heading.take().unwrap_or_default();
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

    pub(super) fn parse_line(&mut self, line: &str, line_number: u64, is_terminated: bool) {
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
