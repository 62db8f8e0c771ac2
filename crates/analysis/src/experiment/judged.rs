//! The typed results of an experiment. Views read these, and its file is written from them.

use fwit_quantities::sides::Sides;
use serde::{Deserialize, Serialize};

use super::caveat::ExperimentCaveat;
use super::test_results::{MetricUnit, PeriodCounts, TestResults};
use crate::judgement::standings::Standings;
use crate::judgement::{Basis, JudgedMetric, Judgement, Metric, Statistic};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct JudgedExperiment {
    /// In the order of [`super::view::PeriodView::values`].
    pub period_metrics: Vec<Metric>,
    /// One for each variant after the first.
    pub variants: Vec<JudgedVariant>,
    /// Empty for two variants.
    pub standings: Standings,
    /// If a benchmark fails with the candidate alone, the detail of that check.
    pub benchmark_failure: Option<String>,
    /// Those that concern all variants.
    pub caveats: Vec<ExperimentCaveat>,
}

impl JudgedExperiment {
    /// Its own, and then those of each variant.
    pub fn all_caveats(&self) -> impl Iterator<Item = &ExperimentCaveat> {
        self.caveats.iter().chain(self.variants.iter().flat_map(|variant| &variant.caveats))
    }

    /// Those of all variants.
    pub fn primaries(&self) -> impl Iterator<Item = &ReportedMetric> + Clone {
        self.variants.iter().flat_map(|variant| &variant.primaries)
    }
}

/// A variant against the first.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct JudgedVariant {
    /// Each has a check.
    pub primaries: Vec<ReportedMetric>,
    /// Their p-values are not corrected.
    pub exploratory: Vec<ReportedMetric>,
    /// Neighbouring periods of the same variant.
    pub control: Vec<ReportedMetric>,
    /// The medians of each group of clients, and the spread.
    pub by_clients: Vec<ReportedMetric>,
    /// What a headline may state. It has no median that hides a group of clients.
    pub shown: Judgement,
    /// The number of included pairs in which the baseline ran first, and in which this variant did.
    pub orders: [u32; 2],
    pub excluded: Sides<PeriodCounts>,
    pub caveats: Vec<ExperimentCaveat>,
}

impl JudgedVariant {
    /// The metric that a bisection follows. It has a ratio, and is proven to be worse.
    pub fn largest_slowdown(&self, is_benchmark: bool) -> Option<&ReportedMetric> {
        let worse = self.primaries.iter().filter(|ReportedMetric { judged, tests, .. }| {
            let has_ratio =
                tests.difference.is_none() && (tests.unit == MetricUnit::Micros || is_benchmark);
            has_ratio && tests.verdict.is_difference() && !judged.estimate.looks_better()
        });
        worse.max_by(|a, b| a.judged.estimate.size().total_cmp(&b.judged.estimate.size()))
    }

    /// Whether the groups of clients have changed differently in this metric of all clients.
    pub fn is_split_by_clients(&self, whole: &Metric) -> bool {
        self.shown.metrics.iter().any(|judged| judged.estimate.metric.is_part_of(whole))
    }

    /// The primary metrics, with the groups' own in place of a median across them, and the spread.
    pub fn primaries_by_clients(&self) -> Vec<&ReportedMetric> {
        let mut list = Vec::new();
        for primary in &self.primaries {
            let whole = primary.metric();
            if self.is_split_by_clients(whole) {
                list.extend(self.by_clients.iter().filter(|part| part.metric().is_part_of(whole)));
            } else {
                list.push(primary);
            }
        }
        list.extend(self.by_clients.iter().filter(|it| it.metric().statistic == Statistic::Spread));
        list
    }
}

/// A judged metric with its evidence.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ReportedMetric {
    pub judged: JudgedMetric,
    pub tests: TestResults,
    /// One for each pair that was tested.
    pub values: Sides<Vec<f64>>,
}

impl ReportedMetric {
    pub fn metric(&self) -> &Metric {
        &self.judged.estimate.metric
    }

    /// Whether it is a tail of all periods together.
    pub fn is_pooled(&self) -> bool {
        matches!(self.judged.estimate.basis, Basis::PooledPairs { .. })
    }

    pub fn interval_of_ratio(&self) -> Option<[f64; 2]> {
        self.judged.estimate.interval.filter(|_| self.tests.difference.is_none())
    }
}

/// The documented JSON of a view has the same results in the form of the file.
pub(super) mod only_between_threads {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::JudgedExperiment;

    pub fn serialize<S: Serializer>(judged: &JudgedExperiment, to: S) -> Result<S::Ok, S::Error> {
        (!to.is_human_readable()).then_some(judged).serialize(to)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<JudgedExperiment, D::Error> {
        Ok(Option::deserialize(from)?.unwrap_or_default())
    }
}
