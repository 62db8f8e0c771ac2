//! Describes what the stages of a load did to the latency.

use fwit_analysis::run::stages::{LatencyRecovery, MeasuredStage, StageResults};
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_quantities::ratio::{ChangeWording, describe_ratio};
use fwit_quantities::units::{Micros, capitalize, format_three_significant_digits};

use super::messages::format_planned_duration;

/// `20` or `10 → 20`, without a unit.
pub(crate) fn format_levels(stage: &MeasuredStage) -> String {
    let [from, to] = stage.levels.map(format_level);
    if from == to { to } else { format!("{from} → {to}") }
}

fn format_level(level: f64) -> String {
    if level.fract() == 0.0 { level.to_string() } else { format_three_significant_digits(level) }
}

/// `None` unless a stage was clearly slower than the baseline.
pub(crate) fn describe_slowdown(run: &RunView, results: &StageResults) -> Option<String> {
    let series = results.main_series()?;
    let slowdown = series.slowdown?;
    let subject = match &series.flow {
        None => "requests".into(),
        Some(_) if results.series.len() == 1 => "passes".into(),
        Some(flow) => format!("passes through “{flow}”"),
    };
    let unit = if run.file.plan.load.is_open() { "/s" } else { " clients" };
    let (slow, usual) = (&results.stages[slowdown.stage], &results.stages[results.baseline?]);
    let tail = match slowdown.percentile {
        Percentile::P50 => String::new(),
        tail => format!(" ({})", tail.statistic().name()),
    };
    Some(capitalize(&format!(
        "{subject} that ended in stage {} ({}{unit}) were {}{tail} than in stage {}.",
        slow.number,
        format_levels(slow),
        describe_ratio(slowdown.ratio, ChangeWording::Latency),
        usual.number
    )))
}

/// `recovered 20 s after stage 4`
pub(crate) fn describe_recovery(results: &StageResults) -> Option<String> {
    let peak = results.stages[results.peak].number;
    match results.main_series()?.slowdown?.recovery {
        LatencyRecovery::Unknown => None,
        LatencyRecovery::After(0) => Some(format!("recovered right after stage {peak}")),
        LatencyRecovery::After(delay_s) => {
            Some(format!("recovered {delay_s} s after stage {peak}"))
        }
        LatencyRecovery::Never => Some("had not recovered by the end".into()),
    }
}

/// `None` unless the run has both stages and a warm-up.
pub(crate) fn describe_hidden_stages(run: &RunView) -> Option<String> {
    let warmup_s = Some(run.file.window.warmup_s).filter(|s| *s > 0.0)?;
    let first = run.stages.as_ref()?.stages.first()?;
    let earlier = run.file.plan.load.stages.iter().take(first.number - 1);
    let is_cut = earlier.map(|stage| stage.duration_s).sum::<f64>() < warmup_s;
    let whole = match first.number {
        1 => None,
        2 => Some("stage 1".into()),
        next => Some(format!("stages 1 to {}", next - 1)),
    };
    let part = is_cut.then(|| format!("the start of stage {}", first.number));
    Some(format!(
        "The warm-up of {} hides {}. To measure all stages, set “warmup” to 0.",
        format_planned_duration(Micros::from_secs(warmup_s)),
        Vec::from_iter(whole.into_iter().chain(part)).join(" and ")
    ))
}
