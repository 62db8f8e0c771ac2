//! The figures of a run from which a series of runs is judged.

mod membership;
mod steps;

use std::collections::BTreeMap;

pub use fwit_stats::steps::MIN_SERIES_LENGTH;
use serde::{Deserialize, Serialize};

pub(crate) use self::membership::order_as_series;
pub use self::membership::{RunSetup, find_series, split_into_series};
pub use self::steps::{JudgedStep, judge_steps, main_step};
use super::metric::Metric;
use super::metric_choice::SERIES_PERCENTILES;
use super::profile::RunProfile;
use super::statistic::{Scope, Statistic};
use crate::run::view::{Measure, RunView};

/// Bounds the size of a library's card. The first by name are kept, so that all runs have the same.
const MAX_OPERATIONS: usize = 50;

/// What a series needs of a run. Libraries store it, so that a trend opens no run files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunFigures {
    rate_per_s: Option<f64>,
    /// At [`SERIES_PERCENTILES`].
    latency_us: [Option<f64>; 3],
    latency_us_by_op: BTreeMap<String, [Option<f64>; 3]>,
    profile: RunProfile,
}

impl RunFigures {
    pub fn new(run: &RunView, measure: Measure) -> RunFigures {
        if let Some(search) = &run.file.capacity {
            let rate_per_s = search.sustained_step().map(|step| step.delivered_per_s());
            return RunFigures { rate_per_s, ..RunFigures::default() };
        }
        let value = |statistic, scope| {
            let found = Metric::new(statistic, scope).value_in(run, measure)?;
            found.has_enough_samples.then_some(found.value)
        };
        let mut profile = RunProfile::from_run(run, measure);
        // A trend has only what libraries store, and a comparison must find the same steps.
        profile.percentiles_by_op.clear();
        let responses = &mut profile.responses;
        responses.by_op =
            std::mem::take(&mut responses.by_op).into_iter().take(MAX_OPERATIONS).collect();
        let latencies = |scope: Scope| {
            SERIES_PERCENTILES.map(|p| value(Statistic::Percentile(p), scope.clone()))
        };
        let ops = responses.by_op.keys().filter(|_| responses.by_op.len() > 1);
        RunFigures {
            rate_per_s: value(Statistic::Throughput, Scope::All),
            latency_us: latencies(Scope::All),
            latency_us_by_op: ops
                .map(|op| (op.clone(), latencies(Scope::Operation(op.clone()))))
                .collect(),
            profile,
        }
    }

    fn value_of(&self, metric: &Metric) -> Option<f64> {
        let Statistic::Percentile(p) = metric.statistic else { return self.rate_per_s };
        let index = SERIES_PERCENTILES.iter().position(|known| *known == p)?;
        match metric.operation() {
            None => self.latency_us[index],
            Some(op) => self.latency_us_by_op.get(op)?[index],
        }
    }
}
