//! Reads JMeter's results (JTL) as CSV, with or without a header, and has what CSV and XML share.
//! Spec: <https://jmeter.apache.org/usermanual/listeners.html>. Made with: `jmeter -n -t plan.jmx
//! -l FILE`, version 2.13 (Debian).
//!
//! Reads: timeStamp, elapsed, label, responseCode, responseMessage, threadName, success,
//! failureMessage, allThreads, URL. Ignores: Latency, Connect, IdleTime, bytes, because a run of
//! fwit has no place for parts of a request.
//! Clock: timeStamp is taken as the start of a sample, wall clock, ms, as in the jmeter.properties
//! that JMeter ships (`sampleresult.timestamp.start=true`). If samples of a thread then overlap, a
//! warning says that timeStamp may be the end. Latency is elapsed, from just before sending
//! (connecting included) to the last byte.
//! Counts: the samples of a transaction controller are requests, its own row is not. A transaction
//! whose samples are not in the file counts as one request.
//! Loses: the method, unless the label begins with it; redirects that JMeter followed.

use std::collections::HashMap;
use std::io::BufRead;

use fwit_quantities::sample::Outcome;
use fwit_run::source::{Carries, Correction};

use super::clock::{self, Clock, Cycle, Order};
use super::jmeter_parts::Part;
use super::jmeter_rows::RowsOf;
use super::jmeter_transactions::samples;
use super::{Importer, Layout, RUNS_MAX, kind_by_name};
use crate::draft::{About, CLIENTS_MAX, Draft, Sample, failure_of};
use crate::error::ImportError;
use crate::input::Input;
use crate::reading::Reading;
use crate::rows::{Rows, Skipped, short};
use crate::table::same_name;
use crate::units::MILLISECONDS;

pub const CSV: Importer = Importer {
    tool: "JMeter",
    form: "CSV",
    layout: Layout::Table,
    recognizes: |head| header(head).is_some(),
    read: read_csv,
};
/// The default columns of JMeter up to 2.13, which writes no header.
const OLD: [&str; 12] = [
    "timeStamp",
    "elapsed",
    "label",
    "responseCode",
    "responseMessage",
    "threadName",
    "dataType",
    "success",
    "bytes",
    "grpThreads",
    "allThreads",
    "Latency",
];
/// The default columns of JMeter since 5.0.
const NEW: [&str; 17] = [
    "timeStamp",
    "elapsed",
    "label",
    "responseCode",
    "responseMessage",
    "threadName",
    "dataType",
    "success",
    "failureMessage",
    "bytes",
    "sentBytes",
    "grpThreads",
    "allThreads",
    "URL",
    "Latency",
    "IdleTime",
    "Connect",
];

/// The columns that a header names, also if it writes `response_code` or `Response Code`. `None` if
/// the row is not a header.
pub(super) fn columns<R: BufRead>(rows: &Rows<R>) -> Option<Vec<String>> {
    let all = rows.names();
    if !all.iter().any(|name| same_name(name, "elapsed")) {
        return None;
    }
    let all: Vec<String> = all.iter().map(|name| column(name)).collect();
    let has = |names: &[&str]| names.iter().all(|name| all.iter().any(|known| known == name));
    let is_header = has(&["elapsed", "timeStamp"])
        || has(&["elapsed", "label", "success"])
        || has(&["elapsed", "label", "responseCode"]);
    is_header.then_some(all)
}

/// A column's name as JMeter writes it.
fn column(name: &str) -> String {
    let known = [&OLD[..], &NEW[..]].concat().into_iter().find(|known| same_name(known, name));
    known.unwrap_or(name).to_string()
}

/// Whether a file that begins like this has a header; `None` if it is not a JTL file.
fn header(head: &[u8]) -> Option<bool> {
    let mut rows = Rows::new(head, b',');
    if !rows.advance().ok()? {
        return None;
    }
    if columns(&rows).is_some() {
        return Some(true);
    }
    let number =
        |at: usize| !rows.text(Some(at)).is_empty() && rows.text(Some(at)).parse::<u64>().is_ok();
    let began = rows.text(Some(0));
    let is_time = if number(0) {
        began.len() == 13
    } else {
        began.contains([':', 'E']) && clock::read(&began, None).is_some()
    };
    let success = rows.text(Some(7));
    let plain = is_time && number(1) && (success == "true" || success == "false");
    plain.then_some(false)
}

