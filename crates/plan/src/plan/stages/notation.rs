//! The text form of stages: `0→50 in 30s, 50 for 2m`.

use std::fmt;

use fwit_quantities::units::{Micros, parse_decimal};

use super::{LoadStage, ScheduledStage, StageRamp, schedule};
use crate::plan::duration::parse_duration_to_seconds;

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

/// Formats stages in the notation that [`parse_stages`] reads.
pub fn format_stages(stages: &[LoadStage]) -> String {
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
