//! Looks up the intervals of compared runs for a metric, and says what they show.

use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::sample::Measure;

use super::view::{
    ComparisonIntervals, IntervalEstimate, IntervalProblem, interval_quantile_index,
};
use crate::judgement::{Estimate, Metric, Scope, Statistic};
use crate::run::compare::{ControlRun, run_letter};

impl ComparisonIntervals {
    /// The ratio of a run's value to that of the first run.
    pub(crate) fn ratio_of(
        &self,
        metric: &Metric,
        measure: Measure,
        run: usize,
    ) -> Option<IntervalEstimate> {
        let of_scope = self.scopes.iter().find(|intervals| intervals.scope == metric.scope)?;
        let ratios = of_scope.ratios.get(run)?.as_ref()?;
        match metric.statistic {
            Statistic::Throughput => ratios.rate,
            Statistic::Percentile(p) if measure == self.measure => {
                *ratios.at.get(interval_quantile_index(p)?)?
            }
            _ => None,
        }
    }

    /// For the estimate of a run against the first one.
    pub(crate) fn interval_of(
        &self,
        estimate: &Estimate,
        measure: Measure,
        run: usize,
    ) -> Option<[f64; 2]> {
        self.ratio_of(&estimate.metric, measure, run)?.moved_to(estimate.ratio)
    }

    /// Runs without one of these `names` get their letter.
    pub fn describe_problems(&self, names: &[String]) -> Vec<String> {
        let describe = |(run, problem): &(usize, IntervalProblem)| {
            problem.describe(names.get(*run).unwrap_or(&run_letter(*run)))
        };
        self.problems.iter().map(describe).collect()
    }

    /// How much results vary without a change. `None` if the control has no intervals. `names` are
    /// those of the compared runs.
    pub fn describe_control(
        &self,
        control: &ControlRun,
        measure: Measure,
        names: &[String],
    ) -> Option<String> {
        let change = |statistic| {
            let metric = Metric::new(statistic, Scope::All);
            let ratio = self.ratio_of(&metric, measure, control.index(names.len()))?;
            Some(format!("{} {}", metric.name, format_ratio_short(ratio.value)))
        };
        let statistics =
            [Statistic::Throughput, Statistic::Percentile(0.5), Statistic::Percentile(0.99)];
        let changes = Vec::from_iter(statistics.into_iter().filter_map(change));
        let name = control.run.and_then(|run| names.get(run)).unwrap_or(&control.name);
        let first = names.first()?;
        (!changes.is_empty()).then(|| {
            format!(
                "“{name}” has the settings of “{first}”, and differs by {}.",
                changes.join(", ")
            )
        })
    }
}
