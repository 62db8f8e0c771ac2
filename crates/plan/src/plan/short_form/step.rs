//! A step of the short form: an operation, and its options in the flow.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::headers::FlowHeaders;
use super::scalars::{to_text, to_texts};
use crate::json::{JsonError, from_value};
use crate::protocol::file::{
    CaptureSpec, ExpectationList, FailureAction, FlowStepOptions, MultipartSpec, OperationSpec,
    RequestSpec, RetrySpec, StepSpec, WrittenRequest,
};
use crate::protocol::{HttpMethod, RequestEffect};

/// One method with its path, and at most one body.
#[derive(Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default, expecting = "a step such as “get: /path”")]
pub(super) struct ShortStep {
    #[serde(skip_serializing_if = "Option::is_none")]
    get: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    post: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    put: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    patch: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    delete: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    head: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    options: Option<String>,
    /// For thresholds and results. By default, it is made from the method and the path.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Values that are generated once, for this step and the later ones.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    set: BTreeMap<String, Value>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    headers: BTreeMap<String, Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    json: Option<Value>,
    /// The fields of a URL-encoded form. A list repeats its field.
    #[serde(skip_serializing_if = "Option::is_none")]
    form: Option<Map<String, Value>>,
    /// A text. Its content type belongs into `headers`.
    #[serde(skip_serializing_if = "Option::is_none")]
    body: Option<Value>,
    /// Names and values, or a list of parts as in the long form.
    #[serde(skip_serializing_if = "Option::is_none")]
    multipart: Option<Value>,
    #[serde(skip_serializing_if = "ExpectationList::is_empty")]
    expect: ExpectationList,
    #[serde(skip_serializing_if = "Option::is_none")]
    retry: Option<RetrySpec>,
    #[serde(skip_serializing_if = "Option::is_none")]
    on_failure: Option<FailureAction>,
    /// For each name, a JSON pointer, or an object with `regex`, `header`, `cookie` or `location`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    capture: BTreeMap<String, Value>,
    /// By the name of a capture, a value of `set`. The capture is taken from the item of a list that
    /// shows the UUID in this value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    find_by: BTreeMap<String, String>,
    /// The request that deletes each of its records after the load, such as `{delete: /notes/${id}}`.
    #[serde(skip_serializing_if = "Option::is_none")]
    cleanup: Option<Box<ShortStep>>,
    /// The pause after its response, such as `2s` or `1s..3s`.
    #[serde(skip_serializing_if = "Option::is_none")]
    think: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    enabled: Option<bool>,
    /// Why an import has switched it off.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// What it does to its record. By default, its method and the verbs in it decide.
    #[serde(skip_serializing_if = "Option::is_none")]
    effect: Option<RequestEffect>,
    /// It never returns the ID of an existing record.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    always_creates: bool,
    /// Allows it to update or delete records that the run has not created.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    changes_listed_records: bool,
}

impl ShortStep {
    pub fn has_header(&self, name: &str) -> bool {
        self.headers.contains_key(name)
    }

    /// The names of the values that it sets or captures.
    pub fn supplied_names(&self) -> impl Iterator<Item = &String> {
        self.set.keys().chain(self.capture.keys())
    }

    fn methods(&self) -> Vec<(HttpMethod, &String)> {
        let all = [
            (HttpMethod::Get, &self.get),
            (HttpMethod::Post, &self.post),
            (HttpMethod::Put, &self.put),
            (HttpMethod::Patch, &self.patch),
            (HttpMethod::Delete, &self.delete),
            (HttpMethod::Head, &self.head),
            (HttpMethod::Options, &self.options),
        ];
        all.into_iter().filter_map(|(method, path)| Some((method, path.as_ref()?))).collect()
    }

