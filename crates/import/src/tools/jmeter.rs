//! Imports JMeter's results (JTL) as CSV, with or without a header. Format:
//! <https://jmeter.apache.org/usermanual/listeners.html>. Fixtures: `jmeter -n -t plan.jmx -l
//! FILE`, version 2.13 (Debian).
//!
//! - Imported: timeStamp, elapsed, label, responseCode, responseMessage, threadName, success,
//!   failureMessage, allThreads, URL.
//! - Ignored: Latency, Connect, IdleTime and bytes, because an imported run does not store the
//!   phases of a request.
//! - Timestamps: timeStamp is taken as the start of a sample (wall clock, ms), as in JMeter's
//!   default jmeter.properties (`sampleresult.timestamp.start=true`). If the samples of a thread
//!   then overlap, a warning says that it may be the end.
//! - Latency: elapsed, from just before sending (including connecting) to the last byte.
//! - Transactions: the samples of a transaction controller count as requests, and its own row does
//!   not. A transaction whose samples are not in the file counts as one request.
//! - Not in the file: the method, unless the label begins with it; redirects that JMeter followed.

pub(super) mod dashboard;
mod run;
mod sample;
mod transactions;
pub(super) mod xml;

use std::io::BufRead;

use self::run::{JmeterRun, JtlFileProfile, JtlFormat, runs_into_drafts, try_start_next_run};
use self::sample::JtlSample;
use super::skipped_rows::SkippedRows;
use super::timestamps::{self, DayMonthOrder, ParsedTimestamp, TimestampUnwrapper};
use super::{Importer, RecordLayout};
use crate::csv_rows::{CsvRowReader, is_same_column_name};
use crate::draft::RunDraft;
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::overrides::{ValueInterpretation, chosen_time_unit_warning};
use crate::quotation::quote_line;
use crate::units::MILLISECONDS;

pub const CSV_IMPORTER: Importer = Importer {
    tool: "JMeter",
    format: "CSV",
    layout: RecordLayout::Table,
    recognizes: |head| jtl_has_header_row(head).is_some(),
    read: parse_jtl_csv,
};

/// Whether a JTL file starts with a header row. Returns `None` if it is not a JTL file.
fn jtl_has_header_row(head: &[u8]) -> Option<bool> {
    let mut rows = CsvRowReader::new(head, b',');
    if !rows.advance_row().ok()? {
        return None;
    }
    if parse_header_row(&rows).is_some() {
        return Some(true);
    }
    let number = |at: usize| {
        !rows.cell_text(Some(at)).is_empty() && rows.cell_text(Some(at)).parse::<u64>().is_ok()
    };
    let began = rows.cell_text(Some(0));
    let is_time = if number(0) {
        began.len() == 13
    } else {
        began.contains([':', 'E']) && timestamps::parse_timestamp(&began, None).is_some()
    };
    let success = rows.cell_text(Some(7));
    // `dataType` is `text`, `bin` or empty.
    let has_data_type = !rows.cell_text(Some(6)).starts_with(|c: char| c.is_ascii_digit());
    let plain = is_time && number(1) && has_data_type && (success == "true" || success == "false");
    plain.then_some(false)
}

const CSV_FORMAT_NAME: &str = "JMeter CSV";

/// What the rows of a CSV file contain.
struct CsvContent {
    runs: Vec<JmeterRun>,
    /// Whether a row sums up several samples.
    has_aggregated_rows: bool,
}

