//! A setting names a field of a plan and its new value, for flags, `--set`, `--vary` and the form's
//! sweeps.

use serde_json::{Map, Value};

use super::name::{GeneratedNameParts, is_generated_name};
use super::serialization::{PlanFile, parse_plan, parse_unvalidated_plan, to_plan_file};
use super::spellings::{implied_load_fields, saved_path, written_path};
use super::{OPEN_MODEL, Plan, PlanFieldKind, Routing, ValidationProblem, find_plan_field};
use crate::json;
use crate::secret::redact_setting;

/// The one short name that is the opposite of its field.
const STICKY: &str = "sticky";

const SHORT_NAMES: [&str; 11] = [
    "clients",
    "rate",
    "duration",
    "requests",
    "passes",
    "warmup",
    "think",
    "timeout",
    STICKY,
    "value_bytes",
    "nodes",
];

pub fn short_name_of_path(path: &str) -> &str {
    SHORT_NAMES.into_iter().find(|name| saved_path(name) == path).unwrap_or(path)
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
        write!(f, "{}={}", self.name, redact_setting(&saved_path(&self.name), &self.value))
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
        saved_path(&self.name) == saved_path(short_name)
    }

    fn is_count_limit(&self) -> bool {
        self.is_for("requests") || self.is_for("passes")
    }

    fn parse_value(&self) -> Result<Value, String> {
        let text = self.value.as_str();
        let is_json =
            |field: &super::PlanField| text.starts_with('[') && field.kind != PlanFieldKind::Target;
        match find_plan_field(&saved_path(&self.name)).filter(|field| !is_json(field)) {
            Some(_) if self.name == STICKY => parse_switch(text).map(|is_on| (!is_on).into()),
            Some(field) if field.kind == PlanFieldKind::Switch => {
                parse_switch(text).map(Value::from)
            }
            Some(field) if field.path == "cleanup" => {
                parse_switch(text).map(Value::from).or_else(|_| field.parse_value(text))
            }
            Some(field) => field.parse_value(text),
            None => Ok(json::parse_json(text.as_bytes()).unwrap_or_else(|_| text.into())),
        }
    }

    /// Writes one setting into the JSON of a plan file.
    fn apply_to(&self, plan: &mut Value) -> Result<(), String> {
        let path = &*saved_path(&self.name);
        let value = self.parse_value()?;
        if !path.contains('.') && plan.get(path).is_none() && find_plan_field(path).is_none() {
            return Err(format!(
                "a plan has no such field. Use a path such as keys.space, or one of: {}",
                SHORT_NAMES.join(", ")
            ));
        }
        if ["clients", "rate", "duration"].contains(&short_name_of_path(path))
            && plan["load"]["stages"].as_array().is_some_and(|stages| !stages.is_empty())
        {
            return Err("the plan's stages decide this. Remove them".into());
        }
        if self.is_for(STICKY) && (self.name == STICKY || value == true) {
            return set_routing(
                plan,
                if value == true { &Routing::HOME } else { &Routing::LEADER },
            );
        }
        if let Some(load) = plan["load"].as_object_mut() {
            self.adjust_related_load_fields(load, path, &value)?;
        }
        set_value_at_path(plan, path, &value)
    }

    /// Changes the other fields of `load`, so that they fit the new `value` at `path`.
    fn adjust_related_load_fields(
        &self,
        load: &mut Map<String, Value>,
        path: &str,
        value: &Value,
    ) -> Result<(), String> {
        let has_rates = path == "load.stages" && value.pointer("/0/rate_per_s").is_some();
        if path == "load.rate_per_s" || has_rates {
            load.retain(|field, _| !field.starts_with("think"));
            load.insert("model".into(), OPEN_MODEL.into());
        }

        if let Some((flow, _)) = path.strip_prefix("load.flows.").and_then(|it| it.split_once('.'))
        {
            // A flow with a weight gets a load of its own.
            if let Value::Object(flows) = load.entry("flows").or_insert(Map::new().into()) {
                flows.entry(flow).or_insert(Map::new().into());
            }
        }

        let is_limit = self.is_count_limit();
        if is_limit && *value != 0 {
            load.retain(|field, _| field != "requests" && field != "passes");
        }
        if !is_limit || *value != 0 {
            let shorthand = if self.name == "think" { "think" } else { path };
            for (field, implied) in implied_load_fields(shorthand) {
                load.insert(field.into(), implied);
            }
        }

        let is_open = load.get("model").is_some_and(|model| model == OPEN_MODEL);
        if is_open && path.starts_with("load.think") {
            return Err("a fixed rate has no think time".into());
        }
        Ok(())
    }
}

