//! What is compared, and its value in a run.

use fwit_run_file::import_source::LATENCY_STEP_US;
use serde::Serialize;

use super::failures::has_mostly_failed;
use super::statistic::Scope;
use super::statistic::Statistic;
use super::statistic::ValueLimit;
use crate::run::columns::{BetterDirection, StatColumn, ValueUnit};
use crate::run::view::{CapacityFinding, StatsRow};
use crate::run::view::{Measure, OperationKind, Percentile, RunFile, RunView};

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Metric {
    /// `p50`, `write p50`, `throughput`.
    pub name: String,
    pub unit: ValueUnit,
    #[serde(skip)]
    pub statistic: Statistic,
    #[serde(skip)]
    pub scope: Scope,
    /// The smallest ratio that matters, minus 1.
    #[serde(skip)]
    pub margin: f64,
}

pub(super) struct RunValue {
    pub value: f64,
    pub limit: ValueLimit,
    pub is_approximate: bool,
    pub has_enough_samples: bool,
}

impl Metric {
    /// With the default margin.
    pub fn new(statistic: Statistic, scope: Scope) -> Metric {
        let (name, unit) = match statistic {
            Statistic::Mean => ("mean".into(), ValueUnit::Micros),
            Statistic::Percentile(p) => {
                (crate::run::columns::percentile_name(p), ValueUnit::Micros)
            }
            Statistic::Throughput => ("throughput".into(), ValueUnit::PerSecond),
            Statistic::Capacity => ("capacity".into(), ValueUnit::PerSecond),
            Statistic::Share(class) => (class.label().into(), ValueUnit::Share),
            Statistic::Failures | Statistic::Other(_) => (String::new(), ValueUnit::Count),
        };
        let name = match &scope {
            Scope::All => name,
            Scope::Kind(OperationKind::Read) => format!("read {name}"),
            Scope::Kind(_) => format!("write {name}"),
            Scope::Operation(op) => format!("“{op}” {name}"),
        };
        Metric { name, unit, statistic, scope, margin: statistic.default_margin() }
    }

    /// The margin as a log ratio.
    pub fn log_margin(&self) -> f64 {
        libm::log1p(self.margin)
    }

    pub fn is_latency(&self) -> bool {
        self.unit == ValueUnit::Micros
    }

    pub fn is_tail(&self) -> bool {
        matches!(self.statistic, Statistic::Percentile(p) if p > 0.5)
    }

    pub fn counts_failures(&self) -> bool {
        matches!(self.statistic, Statistic::Share(_) | Statistic::Failures)
    }

    pub fn is_higher_better(&self) -> bool {
        matches!(
            self.statistic,
            Statistic::Throughput | Statistic::Capacity | Statistic::Other(BetterDirection::Higher)
        )
    }

    pub fn operation(&self) -> Option<&str> {
        self.scope.operation()
    }

    /// The column of a run's table that has its values.
    pub fn column(&self) -> Option<StatColumn> {
        match self.statistic {
            Statistic::Mean => Some(StatColumn::Mean),
            Statistic::Percentile(p) => Percentile::from_quantile(p).map(StatColumn::Percentile),
            Statistic::Throughput => Some(StatColumn::Rate),
            _ => None,
        }
    }

    /// Always positive, so that it has a ratio.
    pub(super) fn value_in(&self, run: &RunView, measure: Measure) -> Option<RunValue> {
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

    pub(super) fn reported_value_in(&self, run: &RunView, measure: Measure) -> Option<RunValue> {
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

pub(super) fn latency_step_us(file: &RunFile) -> Option<f64> {
    file.environment.get(LATENCY_STEP_US)?.parse().ok()
}
