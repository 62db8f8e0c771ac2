//! The evidence of two phases: stages of a load, or the times before and after a fault.

use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_stats::bounds::Bounds;

use super::estimator::{Estimator, compare};
use super::evidence::{Basis, Estimate, Role};
use super::judge::{JudgedMetric, Policy};
use super::metric::Metric;
use super::metric_choice::ChosenMetric;
use super::samples::Samples;
use super::statistic::Scope;
use crate::run::fault_phases::{FigureValue, Phase, Section};

/// The least margin, because the sections of one phase are not independent.
const MIN_MARGIN: f64 = 0.1;

/// `None` if a phase has no value. Many phases are searched for a change of the tail, so only a
/// large one counts.
pub fn compare_phases(
    metric: &Metric,
    measure: Measure,
    phases: Sides<&Phase>,
) -> Option<JudgedMetric> {
    let chosen = ChosenMetric {
        metric: Metric { margin: metric.margin.max(MIN_MARGIN), ..metric.clone() },
        role: if metric.is_tail() { Role::Supplementary } else { Role::Main },
    };
    let estimator = PhaseEstimator { phases, measure };
    compare(&Samples::new([], [], measure), &estimator, &[chosen], Policy::Report).metrics.pop()
}

struct PhaseEstimator<'a> {
    phases: Sides<&'a Phase>,
    measure: Measure,
}

impl Estimator for PhaseEstimator<'_> {
    fn estimate(&self, metric: &Metric) -> Option<Estimate> {
        let PhaseEstimator { phases, measure } = *self;
        let found = phases.map(|it| metric.value_in_section(&it.total, measure)).transpose()?;
        if found.baseline.value <= 0.0 {
            return None;
        }
        let are_apart = match phases.map(|it| range_of_sections(metric, measure, it)).transpose() {
            Some(ranges) => ranges.baseline.is_apart_from(ranges.candidate, 1.0),
            // The bounds don't cover the noise between seconds, so the change must be larger.
            None => {
                let factor = metric.statistic.large_factor();
                found.baseline.bounds.is_apart_from(found.candidate.bounds, factor)
            }
        };
        let is_open = !are_apart && found.iter().any(|it| it.is_rough);
        let basis = if is_open { Basis::TooFewSamples } else { Basis::Phases { are_apart } };
        Some(Estimate { basis, ..Estimate::new(metric.clone(), found.map(|it| it.value)) })
    }
}

/// From the lowest to the highest value. `None` unless all sections have one.
fn range_of_sections(metric: &Metric, measure: Measure, phase: &Phase) -> Option<Bounds> {
    let sections = phase.sections().iter();
    let values = sections.map(|section| Some(metric.value_in_section(section, measure)?.value));
    let values: Vec<f64> = values.collect::<Option<_>>()?;
    let low = values.iter().copied().reduce(f64::min)?;
    Some(Bounds { low, high: values.into_iter().reduce(f64::max)? })
}

impl Metric {
    /// `None` with too few samples, and for a single operation.
    pub fn value_in_section(&self, section: &Section, measure: Measure) -> Option<FigureValue> {
        match self.scope {
            Scope::All => section.value(self.statistic, measure, None),
            Scope::Kind(kind) => section.value(self.statistic, measure, Some(kind)),
            Scope::Operation(_) => None,
        }
    }
}