/// Replaces both targets in the JSON of a plan file.
fn set_routing(plan: &mut Value, routing: &Routing) -> Result<(), String> {
    // An invalid field is reported once all settings are applied.
    let mut file: PlanFile = json::from_value(plan).unwrap_or_default();
    file.set_routing(routing);
    file.routing_fields().iter().try_for_each(|(path, value)| set_value_at_path(plan, path, value))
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
    let mut changed = change_and_validate(&to_plan_file(plan), settings)?;
    update_generated_name(plan, &mut changed);
    Ok(changed)
}

/// Reads a plan that is valid only with these settings. `None` if they don't make it valid.
pub fn complete_plan(json: &str, settings: &[Setting]) -> Option<Plan> {
    change_and_validate(&parse_unvalidated_plan(json).ok()?, settings).ok()
}

fn change_and_validate(file: &PlanFile, settings: &[Setting]) -> Result<Plan, String> {
    let mut file = serde_json::to_value(file).map_err(|error| error.to_string())?;
    // A number of requests or passes resets the duration, which another setting may give.
    let (first, others): (Vec<_>, Vec<_>) =
        settings.iter().partition(|setting| setting.is_count_limit());
    first.into_iter().chain(others).try_for_each(|setting| setting.apply_to(&mut file))?;
    let describe = |problem: ValidationProblem| {
        ValidationProblem { field: written_path(&problem.field), ..problem }.to_string()
    };
    parse_plan(&json::to_compact_string(&file))
        .map_err(|problems| Vec::from_iter(problems.into_iter().map(describe)).join("; "))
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

fn parse_switch(text: &str) -> Result<bool, String> {
    match text {
        "true" | "yes" | "on" => Ok(true),
        "false" | "no" | "off" => Ok(false),
        _ => Err("write true or false".into()),
    }
}

/// The last segment of a path may be new, because plan files may omit fields. Its parents must
/// exist.
pub fn set_value_at_path(plan: &mut Value, path: &str, value: &Value) -> Result<(), String> {
    let mut current = plan;
    let (parents, last) = path.rsplit_once('.').unwrap_or(("", path));
    for name in parents.split('.').filter(|p| !p.is_empty()) {
        let child = match current {
            Value::Object(map) => map.get_mut(name),
            Value::Array(list) => name.parse::<usize>().ok().and_then(|i| list.get_mut(i)),
            _ => None,
        };
        current = child.ok_or_else(|| format!("there is no “{name}” in the plan"))?;
    }
    match current {
        Value::Object(map) if !last.is_empty() => {
            map.insert(last.to_string(), value.clone());
            Ok(())
        }
        Value::Array(list) => {
            let element = last.parse::<usize>().ok().and_then(|i| list.get_mut(i));
            *element.ok_or_else(|| format!("there is no number “{last}” in that list"))? =
                value.clone();
            Ok(())
        }
        _ => Err("is not a field path in a plan file, such as “load.clients”".into()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::plan::spellings::saved_path;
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

    #[test]
    fn a_generated_name_follows_the_settings_on_another_cluster() {
        let plan =
            Plan { name: "50 clients, sticky, 3 nodes".into(), ..preset_plan("drifting").unwrap() };
        let changed = apply_settings(&plan, &[Setting::new("clients", "5")]).unwrap();
        assert_eq!(changed.name, "drifting, 5 clients, sticky");
    }
}