    fn body_fields(&self) -> Vec<&'static str> {
        let all = [
            ("json", self.json.is_some()),
            ("form", self.form.is_some()),
            ("body", self.body.is_some()),
            ("multipart", self.multipart.is_some()),
        ];
        all.into_iter().filter_map(|(name, is_given)| is_given.then_some(name)).collect()
    }

    /// Paths below its operation, and below the step. Outer ones first.
    pub fn field_sources(&self) -> Vec<(String, String)> {
        let mut sources = vec![(String::new(), String::new()), (".request".into(), String::new())];
        sources.extend(self.methods().iter().map(|(method, _)| {
            (".request.path".into(), format!(".{}", method.name().to_ascii_lowercase()))
        }));
        let bodies = self.body_fields().into_iter();
        sources.extend(bodies.map(|name| (".request.body".into(), format!(".{name}"))));
        for (saved, written) in self.cleanup.iter().flat_map(|it| it.field_sources()) {
            sources.push((format!(".cleanup{saved}"), format!(".cleanup{written}")));
        }
        sources
    }

    /// It has no name yet. It supplies its values to the `headers` of its flow.
    pub fn to_operation(&self, headers: &mut FlowHeaders) -> Result<OperationSpec, String> {
        let mut request = self.to_request()?;
        headers.supply(self.set.keys());
        headers.add_to(&mut request);
        headers.supply(self.capture.keys());
        let mut cleanup = self.cleanup.as_deref().map(ShortStep::to_cleanup).transpose()?;
        cleanup.iter_mut().for_each(|request| headers.add_to(request));
        let captures =
            self.capture.iter().map(|(name, place)| Ok((name.clone(), read_capture(name, place)?)));
        let mut spec = OperationSpec {
            expect: self.expect.clone(),
            capture: captures.collect::<Result<_, String>>()?,
            find_by: self.find_by.clone(),
            cleanup,
            always_creates: self.always_creates,
            changes_listed_records: self.changes_listed_records,
            ..OperationSpec::without_key(String::new(), request)
        };
        if let Some(effect) = self.effect {
            spec.declare_effect(effect);
        }
        Ok(spec)
    }

    fn to_cleanup(&self) -> Result<RequestSpec, String> {
        let request = self.to_request().map_err(|problem| format!("“cleanup” {problem}"))?;
        let written = json!(self);
        let mut fields = written.as_object().into_iter().flat_map(Map::keys);
        let is_of_request = |name: &str| {
            name.eq_ignore_ascii_case(request.method.name())
                || name == "headers"
                || self.body_fields().contains(&name)
        };
        match fields.find(|name| !is_of_request(name)) {
            Some(name) => Err(format!("“{name}” has no effect in “cleanup”: leave it out")),
            None => Ok(request),
        }
    }

    fn to_request(&self) -> Result<RequestSpec, String> {
        let [(method, path)] = self.methods()[..] else {
            return Err("needs exactly one method with its path, such as “get: /products”. Each step begins with a dash".into());
        };
        if let [first, second, ..] = self.body_fields()[..] {
            return Err(format!("has “{first}” and “{second}”: choose one"));
        }
        if self.json.as_ref().is_some_and(Value::is_string) {
            return Err("“json” takes a map or a list. For a text, write “body”, and its Content-Type in “headers”".into());
        }
        RequestSpec::try_from(WrittenRequest {
            method,
            path: path.clone(),
            body: self.json.clone().or_else(|| self.body.clone()),
            form: self.form.clone(),
            content_type: None,
            headers: to_texts(&self.headers),
            multipart: self.multipart.as_ref().map_or(Ok(Vec::new()), read_parts)?,
        })
    }

    pub fn to_options(&self, operation: &str) -> FlowStepOptions {
        FlowStepOptions {
            operation: operation.into(),
            think: self.think.clone(),
            set: to_texts(&self.set),
            retry: self.retry.clone(),
            on_failure: self.on_failure,
            enabled: self.enabled.unwrap_or(true),
            reason: self.reason.clone(),
        }
    }
}

/// A request of a setup or a teardown, written like a step or as in the long form.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(try_from = "Map<String, Value>")]
pub(super) struct SetupStep(pub StepSpec);

impl TryFrom<Map<String, Value>> for SetupStep {
    type Error = String;

    fn try_from(fields: Map<String, Value>) -> Result<SetupStep, String> {
        let describe = |error: JsonError| format!("“{}”: {}", error.path, error.message);
        if fields.contains_key("request") {
            return from_value(&fields.into()).map(SetupStep).map_err(describe);
        }
        let mut only_in_flows =
            ["set", "think", "retry", "on_failure", "enabled", "find_by", "cleanup"].into_iter();
        if let Some(name) = only_in_flows.find(|name| fields.contains_key(*name)) {
            return Err(format!("“{name}” has no effect in a setup or a teardown: leave it out"));
        }
        let step: ShortStep = from_value(&fields.into()).map_err(describe)?;
        let spec = StepSpec::from_operation(step.to_operation(&mut FlowHeaders::default())?);
        Ok(SetupStep(StepSpec { changes_listed_records: step.changes_listed_records, ..spec }))
    }
}

fn read_capture(name: &str, place: &Value) -> Result<CaptureSpec, String> {
    if let Value::String(pointer) = place {
        return Ok(CaptureSpec::Pointer(pointer.clone()));
    }
    from_value(place).map_err(|_| format!("the capture “{name}” needs a JSON pointer such as /id, or a map with one of regex, header, cookie and location"))
}

fn read_parts(parts: &Value) -> Result<Vec<MultipartSpec>, String> {
    let Value::Object(fields) = parts else {
        return from_value(parts).map_err(|error| format!("in “multipart”: {}", error.message));
    };
    let parts = fields.iter().map(|(name, value)| {
        if value.is_object() || value.is_array() {
            return Err(format!("“{name}” in “multipart” is no text. For a filename or a type, write a list of {{name, value, filename, type}}"));
        }
        let value = to_text(value);
        // Without a filename, servers take an upload for a text field.
        let filename = value.strip_prefix("${file(").and_then(|rest| rest.strip_suffix(")}")).map(String::from);
        Ok(MultipartSpec { name: name.clone(), value, filename, content_type: None })
    });
    parts.collect()
}
