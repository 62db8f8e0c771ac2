//! Derives a valid plan from another one and a list of settings.

use super::{STICKY, Setting, describe_settings};
use crate::json;
use crate::plan::name::GeneratedNameParts;
use crate::plan::serialization::{PlanFile, parse_plan, parse_unvalidated_plan, to_plan_file};
use crate::plan::spellings::written_path;
use crate::plan::{Plan, ValidationProblem};

/// Like [`change_plan`], with the settings in the error.
pub fn apply_settings(plan: &Plan, settings: &[Setting]) -> Result<Plan, String> {
    change_plan(plan, settings)
        .map_err(|problem| format!("{}: {problem}", describe_settings(settings)))
}

/// A generated name follows the new settings.
pub fn change_plan(plan: &Plan, settings: &[Setting]) -> Result<Plan, String> {
    if settings.is_empty() {
        return Ok(plan.clone());
    }
    let mut changed = change_and_validate(&to_plan_file(plan), settings)?;
    let is_set = |name: &str| settings.iter().any(|setting| setting.name == name);
    if is_set(STICKY) && !is_set("send_to_leader") {
        changed.send_to_leader = changed.needs_sending_to_leader();
    }

    update_generated_name(plan, &mut changed);
    Ok(changed)
}

/// Reads a plan that is valid only with these settings. `None` if they don't make it valid.
pub fn complete_plan(json: &str, settings: &[Setting]) -> Option<Plan> {
    change_and_validate(&parse_unvalidated_plan(json).ok()?, settings).ok()
}

fn change_and_validate(file: &PlanFile, settings: &[Setting]) -> Result<Plan, String> {
    let mut file = serde_json::to_value(file).map_err(|error| error.to_string())?;
    // A number of requests resets the duration, which another setting may give.
    let (first, others): (Vec<_>, Vec<_>) =
        settings.iter().partition(|setting| setting.is_for("requests"));
    first.into_iter().chain(others).try_for_each(|setting| setting.apply_to(&mut file))?;
    let describe = |problem: ValidationProblem| {
        ValidationProblem { field: written_path(&problem.field), ..problem }.to_string()
    };
    parse_plan(&json::to_compact_string(&file))
        .map_err(|problems| Vec::from_iter(problems.into_iter().map(describe)).join("; "))
}

/// A plan does not record whether its name was generated. It counts as generated if all of its
/// parts are in the name that `plan` would get.
fn update_generated_name(plan: &Plan, changed: &mut Plan) {
    let generated_name = |plan: &Plan| GeneratedNameParts::from_plan(plan).name_with_stickiness();
    let old_name = generated_name(plan);
    let is_generated = |part: &str| old_name.split(", ").any(|known| known == part);
    if changed.name.split(", ").all(is_generated) {
        changed.name = generated_name(changed);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::plan::spellings::saved_path;
    use crate::plan::{PlanDraft, preset_plan};

    #[test]
    fn sticky_means_sticky() {
        for (value, is_sticky) in [("true", true), ("off", false)] {
            let plan =
                apply_settings(&preset_plan("quick").unwrap(), &[Setting::new("sticky", value)])
                    .unwrap();
            assert_eq!(
                (!plan.disable_leader_stickiness, plan.send_to_leader),
                (is_sticky, is_sticky)
            );
        }
    }

    #[test]
    fn files_settings_and_the_form_read_durations_and_rates_alike() {
        let durations =
            [("90s", 90.0), ("1m30s", 90.0), ("1.5m", 90.0), ("2min", 120.0), ("2500ms", 2.5)];
        let rates = [("120", 120.0), ("120/s", 120.0), ("120/m", 2.0), ("90/30s", 3.0)];
        let file = |load: Value| json!({ "cluster": { "protocol": "etcd", "nodes": ["http://a:1"] }, "load": load });
        for (name, values) in [
            ("duration", &durations[..]),
            ("warmup", &durations),
            ("timeout", &durations),
            ("think", &durations),
            ("think_jitter", &durations),
            ("rate", &rates),
        ] {
            let path = saved_path(name);
            let base = parse_plan(&file(json!({ name: values[1].0 })).to_string()).unwrap();
            for (text, number) in values {
                let mut draft = PlanDraft::from_plan(&base);
                draft.set_field_text(&path, *text);
                for plan in [
                    parse_plan(&file(json!({ name: text })).to_string()).unwrap(),
                    change_plan(&base, &[Setting::new(name, text)]).unwrap(),
                    change_plan(&base, &[Setting::new(&path, text)]).unwrap(),
                    draft.to_plan().unwrap(),
                ] {
                    let saved = json!(to_plan_file(&plan));
                    let expected = if path.ends_with("_ms") { 1e3 * number } else { *number };
                    assert_eq!(saved["load"][&path["load.".len()..]], expected, "{name}={text}");
                }
            }
        }
    }
}
