//! An experiment that can be run.

mod defaults;
mod inputs;
mod limits;
mod min_pairs;
mod stickiness;

use fwit_plan::plan::Plan;
use fwit_quantities::units::Micros;
use fwit_stats::design::draw_variant_order_for_pair;
use fwit_stats::random::RandomStream;

pub use self::defaults::default_experiment_file;
pub(super) use self::defaults::template_design;
pub use self::limits::{MAX_PAIRS, MAX_VARIANTS, PERIOD_RANGE_S, PILOT_PAIRS};
pub use self::min_pairs::{min_pairs_for_period_order, min_pairs_for_significance};
pub use self::stickiness::{STICKINESS_PATHS, stickiness_experiment};
use super::format::ExperimentFile;

/// The time that a period takes beyond its length, for connections and last events, µs.
const PERIOD_OVERHEAD_US: u64 = 1_000_000;

/// An experiment that can be run. It is always valid.
#[derive(Clone, Debug, PartialEq)]
pub struct Experiment {
    /// Its file without results. The results are added to a copy of it.
    pub file: ExperimentFile,
    /// The variants. The others are compared with the first.
    pub variants: Vec<ExperimentVariant>,
    /// For each pair, the indexes of the variants in the order of their periods.
    pub order: Vec<Vec<usize>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ExperimentVariant {
    pub name: String,
    /// Its plan: the settle time is the warm-up, and the rest of a period is the measured window.
    pub plan: Plan,
}

impl Experiment {
    /// The plan of each variant.
    pub fn plans(&self) -> Vec<&Plan> {
        self.variants.iter().map(|variant| &variant.plan).collect()
    }

    pub fn pair_count(&self) -> usize {
        self.order.len()
    }

    pub fn period_duration(&self) -> Micros {
        Micros::from_secs(self.file.design.period_s)
    }

    /// Estimated duration: the periods, each with its overhead.
    pub fn estimated_duration(&self) -> Micros {
        self.estimated_duration_of(self.pair_count() * self.variants.len())
    }

    pub(super) fn estimated_duration_of(&self, periods: usize) -> Micros {
        Micros((self.period_duration().0 + PERIOD_OVERHEAD_US).saturating_mul(periods as u64))
    }

    /// The order of a pair's periods in this attempt. With random order, it is drawn again for a
    /// repeated pair.
    pub fn variant_order(&self, pair: usize, attempt: u32) -> Vec<usize> {
        if self.file.design.extendable && attempt > 1 {
            return draw_variant_order_for_pair(self.variants.len(), pair, attempt, self.file.seed);
        }
        self.order.get(pair).cloned().unwrap_or_default()
    }

    /// The seed of both variants of a pair. It is below 2^53, so that JavaScript can represent it.
    pub fn pair_seed(&self, pair: usize) -> u64 {
        RandomStream::new(self.file.seed, "experiment-pair", pair as u64).next_u64()
            >> (u64::BITS - f64::MANTISSA_DIGITS)
    }

    pub fn period_plan(&self, variant: usize, pair: usize) -> Option<Plan> {
        let mut plan = self.variants.get(variant)?.plan.clone();
        plan.seed = self.pair_seed(pair);
        Some(plan)
    }
}
