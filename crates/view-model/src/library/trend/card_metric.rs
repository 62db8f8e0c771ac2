//! Reads a metric from a library card.

use fwit_analysis::judgement::{Metric, ResponseClass, Scope, Statistic};
use fwit_analysis::run::view::Percentile;

use crate::library::card::LibraryCard;

/// The metrics that a card has.
#[derive(Clone, Copy)]
pub(super) enum CardMetric {
    Throughput,
    P50,
    P95,
    P99,
    ErrorShare,
}

impl CardMetric {
    pub fn from_metric(metric: &Metric) -> Option<CardMetric> {
        match metric.statistic {
            _ if metric.scope != Scope::All => None,
            Statistic::Throughput => Some(CardMetric::Throughput),
            Statistic::Share(ResponseClass::Errors) => Some(CardMetric::ErrorShare),
            Statistic::Percentile(quantile) => match Percentile::from_quantile(quantile)? {
                Percentile::P50 => Some(CardMetric::P50),
                Percentile::P95 => Some(CardMetric::P95),
                Percentile::P99 => Some(CardMetric::P99),
                _ => None,
            },
            _ => None,
        }
    }

    /// `None` if the run lacks the samples.
    pub fn value_in(self, card: &LibraryCard) -> Option<f64> {
        let has_requests = card.rate_per_s > 0.0 || card.errors > 0;
        match self {
            CardMetric::Throughput => Some(card.rate_per_s),
            CardMetric::P50 => card.p50_us.map(|us| us as f64),
            CardMetric::P95 => card.p95_us.map(|us| us as f64),
            CardMetric::P99 => card.p99_us.map(|us| us as f64),
            CardMetric::ErrorShare => has_requests.then_some(card.error_share),
        }
    }

    /// The ends of the 95 % confidence interval, if the card has one.
    pub fn interval_in(self, card: &LibraryCard) -> Option<[f64; 2]> {
        let [rate, p50, p95, p99] = card.intervals;
        match self {
            CardMetric::Throughput => rate,
            CardMetric::P50 => p50,
            CardMetric::P95 => p95,
            CardMetric::P99 => p99,
            CardMetric::ErrorShare => None,
        }
    }
}
