//! Validates the stages of a plan file. They have the limits of a load without stages.

use fwit_quantities::units::Micros;

use super::{LoadStage, StageRamp, total_duration};
use crate::plan::fields::field_range;
use crate::plan::file::{LoadSection, StageEntry};
use crate::plan::problem::ProblemCollector;

const MAX_STAGES: usize = 100;

/// Validates the stages of a plan file. Problems refer to `load.stages` and name the stage's
/// number.
pub(in crate::plan) fn validate_stages(
    load: &LoadSection,
    problems: &mut ProblemCollector,
) -> Vec<LoadStage> {
    if load.stages.is_empty() {
        return Vec::new();
    }
    let mut report = |text: String| problems.add("load.stages", text);
    if load.stages.len() > MAX_STAGES {
        report(format!("{} stages are too many: up to {MAX_STAGES}", load.stages.len()));
    }

    let mut stages = Vec::new();
    for (i, entry) in load.stages.iter().enumerate() {
        let report_for_stage = |text: String| report(format!("stage {}: {text}", i + 1));
        stages.push(validate_stage(entry, load.is_open(), report_for_stage));
    }

    let total = total_duration(&stages).as_secs();
    if !(load.warmup_s + 1.0..=max_duration_s()).contains(&total) {
        report(format!(
            "the stages total {total} s: at least the warm-up ({} s) and one second more, at \
             most a day",
            load.warmup_s
        ));
    }
    if stages.iter().all(|stage| stage.target <= 0.0) {
        report("no stage has any load".into());
    }
    stages
}

fn validate_stage(entry: &StageEntry, is_open: bool, mut report: impl FnMut(String)) -> LoadStage {
    let (level, level_of_other_model) =
        if is_open { (entry.rate_per_s, entry.clients) } else { (entry.clients, entry.rate_per_s) };
    if level.is_none() || level_of_other_model.is_some() {
        let advice = if is_open {
            "give only “rate”, because the load has a rate"
        } else {
            "give only “clients”, or give the load a rate"
        };
        report(advice.into());
    }

    let target = level.unwrap_or_default();
    let max_level = field_range(if is_open { "load.rate_per_s" } else { "load.entities" }).max;
    if !(0.0..=max_level).contains(&target) || (!is_open && target.fract() != 0.0) {
        let kind = if is_open { "a number" } else { "a whole number" };
        report(format!("its level {target} is out of range: {kind} from 0 to {max_level}"));
    }
    if !(0.0..=max_duration_s()).contains(&entry.duration_s) {
        report(format!("{} s is out of range: from 0 to {} s", entry.duration_s, max_duration_s()));
    }

    let ramp = match entry.ramp.as_str() {
        "linear" => StageRamp::Linear,
        "step" => StageRamp::Step,
        other => {
            report(format!("“{other}” is not known; choose linear or step"));
            StageRamp::Linear
        }
    };
    LoadStage { duration: Micros::from_secs(entry.duration_s), target, ramp }
}

fn max_duration_s() -> f64 {
    field_range("load.duration_s").max
}
