//! A figure that is compared.

mod value;

use serde::Serialize;

pub(super) use self::value::{RunValue, latency_step_us};
use super::statistic::{Scope, Statistic};
use crate::run::columns::{BetterDirection, StatColumn, ValueUnit};
use crate::run::view::{OperationKind, Percentile};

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
}
