//! Estimates how many pairs an experiment needs, from the spread of an earlier one on the same
//! cluster, such as a pilot of two pairs.

use super::metrics::primary_metrics;
use super::model::{Experiment, min_pairs_for_period_order};
use super::view::ExperimentView;
use fwit_plan::plan::serialization::ClusterSection;
use fwit_stats::power::{PLANNED_EFFECT_IN_MARGINS, pairs_needed};
use fwit_stats::randomization::degrees_of_freedom;
use fwit_stats::verdict::SIGNIFICANCE_LEVEL;

/// The number of pairs that one metric needs.
#[derive(Clone, Debug, PartialEq)]
pub struct RequiredPairs {
    pub metric: String,
    /// The difference to detect, as a ratio minus 1.
    pub effect: f64,
    pub pairs: u64,
    /// Total number of pairs if the spread is as large as its upper 80 % confidence limit.
    pub at_most: u64,
}

/// The data of an earlier experiment that is needed to plan another one. It is small, because it
/// stays in memory while a form is edited.
#[derive(Clone, Debug)]
pub struct PriorExperiment {
    pub name: String,
    cluster: ClusterSection,
    /// Length of a period, and of its settle time, s.
    periods_s: [f64; 2],
    /// For every comparison: metric, number of pairs, and standard deviation of their log ratios.
    spreads: Vec<(String, u32, f64)>,
}

impl PriorExperiment {
    pub fn from_view(view: &ExperimentView) -> Option<PriorExperiment> {
        let metrics = view.comparisons.iter().flat_map(|c| &c.primaries).filter(|m| m.pairs >= 2);
        Some(PriorExperiment {
            name: view.name.clone(),
            cluster: view.plan.cluster.clone(),
            periods_s: [view.period_s, view.settle_s],
            spreads: metrics.map(|m| (m.name.clone(), m.pairs, m.sd)).collect(),
        })
    }

    /// Whether it used the same nodes (or simulated cluster) as this experiment, and periods of the
    /// same length. The spread depends on the length.
    fn is_comparable_to(&self, experiment: &Experiment) -> bool {
        let (a, b) = (&self.cluster, &experiment.file.base.cluster);
        let design = &experiment.file.design;
        let urls = |cluster: &ClusterSection| {
            let mut urls: Vec<String> = cluster.nodes.iter().map(|n| n.url.clone()).collect();
            urls.sort();
            urls
        };
        self.periods_s == [design.period_s, design.settle_s]
            && a.protocol == b.protocol
            && urls(a) == urls(b)
            && a.sim == b.sim
    }

    /// For each metric, the number of pairs needed to detect a difference of 1.5 margins, estimated
    /// from the spread of this earlier experiment. Empty if the cluster or the periods differ, or
    /// if the earlier one has fewer than two included pairs.
    pub fn estimate_required_pairs(&self, experiment: &Experiment) -> Vec<RequiredPairs> {
        if !self.is_comparable_to(experiment) {
            return Vec::new();
        }
        let variants = experiment.variants.len();
        let level = SIGNIFICANCE_LEVEL
            / (primary_metrics().len() * variants.saturating_sub(1).max(1)) as f64;
        let fewest =
            u64::from(min_pairs_for_period_order(variants, experiment.file.design.extendable));
        let mut list: Vec<RequiredPairs> = Vec::new();
        for selector in primary_metrics() {
            let metric = selector.to_compared_metric(&experiment.file.margins);
            let effect = PLANNED_EFFECT_IN_MARGINS * metric.log_margin();
            let spreads = self.spreads.iter().filter(|(name, ..)| *name == metric.name);
            let needed = spreads.filter_map(|(_, pairs, sd)| {
                pairs_needed(*sd, degrees_of_freedom(*pairs as usize), effect, level, fewest).ok()
            });
            // If there are several comparisons, the one that needs the most pairs is used.
            list.extend(needed.max_by_key(|n| n.pairs).map(|n| RequiredPairs {
                metric: metric.name.clone(),
                effect: libm::expm1(effect),
                pairs: n.pairs,
                at_most: n.upper_bound,
            }));
        }
        list
    }
}

#[cfg(test)]
mod tests {
    use super::super::analyze_experiment;
    use super::super::compare::tests::experiment_with_slowdown;
    use super::super::format::ExperimentFile;
    use super::*;

    fn estimate_from_prior(earlier: &ExperimentFile, next: &Experiment) -> Vec<RequiredPairs> {
        PriorExperiment::from_view(&analyze_experiment(earlier).unwrap())
            .unwrap()
            .estimate_required_pairs(next)
    }

    #[test]
    fn estimates_required_pairs_from_a_prior_experiment() {
        let mut earlier = experiment_with_slowdown(1.2);
        let next = Experiment::from_file(&experiment_with_slowdown(1.0)).unwrap();
        let list = estimate_from_prior(&earlier, &next);
        assert_eq!(list.len(), 5);
        assert!(list.iter().all(|p| p.pairs >= 6 && p.at_most >= p.pairs), "{list:?}");
        assert!((list[1].effect - 0.076).abs() < 0.001, "{list:?}");
        // A pilot of two pairs gives the same estimate with more uncertainty.
        earlier.periods.truncate(4);
        earlier.design.pairs = 2;
        let pilot = estimate_from_prior(&earlier, &next);
        assert_eq!(pilot.len(), 5);
        assert!(pilot.iter().any(|p| p.at_most > p.pairs), "{pilot:?}");
        // An experiment on another cluster, or with periods of another length, can't be used.
        let mut elsewhere = earlier.clone();
        elsewhere.base.cluster.nodes[0].url = "http://127.0.0.1:9".into();
        assert!(estimate_from_prior(&elsewhere, &next).is_empty());
        earlier.design.period_s = 5.0;
        assert!(estimate_from_prior(&earlier, &next).is_empty());
    }
}
