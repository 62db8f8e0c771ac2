//! Exports a run's tables as CSV: one row per operation, node and measure, with counts, errors by
//! kind and percentiles.

mod latency;

use fwit_analysis::run::view::{LatencySummary, RunView, StatsRow};
use fwit_quantities::sample::{Measure, RequestOutcome};
use fwit_view_model::run::import_source::has_start_time;

use self::latency::add_latency_columns;
use crate::csv_columns::Columns;
use crate::csv_writer::{escape_formula, format_csv_number};
use crate::error::ExportError;

/// Outcomes from this index on were added later. Their columns come last, so that the others keep
/// their positions.
const FIRST_APPENDED_OUTCOME: usize = 10;

struct Line<'a> {
    scope: &'static str,
    row: &'a StatsRow,
    measure: Measure,
}

impl Line<'_> {
    fn latency(&self) -> &LatencySummary {
        self.row.latency(self.measure)
    }
}

pub(crate) fn export_summary_csv(run: &RunView) -> Result<String, ExportError> {
    let scopes = [
        ("run", std::slice::from_ref(&run.total)),
        ("operation", run.by_op.as_slice()),
        ("node", run.by_node.as_slice()),
        ("operation and node", run.by_op_node.as_slice()),
    ];
    let measures =
        Vec::from_iter(Measure::ALL.into_iter().filter(|measure| has_measure(run, *measure)));
    let mut lines = Vec::new();
    for (scope, rows) in scopes {
        for row in rows {
            lines.extend(measures.iter().map(|&measure| Line { scope, row, measure }));
        }
    }
    lines.extend(run.flows.iter().map(|row| Line {
        scope: "flow",
        row,
        measure: Measure::Response,
    }));
    columns(run).to_csv_text(&lines)
}

fn has_measure(run: &RunView, measure: Measure) -> bool {
    match measure {
        Measure::Cluster => true,
        // Older files do not have it.
        Measure::FirstByte => run.total.first_byte.count > 0,
        // Other tools have only one latency, which is in `cluster`.
        _ => run.file.source.is_none(),
    }
}

fn columns(run: &RunView) -> Columns<'_, Line<'_>> {
    let (first_outcomes, appended_outcomes) = RequestOutcome::ALL.split_at(FIRST_APPENDED_OUTCOME);
    let started =
        if has_start_time(&run.file.started_at) { run.file.started_at.as_str() } else { "" };

    let mut columns = Columns::<Line>::new();
    columns.add("run_id", move |_| escape_formula(&run.file.id));
    columns.add("started_at", move |_| escape_formula(started));
    columns.add("scope", |line| line.scope.into());
    columns.add("operation", |line| escape_formula(line.row.op.as_deref().unwrap_or_default()));
    columns.add("node", |line| escape_formula(line.row.node.as_deref().unwrap_or_default()));
    columns.add("measure", |line| line.measure.name().into());
    columns.add("issued", |line| line.row.issued.to_string());
    columns.add("completed", |line| line.row.completed.to_string());
    columns.add("rate_per_s", |line| format_csv_number(line.row.rate_per_s));
    columns.add("redirected", |line| line.row.redirected.to_string());
    add_outcome_columns(&mut columns, first_outcomes);
    columns.add("errors", |line| line.row.errors().to_string());
    add_latency_columns(&mut columns);
    add_outcome_columns(&mut columns, appended_outcomes);

    let events = &run.file.subscribers;
    columns.add("events_delivered", move |line| event_cell(run, line, events.total_delivered()));
    columns.add("events_lost", move |line| event_cell(run, line, events.total_lost()));
    columns
}

fn add_outcome_columns(columns: &mut Columns<Line>, outcomes: &[RequestOutcome]) {
    for &outcome in outcomes {
        columns.add(outcome.name(), move |line| line.row.outcome_count(outcome).to_string());
    }
}

/// Events are only counted for the whole run.
fn event_cell(run: &RunView, line: &Line, count: u64) -> String {
    let is_total = line.row.op.is_none() && line.row.node.is_none();
    let has_subscribers = !run.file.subscribers.list.is_empty();
    if is_total && has_subscribers { count.to_string() } else { String::new() }
}
