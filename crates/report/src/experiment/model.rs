//! An experiment that can be run: the plans of its variants, the order of its periods, its
//! defaults.

use serde_json::Value;
use std::collections::BTreeMap;

use super::wire::{DesignFile, ExperimentFile, MarginsFile, VariantFile};
use fwit_model::plan::Plan;
use fwit_model::plan::wire::to_file;
use fwit_quantities::units::Micros;
use fwit_stats::design::draw_order;
use fwit_stats::random::Stream;
use fwit_stats::randomization::smallest_p;
use fwit_stats::verdict::{ALPHA, Metric};

/// The smallest number of pairs of an experiment: a pilot, which shows how many are needed.
pub const PILOT_PAIRS: u32 = 2;
/// The smallest number of pairs with a 95 % interval.
pub const PAIRS_MIN: u32 = 6;
/// Most pairs.
pub const PAIRS_MAX: u32 = 200;
/// Most variants.
pub const VARIANTS_MAX: usize = 8;
/// Number of primary metrics.
pub const PRIMARIES: usize = 5;

/// An experiment that can be run. It is always valid.
#[derive(Clone, Debug, PartialEq)]
pub struct Experiment {
    /// Its file without results. The results are added to a copy of it.
    pub file: ExperimentFile,
    /// The variants. The others are compared with the first.
    pub variants: Vec<Variant>,
    /// For each pair, the indexes of the variants in the order of their periods.
    pub order: Vec<Vec<usize>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Variant {
    pub name: String,
    /// Its plan: the settle time is the warm-up, and the rest of a period is the measured window.
    pub plan: Plan,
}

impl Experiment {
    /// Number of pairs.
    pub fn pairs(&self) -> usize {
        self.order.len()
    }

    /// Length of a period.
    pub fn period(&self) -> Micros {
        Micros::from_secs(self.file.design.period_s)
    }

    /// Estimated duration: the periods, plus a second each for connections and last
    /// events.
    pub fn about(&self) -> Micros {
        let periods = (self.pairs() * self.variants.len()) as u64;
        Micros((self.period().0 + 1_000_000).saturating_mul(periods))
    }

    /// The order of a pair's periods in this attempt. With random order, it is drawn again for a
    /// repeated pair.
    pub fn order_of(&self, pair: usize, attempt: u32) -> Vec<usize> {
        if self.file.design.extendable && attempt > 1 {
            return draw_order(self.variants.len(), pair, attempt, self.file.seed);
        }
        self.order.get(pair).cloned().unwrap_or_default()
    }

    /// The seed of both variants of a pair. It is below 2^53, so that JavaScript can represent it.
    pub fn pair_seed(&self, pair: usize) -> u64 {
        Stream::new(self.file.seed, "experiment-pair", pair as u64).bits() >> 11
    }

    pub fn period_plan(&self, variant: usize, pair: usize) -> Option<Plan> {
        let mut plan = self.variants.get(variant)?.plan.clone();
        plan.seed = self.pair_seed(pair);
        Some(plan)
    }
}

impl MarginsFile {
    /// Sets a metric's margin to the one of these that applies.
    pub fn apply_to(&self, mut metric: Metric, p: Option<f64>) -> Metric {
        metric.margin = match p {
            None => self.throughput,
            Some(p) if p <= 0.5 => self.p50,
            Some(p) if p <= 0.95 => self.p90,
            Some(_) => self.p99,
        };
        metric
    }
}

/// The smallest number of pairs that can show a difference with this number of variants: the
/// smallest possible p, times the number of comparisons, must be at most 0.05.
pub fn claim_pairs(variants: usize) -> u32 {
    let comparisons = variants.saturating_sub(1).max(1) as f64;
    let fails = |n: &u32| comparisons * smallest_p(*n as usize, *n as usize / 2) > ALPHA;
    (PAIRS_MIN..30).rev().find(fails).map_or(PAIRS_MIN, |n| n + 1)
}

/// The number of pairs that is enough to show a difference. With balanced order, it is
/// [`claim_pairs`]. With random order, it is the number whose orders are balanced enough in 95 of
/// 100 experiments.
pub fn pairs_for_claim(variants: usize, random_order: bool) -> u32 {
    /// Required share of random orders that can show a difference.
    const ENOUGH: f64 = 0.95;
    let fewest = claim_pairs(variants);
    if !random_order {
        return fewest;
    }
    let comparisons = variants.saturating_sub(1).max(1) as f64;
    let allowed = |n: u32| -> f64 {
        let n = n as usize;
        let mut ways = 1.0;
        let mut share = 0.0;
        for ab in 0..=n {
            if comparisons * smallest_p(n, ab) <= ALPHA {
                share += ways / libm::exp2(n as f64);
            }
            ways *= (n - ab) as f64 / (ab + 1) as f64;
        }
        share
    };
    (fewest..60).find(|n| allowed(*n) >= ENOUGH).unwrap_or(60)
}

/// An experiment with the default design and this base plan.
pub fn defaults(plan: &Plan, name: &str, variants: Vec<VariantFile>) -> ExperimentFile {
    let mut file = ExperimentFile {
        format: "fwit-experiment".into(),
        version: super::wire::VERSION,
        id: String::new(),
        name: name.into(),
        labels: fwit_run::labels::Labels::default(),
        seed: plan.seed,
        base: to_file(plan),
        variants,
        design: DesignFile { extendable: true, ..DesignFile::default() },
        margins: MarginsFile::default(),
        started_at: String::new(),
        finished_at: String::new(),
        ended: None,
        trouble: None,
        environment: BTreeMap::new(),
        calibration: BTreeMap::new(),
        extended: Vec::new(),
        comparisons: Vec::new(),
        periods: Vec::new(),
        benchmark: None,
    };
    file.set_required_version();
    file
}

/// The fields in which the variants of “Sticky or not?” differ.
pub const STICKINESS: [&str; 2] = ["disable_leader_stickiness", "send_to_leader"];

/// The experiment “Sticky or not?”: one plan with clients that send everything to the leader, and
/// with clients that use the node that they chose. Many systems never redirect, so sticky clients
/// go to the leader that the nodes name.
pub fn sticky_or_not(plan: &Plan) -> ExperimentFile {
    let variant = |name: &str, off: bool| {
        let values = [off, !off && plan.cluster.protocol.finds_leader()];
        let changes = STICKINESS.iter().zip(values);
        let changes = changes.filter(|(path, value)| *value || **path == STICKINESS[0]);
        let changes = changes.map(|(path, value)| (path.to_string(), Value::Bool(value)));
        VariantFile { name: name.into(), changes: changes.collect() }
    };
    let variants = vec![variant("not sticky", true), variant("sticky", false)];
    let mut file = defaults(plan, "Sticky or not?", variants);
    file.design = question_design();
    file
}

/// The design of an experiment that answers a predefined question in three minutes. Files without a
/// design have longer periods.
pub(super) fn question_design() -> DesignFile {
    DesignFile { period_s: 8.0, settle_s: 2.0, extendable: true, ..DesignFile::default() }
}

impl Experiment {
    /// Whether the variants differ only in whether clients stick to the leader.
    pub fn asks_for_stickiness(&self) -> bool {
        let neutral = |variant: &Variant| {
            let mut plan = variant.plan.clone();
            (plan.disable_leader_stickiness, plan.send_to_leader) = (false, false);
            plan
        };
        let sticky = |variant: &Variant| !variant.plan.disable_leader_stickiness;
        let Some((first, others)) = self.variants.split_first() else { return false };
        let same = neutral(first);
        others.iter().all(|variant| sticky(variant) != sticky(first) && neutral(variant) == same)
    }
}