fn parse_jtl_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let Some(has_header) = jtl_has_header_row(input.head()) else {
        let reason = "these are not JMeter's columns";
        return Err(ImportError::malformed_at_line(CSV_FORMAT_NAME, 1, reason));
    };
    let chosen_day_first = input.overrides().day_first();
    let order = chosen_day_first.map(|day_first| {
        if day_first { DayMonthOrder::DayFirst } else { DayMonthOrder::MonthFirst }
    });
    let mut profile = JtlFileProfile::from_head(input.head(), order, input.overrides().time_unit());
    let CsvContent { runs, has_aggregated_rows } = read_csv_rows(input, has_header, &mut profile)?;

    let day_first = assumed_day_first(&runs, &profile, chosen_day_first);
    let mut drafts = runs_into_drafts(CSV_FORMAT_NAME, runs)?;
    for draft in &mut drafts {
        if let Some(day_first) = day_first {
            draft.alternatives.extend(ValueInterpretation::DayFirst(day_first).alternatives());
        }
        if has_aggregated_rows {
            draft.warn(
                "Its rows sum up several samples each (“SampleCount”): counts and latencies are those of \
                 rows. Run JMeter with mode=Standard.",
            );
        }
        apply_latency_unit(draft, &profile);
        if let Some(warning) = &profile.unusable_timestamps_warning {
            draft.warn(warning);
        }
    }
    Ok(drafts)
}

/// Each further header begins another run.
fn read_csv_rows(
    input: &mut ImportInput<'_>,
    has_header: bool,
    profile: &mut JtlFileProfile,
) -> Result<CsvContent, ImportError> {
    let mut rows = CsvRowReader::new(input.reader_mut(), b',');
    let mut runs = vec![JmeterRun::new(JtlFormat::Csv)];
    let mut columns: Option<Vec<String>> = None;
    let mut sample_count_column = None;
    let mut short_rows = SkippedRows::default();
    let mut line = 1;
    let mut row = JtlSample::default();
    let mut has_aggregated_rows = false;
    let mut server_readings = 0_u64;
    while rows.advance_row()? {
        line = rows.line_number();
        if has_header
            && rows.cell_text(Some(0)).parse::<f64>().is_err()
            && let Some(header) = parse_header_row(&rows)
        {
            if columns.is_some() && !try_start_next_run(&mut runs, JtlFormat::Csv) {
                break;
            }
            sample_count_column = header.iter().position(|name| name == "SampleCount");
            columns = Some(header);
            continue;
        }
        let columns = columns.get_or_insert_with(|| default_columns(rows.column_count()));
        if rows.column_count() < columns.len() {
            short_rows.record_skipped_line(line);
            continue;
        }

        row.fill_from_csv_row(columns, &rows);
        has_aggregated_rows |=
            sample_count_column.is_some() && rows.cell_text(sample_count_column) != "1";
        if !profile.transactions.is_transaction(&row) {
            profile.sub_samples.record_label(&row.label);
        }
        if row.is_server_reading() {
            server_readings += 1;
        } else if let Some(run) = runs.last_mut() {
            run.add_sample(&row, line, profile);
        }
    }

    report_server_readings(&mut runs, server_readings)?;
    if let Some(run) = runs.last_mut() {
        if short_rows.take_truncated_last_line(line) {
            run.draft.warn_of_loss("The file is cut off in its last row: the run may be longer.");
        }
        short_rows.warn_with_subject(&mut run.draft, "Rows with too few columns", "line");
    }
    Ok(CsvContent { runs, has_aggregated_rows })
}

/// # Errors
/// The file has readings of a server, and no requests.
fn report_server_readings(runs: &mut [JmeterRun], count: u64) -> Result<(), ImportError> {
    if count == 0 {
        return Ok(());
    }
    if runs.iter().all(|run| run.draft.is_empty()) {
        let advice = "These are readings of a server, such as PerfMon writes. Open the file with the requests.";
        return Err(ImportError::Unrelated(advice.into()));
    }
    if let Some(run) = runs.last_mut() {
        run.draft
            .warn(format!("Readings of a server are not requests and were left out: {count}."));
    }
    Ok(())
}

/// Whether dates were read with the day first. `None` if the file leaves no doubt.
fn assumed_day_first(
    runs: &[JmeterRun],
    profile: &JtlFileProfile,
    chosen: Option<bool>,
) -> Option<bool> {
    if chosen.is_some() && !profile.is_order_detected {
        return chosen;
    }
    let is_ambiguous = runs.iter().any(JmeterRun::has_doubtful_date_order);
    is_ambiguous.then_some(profile.order == Some(DayMonthOrder::DayFirst))
}

