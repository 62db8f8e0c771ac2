//! Describes an experiment before it starts.

use fwit_analysis::experiment::Experiment;

use crate::run::duration_format::format_whole_seconds;

/// Summarizes an experiment before its start, in one sentence.
pub fn describe_experiment_design(experiment: &Experiment) -> String {
    let design = &experiment.file.design;
    let variants: Vec<&str> = experiment.variants.iter().map(|a| a.name.as_str()).collect();
    let order = match (design.extendable, variants.len()) {
        (true, _) => "random order",
        (false, 2) => "balanced random order",
        (false, _) => "the order of a Latin square",
    };
    format!(
        "{}: {} {} of {} s periods in {order}, the first {} s of each excluded; {}.",
        variants.join(" against "),
        experiment.pair_count(),
        if variants.len() == 2 { "pairs" } else { "rounds" },
        design.period_s,
        design.settle_s,
        describe_experiment_duration(experiment)
    )
}

/// How long an experiment takes if no pair is repeated.
pub fn describe_experiment_duration(experiment: &Experiment) -> String {
    let duration = format_whole_seconds(experiment.estimated_duration());
    let is_simulated = experiment.file.base.cluster.sim.is_some();
    if is_simulated { format!("{duration} of simulated time") } else { format!("about {duration}") }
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
}