/// One row or element.
#[derive(Clone, Debug, Default)]
pub(super) struct Row {
    pub(super) started: String,
    pub(super) elapsed: String,
    pub(super) label: String,
    pub(super) code: String,
    pub(super) message: String,
    pub(super) thread: String,
    /// `text`, `bin`, or empty for a transaction.
    pub(super) data: String,
    /// `None` if the file has no results.
    pub(super) success: Option<String>,
    pub(super) failure: String,
    pub(super) url: String,
    pub(super) threads: String,
    pub(super) redirected: bool,
    /// Pauses within a transaction, which its time does not include.
    pub(super) idle: String,
}

pub(super) struct Run {
    pub(super) requests: Draft,
    /// Number of transactions whose samples are in the file.
    pub(super) left_out: u64,
    /// Number of transactions whose samples are not.
    transactions: u64,
    impossible: Skipped,
    /// What `impossible` counts: lines or samples.
    unit: &'static str,
    /// The last sample of each thread: its label, start and end.
    last: HashMap<String, (String, i64, i64)>,
    /// Number of samples that are parts of others: redirects, a page's resources.
    parts: u64,
    /// Number of samples without a result, which have only a status, or not even that.
    unjudged: u64,
    /// The last time without a date, and how long it takes until such times repeat.
    clock: Cycle,
    /// Number of samples that began before the last one of their thread had ended.
    overlaps: u64,
    /// The kinds of time in the file.
    times: Vec<Clock>,
}

impl Run {
    pub(super) fn new(form: &'static str) -> Run {
        let about = About {
            tool: "JMeter",
            form,
            unit: "ms",
            carries: Carries::Samples,
            corrected: Correction::Uncorrected,
            latency: "elapsed: from just before sending, connecting included, to the last byte of \
                      the answer; failed requests too",
        };
        Run {
            requests: Draft::new(about),
            left_out: 0,
            transactions: 0,
            impossible: Skipped::default(),
            unit: if form == "XML" { "sample" } else { "line" },
            last: HashMap::new(),
            parts: 0,
            unjudged: 0,
            clock: Cycle::default(),
            overlaps: 0,
            times: Vec::new(),
        }
    }

    /// Adds a sample. `line`: its line, for messages.
    pub(super) fn add(&mut self, row: &Row, line: u64, rows: &RowsOf) {
        let (time, latency_us) = (rows.time(&row.started), rows.latency_us(&row.elapsed));
        let success = match row.success.as_ref().map(|text| text.to_ascii_lowercase()).as_deref() {
            Some("true" | "1" | "yes") => Some(true),
            Some("false" | "0" | "no") => Some(false),
            Some(_) => None,
            None => {
                self.unjudged += u64::from(row.code.is_empty());
                let is_good = row.code.is_empty() || row.code.starts_with(['2', '3']);
                Some(is_good && row.failure.trim().is_empty())
            }
        };
        let (Some((began, kind)), Some(latency), Some(success)) = (time, latency_us, success)
        else {
            self.impossible.skip(line);
            return;
        };
        if !self.times.contains(&kind) {
            self.times.push(kind);
        }
        let began = began.map(|began| self.clock.follow(began, kind.repeats_us()));
        let span = began.map(|began| (began, began.saturating_add_unsigned(latency)));
        if rows.transactions.is_one(row) {
            if samples(row) == Some(0) || self.has_samples(row, span, rows) {
                self.left_out += 1;
                return;
            }
            self.transactions += 1;
        } else {
            let is_part = match rows.parts.part(&row.label) {
                Part::Yes => true,
                Part::No => false,
                Part::IfWithin => span.is_none_or(|span| self.is_within(row, span, rows.step_us)),
            };
            if is_part {
                self.parts += 1;
                return;
            }
        }
        let draft = &mut self.requests;
        let status = row.code.parse::<u16>().ok().filter(|s| (100..1000).contains(s));
        let status = status.unwrap_or_default();
        let message = match row.failure.trim() {
            "" => row.message.trim_start_matches("Non HTTP response message: "),
            failure => failure,
        };
        let outcome = match (success, status) {
            (true, 404) => Outcome::NotFound,
            (true, _) => Outcome::Ok,
            (false, 0) => failure_of(0, &format!("{} {}", row.code, row.message)),
            (false, status) => failure_of(status, ""),
        };
        if let Ok(threads) = row.threads.parse::<u32>() {
            draft.clients_planned = draft.clients_planned.max(Some(threads));
        }
        draft.sample(&Sample {
            op: &row.label,
            kind: kind_by_name(&row.label),
            url: if row.url.contains("://") { &row.url } else { "" },
            began_us: began,
            latency_us: Some(latency),
            outcome,
            redirected: row.redirected || (300..400).contains(&status),
            client: Some(row.thread.as_str()).filter(|name| !name.is_empty()),
            status,
            error: message,
        });
        let Some((began, ended)) = span else { return };
        if let Ok(threads) = row.threads.parse::<f64>() {
            draft.users(ended, threads);
        }
        self.follow(row, (began, ended), rows.step_us);
    }

