//! A phase of a run, divided into sections so that a change can be told from noise.

use std::ops::RangeInclusive;

use fwit_run_file::format::RunFile;
use serde::{Deserialize, Serialize};

use super::section::{PhaseFigure, Section};
use crate::judgement::Statistic;

/// A phase is divided into this many sections, whose spread shows its noise. If two phases have the
/// same distribution, their sections are disjoint in 3 % of the runs.
const SECTIONS: u32 = 4;
/// A smaller change is never called clear, because the sections of one phase are not independent.
const MIN_CLEAR_CHANGE: f64 = 0.1;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Phase {
    pub from_s: u32,
    pub to_s: u32,
    pub total: Section,
    /// Empty if the phase is too short.
    sections: Vec<Section>,
}

impl Phase {
    pub(super) fn new(
        file: &RunFile,
        ops: Option<&[String]>,
        from_s: u32,
        to_s: u32,
    ) -> Option<Phase> {
        let length_s = to_s.checked_sub(from_s).filter(|length_s| *length_s > 0)?;
        let edge = |index: u32| {
            from_s + (u64::from(length_s) * u64::from(index) / u64::from(SECTIONS)) as u32
        };
        let count = if length_s >= SECTIONS { SECTIONS } else { 0 };
        let sections =
            (0..count).map(|index| Section::new(file, ops, edge(index), edge(index + 1)));
        Some(Phase {
            from_s,
            to_s,
            total: Section::new(file, ops, from_s, to_s),
            sections: sections.collect(),
        })
    }

    /// From the lowest to the highest value of its sections. `None` unless all have one.
    fn spread(&self, figure: PhaseFigure) -> Option<RangeInclusive<f64>> {
        let values = self.sections.iter().map(|section| Some(section.value(figure)?.value));
        let values: Vec<f64> = values.collect::<Option<_>>()?;
        let lowest = values.iter().copied().reduce(f64::min)?;
        let highest = values.iter().copied().reduce(f64::max)?;
        Some(lowest..=highest)
    }

    /// The ratio of this phase's figure to that of an earlier one.
    pub fn change_from(&self, earlier: &Phase, figure: PhaseFigure) -> Option<PhaseChange> {
        let before = earlier.total.value(figure).filter(|before| before.value > 0.0)?;
        let ratio = self.total.value(figure)?.value / before.value;
        let statistic = match figure {
            PhaseFigure::Latency { percentile, .. } => Statistic::Percentile(percentile.quantile()),
            PhaseFigure::Throughput => Statistic::Throughput,
        };
        let is_large = (ratio - 1.0).abs() >= MIN_CLEAR_CHANGE.max(statistic.default_margin());
        let are_disjoint = match (earlier.spread(figure), self.spread(figure)) {
            (Some(other), Some(own)) => own.start() > other.end() || own.end() < other.start(),
            _ => false,
        };
        Some(PhaseChange { ratio, is_clear: is_large && are_disjoint })
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct PhaseChange {
    pub ratio: f64,
    /// Whether it matters, and each section of one phase is beyond each of the other.
    pub is_clear: bool,
}
