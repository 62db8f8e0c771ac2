//! Measures the stages of a run, and finds the slowdown among them and its recovery.

use fwit_quantities::sample::Measure;
use fwit_quantities::sides::Sides;
use fwit_run_file::format::RunFile;
use fwit_run_file::percentiles::Percentile;

use super::event_impact::{MAX_DIP_DELAY_S, RECOVERED_SHARE, RECOVERY_WINDOW_S};
use super::fault_phases::{Phase, Section};
use super::measured_seconds::{end_of_complete_seconds, first_measured_second};
use super::passes::{has_passes_per_second, is_file_of_flows};
use super::stages::{LatencyRecovery, MeasuredStage, Slowdown, StageResults, StageSeries};
use crate::judgement::phases::compare_phases;
use crate::judgement::{JudgedMetric, Metric, Outcome, Scope, Statistic};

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
            let mut phases = Vec::from_iter(
                ranges.filter_map(|it| Phase::from_sections(it.start, it.end, &section)),
            );
            // The run's errors include the requests that failed after its last whole second.
            if let Some(last) = phases.last_mut() {
                last.total.errors += section(last.to_s, u32::MAX).errors;
            }
            let slowdown = results.find_slowdown(&phases, &section);
            results.series.push(StageSeries {
                flow: flow.map(|it| it.name.clone()),
                phases,
                slowdown,
            });
        }
        Some(results)
    }

    /// How a percentile of a stage differs from that of the baseline.
    pub fn change_in(
        &self,
        phases: &[Phase],
        stage: usize,
        percentile: Percentile,
    ) -> Option<JudgedMetric> {
        let metric = Metric::new(percentile.statistic(), Scope::All);
        compare_phases(&metric, self.measure, Sides::new(&phases[self.baseline?], &phases[stage]))
    }

    fn find_slowdown(
        &self,
        phases: &[Phase],
        section: &dyn Fn(u32, u32) -> Section,
    ) -> Option<Slowdown> {
        let later = self.baseline? + 1..phases.len();
        // Each stage is judged at the first of the percentiles that it has the samples for.
        let slowest_at = |percentiles: &[Percentile]| {
            let slower = later.clone().filter_map(|stage| {
                let (percentile, change) = percentiles
                    .iter()
                    .find_map(|it| Some((*it, self.change_in(phases, stage, *it)?)))?;
                let (ratio, recovery) = (change.estimate.ratio, LatencyRecovery::Unknown);
                let is_slower = change.verdict.outcome() == Outcome::Worse;
                is_slower.then_some(Slowdown { stage, percentile, ratio, recovery })
            });
            slower.max_by(|a, b| a.ratio.total_cmp(&b.ratio))
        };
        let Some(slowdown) = slowest_at(&[Percentile::P50]) else {
            return slowest_at(&Percentile::TAILS);
        };

        let median_us = |of: &Section| Some(of.value(Statistic::P50, self.measure, None)?.value);
        let limit_us = median_us(&phases[self.baseline?].total)? / RECOVERED_SHARE;
        let is_normal = |window: Section| {
            let has_succeeded = window.successes as f64
                >= RECOVERED_SHARE * (window.successes + window.errors) as f64;
            if has_succeeded { Some(median_us(&window)? <= limit_us) } else { Some(false) }
        };
        let (from_s, end_s, length_s) =
            (phases[self.peak].to_s, phases.last()?.to_s, RECOVERY_WINDOW_S as u32);
        let windows = (from_s..(end_s + 1).saturating_sub(length_s))
            .filter_map(|at_s| Some((at_s - from_s, is_normal(section(at_s, at_s + length_s))?)));
        Some(Slowdown { recovery: find_recovery(windows), ..slowdown })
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