    /// Whether the file has the samples of a transaction. JMeter writes them before it.
    fn has_samples(&self, row: &Row, span: Option<(i64, i64)>, rows: &RowsOf) -> bool {
        if let Some(known) = rows.transactions.have_samples(&row.label) {
            return known;
        }
        let Some((began, _)) = span else { return !self.requests.is_empty() };
        let is_inside = |&(_, from, until): &(String, i64, i64)| {
            began <= from || began < until.saturating_sub(2 * rows.step_us)
        };
        self.last.get(&row.thread).map_or(self.last.len() >= CLIENTS_MAX, is_inside)
    }

    /// Whether a sample lies within its thread's last one, whose name it continues.
    fn is_within(&self, row: &Row, (began, ended): (i64, i64), step_us: i64) -> bool {
        self.last.get(&row.thread).is_some_and(|(label, from, until)| {
            let is_longer = row.label.len() > label.len() && row.label.starts_with(label.as_str());
            is_longer && began >= *from && ended <= until.saturating_add(2 * step_us)
        })
    }

    /// Remembers a thread's last sample, and counts overlaps: a thread sends one request at a time.
    fn follow(&mut self, row: &Row, (began, ended): (i64, i64), step_us: i64) {
        if let Some((label, from, until)) = self.last.get_mut(&row.thread) {
            // Both times are rounded.
            self.overlaps += u64::from(began < until.saturating_sub(2 * step_us));
            label.clone_from(&row.label);
            (*from, *until) = (began, ended);
        } else if self.last.len() < CLIENTS_MAX {
            self.last.insert(row.thread.clone(), (row.label.clone(), began, ended));
        }
    }

    fn finish(self) -> Option<Draft> {
        let mut draft = self.requests;
        if draft.is_empty() {
            return None;
        }
        if self.transactions > 0 {
            draft.warn(format!(
                "Transactions whose samples are not in the file count as one request each: {}.",
                self.transactions
            ));
        }
        if self.left_out > 0 {
            draft.warn(format!(
                "Rows of transaction controllers are no requests and were left out: {}.",
                self.left_out
            ));
        }
        if self.parts > 0 {
            draft.warn(format!(
                "Parts of samples (redirects, a page's resources) are no requests and were left \
                 out: {}.",
                self.parts
            ));
        }
        self.impossible.tell(&mut draft, "Samples without a possible time or result", self.unit);
        if self.unjudged > 0 {
            draft.warn("It does not say which requests failed: all count as successful.");
        }
        // A few overlaps may come from a clock that was set.
        if self.overlaps > 2 && self.overlaps * 10 > draft.timed() {
            draft.warn(
                "Its times may be the ends of samples (a thread's next begins before its last has \
                 ended): they were taken as starts, so that charts over time are off by a latency.",
            );
        }
        let shown = self.times.contains(&Clock::OtherOrder);
        let kinds = self.times.iter().filter(|kind| **kind != Clock::Unsure || !shown);
        kinds.filter_map(|kind| kind.warning()).for_each(|text| draft.warn(text));
        Some(draft)
    }
}

