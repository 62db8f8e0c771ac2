//! A plan as a flat list of fields, so that plans can be compared field by field.

use serde_json::Value;

struct Field {
    /// `load.entities`, `cluster.nodes.0.url`.
    path: String,
    /// A string as it is, anything else as JSON.
    value: String,
}

/// In the order of the JSON.
#[derive(Default)]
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

    pub(super) fn paths(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|field| field.path.as_str())
    }

    pub(super) fn value_at(&self, path: &str) -> Option<&str> {
        self.0.iter().find(|field| field.path == path).map(|field| field.value.as_str())
    }
}
