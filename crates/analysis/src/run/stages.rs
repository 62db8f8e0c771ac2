//! The figures of a run in each stage of its load, and how the latency recovered from the highest.

use std::cmp::Ordering;

use fwit_quantities::sample::Measure;
use fwit_run_file::format::RunFile;
use fwit_run_file::percentiles::Percentile;
use serde::{Deserialize, Serialize};

use super::fault_phases::Phase;

/// The part of a stage that lies in the measured window.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MeasuredStage {
    /// Among all stages of the plan, from 1.
    pub number: usize,
    /// Seconds since the start of the run.
    pub from_s: f64,
    pub to_s: f64,
    /// The clients or the rate of the shared load at those two times.
    pub levels: [f64; 2],
}

impl MeasuredStage {
    /// Empty for a constant load. Stages without a duration are left out.
    pub(super) fn list(file: &RunFile) -> Vec<MeasuredStage> {
        let (start_s, end_s) =
            (file.window.warmup_s, file.window.warmup_s + file.window.measured_s);
        let (mut at_s, mut level) = (0.0, 0.0);
        let mut stages = Vec::new();
        for (number, stage) in (1..).zip(&file.plan.load.stages) {
            let target = stage.clients.or(stage.rate_per_s).unwrap_or_default();
            let first = if stage.ramp == "step" { target } else { level };
            let level_at = |s: f64| first + (target - first) * (s - at_s) / stage.duration_s;
            let (from_s, to_s) = (start_s.max(at_s), end_s.min(at_s + stage.duration_s));
            if from_s < to_s {
                stages.push(MeasuredStage {
                    number,
                    from_s,
                    to_s,
                    levels: [from_s, to_s].map(level_at),
                });
            }
            (at_s, level) = (at_s + stage.duration_s, target);
        }
        stages
    }
}

/// The lowest and the highest level of the shared load in the measured window. `None` without stages.
pub fn measured_level_range(file: &RunFile) -> Option<[f64; 2]> {
    let levels = Vec::from_iter(MeasuredStage::list(file).into_iter().flat_map(|it| it.levels));
    Some([levels.iter().copied().reduce(f64::min)?, levels.into_iter().reduce(f64::max)?])
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StageResults {
    /// Those with at least one whole second.
    pub stages: Vec<MeasuredStage>,
    /// At a fixed rate the response time, because requests may wait in the load generator.
    pub measure: Measure,
    /// The index of the stage before the first one that reaches the highest level.
    pub baseline: Option<usize>,
    /// The index of the last of the stages in a row that end at the highest level.
    pub peak: usize,
    /// One for each flow if the run has nothing else, and otherwise one for all requests.
    pub series: Vec<StageSeries>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StageSeries {
    pub flow: Option<String>,
    /// One for each stage.
    pub phases: Vec<Phase>,
    pub slowdown: Option<Slowdown>,
}

/// The stage after the baseline in which the median is clearly highest, or else the tail.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Slowdown {
    /// Its index.
    pub stage: usize,
    pub percentile: Percentile,
    /// To that percentile of the baseline.
    pub ratio: f64,
    pub recovery: LatencyRecovery,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LatencyRecovery {
    /// The run ended too soon after the peak, or had too few responses. A tail always has too few.
    Unknown,
    /// Seconds after the end of the peak.
    After(u32),
    Never,
}

impl StageResults {
    /// The series with the largest slowdown, or else the first. A median comes before a tail.
    pub fn main_series(&self) -> Option<&StageSeries> {
        let rank = |series: &StageSeries| {
            series.slowdown.map(|it| (it.percentile == Percentile::P50, it.ratio))
        };
        self.series
            .iter()
            .rev()
            .max_by(|a, b| rank(a).partial_cmp(&rank(b)).unwrap_or(Ordering::Equal))
    }

    /// From the end of the peak until the main series has recovered, in seconds since the start.
    pub fn recovery_period(&self) -> Option<[u32; 2]> {
        let series = self.main_series()?;
        let LatencyRecovery::After(delay_s) = series.slowdown?.recovery else { return None };
        let from_s = series.phases[self.peak].to_s;
        Some([from_s, from_s + delay_s])
    }
}
