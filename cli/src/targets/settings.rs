//! Changes a plan as its flags say, through the mechanism of `--set`.

use anyhow::{Result, anyhow, ensure};
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, change_plan, complete_plan};
use fwit_plan::plan::threshold::Threshold;

use crate::flags::TargetFlags;
use crate::validation::InvalidPlan;

const THRESHOLD_FLAG: &str = "--threshold";

/// A change to the plan, and the flag that an error about it names.
pub struct FlagSetting {
    flag: String,
    setting: Setting,
}

/// `--set` comes last, so that it overrides the other flags. `thresholds` are the plan's own.
pub fn settings_from_flags(
    thresholds: &[Threshold],
    flags: &TargetFlags,
) -> Result<Vec<FlagSetting>> {
    ensure!(
        flags.timeout.as_ref().is_none_or(|text| text.ends_with(char::is_alphabetic)),
        "--timeout needs a unit, such as 5s or 500ms"
    );
    let mut settings = Vec::new();
    let mut add = |flag: &str, name: &str, value: Option<String>| {
        if let Some(value) = value {
            settings.push(FlagSetting { flag: flag.into(), setting: Setting::new(name, &value) });
        }
    };
    let number = |count: Option<u32>| count.map(|count| count.to_string());
    let switch = |is_on: bool| is_on.then(|| "true".to_string());

    add("--nodes", "nodes", flags.nodes.clone());
    add("--clients", "clients", number(flags.clients));
    add("--rate", "rate", flags.rate.clone());
    add("--requests", "requests", number(flags.requests));
    add("--duration", "duration", flags.duration.clone());
    add("--timeout", "timeout", flags.timeout.clone());
    add("--verify", "verify", switch(flags.verify));
    add("--cleanup", "cleanup", switch(flags.cleanup));
    if !flags.threshold.is_empty() {
        let own = thresholds.iter().map(|threshold| &threshold.text);
        let all = Vec::from_iter(own.chain(&flags.threshold));
        add(THRESHOLD_FLAG, "thresholds", Some(json::to_compact_string(&all)));
    }

    for setting in &flags.set {
        settings.push(FlagSetting { flag: format!("--set {setting}"), setting: setting.clone() });
    }
    Ok(settings)
}

/// The settings are validated together, so an error names the first flag with which it appears.
pub fn apply_flag_settings(plan: &Plan, flag_settings: &[FlagSetting]) -> Result<Plan> {
    let settings = Vec::from_iter(flag_settings.iter().map(|entry| entry.setting.clone()));
    change_plan(plan, &settings).map_err(|problem| {
        let has_problem =
            |last: &usize| change_plan(plan, &settings[..=*last]).err().as_ref() == Some(&problem);
        let culprit = (0..settings.len()).find(has_problem).unwrap_or_default();
        anyhow!("{}: {problem}", flag_settings[culprit].flag)
    })
}

/// If `error` is about a plan that is valid together with the flags, returns that plan.
pub fn complete_with_flags(error: anyhow::Error, flags: &TargetFlags) -> Result<Plan> {
    let Some(InvalidPlan { json, .. }) = error.downcast_ref() else { return Err(error) };
    let mut entries = settings_from_flags(&[], flags)?;
    // Here they would replace the file's thresholds. They are added to the valid plan.
    entries.retain(|entry| entry.flag != THRESHOLD_FLAG);
    let settings = Vec::from_iter(entries.into_iter().map(|entry| entry.setting));
    if settings.is_empty() {
        return Err(error);
    }
    complete_plan(json, &settings).map(Plan::with_generated_name_if_unnamed).ok_or(error)
}
