//! The output of pgbench. Each script is an operation.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::{Tool, ToolRun, failed_fraction, mean_us, new_draft};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::{Lines, first_number};
use crate::draft::{OpNodeIndex, RunDraft};
use crate::error::truncate_to_line;
use crate::tools::json_summary::ReportedLatency;

pub(in crate::benchmark) const PGBENCH: Tool = Tool {
    name: "pgbench",
    markers: &["transactions actually processed:", "pgbench ("],
    signature: "number of transactions actually processed:",
    starts: r"pgbench \(|transaction type:|scaling factor:|query mode:|number of (clients|threads|transactions per client):|duration: \d+ s$",
    sections: "",
    header: "transaction type:|scaling factor:|query mode:|number of (clients|threads):",
    settings: r"tps = |pgbench \(|starting vacuum|progress: |transaction type:|scaling factor:|partition|query mode:|number of (clients|threads|transactions per client):|maximum number of tries:|duration: \d+ s$|SQL script \d|- weight",
    details: r"number of (transactions (above|retried)|serialization|deadlock)|total number of retries|latency stddev|rate limit schedule lag|(initial|average) connection time|- |[\d.,]+ ",
    has_several_tests: false,
    read: read_pgbench,
};

/// The processed, failed and skipped transactions, and their mean latency in µs.
fn read_counts(lines: &Lines<'_>) -> ([f64; 3], Option<f64>) {
    let of_script =
        || lines.rows(r"- \d+ transactions \(", |label, _| first_number(&label[2..])).pop();
    let counts = [
        lines.number(r"(- )?number of transactions actually pr\w+:").or_else(of_script),
        lines.number("(- )?number of failed transactions:"),
        lines.number("(- )?number of transactions skipped:"),
    ];
    (counts.map(Option::unwrap_or_default), lines.time_us("(- )?latency average ?[=:]"))
}

fn script_name(script: &str) -> &str {
    script.trim_start_matches("<builtin: ").trim_end_matches('>')
}

fn add_script(
    draft: &mut RunDraft,
    script: &str,
    [processed, failed, skipped]: [f64; 3],
) -> OpNodeIndex {
    let name = script_name(script);
    let kind = if name == "select only" { OperationKind::Read } else { OperationKind::Write };
    let op_node = draft.op_node_index(&truncate_to_line(name), kind, "");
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

fn read_pgbench(lines: &Lines<'_>) -> Result<ToolRun, String> {
    let (totals, scripts) = lines.sections(r"SQL script \d+: ");
    let (counts @ [processed, failed, skipped], mean) = read_counts(&totals.compared());
    // Up to version 13, it prints the rate with and without the time for connecting.
    let tps = totals
        .except(r"tps = .*\(including conn")
        .number("tps =")
        .or_else(|| totals.number("tps ="));
    let latency = "of a transaction; with --rate, from when it was due. Without --progress, --rate or --latency-limit it is computed from the duration";
    let mut draft = new_draft("pgbench", "ms", latency, [processed, tps.unwrap_or_default()]);
    if let Some(draft) = &mut draft {
        let test = totals.text("transaction type:");
        let version = totals
            .text(r"pgbench \(")
            .and_then(|text| text.split(|c: char| !c.is_ascii_digit() && c != '.').next());
        draft.version = version.map(String::from);
        draft.clients_planned = totals.number("number of clients:").map(|n| n as u32);
        draft.source_info.carries = LatencyDetail::Means;
        if totals.has("rate limit schedule lag") {
            draft.source_info.corrected = OmissionCorrection::Corrected;
        }
        for (name, value) in [
            ("threads", totals.text("number of threads:")),
            ("scale", totals.text("scaling factor:")),
            ("query mode", totals.text("query mode:")),
            ("test", test.map(script_name)),
        ] {
            draft.environment.extend(value.map(|value| (name.into(), truncate_to_line(value))));
        }
        super::check_duration(draft, totals.time_us("duration:").map(|us| us / 1e6));
        let includes_failures = totals.has(r"latency average.*\(including failures\)");
        let timed = if includes_failures { processed + failed } else { processed };
        let reported = |count: f64, us| ReportedLatency {
            count: count as u64,
            mean_us: mean_us(us),
            ..Default::default()
        };
        for script in
            scripts.iter().filter(|_| scripts.len() > 1).take(crate::draft::MAX_OPERATIONS)
        {
            let (counts, mean) = read_counts(script);
            let op_node = add_script(
                draft,
                script.all[0].text.split_once(": ").unwrap_or_default().1,
                counts,
            );
            reported(counts[0], mean).add_for_operation(draft, op_node);
        }
        if scripts.len() > 1 {
            reported(timed, mean).add_for_whole_run(draft);
        } else {
            let op_node = add_script(draft, test.unwrap_or("transaction"), counts);
            reported(timed, mean).add_for_sole_operation(draft, op_node);
        }
        let late = totals.number(r"number of transactions above the \S+ ms latency limit:");
        if let Some(late) = late.filter(|count| *count > 0.0) {
            draft.warn(format!(
                "{late} transactions exceeded the latency limit. They count as successful."
            ));
        }
        if let Some(retried) =
            totals.number("number of transactions retried:").filter(|count| *count > 0.0)
        {
            draft.add_uncounted_failures(
                "retried errors",
                format!("pgbench retried {retried} transactions. Only their last attempt counts."),
            );
        }
        if lines.has(".*Run was aborted") {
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
        drafts: Vec::from_iter(draft),
        ..ToolRun::default()
    })
}
