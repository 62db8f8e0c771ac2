//! Stages of a load, each of which ramps or steps to a level: a number of clients, or of arrivals
//! per second.
//!
//! The level is 0 before the first stage. A linear stage goes from the level at the end of the last
//! stage to its own target. A step has its target from its start. A stage without duration is a
//! jump.

use std::fmt;

use fwit_quantities::units::{Micros, parse_decimal};

use super::duration::parse_duration_to_seconds;
use super::fields::field_range;
use super::file::{LoadSection, StageEntry};
use super::problem::ProblemCollector;

/// How a stage reaches its target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StageRamp {
    /// Linearly over its duration.
    Linear,
    /// Immediately.
    Step,
}

/// One stage of a load.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct LoadStage {
    /// How long it lasts.
    pub duration: Micros,
    /// Clients, or arrivals per second, at its end.
    pub target: f64,
    /// How it reaches the target.
    pub ramp: StageRamp,
}

/// A stage, with the time and the level at which it starts.
struct ScheduledStage<'a> {
    start: Micros,
    from: f64,
    stage: &'a LoadStage,
}

fn schedule(stages: &[LoadStage]) -> impl Iterator<Item = ScheduledStage<'_>> {
    let mut start = Micros::ZERO;
    let mut level = 0.0;
    stages.iter().map(move |stage| {
        let from = if stage.ramp == StageRamp::Step { stage.target } else { level };
        let scheduled = ScheduledStage { start, from, stage };
        start += stage.duration;
        level = stage.target;
        scheduled
    })
}

/// The level at a moment after the start. After the last stage, it is that stage's target.
pub(super) fn load_level_at(stages: &[LoadStage], at: Micros) -> f64 {
    let mut current_level = 0.0;
    for ScheduledStage { start, from, stage } in schedule(stages) {
        if at < start {
            break;
        }
        let share = (at.since(start).0 as f64 / stage.duration.0.max(1) as f64).min(1.0);
        current_level = from + (stage.target - from) * share;
    }
    current_level
}

pub(super) fn total_duration(stages: &[LoadStage]) -> Micros {
    stages.iter().fold(Micros::ZERO, |sum, s| sum + s.duration)
}

/// When the `count`-th arrival is due, seconds after the start, for stages of rates. `count` may
/// have a fraction. This is the inverse of the rate's integral. `None` if there are fewer arrivals.
pub fn nth_arrival_time_s(stages: &[LoadStage], count: f64) -> Option<f64> {
    let mut left = count;
    for ScheduledStage { start, from, stage } in schedule(stages) {
        let length = stage.duration.as_secs();
        let area = (from + stage.target) / 2.0 * length;
        if left <= area && length > 0.0 && area > 0.0 {
            let slope = (stage.target - from) / length;
            // Solves from t + slope t² / 2 = left, in a form without cancellation.
            let root = (from * from + 2.0 * slope * left).max(0.0).sqrt();
            let t = if from + root > 0.0 { 2.0 * left / (from + root) } else { 0.0 };
            return Some(start.as_secs() + t.min(length));
        }
        left -= area;
    }
    None
}

const MICROS_PER_MINUTE: u64 = 60_000_000;

/// Parses `0→50 in 30s, 50 for 2m`. Parts are separated by commas, semicolons or line breaks.
/// `in` is a ramp; `for` is a step to a constant level.
pub fn parse_stages(text: &str) -> Result<Vec<LoadStage>, String> {
    let mut stages: Vec<LoadStage> = Vec::new();
    for part in text.split([',', ';', '\n']).map(str::trim).filter(|part| !part.is_empty()) {
        let before = stages.last().map_or(0.0, |stage| stage.target);
        stages.push(parse_stage(part, before).map_err(|message| format!("“{part}”: {message}"))?);
    }
    Ok(stages)
}

/// `before` is the level at the end of the previous stage.
fn parse_stage(text: &str, before: f64) -> Result<LoadStage, String> {
    let text = text.replace("->", "→");
    let (ramp, (levels, duration)) = if let Some(parts) = text.split_once(" in ") {
        (StageRamp::Linear, parts)
    } else if let Some(parts) = text.split_once(" for ") {
        (StageRamp::Step, parts)
    } else {
        return Err("write a ramp as “0→50 in 30s” or a level as “50 for 2m”".into());
    };

    let target = match levels.split_once('→') {
        None => parse_level(levels)?,
        Some(_) if ramp == StageRamp::Step => return Err("a constant level has no arrow".into()),
        Some((from, to)) => {
            if parse_level(from)? != before {
                return Err(format!(
                    "it must start at {before}, where the stage before ends; “{} for 0s” jumps",
                    from.trim()
                ));
            }
            parse_level(to)?
        }
    };
    let duration_s = parse_duration_to_seconds(duration.trim())
        .ok_or("its length is not a time such as 30s, 2m or 1h")?;
    Ok(LoadStage { duration: Micros::from_secs(duration_s), target, ramp })
}

fn parse_level(text: &str) -> Result<f64, &'static str> {
    let level = parse_decimal(text.trim().trim_end_matches("/s"));
    level.filter(|level| *level >= 0.0).ok_or("its level is not a number from 0 up")
}

