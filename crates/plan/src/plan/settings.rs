//! A setting names a field of a plan and its new value, for flags, `--set`, `--vary` and the form's
//! sweeps.

use serde_json::Value;

use super::fields::{ROUTING_FIELDS, STICKY_FIELD, parse_switch};
use super::file::PlanFile;
use super::name::{GeneratedNameParts, is_generated_name};
use super::serialization::document::describe_problems;
use super::serialization::parse_unvalidated_plan;
use super::short_form::ShortForm;
use super::spellings::{
    implied_load_fields, resolve_path, saved_path, to_written_json, written_path,
};
use super::{OPEN_MODEL, Plan, PlanDocument, PlanFieldKind, Routing, find_plan_field};
use crate::json;
use crate::secret::redact_setting;

const SHORT_NAMES: [&str; 11] = [
    "clients",
    "rate",
    "duration",
    "requests",
    "passes",
    "warmup",
    "think",
    "timeout",
    STICKY_FIELD,
    "value_bytes",
    "nodes",
];

/// The name of a field in links and JSON: its short name, or else its path in a saved file.
pub fn short_name_of_path(path: &str) -> String {
    let written = written_path(path);
    let short = SHORT_NAMES.into_iter().find(|name| resolve_path(name) == written);
    short.map_or_else(|| saved_path(path), Into::into)
}

/// A field's path or short name, and its value as typed.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Setting {
    pub name: String,
    pub value: String,
}

impl std::str::FromStr for Setting {
    type Err = String;

    fn from_str(text: &str) -> Result<Setting, String> {
        let (name, value) = text
            .split_once('=')
            .filter(|(name, _)| !name.trim().is_empty())
            .ok_or("write NAME=VALUE, such as clients=8")?;
        Ok(Setting::new(name, value))
    }
}

/// Without its secrets.
impl std::fmt::Display for Setting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}={}", self.name, redact_setting(&resolve_path(&self.name), &self.value))
    }
}

impl Setting {
    pub fn new(name: &str, value: &str) -> Setting {
        Setting { name: name.trim().into(), value: value.trim().into() }
    }

    /// One setting for each of its comma-separated values. Commas inside JSON values and brackets
    /// don't separate.
    pub fn split_values(&self) -> Vec<Setting> {
        if self.value.contains(['[', '{', '"'])
            && let Ok(values) =
                json::parse_json::<Vec<Value>>(format!("[{}]", self.value).as_bytes())
        {
            let to_setting = |value: &Value| match value {
                Value::String(text) => Setting::new(&self.name, text),
                other => Setting::new(&self.name, &json::to_compact_string(other)),
            };
            return values.iter().map(to_setting).collect();
        }
        let mut depth = 0_u32;
        let separates = |character| {
            match character {
                '[' => depth += 1,
                ']' => depth = depth.saturating_sub(1),
                _ => {}
            }
            character == ',' && depth == 0
        };
        self.value.split(separates).map(|value| Setting::new(&self.name, value)).collect()
    }

    /// Whether it sets the field with this short name.
    pub fn is_for(&self, short_name: &str) -> bool {
        resolve_path(&self.name) == resolve_path(short_name)
    }

    fn is_count_limit(&self) -> bool {
        self.is_for("requests") || self.is_for("passes")
    }

    fn parse_value(&self) -> Result<Value, String> {
        let text = self.value.as_str();
        let is_json =
            |field: &super::PlanField| text.starts_with('[') && field.kind != PlanFieldKind::Target;
        match find_plan_field(&resolve_path(&self.name)).filter(|field| !is_json(field)) {
            Some(field) if field.path == "cleanup" => {
                parse_switch(text).map(Value::from).or_else(|_| field.parse_value(text))
            }
            Some(field) => field.parse_value(text),
            None => {
                let is_sent = |name| json::FIELDS_WITH_EXACT_NUMBERS.contains(&name);
                let json = match self.name.split('.').any(is_sent) {
                    true => json::keep_digits_of_body(text),
                    false => json::keep_digits_in_bodies(text),
                };
                Ok(json::parse_json(json.as_bytes()).unwrap_or_else(|_| text.into()))
            }
        }
    }

    fn apply_to(&self, plan: &mut PlanDocument) -> Result<(), String> {
        let path = &*resolve_path(&self.name);
        let value = self.parse_value()?;
        let is_field = || {
            find_plan_field(path).is_some()
                || plan.get(path).is_some()
                || plan.is_short() && ShortForm::FIELDS.contains(&path)
                || to_written_json(&PlanFile::default()).get(path).is_some()
        };
        if !path.contains('.') && !is_field() {
            return Err(format!(
                "a plan has no such field. Use a path such as keys.space, or one of: {}",
                SHORT_NAMES.join(", ")
            ));
        }
        if ["load.clients", "load.rate", "load.duration"].contains(&path)
            && plan.get("load.stages.0").is_some()
        {
            return Err("the plan's stages decide this. Remove them".into());
        }

        match (path, self.name == STICKY_FIELD, value == true) {
            (STICKY_FIELD, true, true) => plan.set_routing(&Routing::LEADER),
            // Its saved name is its opposite.
            (STICKY_FIELD, true, false) | (STICKY_FIELD, false, true) => {
                plan.set_routing(&Routing::HOME);
            }
            (STICKY_FIELD, false, false) => plan.remove(STICKY_FIELD),
            _ => {
                plan.set(path, value.clone())?;
                self.adjust_related_load_fields(plan, path, &value)?;
            }
        }
        Ok(())
    }

