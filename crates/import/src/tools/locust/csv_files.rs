//! Imports Locust's CSV files.

use std::collections::BTreeMap;

use fwit_plan::protocol::OperationKind;
use fwit_run_file::import_source::LatencyDetail;

use super::history::{HistorySeries, is_newest_first, parse_row_timestamp, reverse_rows};
use super::rows::{
    AGGREGATE_NAME, INVALID_ROW_REASON, LocustRowStats, parse_number_cell,
    visit_rows_and_detect_truncation,
};
use super::{
    MAX_NAMES, MEDIAN_ONLY_WARNING, NO_NAMES_WARNING, NO_START_TIME_WARNING, OperationTotals,
    PERCENTILES_ONLY_WARNING, SHORT_HISTORY_WARNING, StatsRow, StatsTable,
    TEN_SECOND_WINDOW_WARNING, add_ok_and_failed_counts, new_locust_draft,
};
use crate::draft::{MAX_OPERATIONS, RunDraft};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::tools::csv_header::header_has_columns;
use crate::tools::skipped_rows::SkippedRows;
use crate::tools::{Importer, RecordLayout};

/// The latest statistics of one request name.
struct LatestOperationStats {
    kind: Option<OperationKind>,
    stats: LocustRowStats,
}

/// Reads Locust's `_stats_history.csv`.
fn parse_history_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    if is_newest_first(input.head()) {
        let text = reverse_rows(&input.read_remaining_text()?);
        return parse_chronological_history(&mut ImportInput::new(input.name(), text.as_bytes())?);
    }
    parse_chronological_history(input)
}

fn parse_chronological_history(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = new_locust_csv_draft(HISTORY_IMPORTER.format);
    let mut skipped = SkippedRows::default();
    let mut names = BTreeMap::<String, LatestOperationStats>::new();
    let mut all = None::<LocustRowStats>;
    let mut seconds = HistorySeries::default();
    let is_truncated = visit_rows_and_detect_truncation(
        input,
        "Locust history CSV",
        &mut skipped,
        |columns, row| {
            let at = columns.timestamp.and_then(|at| parse_row_timestamp(row.get(at)?.trim()));
            let (Some(at), Some(stats)) = (at, columns.parse_row_stats(row)) else { return false };
            let users = parse_number_cell(row, columns.users);
            match columns.row_operation(row) {
                None => {
                    let before = all.replace(stats.clone()).unwrap_or_default();
                    seconds.add_aggregate_row(&mut draft, at, users, &before, &stats);
                }
                Some((op, _)) if names.len() >= MAX_NAMES && !names.contains_key(&op) => {
                    draft.warn_of_loss("It has too many names: the rest were left out.");
                }
                Some((op, kind)) => {
                    let name = names
                        .entry(op.clone())
                        .or_insert(LatestOperationStats { kind, stats: LocustRowStats::default() });
                    let before = std::mem::replace(&mut name.stats, stats);
                    seconds.add_operation_row(&mut draft, at, (&op, kind), &before, &name.stats);
                }
            }
            true
        },
    )?;
    skipped.warn_with_reason(&mut draft, INVALID_ROW_REASON);
    if is_truncated {
        draft.warn_of_loss("It ends within a row: it is cut off.");
    }
    finish_history(&mut draft, seconds, names, all);
    Ok(vec![draft])
}