/// Like [`format_stages`], also for stages that are invalid.
pub(super) fn format_stage_entries(load: &LoadSection) -> String {
    let stages = load.stages.iter().map(|entry| validate_stage(entry, load.is_open(), drop));
    format_stages(&Vec::from_iter(stages))
}

/// Formats stages in the notation that [`parse_stages`] reads.
pub(super) fn format_stages(stages: &[LoadStage]) -> String {
    let part = |ScheduledStage { from, stage, .. }: ScheduledStage<'_>| {
        let length = StageDurationDisplay(stage.duration);
        match stage.ramp {
            StageRamp::Linear => format!("{from}→{} in {length}", stage.target),
            StageRamp::Step => format!("{} for {length}", stage.target),
        }
    };
    schedule(stages).map(part).collect::<Vec<_>>().join(", ")
}

struct StageDurationDisplay(Micros);

impl fmt::Display for StageDurationDisplay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let StageDurationDisplay(duration) = *self;
        let Micros(us) = duration;
        if us >= MICROS_PER_MINUTE && us.is_multiple_of(MICROS_PER_MINUTE) {
            write!(f, "{}m", us / MICROS_PER_MINUTE)
        } else {
            write!(f, "{}s", duration.as_secs())
        }
    }
}

const MAX_STAGES: usize = 100;

/// Validates the stages of a plan file. Problems refer to `load.stages` and name the stage's
/// number. Stages have the limits of a load without stages.
pub(super) fn validate_stages(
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
    let max_level = field_range(if is_open { "load.rate" } else { "load.clients" }).max;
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
    field_range("load.duration").max
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parse_or_panic(text: &str) -> Vec<LoadStage> {
        parse_stages(text).unwrap()
    }

    #[test]
    fn levels_ramp_step_and_hold() {
        let s = parse_or_panic("0→50 in 30s, 50 for 2m\n20 for 10, 0 in 10s");
        assert_eq!(total_duration(&s), Micros(170_000_000));
        for (at, expected) in [
            (0.0, 0.0),
            (15.0, 25.0),
            (30.0, 50.0),
            (149.9, 50.0),
            (150.0, 20.0),
            (165.0, 10.0),
            (999.0, 0.0),
        ] {
            assert!((load_level_at(&s, Micros::from_secs(at)) - expected).abs() < 1e-9, "{at}");
        }
        assert_eq!(format_stages(&s), "0→50 in 30s, 50 for 2m, 20 for 10s, 20→0 in 10s");
        assert_eq!(
            load_level_at(&parse_or_panic("10 for 0s, 10→20 in 10s"), Micros(5_000_000)),
            15.0
        );
    }

    #[test]
    fn parse_errors_name_the_invalid_part() {
        for (text, part) in [
            ("50", "“50”"),
            ("0→5 in 3s, x for 2m", "“x for 2m”"),
            ("5→9 in 3s", "must start at 0"),
            ("5 for two", "not a time"),
            ("-1 for 2s", "not a number"),
            ("0→5 for 2s", "no arrow"),
        ] {
            assert!(
                parse_stages(text).unwrap_err().contains(part),
                "{text}: {:?}",
                parse_stages(text)
            );
        }
        assert_eq!(parse_stages(" \n, "), Ok(Vec::new()));
    }

    #[test]
    fn ramp_arrival_times_follow_a_square_root() {
        // From 0 to 10 per second in 10 s: 50 arrivals, the n-th of them at sqrt(2 n).
        let s = parse_or_panic("0→10 in 10s, 10 for 1s");
        for n in [1.0, 8.0, 50.0] {
            assert!((nth_arrival_time_s(&s, n).unwrap() - libm::sqrt(2.0 * n)).abs() < 1e-9);
        }
        assert!((nth_arrival_time_s(&s, 55.0).unwrap() - 10.5).abs() < 1e-9);
        assert_eq!(nth_arrival_time_s(&s, 60.5), None);
    }

    proptest! {
        /// The integral of the level up to the due time must be the count.
        #[test]
        fn arrival_time_inverts_the_rate_integral(
            parts in proptest::collection::vec((0..20_000_000_u64, 0..500_u32, any::<bool>()), 1..6), share in 0.0..1.0_f64,
        ) {
            let stages: Vec<LoadStage> = parts
                .iter()
                .map(|(us, target, step)| LoadStage {
                    duration: Micros(*us),
                    target: f64::from(*target),
                    ramp: if *step { StageRamp::Step } else { StageRamp::Linear },
                })
                .collect();
            let whole: f64 = schedule(&stages).map(|ScheduledStage { from, stage: s, .. }| (from + s.target) / 2.0 * s.duration.as_secs()).sum();
            let count = whole * share;
            if count > 1e-6 {
                let due = nth_arrival_time_s(&stages, count).unwrap();
                let mut area = 0.0;
                for ScheduledStage { start, from, stage: s } in schedule(&stages) {
                    let t = (due - start.as_secs()).clamp(0.0, s.duration.as_secs());
                    let to = from + (s.target - from) * t / s.duration.as_secs().max(1e-9);
                    area += (from + to) / 2.0 * t;
                }
                prop_assert!((area - count).abs() < 1e-6 * whole.max(1.0), "{area} {count}");
            }
            prop_assert_eq!(parse_stages(&format_stages(&stages)), Ok(stages));
        }
    }
}