    /// Changes the other fields of `load`, so that they fit the new `value` at `path`.
    fn adjust_related_load_fields(
        &self,
        plan: &mut PlanDocument,
        path: &str,
        value: &Value,
    ) -> Result<(), String> {
        if path == "load.rate" || path == "load.stages" && plan.get("load.stages.0.rate").is_some()
        {
            plan.remove("load.think");
            plan.remove("load.think_jitter");
            plan.set("load.model", OPEN_MODEL.into())?;
        }

        let is_limit = self.is_count_limit();
        if is_limit && *value != 0 {
            plan.remove(if self.is_for("requests") { "load.passes" } else { "load.requests" });
        }
        if !is_limit || *value != 0 {
            let shorthand = if self.name == "think" { "think" } else { path };
            for (field, implied) in implied_load_fields(shorthand) {
                // The document implies the same for a limit.
                plan.set(&format!("load.{field}"), if is_limit { Value::Null } else { implied })?;
            }
        }

        if path.starts_with("load.think") && plan.expand().is_ok_and(|file| file.load.is_open()) {
            return Err("a fixed rate has no think time".into());
        }
        Ok(())
    }
}

pub fn describe_settings(settings: &[Setting]) -> String {
    Vec::from_iter(settings.iter().map(Setting::to_string)).join(", ")
}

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
    let mut changed = change_and_compile(plan.to_document(), settings)?;
    update_generated_name(plan, &mut changed);
    Ok(changed)
}

/// Reads a plan that is valid only with these settings. `None` if they don't make it valid.
pub fn complete_plan(json: &str, settings: &[Setting]) -> Option<Plan> {
    let json = &*json::keep_digits_in_bodies(json);
    parse_unvalidated_plan(json).ok()?;
    change_and_compile(PlanDocument::from_json(json)?, settings).ok()
}

fn change_and_compile(mut plan: PlanDocument, settings: &[Setting]) -> Result<Plan, String> {
    // A number of requests or passes resets the duration, which another setting may give. A routing
    // changes the default mix, from which a setting of one weight begins.
    let mut settings = Vec::from_iter(settings);
    settings.sort_by_key(|it| {
        (!it.is_count_limit(), ROUTING_FIELDS.iter().any(|name| it.is_for(name)))
    });
    settings.into_iter().try_for_each(|setting| setting.apply_to(&mut plan))?;
    plan.compile().map_err(describe_problems)
}

/// A plan does not record whether its name was generated. It counts as generated if it has that
/// form, or if all of its parts are in the name that `plan` would get.
fn update_generated_name(plan: &Plan, changed: &mut Plan) {
    let generated_name = |plan: &Plan| GeneratedNameParts::from_plan(plan).name();
    let old_name = generated_name(plan);
    let new_name = generated_name(changed);
    let is_generated = |part: &str| old_name.split(", ").any(|known| known == part);
    let is_outdated = changed.name == plan.name && new_name != old_name;
    if is_outdated && is_generated_name(&plan.name) || changed.name.split(", ").all(is_generated) {
        changed.name = new_name;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::plan::serialization::{parse_plan, to_plan_file};
    use crate::plan::{PlanDraft, preset_plan};

    #[test]
    fn a_list_in_brackets_is_one_value() {
        let values = Setting::new("read_from", "followers,[n1, n2],n3").split_values();
        assert_eq!(
            Vec::from_iter(values.iter().map(|it| &it.value)),
            ["followers", "[n1, n2]", "n3"]
        );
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
            let path = saved_path(&resolve_path(name));
            let base = parse_plan(&file(json!({ name: values[1].0 })).to_string()).unwrap();
            for (text, number) in values {
                let mut draft = PlanDraft::from_plan(&base);
                draft.set_field_text(&resolve_path(name), *text);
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

    #[test]
    fn a_generated_name_follows_the_settings_on_another_cluster() {
        let plan =
            Plan { name: "50 clients, sticky, 3 nodes".into(), ..preset_plan("drifting").unwrap() };
        let changed = apply_settings(&plan, &[Setting::new("clients", "5")]).unwrap();
        assert_eq!(changed.name, "drifting, 5 clients, sticky");
    }
}
