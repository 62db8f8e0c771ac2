//! The output of pgbench. Each script is an operation.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::{Tool, ToolRun, US_PER_MS, failed_fraction, mean_us, new_draft};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::Lines;
use crate::draft::{OpNodeIndex, RunDraft};
use crate::tools::json_summary::ReportedLatency;

pub(in crate::benchmark) const PGBENCH: Tool = Tool {
    name: "pgbench",
    markers: &["transactions actually processed:", "pgbench ("],
    signature: "number of transactions actually processed:",
    starts: r"pgbench \(|transaction type:",
    settings: r"pgbench \(|starting vacuum|progress: |transaction type:|scaling factor:|partition|query mode:|number of (clients|threads|transactions per client):|maximum number of tries:|duration: \d+ s$|SQL script \d|- weight",
    details: r"number of (transactions (above|retried)|serialization|deadlock)|total number of retries|latency stddev|rate limit schedule lag|(initial|average) connection time|- |[\d.,]+ ",
    has_several_tests: false,
    read: read_pgbench,
};

/// The processed, failed and skipped transactions, and their mean latency in µs.
fn read_counts(lines: Lines<'_>, is_compared: bool) -> ([f64; 3], Option<f64>) {
    let number =
        |pattern| if is_compared { lines.take_number(pattern) } else { lines.find_number(pattern) };
    let processed = number(r"number of transactions actually processed: (\d+)")
        .or_else(|| number(r"- (\d+) transactions \("))
        .or_else(|| number(r"- number of transactions actually pr\w+: (\d+)"));
    let counts = [
        processed,
        number(r"(?:- )?number of failed transactions: (\d+)"),
        number(r"(?:- )?number of transactions skipped: (\d+)"),
    ];
    (
        counts.map(Option::unwrap_or_default),
        number(r"(?:- )?latency average ?[=:] (\S+) ms").map(|ms| ms * US_PER_MS),
    )
}

fn add_script(
    draft: &mut RunDraft,
    script: &str,
    [processed, failed, skipped]: [f64; 3],
) -> OpNodeIndex {
    let name = script.trim_start_matches("<builtin: ").trim_end_matches('>');
    let kind = if name == "select only" { OperationKind::Read } else { OperationKind::Write };
    let op_node = draft.op_node_index(&crate::error::truncate_to_line(name), kind, "");
    draft.add_requests(op_node, RequestOutcome::Ok, processed as u64);
    for (count, text) in [
        (failed, "serialization or deadlock failure"),
        (skipped, "skipped: later than the latency limit"),
    ] {
        if count > 0.0 {
            draft.add_requests(op_node, RequestOutcome::Rejected, count as u64);
            draft.add_error_details(op_node, RequestOutcome::Rejected, text, count as u64, None);
        }
    }
    op_node
}

fn read_pgbench(lines: Lines<'_>) -> Result<ToolRun, String> {
    let (totals, scripts) = lines.sections(r"SQL script \d+: ");
    let (counts @ [processed, failed, skipped], mean) = read_counts(totals, true);
    let tps = totals.take_number(r"tps = (\S+)");
    let latency = "of a transaction; with --rate, from when it was due. Without --progress, --rate or --latency-limit it is computed from the duration";
    let mut draft = new_draft("pgbench", "ms", latency, [processed, tps.unwrap_or_default()]);
    if let Some(draft) = &mut draft {
        let text = |pattern| totals.find(pattern).map(|found| found[0].to_string());
        let test = text("transaction type: (.*)").unwrap_or("transaction".into());
        draft.version = text(r"pgbench \(([\d.]+)");
        draft.clients_planned = totals.find_number(r"number of clients: (\d+)").map(|n| n as u32);
        draft.source_info.carries = LatencyDetail::Means;
        if totals.find("rate limit schedule lag").is_some() {
            draft.source_info.corrected = OmissionCorrection::Corrected;
        }
        for (name, pattern) in [
            ("threads", r"number of threads: (\d+)"),
            ("scale", r"scaling factor: (\d+)"),
            ("query mode", r"query mode: (\w+)"),
            ("test", "transaction type: (?:<builtin: )?([^>]*)"),
        ] {
            draft.environment.extend(text(pattern).map(|value| (name.into(), value)));
        }
        let includes_failures = totals.find(r"latency average.*\(including failures\)").is_some();
        let timed = if includes_failures { processed + failed } else { processed };
        let reported = |count: f64, us| ReportedLatency {
            count: count as u64,
            mean_us: mean_us(us),
            ..Default::default()
        };
        for script in
            scripts.iter().filter(|_| scripts.len() > 1).take(crate::draft::MAX_OPERATIONS)
        {
            let (counts, mean) = read_counts(*script, false);
            let op_node =
                add_script(draft, script.0[0].text.split_once(": ").unwrap_or_default().1, counts);
            reported(counts[0], mean).add_for_operation(draft, op_node);
        }
        if scripts.len() > 1 {
            reported(timed, mean).add_for_whole_run(draft);
        } else {
            let op_node = add_script(draft, &test, counts);
            reported(timed, mean).add_for_sole_operation(draft, op_node);
        }
        if let Some(late) =
            totals.find(r"number of transactions above the (\S+) ms latency limit: ([1-9]\d*)")
        {
            draft.warn(format!(
                "{} transactions exceeded the latency limit of {} ms. They count as successful.",
                late[1], late[0]
            ));
        }
        if let Some(retried) = totals.find(r"number of transactions retried: ([1-9]\d*)") {
            draft.add_uncounted_failures(
                "retried errors",
                format!(
                    "pgbench retried {} transactions. Only their last attempt counts.",
                    retried[0]
                ),
            );
        }
        if lines.find(".*Run was aborted").is_some() {
            draft.add_uncounted_failures(
                "aborted clients",
                "pgbench reports that the run was aborted: its results are incomplete.".into(),
            );
        }
    }
    Ok(ToolRun {
        values: vec![
            tps.map(|tps| MetricValue::rate("tps", tps)),
            mean.map(|us| MetricValue::latency("latency average", us, MEDIAN_QUANTILE)),
        ],
        failed_share: failed_fraction(failed + skipped, processed + failed + skipped),
        draft,
        ..ToolRun::default()
    })
}