/// Offers other units unless the latencies are JMeter's own whole milliseconds.
fn apply_latency_unit(draft: &mut RunDraft, profile: &JtlFileProfile) {
    draft.source_info.unit = profile.unit.name;
    if profile.unit != MILLISECONDS {
        draft.warn(chosen_time_unit_warning(profile.unit));
    } else if profile.has_fractional_latencies {
        draft.warn("Its latencies were read as ms, though they have fractions, which JMeter does not write.");
    } else {
        return;
    }
    draft.alternatives.extend(ValueInterpretation::TimeUnit(profile.unit).alternatives());
}

/// `times` has the parsed timestamp of each row.
fn describe_unusable_timestamps(
    rows: &[JtlSample],
    times: &[Option<ParsedTimestamp>],
) -> Option<String> {
    if let Some(row) = rows.first()
        && times.iter().all(Option::is_none)
    {
        return Some(format!(
            "Its times, such as “{}”, can't be read: the run has no charts over time.",
            quote_line(&row.started)
        ));
    }
    are_wrapping_timestamps_unordered(times).then(|| {
        "Its times repeat, and the rows are not in their order: the run has no charts over time.".into()
    })
}

/// The date order under which the rows cover a much shorter time. `03/04` and `04/04` are
/// consecutive days, not a month apart.
fn date_order_with_shorter_span(rows: &[JtlSample]) -> Option<DayMonthOrder> {
    let length = |order| {
        let times = rows.iter().map(|row| {
            timestamps::parse_timestamp(&row.started, Some(order)).and_then(|time| time.epoch_us)
        });
        let times = times.collect::<Option<Vec<i64>>>()?;
        Some(times.iter().max()? - times.iter().min()?)
    };
    let day = length(DayMonthOrder::DayFirst)?;
    let month = length(DayMonthOrder::MonthFirst)?;
    if day < month / 2 {
        Some(DayMonthOrder::DayFirst)
    } else if month < day / 2 {
        Some(DayMonthOrder::MonthFirst)
    } else {
        None
    }
}

/// Whether the timestamps wrap around, and jump so often that the rows must have been sorted by
/// something else.
fn are_wrapping_timestamps_unordered(times: &[Option<ParsedTimestamp>]) -> bool {
    let mut cycle = TimestampUnwrapper::default();
    let mut before = None;
    let mut jumps = 0;
    let mut rows = 0;
    for ParsedTimestamp { epoch_us: at, quality: kind } in times.iter().flatten() {
        let (Some(at), 1..) = (at, kind.wraparound_us()) else { continue };
        let round = cycle.make_continuous(*at, kind.wraparound_us()) - at;
        jumps += usize::from(before.replace(round).is_some_and(|before| before != round));
        rows += 1;
    }
    // A few jumps are those at midnight or at the full hour.
    jumps > 2 && jumps * 10 > rows
}

/// A sample at the beginning of the file.
struct FileHeadSample {
    thread: String,
    label: String,
    /// `timeStamp`, µs; `None` if it is not exact.
    at_us: Option<i64>,
    took_us: i64,
    /// Pauses within it, which `took_us` does not include.
    idle_us: i64,
    is_transaction: bool,
    /// Number of samples of a transaction; 0 if unknown.
    samples: usize,
}

struct HeadRows {
    rows: Vec<JtlSample>,
    /// The size of each row's response; 0 if unknown.
    response_bytes: Vec<u64>,
}

fn read_head_rows(head: &[u8]) -> HeadRows {
    let mut rows = CsvRowReader::new(head, b',');
    let mut names = None;
    let mut head_rows = Vec::new();
    let mut bytes = Vec::new();
    // The last row may be cut off.
    while rows.advance_row().unwrap_or(false) {
        if let Some(header) = parse_header_row(&rows) {
            names = Some(header);
        } else {
            let mut row = JtlSample::default();
            let names = names.get_or_insert_with(|| default_columns(rows.column_count()));
            row.fill_from_csv_row(names, &rows);
            head_rows.push(row);
            let at = names.iter().position(|name| name == "bytes");
            bytes.push(rows.cell_text(at).parse().unwrap_or_default());
        }
    }
    HeadRows { rows: head_rows, response_bytes: bytes }
}

