//! Writes one setting into the JSON of a plan file.

use serde_json::{Map, Value};

use super::{SHORT_NAMES, STICKY, Setting, set_value_at_path, short_name_of_path};
use crate::json;
use crate::plan::spellings::{implied_load_fields, saved_path};
use crate::plan::{OPEN_MODEL, PlanFieldKind, find_plan_field};

impl Setting {
    fn parse_value(&self) -> Result<Value, String> {
        let text = self.value.as_str();
        match find_plan_field(&saved_path(&self.name)).filter(|_| !text.starts_with('[')) {
            Some(_) if self.name == STICKY => parse_switch(text).map(|is_on| (!is_on).into()),
            Some(field) if field.kind == PlanFieldKind::Switch => {
                parse_switch(text).map(Value::from)
            }
            Some(field) => field.parse_value(text),
            None => Ok(json::parse_json(text.as_bytes()).unwrap_or_else(|_| text.into())),
        }
    }

    pub(super) fn apply_to(&self, plan: &mut Value) -> Result<(), String> {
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
        if path == "load.rate_per_s" {
            load.retain(|field, _| !field.starts_with("think"));
        }

        let removes_request_limit = path == "load.requests" && *value == 0;
        if !removes_request_limit {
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

fn parse_switch(text: &str) -> Result<bool, String> {
    match text {
        "true" | "yes" | "on" => Ok(true),
        "false" | "no" | "off" => Ok(false),
        _ => Err("write true or false".into()),
    }
}