/// The columns of a file without a header, by their number.
pub(super) fn unnamed(number: usize) -> Vec<String> {
    let plain = if number == NEW.len() { &NEW[..] } else { &OLD[..] };
    let known = if number == plain.len() { plain.len() } else { 8 };
    plain.iter().take(known).map(ToString::to_string).collect()
}

/// The drafts of all runs that have samples.
pub(super) fn finish(form: &str, runs: Vec<Run>) -> Result<Vec<Draft>, ImportError> {
    let drafts: Vec<Draft> = runs.into_iter().filter_map(Run::finish).collect();
    if drafts.is_empty() {
        return Err(ImportError::empty(form, "no sample in it has a time and a result"));
    }
    Ok(drafts)
}

/// Begins another run, and drops the last one if it has no samples. Returns `false` if there are
/// too many runs.
pub(super) fn next(runs: &mut Vec<Run>, form: &'static str) -> bool {
    if runs.last().is_some_and(|run| run.requests.is_empty()) {
        runs.pop();
    }
    if runs.len() < RUNS_MAX {
        runs.push(Run::new(form));
        return true;
    }
    if let Some(run) = runs.last_mut() {
        run.requests
            .warn(format!("The file has more than {RUNS_MAX} runs: the rest was left out."));
    }
    false
}

fn read_csv(input: &mut Input<'_>) -> Result<Vec<Draft>, ImportError> {
    const FORM: &str = "JMeter CSV";
    let Some(named) = header(input.head()) else {
        return Err(ImportError::at_line(FORM, 1, "these are not JMeter's columns"));
    };
    let chosen = input.readings().day_first();
    let order = chosen.map(|day| if day { Order::Day } else { Order::Month });
    let mut all = RowsOf::head(input.head(), order, input.readings().unit());
    let mut rows = Rows::new(input.reader(), b',');
    let mut runs = vec![Run::new("CSV")];
    let mut columns: Option<Vec<String>> = None;
    let (mut narrow, mut last) = (Skipped::default(), 1);
    let mut row = Row::default();
    let (mut samples, mut sums) = (None, false);
    while rows.advance()? {
        last = rows.line();
        if named
            && rows.text(Some(0)).parse::<f64>().is_err()
            && let Some(header) = self::columns(&rows)
        {
            if columns.is_some() && !next(&mut runs, "CSV") {
                break;
            }
            samples = header.iter().position(|name| name == "SampleCount");
            columns = Some(header);
            continue;
        }
        let columns = columns.get_or_insert_with(|| unnamed(rows.columns()));
        if rows.columns() < columns.len() {
            narrow.skip(last);
            continue;
        }
        row.take(columns, &rows);
        sums |= samples.is_some() && rows.text(samples) != "1";
        if !all.transactions.is_one(&row) {
            all.parts.see(&row.label);
        }
        if let Some(run) = runs.last_mut() {
            run.add(&row, last, &all);
        }
    }
    if let Some(run) = runs.last_mut() {
        if narrow.cut_off(last) {
            run.requests.warn("The file is cut off in its last row: the run may be longer.");
        }
        narrow.tell(&mut run.requests, "Rows with too few columns", "line");
    }
    let unsure = runs
        .iter()
        .flat_map(|run| &run.times)
        .any(|t| matches!(t, Clock::Unsure | Clock::OtherOrder));
    let read = chosen.filter(|_| !all.is_shown).or(unsure.then_some(all.order == Some(Order::Day)));
    let is_other_unit = all.fractions || all.unit != MILLISECONDS;
    let unit = is_other_unit.then_some(Reading::Times(all.unit));
    let mut drafts = finish(FORM, runs)?;
    for draft in &mut drafts {
        let read = read.map(Reading::DayFirst).into_iter().chain(unit);
        draft.readings.extend(read.flat_map(Reading::others));
        draft.about.unit = all.unit.0;
        if sums {
            draft.warn(
                "Its rows sum up several samples each (“SampleCount”): counts and latencies are those of \
                 rows. Run JMeter with mode=Standard.",
            );
        }
        if all.unit != MILLISECONDS {
            draft.warn(super::chosen(all.unit));
        } else if all.fractions {
            draft.warn(
                "Its latencies were read as ms, though they have fractions, which JMeter does not \
                 write.",
            );
        }
        all.no_times.iter().for_each(|text| draft.warn(text));
    }
    Ok(drafts)
}

