//! A setting names a field of a plan and its new value, for flags, `--set`, `--vary` and the form's
//! sweeps.

mod apply;
mod change;
mod json_path;

use serde_json::Value;

pub use self::change::{apply_settings, change_plan, complete_plan};
pub use self::json_path::set_value_at_path;
use super::spellings::saved_path;
use crate::json;
use crate::secret::redact_setting;

/// The one short name that is the opposite of its field.
const STICKY: &str = "sticky";

const SHORT_NAMES: [&str; 10] = [
    "clients",
    "rate",
    "duration",
    "requests",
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

    /// One setting for each of its comma-separated values. Commas inside JSON values don't
    /// separate.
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
        self.value.split(',').map(|value| Setting::new(&self.name, value)).collect()
    }

    /// Whether it sets the field with this short name.
    pub fn is_for(&self, short_name: &str) -> bool {
        saved_path(&self.name) == saved_path(short_name)
    }
}

pub fn describe_settings(settings: &[Setting]) -> String {
    Vec::from_iter(settings.iter().map(Setting::to_string)).join(", ")
}
