//! Reads a metric's value from a run.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::LATENCY_STEP_US;

use super::Metric;
use crate::judgement::failures::{are_most_requests, has_mostly_failed};
use crate::judgement::statistic::{Scope, Statistic, ValueLimit};
use crate::run::view::{CapacityFinding, Measure, RunFile, RunView, StatsRow};

pub(in crate::judgement) struct RunValue {
    pub value: f64,
    pub limit: ValueLimit,
    pub is_approximate: bool,
    pub has_enough_samples: bool,
    /// Whether so many requests failed that it says nothing about speed.
    pub is_of_failures: bool,
}

impl Metric {
    /// Always positive, so that it has a ratio.
    pub(in crate::judgement) fn value_in(
        &self,
        run: &RunView,
        measure: Measure,
    ) -> Option<RunValue> {
        /// The coarsest resolution of tools that don't state theirs.
        const WHOLE_MILLISECONDS_US: f64 = 1_000.0;
        let found = self.reported_value_in(run, measure).filter(|found| !found.is_of_failures)?;
        if found.value > 0.0 {
            return Some(found);
        }
        let resolution = match self.is_latency() {
            true => latency_step_us(&run.file).unwrap_or(WHOLE_MILLISECONDS_US),
            // Less than one request in the whole run.
            false => 1.0 / run.file.window.measured_s,
        };
        let has_resolution = resolution.is_finite() && resolution > 0.0;
        has_resolution.then_some(RunValue { value: resolution, limit: ValueLimit::AtMost, ..found })
    }

    pub(in crate::judgement) fn reported_value_in(
        &self,
        run: &RunView,
        measure: Measure,
    ) -> Option<RunValue> {
        let of_row = |row: &StatsRow| {
            let column = self.column()?;
            let is_lower_bound = column.is_lower_bound(row, measure);
            Some(RunValue {
                value: column.comparison_value(row, measure)?,
                limit: if is_lower_bound { ValueLimit::AtLeast } else { ValueLimit::Exact },
                is_approximate: row.latency(measure).is_approximate,
                has_enough_samples: column.is_reliable(row, measure),
                is_of_failures: has_mostly_failed(run)
                    || is_lower_bound && has_mostly_untimed_errors(run, &self.scope),
            })
        };
        let found = match &self.scope {
            _ if self.statistic == Statistic::Capacity => capacity_of(run),
            Scope::All => of_row(&run.total),
            Scope::Kind(kind) => of_row(&StatsRow {
                cluster: run.by_kind.iter().find(|(known, _)| known == kind)?.1,
                ..StatsRow::default()
            }),
            Scope::Operation(op) => of_row(run.row(Some(op))?),
        };
        found.filter(|found| found.value.is_finite())
    }
}

/// These errors have no latency, so a few timeouts would decide the percentiles.
fn has_mostly_untimed_errors(run: &RunView, scope: &Scope) -> bool {
    let rows = match scope {
        Scope::All => vec![&run.total],
        Scope::Kind(kind) => {
            let of_kind = run.ops.iter().filter(|(_, other)| other == kind);
            of_kind.filter_map(|(op, _)| run.row(Some(op))).collect()
        }
        Scope::Operation(op) => Vec::from_iter(run.row(Some(op))),
    };
    let mut untimed = 0.0;
    let mut issued = 0.0;
    for row in rows {
        untimed += row.errors() as f64 - row.outcomes[RequestOutcome::Timeout.index()] as f64;
        issued += row.issued as f64;
    }
    are_most_requests(untimed / issued)
}

fn capacity_of(run: &RunView) -> Option<RunValue> {
    let capacity = run.file.capacity.as_ref()?;
    let is_found = matches!(capacity.found, CapacityFinding::Between | CapacityFinding::AtLeast);
    is_found.then_some(RunValue {
        value: capacity.per_s,
        limit: if capacity.found == CapacityFinding::AtLeast {
            ValueLimit::AtLeast
        } else {
            ValueLimit::Exact
        },
        is_approximate: false,
        has_enough_samples: true,
        is_of_failures: false,
    })
}

pub(in crate::judgement) fn latency_step_us(file: &RunFile) -> Option<f64> {
    file.environment.get(LATENCY_STEP_US)?.parse().ok()
}
