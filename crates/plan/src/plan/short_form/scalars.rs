//! Converts the scalars of YAML to the texts of a protocol.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::json::{digits_of_placeholder, text_of_value};

/// YAML reads an unquoted `2` as a number.
pub(super) fn to_text(value: &Value) -> String {
    let (text, _) = text_of_value(value);
    digits_of_placeholder(&text).unwrap_or(&text).into()
}

pub(super) fn to_texts(values: &BTreeMap<String, Value>) -> BTreeMap<String, String> {
    values.iter().map(|(name, value)| (name.clone(), to_text(value))).collect()
}
