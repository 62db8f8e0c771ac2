//! The duration of experiments and simulations, and the facts that apply to a simulated run.

use fwit_analysis::experiment::Experiment;
use fwit_analysis::run::view::RunView;
use fwit_quantities::units::{Micros, format_three_significant_digits};
use fwit_run_file::health::{BROWSER_STALL_FACT, CALIBRATION_FACT, HEARTBEAT_LAG_FACT};

use super::messages::format_planned_duration;
use crate::number_format::format_percent;

/// Below this fraction, a simulation's progress says too little about its speed.
const MIN_PROGRESS_FOR_ESTIMATE: f64 = 0.02;

/// `about 1 s`: in whole seconds, or in minutes.
fn format_rough_duration(seconds: f64) -> String {
    let seconds = seconds.ceil().max(1.0);
    let coarse = if seconds < 120.0 { seconds } else { (seconds / 60.0).round() * 60.0 };
    format!("about {}", format_planned_duration(Micros::from_secs(coarse)))
}

/// A duration, rounded down to whole seconds.
fn format_whole_seconds(t: Micros) -> String {
    format_planned_duration(Micros(t.0 / 1_000_000 * 1_000_000))
}

/// How long an experiment takes if no pair is repeated.
pub fn describe_experiment_duration(experiment: &Experiment) -> String {
    let duration = format_whole_seconds(experiment.estimated_duration());
    let is_simulated = experiment.file.base.cluster.sim.is_some();
    if is_simulated { format!("{duration} of simulated time") } else { format!("about {duration}") }
}

/// The facts about a run's measurement. For a simulation, facts about the browser are left out,
/// because they did not affect it.
pub fn relevant_health_facts(run: &RunView) -> Vec<(String, String)> {
    let is_browser_fact =
        |label: &str| [BROWSER_STALL_FACT, HEARTBEAT_LAG_FACT, CALIBRATION_FACT].contains(&label);
    let all = run.file.health.facts.iter();
    let relevant =
        all.filter(|(label, _)| !(run.is_simulated() && is_browser_fact(label))).cloned();
    concurrency_fact(run).into_iter().chain(relevant).collect()
}

/// The mean number of requests in flight.
fn concurrency_fact(run: &RunView) -> Option<(String, String)> {
    let c = &run.file.concurrency;
    let littles_law =
        c.littles_law_ratio.map(|ratio| format!("; Little's law: {}", format_percent(ratio)));
    let waiting = run.file.source.is_none().then(|| {
        format!(
            " of {} clients; {} waited for a connection",
            c.clients,
            format_three_significant_digits(c.waiting)
        )
    });
    let text = format_three_significant_digits(c.effective)
        + &waiting.unwrap_or_default()
        + &littles_law.unwrap_or_default();
    (c.effective > 0.0).then(|| ("requests in flight, mean".to_string(), text))
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct SimulationProgress {
    /// Simulated so far, µs.
    pub elapsed_us: u64,
    /// Simulated time in total, µs.
    pub total_us: u64,
    /// Real time since the start, s.
    pub wall_time_s: f64,
}

/// The remaining real time: `about 2 s left (4 min simulated)`. `None` if there is not enough
/// progress for an estimate.
pub fn describe_time_remaining(progress: SimulationProgress) -> Option<String> {
    let share = progress.elapsed_us as f64 / progress.total_us.max(1) as f64;
    (share >= MIN_PROGRESS_FOR_ESTIMATE && progress.wall_time_s > 0.0).then(|| {
        let rest = progress.total_us.saturating_sub(progress.elapsed_us);
        let real_s = progress.wall_time_s * (1.0 - share).max(0.0) / share;
        match format_whole_seconds(Micros(rest)) {
            _ if rest < 1_000_000 => format!("{} left", format_rough_duration(real_s)),
            rest => format!("{} left ({rest} simulated)", format_rough_duration(real_s)),
        }
    })
}

#[cfg(test)]
mod tests {
    use fwit_analysis::experiment::stickiness_experiment;
    use fwit_plan::plan::preset_plan;

    use super::*;

    fn experiment_for_preset(preset_name: &str) -> Experiment {
        Experiment::from_file(&stickiness_experiment(&preset_plan(preset_name).unwrap())).unwrap()
    }

    #[test]
    fn simulated_time_is_not_called_a_wait() {
        assert_eq!(
            describe_experiment_duration(&experiment_for_preset("three regions")),
            "3 min of simulated time"
        );
        assert_eq!(describe_experiment_duration(&experiment_for_preset("quick")), "about 3 min");
    }

    #[test]
    fn simulation_omits_browser_facts() {
        let mut run = fwit_analysis::run::sample::sample_run_view("a", 1.0);
        for label in ["stall in the browser", "lateness of the engine's heartbeat", "redirects"] {
            run.file.health.facts.push((label.into(), "1".into()));
        }
        run.file.concurrency.effective = 0.0;
        assert_eq!(relevant_health_facts(&run).len(), 3);
        run.file.plan.cluster.protocol = fwit_plan::protocol::SIMULATED_PROTOCOL.into();
        assert_eq!(relevant_health_facts(&run), [("redirects".to_string(), "1".to_string())]);
    }

    #[test]
    fn estimates_remaining_time_from_progress() {
        let at = |elapsed_s: u64, wall_time_s| {
            let us = |s: u64| s * 1_000_000;
            describe_time_remaining(SimulationProgress {
                elapsed_us: us(elapsed_s),
                total_us: us(600),
                wall_time_s,
            })
        };
        assert_eq!(at(150, 1.0).unwrap(), "about 3 s left (7 min 30 s simulated)");
        assert_eq!(at(600, 4.0).unwrap(), "about 1 s left");
        assert_eq!(
            (at(0, 3.0), at(1, 1.0), describe_time_remaining(SimulationProgress::default())),
            (None, None, None)
        );
    }
}
