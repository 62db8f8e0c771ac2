//! Parses the text of a field, as a user types it.

use fwit_quantities::units::parse_decimal;
use serde_json::{Value, json};

use super::field::{FieldUnit, PlanField, PlanFieldKind};
use crate::plan::address_list::{AddressListEntry, parse_address_list};
use crate::plan::duration::{
    parse_duration_to_millis, parse_duration_to_seconds, parse_rate_per_second,
};

impl PlanField {
    /// Parses a text to the field's value in the plan file.
    ///
    /// # Errors
    /// The same message that the plan form shows.
    pub fn parse_value(&self, text: &str) -> Result<Value, String> {
        match self.kind {
            PlanFieldKind::Text => Ok(text.into()),
            PlanFieldKind::Integer => self.parse_integer(text).map(Value::from),
            PlanFieldKind::Number | PlanFieldKind::Seconds => {
                self.parse_quantity(text).map(Value::from)
            }
            PlanFieldKind::Switch => Ok((text == "true").into()),
            PlanFieldKind::Nodes => parse_nodes(text),
            PlanFieldKind::Choice(options) => parse_choice(text.trim(), options),
        }
    }

    /// Only the file's type limits the number here: it has 32 bits, unless the range needs more.
    fn parse_integer(&self, text: &str) -> Result<u64, String> {
        let is_wide = self.range.is_some_and(|range| range.max > f64::from(u32::MAX));
        let limit = if is_wide { u64::MAX } else { u64::from(u32::MAX) };
        let number = text.trim().parse::<u64>().ok().filter(|n| *n <= limit);
        number.ok_or_else(|| format!("“{}” is not a whole number from 0 up", text.trim()))
    }

    /// A number in the field's unit. The text may name a unit of its own, or have a decimal comma.
    fn parse_quantity(&self, text: &str) -> Result<f64, String> {
        const DURATION: &str = "a duration such as 500ms, 30s or 2m";
        let plain = text.trim().replace(',', ".");
        let (converted, expected) = match self.unit {
            Some(FieldUnit::Seconds) => (parse_duration_to_seconds(&plain), DURATION),
            Some(FieldUnit::Milliseconds) => (parse_duration_to_millis(&plain), DURATION),
            Some(FieldUnit::PerSecond) => {
                (parse_rate_per_second(&plain), "a rate such as 500, 500/s or 60/m")
            }
            Some(FieldUnit::Requests | FieldUnit::Bytes) | None => (None, "a number"),
        };
        let number = converted.or_else(|| parse_decimal(&text.replace(',', ".")));
        number.ok_or_else(|| format!("“{}” is not {expected}", text.trim()))
    }
}

/// An option such as `true` is no string in the file.
fn parse_choice(text: &str, options: &[(&str, &str)]) -> Result<Value, String> {
    let values = Vec::from_iter(options.iter().map(|(value, _)| *value));
    if !values.contains(&text) {
        return Err(format!("“{text}” is not known; choose {}", values.join(" or ")));
    }
    Ok(crate::json::parse_json(text.as_bytes()).unwrap_or_else(|_| text.into()))
}

/// Nodes from a list of addresses, or from the JSON of a plan file.
fn parse_nodes(text: &str) -> Result<Value, String> {
    if let Ok(Value::Array(all)) = crate::json::parse_json(text.as_bytes())
        && all.iter().all(Value::is_object)
    {
        return Ok(Value::Array(all));
    }
    let node = |(i, listed): (usize, AddressListEntry)| {
        let AddressListEntry { name, address } = listed;
        let url = if address.contains("://") { address } else { format!("http://{address}") };
        json!({ "name": name.unwrap_or_else(|| format!("n{}", i + 1)), "url": url })
    };
    let all: Vec<Value> = parse_address_list(text).into_iter().enumerate().map(node).collect();
    if all.is_empty() {
        return Err("needs addresses, such as 10.0.0.1:7101, 10.0.0.2:7101".into());
    }
    Ok(all.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{PlanDraft, find_plan_field, preset_plan};

    #[test]
    fn nodes_are_read_from_a_list_or_from_json() {
        let field = find_plan_field("cluster.nodes").unwrap();
        let listed = field.parse_value("a=10.0.0.1:7101; https://b.example").unwrap();
        let expected = json!([
            { "name": "a", "url": "http://10.0.0.1:7101" }, { "name": "n2", "url": "https://b.example" }
        ]);
        assert_eq!(listed, expected);
        assert_eq!(field.parse_value(&expected.to_string()), Ok(expected));
        assert!(field.parse_value("none").unwrap_err().contains("needs addresses"));
    }

    #[test]
    fn parse_errors_match_the_form_messages() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        for (path, text) in [("load.entities", "many"), ("mix.get", "-1"), ("load.think_ms", "x")] {
            draft.set_field_text(path, text);
            let message = find_plan_field(path).unwrap().parse_value(text).unwrap_err();
            let problems = draft.to_plan().unwrap_err();
            assert!(
                problems.iter().any(|p| p.field == path && p.message == message),
                "{problems:?}"
            );
        }
        assert_eq!(
            find_plan_field("load.arrivals").unwrap().parse_value("rare").unwrap_err(),
            "“rare” is not known; choose poisson or constant"
        );
        assert_eq!(find_plan_field("load.think_ms").unwrap().parse_value("2,5"), Ok(2.5.into()));
    }
}
