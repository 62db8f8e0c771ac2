//! The actual concurrency of merged runs.

use fwit_plan::plan::serialization::PlanFile;
use fwit_run_file::format::ConcurrencyStats;
use fwit_run_file::histogram_codec::round_to_three_decimals;

use super::fixed_point::{time_weighted_mean, to_thousandths};

/// Sums over the measured windows. All but `due` and `dropped` are a mean times its seconds, in
/// millionths, because the sum of whole numbers does not depend on the order.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ConcurrencySums {
    in_flight: u64,
    waiting: u64,
    /// For Little's law: the recorded time.
    recorded: u64,
    /// For Little's law: the counted time in the system, for parts that report the ratio.
    counted: u64,
    due: u64,
    dropped: u64,
    offered: u64,
}

impl ConcurrencySums {
    pub(super) fn add_part(&mut self, part: &ConcurrencyStats, measured_s: f64) {
        let integrate = |mean: f64| to_thousandths(mean).saturating_mul(to_thousandths(measured_s));
        let in_flight = integrate(part.effective);
        let waiting = integrate(part.waiting);
        let counted = in_flight.saturating_add(waiting) / 1_000;
        if let Some(ratio) = part.littles_law_ratio {
            self.recorded =
                self.recorded.saturating_add(counted.saturating_mul(to_thousandths(ratio)));
            self.counted = self.counted.saturating_add(counted.saturating_mul(1_000));
        }
        for (sum, more) in [
            (&mut self.in_flight, in_flight),
            (&mut self.waiting, waiting),
            (&mut self.due, part.due.unwrap_or_default()),
            (&mut self.dropped, part.dropped),
            (&mut self.offered, integrate(part.offered_per_s.unwrap_or_default())),
        ] {
            *sum = sum.saturating_add(more);
        }
    }

    pub(super) fn into_concurrency(self, plan: &PlanFile, measured_s: f64) -> ConcurrencyStats {
        let open = plan.load.is_open();
        let ratio = || round_to_three_decimals(self.recorded as f64 / self.counted as f64);
        ConcurrencyStats {
            clients: plan.load.clients,
            effective: time_weighted_mean(self.in_flight, measured_s),
            waiting: time_weighted_mean(self.waiting, measured_s),
            littles_law_ratio: (self.counted > 0).then(ratio),
            due: open.then_some(self.due),
            dropped: self.dropped,
            offered_per_s: open.then(|| time_weighted_mean(self.offered, measured_s)),
        }
    }
}