impl Row {
    /// Reads the columns of a row that are used.
    pub(super) fn take<R: BufRead>(&mut self, columns: &[String], rows: &Rows<R>) {
        let cell = |name: &str| {
            let at = columns.iter().position(|column| column == name);
            at.map(|at| short(&rows.text(Some(at))).to_string())
        };
        let text = |name: &str| cell(name).unwrap_or_default();
        *self = Row {
            started: text("timeStamp"),
            elapsed: text("elapsed"),
            label: text("label"),
            code: text("responseCode"),
            message: text("responseMessage"),
            thread: text("threadName"),
            data: text("dataType"),
            success: cell("success"),
            failure: text("failureMessage"),
            url: text("URL"),
            threads: text("allThreads"),
            redirected: false,
            idle: text("IdleTime"),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn csv(text: &str) -> Vec<Draft> {
        read_csv(&mut Input::new("x", text.as_bytes()).unwrap()).unwrap()
    }

    #[test]
    fn another_header_is_another_run() {
        let run = "timeStamp,elapsed,label,success\n1795814721500,5,GET a,true\n";
        assert_eq!(csv(&run.repeat(3)).len(), 3);
    }

    #[test]
    fn a_header_may_lack_the_label() {
        let draft = csv("timeStamp,elapsed,success\n1795814721500,5,true\n").remove(0);
        assert_eq!(draft.finish("x").unwrap().totals.values().map(|c| c.issued).sum::<u64>(), 1);
    }

    #[test]
    fn parts_of_a_sample_are_no_requests() {
        let text = "timeStamp,elapsed,label,threadName,success\n\
            1795814721000,300,Login,T 1,true\n1795814721000,100,Login-0,T 1,true\n\
            1795814721100,200,Login-1,T 1,true\n1795814721300,50,Search-2,T 1,true\n";
        let draft = csv(text).remove(0);
        assert!(
            draft.warnings().iter().any(|w| w.contains("left out: 2")),
            "{:?}",
            draft.warnings()
        );
        let run = draft.finish("x").unwrap();
        assert_eq!(run.totals.keys().collect::<Vec<_>>(), ["Login", "Search-2"]);
    }

    /// Requests by label, of rows `start,elapsed,label,thread,samples in transaction`.
    fn counted(rows: &[&str]) -> Vec<(String, u64)> {
        let row = |row: &&str| {
            let cells: Vec<&str> = row.split(',').collect();
            let [start, took, label, thread, inside] = cells[..] else { panic!("{row}") };
            let message = match inside {
                "" => "OK".to_string(),
                n => format!(
                    "\"Number of samples in transaction : {n}, number of failing samples : 0\""
                ),
            };
            format!(
                "{},{took},{label},200,{message},T {thread},true\n",
                1_795_814_721_000_u64 + start.parse::<u64>().unwrap()
            )
        };
        let header = "timeStamp,elapsed,label,responseCode,responseMessage,threadName,success\n";
        let text = rows.iter().map(row).fold(header.to_string(), |text, row| text + &row);
        let run = csv(&text).remove(0).finish("x").unwrap();
        run.totals.into_iter().map(|(label, counts)| (label, counts.issued)).collect()
    }

    #[test]
    fn the_samples_of_a_transaction_are_the_requests() {
        let wanted = |list: &[(&str, u64)]| -> Vec<(String, u64)> {
            list.iter().map(|(label, n)| (label.to_string(), *n)).collect()
        };
        let plain = [
            "0,30,a,1,",
            "40,20,b,1,",
            "0,50,Buy,1,2",
            "90,30,a,1,",
            "130,20,b,1,",
            "90,50,Buy,1,2",
        ];
        assert_eq!(counted(&plain), wanted(&[("a", 2), ("b", 2)]));
        // Samples that are called like their transaction, with a number.
        let numbered = plain.map(|row| row.replace(",a,", ",Buy-1,").replace(",b,", ",Buy-2,"));
        let numbered = numbered.each_ref().map(String::as_str);
        assert_eq!(counted(&numbered), wanted(&[("Buy-1", 2), ("Buy-2", 2)]));
        // Sorted by time, by a spreadsheet.
        let sorted = [
            "0,50,Buy,1,2",
            "0,30,a,1,",
            "30,20,b,1,",
            "90,50,Buy,1,2",
            "90,30,a,1,",
            "120,20,b,1,",
        ];
        assert_eq!(counted(&sorted), wanted(&[("a", 2), ("b", 2)]));
        // With pauses, which the time of a transaction does not include.
        let paused = [
            "0,50,Buy,1,2",
            "300,30,a,1,",
            "700,20,b,1,",
            "990,50,Buy,1,2",
            "1300,30,a,1,",
            "1700,20,b,1,",
        ];
        assert_eq!(counted(&paused), wanted(&[("a", 2), ("b", 2)]));
        // A transaction in another.
        let nested = ["0,30,a,1,", "0,30,Pay,1,1", "40,20,b,1,", "0,50,Buy,1,2"];
        assert_eq!(counted(&nested), wanted(&[("a", 1), ("b", 1)]));
    }

    #[test]
    fn a_transaction_without_its_samples_is_a_request() {
        let wanted = |list: &[(&str, u64)]| -> Vec<(String, u64)> {
            list.iter().map(|(label, n)| (label.to_string(), *n)).collect()
        };
        let alone = ["0,50,Buy,1,2", "10,50,Buy,2,2", "90,50,Buy,1,2", "95,0,Skip,2,0"];
        assert_eq!(counted(&alone), wanted(&[("Buy", 3)]));
        let beside = ["0,30,a,1,", "30,50,Buy,1,2", "90,30,a,1,", "125,50,Buy,1,2"];
        assert_eq!(counted(&beside), wanted(&[("Buy", 2), ("a", 2)]));
        // With times that are ends.
        let ends = ["30,30,a,1,", "80,50,Buy,1,2", "90,10,a,1,", "200,50,Buy,1,2"];
        assert_eq!(counted(&ends), wanted(&[("Buy", 2), ("a", 2)]));
        // Only the outer one has its samples in the file: the inner ones.
        let nested = ["0,50,Pay,1,2", "0,50,Buy,1,2", "90,50,Pay,1,2", "90,50,Buy,1,2"];
        assert_eq!(counted(&nested), wanted(&[("Pay", 2)]));
    }

    #[test]
    fn a_run_begins_with_its_earliest_request() {
        let text = "timeStamp,elapsed,label,threadName,success\n\
            1795814721006,100,a,T 1,true\n1795814721000,200,a,T 2,true\n\
            1795814721990,5,a,T 1,true\n";
        let run = csv(text).remove(0).finish("x").unwrap();
        assert_eq!(run.started_at, "2026-11-27T21:25:21.000Z");
        let answers: Vec<u32> = run.series.seconds.iter().map(|s| s.ops["a"].answers).collect();
        assert_eq!(answers, [3]);
    }

    #[test]
    fn times_that_are_ends_are_told() {
        let mut ends = "timeStamp,elapsed,label,threadName,success\n".to_string();
        let mut starts = ends.clone();
        let mut at = 1_795_814_721_500_u64;
        for took in [20, 300, 20, 300, 20, 300, 20, 300] {
            starts += &format!("{at},{took},GET a,T 1,true\n");
            at += took;
            ends += &format!("{at},{took},GET a,T 1,true\n");
        }
        let warns =
            |text: &str| csv(text)[0].warnings().iter().any(|w| w.contains("may be the ends"));
        assert!(warns(&ends));
        assert!(!warns(&starts));
    }
}
