//! Tests of the importers for Locust's CSV files.

use super::*;
use crate::input::ImportInput;
use crate::tools::locust_row_stats::AGGREGATE_NAME;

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
            (s.t_s, s.ops[AGGREGATE_NAME].successes, s.ops[AGGREGATE_NAME].errors, s.reported_us)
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
    let draft =
        parse_history_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap().remove(0);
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
    let draft =
        parse_stats_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap().remove(0);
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
    let draft =
        parse_stats_csv(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap().remove(0);
    let run = draft.into_run_file("x").unwrap();
    assert_eq!((run.totals["GET /"].ok, run.totals["GET /"].issued), (51, 53));
    assert_eq!((run.totals["GET /none"].ok, run.totals["GET /none"].issued), (0, 56));
}

#[test]
fn accepts_translated_aggregate_row_in_history() {
    let row = |name: &str| format!("1795814789,5,{name},0,0,0,0,0,10,0,6,7.5,1,9,0");
    let rows = [row("GET,/a"), row(",Gesamt")];
    let run = parse_history_rows(&rows.each_ref().map(String::as_str)).into_run_file("x").unwrap();
    assert_eq!(run.totals.values().map(|counts| counts.issued).sum::<u64>(), 10);
}