/// `names` and `all` have the last row of each name, and of the aggregate.
fn finish_history(
    draft: &mut RunDraft,
    seconds: HistorySeries,
    names: BTreeMap<String, LatestOperationStats>,
    all: Option<LocustRowStats>,
) {
    let full = seconds.is_full_history();
    let recent = seconds.has_windowed_percentiles();
    seconds.write_to_draft(draft);
    let last = |mut stats: LocustRowStats| {
        if recent {
            // The other percentiles are those of the last ten seconds.
            stats.percentiles = stats.median_us.map(|us| (0.5, us)).into_iter().collect();
        }
        stats
    };
    let by_op = names
        .into_iter()
        .map(|(name, latest)| OperationTotals {
            name,
            kind: latest.kind,
            stats: last(latest.stats),
        })
        .collect();
    if recent {
        draft.warn_routinely(TEN_SECOND_WINDOW_WARNING);
        draft.warn_routinely(MEDIAN_ONLY_WARNING);
    }
    match (full, recent) {
        (true, _) => {}
        (false, true) => draft.warn_routinely(NO_NAMES_WARNING),
        (false, false) => draft.warn_routinely(SHORT_HISTORY_WARNING),
    }
    add_totals_to_draft(draft, by_op, all.map(last));
}

/// Imports `_stats.csv`.
pub const STATS_IMPORTER: Importer = Importer {
    tool: "Locust",
    format: "stats CSV",
    layout: RecordLayout::Table,
    recognizes: is_stats_csv,
    read: parse_stats_csv,
};
/// Imports `_stats_history.csv`.
pub const HISTORY_IMPORTER: Importer = Importer {
    tool: "Locust",
    format: "history CSV",
    layout: RecordLayout::Table,
    recognizes: is_history_csv,
    read: parse_history_csv,
};

fn has_either_column(head: &[u8], name: &str, legacy_name: &str) -> bool {
    [name, legacy_name].iter().any(|name| header_has_columns(head, &[name]))
}

fn is_stats_csv(head: &[u8]) -> bool {
    header_has_columns(head, &["Name"])
        && !header_has_columns(head, &["Timestamp"])
        && has_either_column(head, "Type", "Method")
        && has_either_column(head, "Request Count", "# requests")
        && has_either_column(head, "Failure Count", "# failures")
}

/// Up to version 0.14, a history has the columns of the totals, and a time.
fn is_history_csv(head: &[u8]) -> bool {
    header_has_columns(head, &["Timestamp", "Type", "Name"])
        && has_either_column(head, "Total Request Count", "# requests")
}

/// Imports Locust's `_stats.csv` and `_stats_history.csv`. Format:
/// <https://docs.locust.io/en/stable/retrieving-stats.html>, `locust/stats.py`. Fixtures: `locust
/// -f get.py --headless -u 10 -r 5 -t 8s --host URL --csv run --csv-full-history`, version 2.47.0.
///
/// - Imported: method, name, requests, failures, mean, maximum and percentiles. The history adds
///   timestamps, users, percentiles and running totals; the difference between two rows is the
///   number of requests in a second.
/// - Ignored: rates, which are ten-second averages; the minimum and the response sizes, which a run
///   does not store.
/// - Timestamps: the second (since 1970) in which a row was written.
/// - Latency: in ms, from sending to the end of the response, including failed requests. With
///   `--csv-full-history`, the history's percentiles cover the last ten seconds; otherwise they
///   cover the run so far.
/// - Not in the files: failure reasons, URLs, and per-second percentiles in the short history.
pub(super) fn new_locust_csv_draft(format: &'static str) -> RunDraft {
    let mut draft = new_locust_draft(format, LatencyDetail::Percentiles);
    draft.warn_routinely(PERCENTILES_ONLY_WARNING);
    draft
}