/// The first columns are the same in both defaults.
const COMMON_COLUMN_COUNT: usize = 8;

/// The default columns of JMeter up to 2.13, which writes no header.
const LEGACY_COLUMNS: [&str; 12] = [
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
const CURRENT_COLUMNS: [&str; 17] = [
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

/// The canonical column names of a header row, which may also be spelled `response_code` or
/// `Response Code`. Returns `None` if the row is not a header.
fn parse_header_row<R: BufRead>(rows: &CsvRowReader<R>) -> Option<Vec<String>> {
    let all = rows.all_cells();
    if !all.iter().any(|name| is_same_column_name(name, "elapsed")) {
        return None;
    }
    let all: Vec<String> = all.iter().map(|name| canonical_column_name(name)).collect();
    let has = |names: &[&str]| names.iter().all(|name| all.iter().any(|known| known == name));
    let is_header = has(&["elapsed", "timeStamp"])
        || has(&["elapsed", "label", "success"])
        || has(&["elapsed", "label", "responseCode"]);
    is_header.then_some(all)
}

/// A column's name as JMeter writes it.
fn canonical_column_name(name: &str) -> String {
    let known = [&LEGACY_COLUMNS[..], &CURRENT_COLUMNS[..]]
        .concat()
        .into_iter()
        .find(|known| is_same_column_name(known, name));
    known.unwrap_or(name).to_string()
}

/// The column names of a file without a header, inferred from the number of columns.
fn default_columns(column_count: usize) -> Vec<String> {
    let plain = if column_count == CURRENT_COLUMNS.len() {
        &CURRENT_COLUMNS[..]
    } else {
        &LEGACY_COLUMNS[..]
    };
    let known = if column_count == plain.len() { plain.len() } else { COMMON_COLUMN_COUNT };
    plain.iter().take(known).map(ToString::to_string).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_csv_drafts(text: &str) -> Vec<RunDraft> {
        parse_jtl_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap()
    }

    #[test]
    fn another_header_is_another_run() {
        let run = "timeStamp,elapsed,label,success\n1795814721500,5,GET a,true\n";
        assert_eq!(parse_csv_drafts(&run.repeat(3)).len(), 3);
    }

    #[test]
    fn a_header_may_lack_the_label() {
        let draft = parse_csv_drafts("timeStamp,elapsed,success\n1795814721500,5,true\n").remove(0);
        assert_eq!(
            draft.into_run_file("x").unwrap().totals.values().map(|c| c.issued).sum::<u64>(),
            1
        );
    }

    #[test]
    fn sub_samples_are_not_counted_as_requests() {
        let text = "timeStamp,elapsed,label,threadName,success\n\
            1795814721000,300,Login,T 1,true\n1795814721000,100,Login-0,T 1,true\n\
            1795814721100,200,Login-1,T 1,true\n1795814721300,50,Search-2,T 1,true\n";
        let draft = parse_csv_drafts(text).remove(0);
        assert!(
            draft.warnings().iter().any(|w| w.contains("left out: 2")),
            "{:?}",
            draft.warnings()
        );
        let run = draft.into_run_file("x").unwrap();
        assert_eq!(run.totals.keys().collect::<Vec<_>>(), ["Login", "Search-2"]);
    }

    /// Imports rows of the form `start,elapsed,label,thread,samples in transaction`.
    fn request_counts_by_label(rows: &[&str]) -> Vec<(String, u64)> {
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
        let run = parse_csv_drafts(&text).remove(0).into_run_file("x").unwrap();
        run.totals.into_iter().map(|(label, counts)| (label, counts.issued)).collect()
    }

    #[test]
    fn the_samples_of_a_transaction_are_the_requests() {
        let expected = |list: &[(&str, u64)]| -> Vec<(String, u64)> {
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
        assert_eq!(request_counts_by_label(&plain), expected(&[("a", 2), ("b", 2)]));
        // Samples that are called like their transaction, with a number.
        let numbered = plain.map(|row| row.replace(",a,", ",Buy-1,").replace(",b,", ",Buy-2,"));
        let numbered = numbered.each_ref().map(String::as_str);
        assert_eq!(request_counts_by_label(&numbered), expected(&[("Buy-1", 2), ("Buy-2", 2)]));
        // Sorted by time, by a spreadsheet.
        let sorted = [
            "0,50,Buy,1,2",
            "0,30,a,1,",
            "30,20,b,1,",
            "90,50,Buy,1,2",
            "90,30,a,1,",
            "120,20,b,1,",
        ];
        assert_eq!(request_counts_by_label(&sorted), expected(&[("a", 2), ("b", 2)]));
        // With pauses, which the time of a transaction does not include.
        let paused = [
            "0,50,Buy,1,2",
            "300,30,a,1,",
            "700,20,b,1,",
            "990,50,Buy,1,2",
            "1300,30,a,1,",
            "1700,20,b,1,",
        ];
        assert_eq!(request_counts_by_label(&paused), expected(&[("a", 2), ("b", 2)]));
        // A transaction in another.
        let nested = ["0,30,a,1,", "0,30,Pay,1,1", "40,20,b,1,", "0,50,Buy,1,2"];
        assert_eq!(request_counts_by_label(&nested), expected(&[("a", 1), ("b", 1)]));
    }

    #[test]
    fn a_transaction_without_its_samples_is_a_request() {
        let expected = |list: &[(&str, u64)]| -> Vec<(String, u64)> {
            list.iter().map(|(label, n)| (label.to_string(), *n)).collect()
        };
        let alone = ["0,50,Buy,1,2", "10,50,Buy,2,2", "90,50,Buy,1,2", "95,0,Skip,2,0"];
        assert_eq!(request_counts_by_label(&alone), expected(&[("Buy", 3)]));
        let beside = ["0,30,a,1,", "30,50,Buy,1,2", "90,30,a,1,", "125,50,Buy,1,2"];
        assert_eq!(request_counts_by_label(&beside), expected(&[("Buy", 2), ("a", 2)]));
        // With times that are ends.
        let ends = ["30,30,a,1,", "80,50,Buy,1,2", "90,10,a,1,", "200,50,Buy,1,2"];
        assert_eq!(request_counts_by_label(&ends), expected(&[("Buy", 2), ("a", 2)]));
        // Only the outer one has its samples in the file: the inner ones.
        let nested = ["0,50,Pay,1,2", "0,50,Buy,1,2", "90,50,Pay,1,2", "90,50,Buy,1,2"];
        assert_eq!(request_counts_by_label(&nested), expected(&[("Pay", 2)]));
    }

    #[test]
    fn a_run_begins_with_its_earliest_request() {
        let text = "timeStamp,elapsed,label,threadName,success\n\
            1795814721006,100,a,T 1,true\n1795814721000,200,a,T 2,true\n\
            1795814721990,5,a,T 1,true\n";
        let run = parse_csv_drafts(text).remove(0).into_run_file("x").unwrap();
        assert_eq!(run.started_at, "2026-11-27T21:25:21.000Z");
        let successes: Vec<u32> = run.series.seconds.iter().map(|s| s.ops["a"].successes).collect();
        assert_eq!(successes, [3]);
    }

    #[test]
    fn warns_when_timestamps_are_end_times() {
        let mut ends = "timeStamp,elapsed,label,threadName,success\n".to_string();
        let mut starts = ends.clone();
        let mut at = 1_795_814_721_500_u64;
        for took in [20, 300, 20, 300, 20, 300, 20, 300] {
            starts += &format!("{at},{took},GET a,T 1,true\n");
            at += took;
            ends += &format!("{at},{took},GET a,T 1,true\n");
        }
        let warns = |text: &str| {
            parse_csv_drafts(text)[0].warnings().iter().any(|w| w.contains("may be the ends"))
        };
        assert!(warns(&ends));
        assert!(!warns(&starts));
    }
}
