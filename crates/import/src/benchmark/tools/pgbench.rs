//! The output of pgbench. Each script is an operation.

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection, PLANNED_DURATION};

use super::drafts::{check_duration, mean_us, new_draft};
use super::{Tool, ToolRun, failed_fraction};
use crate::benchmark::metric::{MEDIAN_QUANTILE, MetricValue};
use crate::benchmark::text::Lines;
use crate::benchmark::units::first_number;
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft};
use crate::quotation::quote_line;
use crate::tools::reported_latency::ReportedLatency;

pub(in crate::benchmark) const PGBENCH: Tool = Tool {
    name: "pgbench",
    markers: &[&["transactions actually processed:"], &["pgbench ("]],
    signature: "number of transactions actually processed:",
    starts: r"pgbench \(|transaction type:|scaling factor:|query mode:|number of (clients|threads|transactions per client):|duration: \d+ s$",
    sections: "",
    header: "transaction type:|scaling factor:|query mode:|number of (clients|threads):",
    settings: r"tps = |pgbench \(|starting vacuum|progress: |transaction type:|scaling factor:|partition|query mode:|number of (clients|threads|transactions per client):|maximum number of tries:|duration: \d+ s$|SQL script \d|- weight",
    details: r"number of (transactions (above|retried)|serialization|deadlock)|total number of retries|latency stddev|rate limit schedule lag|(initial|average) connection time|- |[\d.,]+ ",
    has_several_tests: false,
    may_be_list_items: false,
    read: read_pgbench,
};

const LATENCY_DEFINITION: LatencyDefinition = LatencyDefinition::new(
    "of a transaction",
    "with --rate, from when it was due. Without --progress, --rate or \
                  --latency-limit it is computed from the duration",
);

/// Of one script, or of all together.
struct Transactions {
    processed: f64,
    failed: f64,
    skipped: f64,
    mean_us: Option<f64>,
}

impl Transactions {
    fn read(lines: &Lines<'_>) -> Transactions {
        let of_script =
            || lines.rows(r"- \d+ transactions \(", |label, _| first_number(&label[2..])).pop();
        let processed =
            lines.number(r"(- )?number of transactions actually pr\w+:").or_else(of_script);
        Transactions {
            processed: processed.unwrap_or_default(),
            failed: lines.number("(- )?number of failed transactions:").unwrap_or_default(),
            skipped: lines.number("(- )?number of transactions skipped:").unwrap_or_default(),
            mean_us: lines.time_us("(- )?latency average ?[=:]"),
        }
    }

    /// `count` is the number of transactions that the mean covers.
    fn reported_latency(&self, count: f64) -> ReportedLatency {
        ReportedLatency {
            count: count as u64,
            mean_us: mean_us(self.mean_us),
            ..Default::default()
        }
    }
}

fn script_name(script: &str) -> &str {
    script.trim_start_matches("<builtin: ").trim_end_matches('>')
}

fn add_script(draft: &mut RunDraft, script: &str, transactions: &Transactions) -> OpNodeIndex {
    let Transactions { processed, failed, skipped, .. } = *transactions;
    let name = script_name(script);
    let kind = if name == "select only" { OperationKind::Read } else { OperationKind::Write };
    let op_node = draft.op_node_index(&quote_line(name), Some(kind), "");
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
    let all = Transactions::read(&totals.compared());
    // Up to version 13, it prints the rate with and without the time for connecting.
    let tps = totals
        .except(r"tps = .*\(including conn")
        .number("tps =")
        .or_else(|| totals.number("tps ="));
    let mut draft =
        new_draft("pgbench", "ms", LATENCY_DEFINITION, all.processed, tps.unwrap_or_default());
    if let Some(draft) = &mut draft {
        let test = totals.text("transaction type:");
        add_settings(draft, &totals, test);
        check_duration(draft, totals.time_us("duration:").map(|us| us / 1e6));
        add_operations(draft, &totals, &scripts, &all, test);
        add_warnings(draft, lines, &totals);
    }
    Ok(ToolRun {
        values: vec![
            tps.map(|tps| MetricValue::rate("tps", tps)),
            all.mean_us.map(|us| MetricValue::latency("latency average", us, MEDIAN_QUANTILE)),
        ],
        failed_share: failed_fraction(
            all.failed + all.skipped,
            all.processed + all.failed + all.skipped,
        ),
        drafts: Vec::from_iter(draft),
        ..ToolRun::default()
    })
}

/// `test` is the run's transaction type.
fn add_settings(draft: &mut RunDraft, totals: &Lines<'_>, test: Option<&str>) {
    let version = totals
        .text(r"pgbench \(")
        .and_then(|text| text.split(|c: char| !c.is_ascii_digit() && c != '.').next());
    draft.version = version.map(Into::into);
    draft.clients_planned = totals.number("number of clients:").map(|n| n as u32);
    draft.source_info.carries = LatencyDetail::Means;
    if totals.has("rate limit schedule lag") {
        draft.source_info.corrected = OmissionCorrection::Corrected;
    }
    for (name, value) in [
        ("threads", totals.text("number of threads:")),
        ("scale", totals.text("scaling factor:")),
        ("query mode", totals.text("query mode:")),
        (PLANNED_DURATION, totals.text("duration:")),
        ("test", test.map(script_name)),
    ] {
        draft.environment.extend(value.map(|value| (name.into(), quote_line(value).into())));
    }
}

/// With several scripts, each has its own section. Otherwise the totals are those of the only one.
fn add_operations(
    draft: &mut RunDraft,
    totals: &Lines<'_>,
    scripts: &[Lines<'_>],
    all: &Transactions,
    test: Option<&str>,
) {
    let includes_failures = totals.has(r"latency average.*\(including failures\)");
    let timed = if includes_failures { all.processed + all.failed } else { all.processed };
    if scripts.len() <= 1 {
        let op_node = add_script(draft, test.unwrap_or("transaction"), all);
        all.reported_latency(timed).add_for_sole_operation(draft, op_node);
        return;
    }
    for script in scripts.iter().take(crate::draft::MAX_OPERATIONS) {
        let transactions = Transactions::read(script);
        let (_, name) = script.all[0].text.split_once(": ").unwrap_or_default();
        let op_node = add_script(draft, name, &transactions);
        transactions.reported_latency(transactions.processed).add_for_operation(draft, op_node);
    }
    all.reported_latency(timed).add_for_whole_run(draft);
}

fn add_warnings(draft: &mut RunDraft, lines: &Lines<'_>, totals: &Lines<'_>) {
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