/// Reads Locust's `_stats.csv`.
fn parse_stats_csv(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut draft = new_locust_csv_draft(STATS_IMPORTER.format);
    let mut totals = StatsTable::default();
    let mut skipped = SkippedRows::default();
    let mut has_too_many = false;
    let is_truncated = visit_rows_and_detect_truncation(
        input,
        "Locust stats CSV",
        &mut skipped,
        |columns, row| {
            let Some(stats) = columns.parse_row_stats(row) else { return false };
            if columns.has_unreadable_time(row) {
                let line = row.position().map_or(1, csv::Position::line);
                draft
                    .warn_of_loss(format!("A time in line {line} was left out: it can't be read."));
            }
            let [method, name] = columns.method_and_name(row);
            let rate = parse_number_cell(row, columns.rate).filter(|rate| *rate > 0.0);
            has_too_many |=
                !totals.add_row(StatsRow { method: method.into(), name: name.into(), rate, stats });
            true
        },
    )?;
    if has_too_many {
        draft.warn_of_loss(format!("It has more than {MAX_NAMES} names: the rest were left out."));
    }
    let (by_op, all) = totals.into_operations_and_aggregate(&mut draft);
    let rate = all.as_ref().and_then(|all| all.rate);
    let all = all.map(|all| all.stats);
    skipped.warn_with_reason(&mut draft, INVALID_ROW_REASON);
    if is_truncated {
        draft.warn_of_loss("It ends within a row: it is cut off.");
    }
    draft.duration_s = rate.zip(all.as_ref()).map(|(rate, all)| all.requests as f64 / rate);
    draft.warn_routinely(NO_START_TIME_WARNING);
    add_totals_to_draft(&mut draft, by_op, all);
    Ok(vec![draft])
}

