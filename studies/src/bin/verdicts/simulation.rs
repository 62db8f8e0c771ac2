//! Draws the periods of a paired experiment whose true difference is known.

use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_stats::design::{PairOrder, balanced_pair_orders, draw_variant_order_for_pair};
use fwit_stats::random::RandomStream;

/// Standard deviation of a pair's log ratio, for throughput and medians.
pub(crate) const USUAL_LOG_RATIO_SD: f64 = 0.05;
/// The same for p99.
const TAIL_LOG_RATIO_SD: f64 = 0.15;
/// Only the margin of p99 is wider.
const MAX_USUAL_MARGIN: f64 = 0.1;
/// The shares of a metric's variance that all metrics have in common, and that is its own.
const COMMON_VARIANCE: f64 = 0.6;
const OWN_VARIANCE: f64 = 0.4;
/// The index of throughput in [`primary_metrics`].
pub(crate) const THROUGHPUT: usize = 0;

#[derive(Clone, Copy)]
pub(crate) struct SimulationScenario {
    pub(crate) pairs: usize,
    /// True difference of all metrics, as a multiple of the margin.
    pub(crate) effect: f64,
    /// Change of the logarithm per period.
    pub(crate) drift: f64,
    pub(crate) random_order: bool,
    /// Factor on the usual standard deviation.
    pub(crate) spread: f64,
    pub(crate) is_sequential: bool,
}

pub(crate) const PLAIN: SimulationScenario = SimulationScenario {
    pairs: 10,
    effect: 0.0,
    drift: 0.0,
    random_order: false,
    spread: 1.0,
    is_sequential: false,
};

/// Throughput, and p50 and p99 of reads and of writes.
pub(crate) fn primary_metrics() -> [Metric; 5] {
    let [p50, p99] = [0.5, 0.99].map(Statistic::Percentile);
    [Statistic::Throughput, p50, p99, p50, p99].map(|statistic| Metric::new(statistic, Scope::All))
}

pub(crate) struct SimulatedExperiment {
    pub(crate) orders: Vec<PairOrder>,
    /// For each of [`primary_metrics`], the log ratio of each pair.
    pub(crate) ratios: Vec<Vec<f64>>,
}

pub(crate) fn simulate_experiment(scenario: SimulationScenario, seed: u64) -> SimulatedExperiment {
    let mut s = RandomStream::new(seed, "verdicts", 0);
    let orders: Vec<PairOrder> = if scenario.random_order {
        let ab = |pair| draw_variant_order_for_pair(2, pair, 1, seed) == [0, 1];
        (0..scenario.pairs).map(|i| if ab(i) { PairOrder::Ab } else { PairOrder::Ba }).collect()
    } else {
        balanced_pair_orders(scenario.pairs, seed)
    };
    // For two consecutive periods of an AR(1) process with 0.5, the difference has the process's
    // own variance.
    let phi = 0.5_f64;
    let mut common = s.standard_normal();
    let mut per_metric: [f64; 5] = std::array::from_fn(|_| s.standard_normal());
    let list = primary_metrics();
    let mut ratios = vec![Vec::new(); list.len()];
    let mut period_index = 0.0;
    for order in &orders {
        let mut values = [[0.0; 5]; 2];
        for place in &mut values {
            let innovation = (1.0 - phi * phi).sqrt();
            common = phi * common + innovation * s.standard_normal();
            for (k, metric) in list.iter().enumerate() {
                per_metric[k] = phi * per_metric[k] + innovation * s.standard_normal();
                let is_tail = metric.margin > MAX_USUAL_MARGIN;
                let sd = if is_tail { TAIL_LOG_RATIO_SD } else { USUAL_LOG_RATIO_SD };
                let spread = scenario.spread * sd;
                let noise = COMMON_VARIANCE.sqrt() * common + OWN_VARIANCE.sqrt() * per_metric[k];
                // var(y2 - y1) = 2 (1 - phi) of a unit AR(1).
                place[k] =
                    scenario.drift * period_index + spread / (2.0 * (1.0 - phi)).sqrt() * noise;
            }
            period_index += 1.0;
        }
        let [first_period, second_period] = values;
        for (k, metric) in list.iter().enumerate() {
            let second = second_period[k] - first_period[k];
            let d = if *order == PairOrder::Ab { second } else { -second };
            ratios[k].push(d + scenario.effect * metric.log_margin());
        }
    }
    SimulatedExperiment { orders, ratios }
}
