//! Reads a metric's value from a run.

use fwit_run_file::import_source::LATENCY_STEP_US;

use super::Metric;
use crate::judgement::failures::has_mostly_failed;
use crate::judgement::statistic::{Scope, Statistic, ValueLimit};
use crate::run::view::{CapacityFinding, Measure, RunFile, RunView, StatsRow};

pub(in crate::judgement) struct RunValue {
    pub value: f64,
    pub limit: ValueLimit,
    pub is_approximate: bool,
    pub has_enough_samples: bool,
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
        let found = self.reported_value_in(run, measure).filter(|_| !has_mostly_failed(run))?;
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
            Some(RunValue {
                value: column.comparison_value(row, measure)?,
                limit: if column.is_lower_bound(row, measure) {
                    ValueLimit::AtLeast
                } else {
                    ValueLimit::Exact
                },
                is_approximate: row.latency(measure).is_approximate,
                has_enough_samples: column.is_reliable(row, measure),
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
    })
}

pub(in crate::judgement) fn latency_step_us(file: &RunFile) -> Option<f64> {
    file.environment.get(LATENCY_STEP_US)?.parse().ok()
}
