//! Converts between the scalars of YAML and the texts of a protocol.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::json::{digits_of_placeholder, text_of_value};

/// YAML reads an unquoted `2` as a number.
pub(super) fn to_text(value: &Value) -> String {
    let (text, _) = text_of_value(value);
    digits_of_placeholder(&text).unwrap_or(&text).into()
}

pub(super) fn to_values(texts: BTreeMap<String, String>) -> BTreeMap<String, Value> {
    texts.into_iter().map(|(name, text)| (name, text.into())).collect()
}

pub(super) fn to_texts(values: &BTreeMap<String, Value>) -> BTreeMap<String, String> {
    values.iter().map(|(name, value)| (name.clone(), to_text(value))).collect()
}
