//! Finds the reason why a threshold's value may not be the whole truth.

use fwit_plan::plan::Threshold;
use fwit_plan::plan::threshold::{LatencyStatistic, ThresholdMetric};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use super::reading::{Reading, latency_stat_us};
use super::{ThresholdInput, passes, would_fail_if_higher};
use crate::run::view::{Measure, Percentile, StatsRow};

/// Why a value may not be the whole truth.
#[derive(Clone, Copy, Debug)]
pub(super) enum Reservation {
    AmongTimeouts,
    UnsentLoad,
    /// The outage passes only without fwit's own pauses.
    OwnPauses,
    /// The service time passes, but this cluster latency would not. Earlier versions called that
    /// latency “service”.
    FailsWithRedirects {
        cluster_us: f64,
    },
}

impl Reservation {
    /// Whether the true value may be higher than the measured one.
    pub(super) fn understates_value(self) -> bool {
        !matches!(self, Reservation::FailsWithRedirects { .. })
    }

    /// It follows the value.
    pub(super) fn describe(self) -> String {
        match self {
            Reservation::AmongTimeouts => " or more, because these requests timed out".into(),
            Reservation::UnsentLoad => ", but a part of the load was never sent".into(),
            Reservation::OwnPauses => {
                ", but only after subtracting the time in which fwit itself did not run".into()
            }
            Reservation::FailsWithRedirects { cluster_us } => format!(
                " without redirects; “cluster” includes them: {}, which fails",
                Micros(cluster_us.round() as u64)
            ),
        }
    }
}

pub(super) fn find_reservation(
    threshold: &Threshold,
    row: &StatsRow,
    reading: Reading,
    input: &ThresholdInput,
) -> Option<Reservation> {
    if matches!(reading, Reading::Exact(_)) && is_among_timeouts(row, threshold.metric) {
        return Some(Reservation::AmongTimeouts);
    }
    let could_fail = would_fail_if_higher(threshold, reading.value());
    match threshold.metric {
        ThresholdMetric::Latency(..) if could_fail && input.has_unsent_load => {
            Some(Reservation::UnsentLoad)
        }
        ThresholdMetric::Latency(Measure::Service, stat) if passes(threshold, reading.value()) => {
            let cluster_us = latency_stat_us(row, Measure::Cluster, stat)?;
            (!passes(threshold, cluster_us))
                .then_some(Reservation::FailsWithRedirects { cluster_us })
        }
        ThresholdMetric::Outage if could_fail => {
            let with_pauses = input.longest_outage_with_pauses?;
            (!passes(threshold, with_pauses.0 as f64)).then_some(Reservation::OwnPauses)
        }
        _ => None,
    }
}

fn is_among_timeouts(row: &StatsRow, metric: ThresholdMetric) -> bool {
    row.outcome_count(RequestOutcome::Timeout) > 0
        && match metric {
            ThresholdMetric::Latency(measure, LatencyStatistic::Percentile(p)) => {
                Percentile::from_quantile(p)
                    .is_some_and(|p| row.latency(measure).is_percentile_lower_bound(p))
            }
            ThresholdMetric::Latency(measure, LatencyStatistic::Max) => {
                row.latency(measure).is_max_lower_bound()
            }
            _ => false,
        }
}
