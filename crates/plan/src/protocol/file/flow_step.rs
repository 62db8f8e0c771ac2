//! A step of a flow in a protocol file.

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
    WithOptions(Box<FlowStepOptions>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct FlowStepOptions {
    /// The name of the operation.
    #[serde(rename = "do")]
    pub operation: String,
    /// The pause after its response, such as `2s` or `1s..3s`. By default, the plan's think time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub think: Option<Value>,
    /// Values that are generated once, for this step and the later ones: `{"title": "a-${uuid}"}`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub set: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry: Option<RetrySpec>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_failure: Option<FailureAction>,
    /// If false, neither it nor the steps that need its values are sent.
    #[serde(default = "default_enabled", skip_serializing_if = "Clone::clone")]
    pub enabled: bool,
    /// Why an import has switched it off. It completes the sentence “It …”.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// Repeats a read until its response meets `expect`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    deny_unknown_fields,
    expecting = "an interval and a deadline, such as {every: 1s, for: 30s}"
)]
pub struct RetrySpec {
    /// From the start of one try to that of the next, such as `500ms`. By default, a second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub every: Option<Value>,
    /// The deadline, counted from the first try, such as `30s`.
    #[serde(rename = "for")]
    pub deadline: Value,
}

/// What follows a failed step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum FailureAction {
    /// The pass ends. This is the default.
    Stop,
    /// The later steps are sent, unless they need its values.
    Continue,
}

impl FlowStepOptions {
    pub fn new(operation: String) -> FlowStepOptions {
        FlowStepOptions {
            operation,
            think: None,
            set: BTreeMap::new(),
            retry: None,
            on_failure: None,
            enabled: true,
            reason: None,
        }
    }
}

fn default_enabled() -> bool {
    true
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

    pub(crate) fn options(&self) -> Option<&FlowStepOptions> {
        match self {
            FlowStepSpec::Name(_) => None,
            FlowStepSpec::WithOptions(options) => Some(options),
        }
    }

    pub fn has_think_time(&self) -> bool {
        self.options().is_some_and(|options| options.think.is_some())
    }

    pub fn edit_options(&mut self, edit: impl FnOnce(&mut FlowStepOptions)) {
        let mut options = self.to_options();
        edit(&mut options);
        *self = options.into();
    }

    pub fn to_options(&self) -> FlowStepOptions {
        self.options().cloned().unwrap_or_else(|| FlowStepOptions::new(self.operation().into()))
    }

    /// Its own switch. It may still be off for lack of a value.
    pub fn is_enabled(&self) -> bool {
        self.options().is_none_or(|options| options.enabled)
    }

    pub fn reason(&self) -> Option<&str> {
        self.options()?.reason.as_deref()
    }

    /// The names and templates of `set`.
    pub(crate) fn fixed_values(&self) -> impl Iterator<Item = (&String, &String)> {
        self.options().into_iter().flat_map(|options| &options.set)
    }
}

impl From<FlowStepOptions> for FlowStepSpec {
    /// The shortest form.
    fn from(options: FlowStepOptions) -> FlowStepSpec {
        if options == FlowStepOptions::new(options.operation.clone()) {
            return FlowStepSpec::Name(options.operation);
        }
        FlowStepSpec::WithOptions(Box::new(options))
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
