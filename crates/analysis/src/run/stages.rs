//! The figures of a run in each stage of its load, and how the latency recovered from the highest.

use fwit_quantities::sample::Measure;
use fwit_run_file::format::RunFile;
use fwit_run_file::percentiles::Percentile;
use serde::{Deserialize, Serialize};

use super::event_impact::{MAX_DIP_DELAY_S, RECOVERED_SHARE, RECOVERY_WINDOW_S};
use super::fault_phases::{Phase, PhaseChange, PhaseFigure, Section};
use super::measured_seconds::{end_of_complete_seconds, first_measured_second};
use super::passes::{has_passes_per_second, is_file_of_flows};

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
    fn list(file: &RunFile) -> Vec<MeasuredStage> {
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

/// The stage after the baseline in which the median is clearly highest.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Slowdown {
    /// Its index.
    pub stage: usize,
    /// To the median of the baseline.
    pub ratio: f64,
    pub recovery: LatencyRecovery,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LatencyRecovery {
    /// The run ended too soon after the peak, or had too few responses.
    Unknown,
    /// Seconds after the end of the peak.
    After(u32),
    Never,
}

impl StageResults {
    /// `None` for a constant load, and for a file without its seconds.
    pub fn from_run(file: &RunFile) -> Option<StageResults> {
        let (start_s, end_s) = (first_measured_second(file), end_of_complete_seconds(file));
        let seconds_of = |it: &MeasuredStage| {
            (it.from_s.round() as u32).max(start_s)..(it.to_s.round() as u32).min(end_s)
        };
        let mut stages = MeasuredStage::list(file);
        stages.retain(|stage| !seconds_of(stage).is_empty() && !file.series.seconds.is_empty());
        let highest = stages.iter().map(|stage| stage.levels[1]).reduce(f64::max)?;
        let is_highest = |stage: &MeasuredStage| stage.levels[1] == highest;
        let first = stages.iter().position(is_highest)?;
        let mut results = StageResults {
            measure: if file.plan.load.is_open() { Measure::Response } else { Measure::Cluster },
            baseline: first.checked_sub(1),
            peak: first + stages[first..].iter().take_while(|it| is_highest(it)).count() - 1,
            series: Vec::new(),
            stages,
        };

        let flows = match is_file_of_flows(file) && has_passes_per_second(file) {
            true => file.flows.iter().map(Some).collect(),
            false => vec![None],
        };
        for flow in flows {
            let section = |from_s, to_s| match flow {
                Some(flow) => Section::from_passes(file, flow, from_s, to_s),
                None => Section::new(file, None, from_s, to_s),
            };
            let ranges = results.stages.iter().map(seconds_of);
            let phases = Vec::from_iter(
                ranges.filter_map(|it| Phase::from_sections(it.start, it.end, &section)),
            );
            let slowdown = results.find_slowdown(&phases, &section);
            results.series.push(StageSeries {
                flow: flow.map(|it| it.name.clone()),
                phases,
                slowdown,
            });
        }
        Some(results)
    }

    pub fn latency(&self, percentile: Percentile) -> PhaseFigure {
        PhaseFigure::Latency { measure: self.measure, kind: None, percentile }
    }

    /// How the median of a stage differs from that of the baseline.
    pub fn change_in(&self, phases: &[Phase], stage: usize) -> Option<PhaseChange> {
        phases[stage].change_from(&phases[self.baseline?], self.latency(Percentile::P50))
    }

    /// The series with the largest slowdown, or else the first.
    pub fn main_series(&self) -> Option<&StageSeries> {
        let ratio = |series: &StageSeries| series.slowdown.map_or(0.0, |it| it.ratio);
        self.series.iter().rev().max_by(|a, b| ratio(a).total_cmp(&ratio(b)))
    }

    /// From the end of the peak until the main series has recovered, in seconds since the start.
    pub fn recovery_period(&self) -> Option<[u32; 2]> {
        let series = self.main_series()?;
        let LatencyRecovery::After(delay_s) = series.slowdown?.recovery else { return None };
        let from_s = series.phases[self.peak].to_s;
        Some([from_s, from_s + delay_s])
    }

    fn find_slowdown(
        &self,
        phases: &[Phase],
        section: &dyn Fn(u32, u32) -> Section,
    ) -> Option<Slowdown> {
        let slower = (self.baseline? + 1..phases.len()).filter_map(|stage| {
            let change = self.change_in(phases, stage)?;
            (change.is_clear && change.ratio > 1.0).then_some((stage, change.ratio))
        });
        let (stage, ratio) = slower.max_by(|(_, a), (_, b)| a.total_cmp(b))?;
        let median = self.latency(Percentile::P50);
        let limit_us = phases[self.baseline?].total.value(median)?.value / RECOVERED_SHARE;
        let is_normal = |window: Section| {
            let has_succeeded = window.successes as f64
                >= RECOVERED_SHARE * (window.successes + window.errors) as f64;
            if has_succeeded { Some(window.value(median)?.value <= limit_us) } else { Some(false) }
        };
        let (from_s, end_s, length_s) =
            (phases[self.peak].to_s, phases.last()?.to_s, RECOVERY_WINDOW_S as u32);
        let windows = (from_s..(end_s + 1).saturating_sub(length_s))
            .filter_map(|at_s| Some((at_s - from_s, is_normal(section(at_s, at_s + length_s))?)));
        Some(Slowdown { stage, ratio, recovery: find_recovery(windows) })
    }
}

/// The rule for the throughput after a fault: the first normal window after a bad one, which may
/// begin a little late. Each window has its start, in seconds after the peak.
fn find_recovery(windows: impl Iterator<Item = (u32, bool)>) -> LatencyRecovery {
    let mut recovery = LatencyRecovery::Unknown;
    for (at_s, is_normal) in windows {
        recovery = match (recovery, is_normal) {
            (LatencyRecovery::After(_), _) if at_s > MAX_DIP_DELAY_S => break,
            (LatencyRecovery::Never, true) => return LatencyRecovery::After(at_s),
            (LatencyRecovery::Unknown, true) => LatencyRecovery::After(at_s),
            (_, true) => recovery,
            (_, false) => LatencyRecovery::Never,
        };
    }
    recovery
}
