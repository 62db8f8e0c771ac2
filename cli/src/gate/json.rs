//! The results of `--json`. docs/reference/checks.md describes them.

use std::path::Path;

use anyhow::Result;
use fwit_analysis::checks::{Check, overall_status};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow};
use fwit_quantities::sample::RequestOutcome::{Conflict, NotFound};
use fwit_run_file::flows::FlowResult;
use serde_json::{Map, Value, json};

use crate::exit::ExitOutcome;
use crate::terminal;

pub fn with_checks(mut fields: Value, checks: &[Check]) -> Value {
    fields["status"] = json!(overall_status(checks));
    fields["checks"] = json!(checks);
    fields
}

/// Prints the result of `--json`: a command's own fields, and those that all commands have.
pub fn print_json_result(mut fields: Value, checks: &[Check], exit: ExitOutcome) -> Result<()> {
    fields["exit_code"] = json!(exit.exit_code());
    let fields = with_checks(fields, checks);
    Ok(terminal::print_stdout(&format!("{fields}\n"))?)
}

/// The fields of `--json` for a run. `file` is where it was saved.
pub fn run_json_fields(run: &RunView, file: Option<&Path>) -> Value {
    let result = match &run.file.capacity {
        Some(capacity) => fwit_view_model::run::capacity::capacity_headline(capacity),
        None => fwit_view_model::run::verdict::run_verdict(run).headline,
    };
    let problem = fwit_view_model::run::checks::describe_worst_problem(run.file.checks.iter());
    let total = &run.total;
    let events = &run.file.subscribers;
    let events = (!events.list.is_empty())
        .then(|| json!({ "delivered": events.total_delivered(), "lost": events.total_lost() }));
    json!({
        "answer": problem.into_iter().chain([result]).collect::<Vec<_>>().join(" "),
        "requests": {
            "issued": total.issued,
            "errors": total.errors(),
            "not_found": total.outcome_count(NotFound),
            "conflict": total.outcome_count(Conflict),
        },
        "summary": summary_json(run),
        "events": events,
        "file": file.map(|path| path.display().to_string()),
    })
}

pub fn experiment_json_fields(view: &ExperimentView, file: Option<&Path>) -> Value {
    json!({
        "answer": fwit_view_model::experiment::experiment_headline(view).text,
        "comparisons": view.comparisons,
        "file": file.map(|path| path.display().to_string()),
    })
}

fn summary_json(run: &RunView) -> Value {
    let operations = run.by_op.iter().filter_map(|row| Some((row.op.clone()?, figures_json(row))));
    let mut summary = figures_json(&run.total);
    summary["status_codes"] = json!(Some(&run.file.statuses).filter(|counts| !counts.is_empty()));
    summary["operations"] = Map::from_iter(operations).into();
    if !run.flows.is_empty() {
        let flows = run.file.flows.iter().zip(&run.flows);
        summary["flows"] =
            Map::from_iter(flows.map(|(flow, row)| (flow.name.clone(), flow_json(flow, row))))
                .into();
    }
    summary
}

fn flow_json(flow: &FlowResult, row: &StatsRow) -> Value {
    json!({
        "completed": flow.completed,
        "failed": flow.failed(),
        "cut_off": flow.cut_off,
        "passes_per_s": row.rate_per_s,
        "duration_ms": figures_json(row)["latency_ms"],
        "steps": flow.steps,
    })
}

/// A latency is null if there are too few samples, or if timeouts leave only a lower bound.
fn figures_json(row: &StatsRow) -> Value {
    use Percentile::{P50, P90, P95, P99, P999};
    let value = |column: StatColumn| column.comparison_value(row, Measure::Cluster);
    let ms =
        |column, is_bound: bool| value(column).filter(|_| !is_bound).map(|us| us.round() / 1e3);
    let censored = row.cluster.censored.unwrap_or_default();
    let at = |percentile| ms(StatColumn::Percentile(percentile), censored.beyond[percentile]);
    json!({
        "requests_per_s": value(StatColumn::Rate),
        "error_share": value(StatColumn::Errors),
        // A run counts them only for all operations together.
        "status_codes": null,
        "latency_ms": {
            "mean": ms(StatColumn::Mean, false),
            "p50": at(P50), "p90": at(P90), "p95": at(P95), "p99": at(P99), "p99_9": at(P999),
            "max": ms(StatColumn::Max, censored.max_beyond),
        },
    })
}