/// Adds counts and percentiles: of each name, and of all together.
fn add_totals_to_draft(
    draft: &mut RunDraft,
    by_op: Vec<OperationTotals>,
    all: Option<LocustRowStats>,
) {
    let sum = by_op.iter().fold(0_u64, |sum, op| sum.saturating_add(op.stats.requests));
    match &all {
        Some(all) if !by_op.is_empty() && sum != all.requests => draft.warn(format!(
            "Its names have {sum} requests together, its row “{AGGREGATE_NAME}” has {}.",
            all.requests
        )),
        None => draft.warn_of_loss(format!("It has no row “{AGGREGATE_NAME}”: it may be cut off.")),
        Some(_) => {}
    }
    if let (Some(all), true) = (&all, by_op.is_empty()) {
        let op_node = draft.op_node_index(AGGREGATE_NAME, None, "");
        add_ok_and_failed_counts(draft, op_node, all.requests, all.failures);
        draft.reported_summaries.push(all.clone().into_summary(Some(AGGREGATE_NAME.into())));
    }
    for (i, OperationTotals { name: op, kind, stats }) in by_op.into_iter().enumerate() {
        let op_node = draft.op_node_index(&op, kind, "");
        add_ok_and_failed_counts(draft, op_node, stats.requests, stats.failures);
        // Names beyond the limit become one operation, which has no percentiles, because they can't
        // be added.
        if i < MAX_OPERATIONS {
            draft.reported_summaries.push(stats.into_summary(Some(op)));
        }
    }
    draft.reported_summaries.extend(all.map(|all| all.into_summary(None)));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::ImportInput;
    use crate::tools::locust::rows::AGGREGATE_NAME;

    const HEADER: &str = "\"Timestamp\",\"User Count\",\"Type\",\"Name\",\"Requests/s\",\"Failures/s\",\
    \"50%\",\"99%\",\"100%\",\"Total Request Count\",\"Total Failure Count\",\
    \"Total Median Response Time\",\"Total Average Response Time\",\"Total Min Response Time\",\
    \"Total Max Response Time\",\"Total Average Content Size\"";

    fn parse_history_rows(rows: &[&str]) -> RunDraft {
        let text = format!("{HEADER}\n{}", rows.join("\n"));
        assert!(is_history_csv(text.as_bytes()) && !is_stats_csv(text.as_bytes()));
        parse_history_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap().remove(0)
    }

    /// One row per second, with cumulative percentiles, a counter reset and a truncated row.
    #[test]
    fn row_differences_become_per_second_counts() {
        let draft = parse_history_rows(&[
            "\"1795814788\",\"0\",\"\",\"Aggregated\",0,0,N/A,N/A,N/A,0,0,0,0,0,0,0",
            "1795814789,5,,Aggregated,0,0,6,7,9,10,1,6,7.5,1,9,0",
            "1795814790,5,,Aggregated,0,0,6,7,9,30,1,6,7.5,1,9,0",
            "1795814791,5,,Aggregated,0,0,6,8,9,4,0,6,7.5,1,9,0",
            "1795814792,5,,Aggregated,0,0,6,8,9,-4,0,6,7.5,1,9,0",
            "1795814793,5,,Aggre",
        ]);
        let warnings = draft.warnings().join("\n");
        for part in
            ["reset its statistics", "2 lines were left out, the first of them line 6", "cut off"]
        {
            assert!(warnings.contains(part), "{part}: {warnings}");
        }
        let run = draft.into_run_file("x").unwrap();
        let seconds: Vec<_> = run
            .series
            .seconds
            .iter()
            .map(|s| {
                (
                    s.t_s,
                    s.ops[AGGREGATE_NAME].successes,
                    s.ops[AGGREGATE_NAME].errors,
                    s.reported_us,
                )
            })
            .collect();
        assert_eq!(seconds, [(0, 9, 1, None), (1, 20, 0, None), (2, 4, 0, None)]);
        assert_eq!(
            (run.totals[AGGREGATE_NAME].issued, run.started_at),
            (4, "2026-11-27T21:26:28.000Z".into())
        );
        assert_eq!(run.reported[0].percentiles, [(0.5, 6_000), (0.99, 8_000), (1.0, 9_000)]);
    }

    /// With names listed separately, percentiles are those of the last ten seconds.
    #[test]
    fn a_full_history_has_percentiles_by_second() {
        let draft = parse_history_rows(&[
            "1795814789,5,GET,/a,0,0,0,0,0,10,0,6,7.5,1,9,0",
            "1795814789,5,,Aggregated,0,0,0,0,0,10,0,6,7.5,1,9,0",
            "1795814790,7,GET,/a,0,0,7,8,9,30,0,5,7.5,1,9,0",
            "1795814790,7,,Aggregated,0,0,7,8,9,30,0,5,7.5,1,9,0",
        ]);
        let run = draft.into_run_file("x").unwrap();
        let reported: Vec<_> = run.series.seconds.iter().map(|s| s.reported_us).collect();
        assert_eq!(reported, [None, Some([7_000, 8_000])]);
        assert_eq!((run.series.seconds[1].in_flight, run.concurrency.clients), (7.0, 7));
        assert_eq!(run.reported.last().unwrap().percentiles, [(0.5, 5_000)]);
        assert_eq!(run.totals["GET /a"].issued, 30);
    }

    /// Up to version 0.14, a history has the columns of the totals. Its percentiles are those of the
    /// last ten seconds.
    #[test]
    fn old_history_is_not_mistaken_for_stats() {
        let text = "\"Type\",\"Name\",\"Timestamp\",\"# requests\",\"# failures\",\"Requests/s\",\
        \"Requests Failed/s\",\"Median response time\",\"Average response time\",\
        \"Min response time\",\"Max response time\",\"Average Content Size\",\"50%\",\"99%\",\"99.999\",\
        \"100%\"\n\
        \"None\",\"Aggregated\",\"1571200000\",10,1,5.00,0.50,6,7,1,90.00,3.00,6,90,90,90\n\
        \"None\",\"Aggregated\",\"1571200001\",30,1,5.00,0.50,7,8,1,90.00,3.00,7,20,20,20\n\
        \"None\",\"Aggregated\",\"1571200002\",60,2,5.00,0.50,8,9,1,90.00,3.00,9,30,30,30\n";
        assert!(is_history_csv(text.as_bytes()) && !is_stats_csv(text.as_bytes()));
        let draft = parse_history_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap())
            .unwrap()
            .remove(0);
        let run = draft.into_run_file("x").unwrap();
        assert_eq!((run.totals[AGGREGATE_NAME].issued, run.totals[AGGREGATE_NAME].ok), (60, 58));
        let successes: Vec<u32> =
            run.series.seconds.iter().map(|s| s.ops[AGGREGATE_NAME].successes).collect();
        assert_eq!(successes, [9, 20, 29]);
        assert_eq!(run.series.seconds[1].reported_us, Some([7_000, 20_000]));
        assert_eq!(run.reported[0].percentiles, [(0.5, 8_000)]);
    }

    /// Imports a stats table with these rows. Returns the requests per operation, and their total.
    fn request_counts_from_stats_rows(rows: &[&str]) -> (Vec<(String, u64)>, u64) {
        let header = "Type,Name,Request Count,Failure Count,Requests/s,50%,100%\n";
        let text = format!("{header}{}\n", rows.join("\n"));
        assert!(is_stats_csv(text.as_bytes()));
        let draft = parse_stats_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap())
            .unwrap()
            .remove(0);
        let run = draft.into_run_file("x").unwrap();
        let issued = run.totals.iter().map(|(op, counts)| (op.clone(), counts.issued)).collect();
        (
            issued,
            run.reported
                .iter()
                .find(|reported| reported.op.is_none())
                .map_or(0, |reported| reported.count),
        )
    }

    #[test]
    fn ignores_manually_added_sum_rows() {
        let [a, b, all] = ["GET,/a,70,0,7,5,9", "POST,/b,30,3,3,8,20", ",Aggregated,100,3,10,6,20"];
        let expected = (vec![("GET /a".to_string(), 70), ("POST /b".to_string(), 30)], 100);
        for rows in [
            &[a, b, all][..],
            &[a, b, all, ",Total,200,6,20,19,49"],
            &[",Total,200,6,20,19,49", a, b, all],
            &[a, b, all, "Summe,,200,6,20,19,49"],
            &[a, b, all, "Total,Total,100,3,10,13,29"],
            &["Итого,,100,3,10,13,29", all, b, a],
            &[a, b, all, "Sum,,100,3,10,13,29", "Sum of all,,300,9,30,32,78"],
            &[a, b, ",AGGREGATED,100,3,10,6,20"],
            &[a, b, ",Gesamt,100,3,10,6,20"],
            &[a, b, "Gesamt,,100,3,10,6,20"],
        ] {
            assert_eq!(request_counts_from_stats_rows(rows), expected, "{rows:?}");
        }
    }

    #[test]
    fn equal_rows_are_not_mistaken_for_sums() {
        let rows = ["GET,/a,50,0,5,5,9", "GET,/b,50,0,5,5,9", ",Aggregated,100,0,10,5,9"];
        assert_eq!(request_counts_from_stats_rows(&rows).0.len(), 2);
        assert_eq!(request_counts_from_stats_rows(&rows[..2]).0.len(), 2);
    }

    #[test]
    fn old_versions_exclude_failures_from_request_count() {
        let text = "\"Method\",\"Name\",\"# requests\",\"# failures\",\"Median response time\",\
        \"Average response time\",\"Min response time\",\"Max response time\",\
        \"Average Content Size\",\"Requests/s\"\n\"GET\",\"/\",51,2,4,3,2,6,12274,0.89\n\
        \"GET\",\"/none\",0,56,0,0,0,0,0,0.00\n\"None\",\"Total\",51,58,3,3,2,6,6389,1.89\n";
        let draft = parse_stats_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap())
            .unwrap()
            .remove(0);
        let run = draft.into_run_file("x").unwrap();
        assert_eq!((run.totals["GET /"].ok, run.totals["GET /"].issued), (51, 53));
        assert_eq!((run.totals["GET /none"].ok, run.totals["GET /none"].issued), (0, 56));
    }

    #[test]
    fn accepts_translated_aggregate_row_in_history() {
        let row = |name: &str| format!("1795814789,5,{name},0,0,0,0,0,10,0,6,7.5,1,9,0");
        let rows = [row("GET,/a"), row(",Gesamt")];
        let run =
            parse_history_rows(&rows.each_ref().map(String::as_str)).into_run_file("x").unwrap();
        assert_eq!(run.totals.values().map(|counts| counts.issued).sum::<u64>(), 10);
    }
}
