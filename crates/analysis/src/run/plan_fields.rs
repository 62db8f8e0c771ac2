//! A plan as a flat list of fields, so that plans can be compared field by field.

use std::collections::BTreeMap;

use serde_json::Value;

#[derive(Debug)]
struct Field {
    /// `load.entities`, `cluster.nodes.0.url`.
    path: String,
    /// A string as it is, anything else as JSON.
    value: String,
}

/// In the order of the JSON.
#[derive(Debug, Default)]
pub(super) struct PlanFields(Vec<Field>);

impl PlanFields {
    pub(super) fn from_json(plan: &Value) -> PlanFields {
        let mut fields = PlanFields::default();
        fields.add(plan, "");
        fields
    }

    fn add(&mut self, value: &Value, path: &str) {
        let child_path =
            |key: &str| if path.is_empty() { key.to_string() } else { format!("{path}.{key}") };
        match value {
            Value::Object(map) => {
                for (key, child) in map {
                    self.add(child, &child_path(key));
                }
            }
            Value::Array(list) => {
                for (index, child) in list.iter().enumerate() {
                    self.add(child, &child_path(&index.to_string()));
                }
            }
            Value::String(text) => self.0.push(Field { path: path.into(), value: text.clone() }),
            other => {
                let value = fwit_plan::json::to_compact_string(other);
                self.0.push(Field { path: path.into(), value });
            }
        }
    }
}

/// A field in several plans.
pub(super) struct AlignedField<'a> {
    pub path: &'a str,
    /// One for each plan.
    pub values: Vec<Option<&'a str>>,
}

/// Each field that any of the plans has, in the order in which they first appear.
pub(super) fn align_fields<'a>(plans: &[&'a PlanFields]) -> Vec<AlignedField<'a>> {
    let mut aligned = Vec::new();
    let mut positions = BTreeMap::<&str, usize>::new();
    for (plan, fields) in plans.iter().enumerate() {
        for Field { path, value } in &fields.0 {
            let position = *positions.entry(path).or_insert_with(|| {
                aligned.push(AlignedField { path, values: vec![None; plans.len()] });
                aligned.len() - 1
            });
            aligned[position].values[plan].get_or_insert(value);
        }
    }
    aligned
}
