//! The steps of a flow, as a protocol's file has them.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

/// The name of an operation, or an object with that name and options.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(untagged)]
pub enum FlowStepSpec {
    Name(String),
    WithOptions(FlowStepOptions),
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct FlowStepOptions {
    /// The name of the operation.
    #[serde(rename = "do")]
    pub operation: String,
    /// The pause after its response, such as `2s`. By default, the plan's think time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub think: Option<Value>,
    /// Values that are generated once, for this step and the later ones: `{"title": "a-${uuid}"}`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, String>,
}

impl FlowStepSpec {
    pub fn operation(&self) -> &str {
        match self {
            FlowStepSpec::Name(name) => name,
            FlowStepSpec::WithOptions(options) => &options.operation,
        }
    }

    pub fn operation_mut(&mut self) -> &mut String {
        match self {
            FlowStepSpec::Name(name) => name,
            FlowStepSpec::WithOptions(options) => &mut options.operation,
        }
    }

    pub fn options(&self) -> Option<&FlowStepOptions> {
        match self {
            FlowStepSpec::Name(_) => None,
            FlowStepSpec::WithOptions(options) => Some(options),
        }
    }

    /// The names and templates of `set`.
    pub fn fixed_values(&self) -> impl Iterator<Item = (&String, &String)> {
        self.options().into_iter().flat_map(|options| &options.set)
    }
}

impl From<FlowStepOptions> for FlowStepSpec {
    /// The shortest form.
    fn from(options: FlowStepOptions) -> FlowStepSpec {
        if options.think.is_none() && options.set.is_empty() {
            return FlowStepSpec::Name(options.operation);
        }
        FlowStepSpec::WithOptions(options)
    }
}

// A derived untagged enum would hide which field of an object is wrong.
impl<'de> Deserialize<'de> for FlowStepSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<FlowStepSpec, D::Error> {
        deserializer.deserialize_any(StepVisitor)
    }
}

struct StepVisitor;

impl<'de> Visitor<'de> for StepVisitor {
    type Value = FlowStepSpec;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of an operation, or an object with “do”")
    }

    fn visit_str<E>(self, name: &str) -> Result<FlowStepSpec, E> {
        Ok(FlowStepSpec::Name(name.into()))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<FlowStepSpec, A::Error> {
        FlowStepOptions::deserialize(MapAccessDeserializer::new(map)).map(FlowStepSpec::from)
    }
}
