//! The `margins` of an experiment's file.

use serde::{Deserialize, Serialize};

use crate::judgement::Statistic;

/// `margins`: for each metric, the smallest ratio that matters, minus 1.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct MetricMargins {
    pub throughput: f64,
    pub p50: f64,
    pub p90: f64,
    pub p99: f64,
}

impl Default for MetricMargins {
    fn default() -> Self {
        let [p50, p90, p99] = [0.5, 0.9, 0.99].map(|p| Statistic::Percentile(p).default_margin());
        MetricMargins { throughput: Statistic::Throughput.default_margin(), p50, p90, p99 }
    }
}

impl MetricMargins {
    pub(in crate::experiment) fn margin_of(&self, statistic: Statistic) -> f64 {
        match statistic {
            Statistic::Percentile(percentile) if percentile <= 0.5 => self.p50,
            Statistic::Percentile(percentile) if percentile <= 0.95 => self.p90,
            Statistic::Percentile(_) => self.p99,
            _ => self.throughput,
        }
    }
}
