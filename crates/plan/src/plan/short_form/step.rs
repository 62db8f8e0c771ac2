//! A step of the short form: an operation, and its options in the flow.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::json::{JsonError, digits_of_placeholder, from_value, text_of_value};
use crate::protocol::edit::unique_operation_name;
use crate::protocol::file::{
    CaptureSpec, ExpectationList, FORM_CONTENT_TYPE, FailureAction, FlowStepOptions, MultipartSpec,
    OperationSpec, RequestSpec, RetrySpec, StepSpec, WrittenRequest, decode_form,
};
use crate::protocol::{HttpMethod, RequestEffect};

const JSON_CONTENT_TYPE: &str = "application/json";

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
    /// It loses what the short form can't say. Repeated steps share their operation by its name.
    pub fn new(
        operation: &OperationSpec,
        options: FlowStepOptions,
        is_repeated: bool,
    ) -> ShortStep {
        let request = &operation.request;
        let path_for = |method| (request.method == method).then(|| request.path.clone());
        let form = request
            .content_type
            .as_ref()
            .and_then(|_| decode_form(request.body.as_ref()?.as_str()?));
        let has_own_name =
            operation.name != unique_operation_name("", request, &mut BTreeSet::new());
        let captures = operation.capture.iter().map(|(name, place)| match place {
            CaptureSpec::Pointer(pointer) => (name.clone(), json!(pointer)),
            place => (name.clone(), json!(place)),
        });
        ShortStep {
            get: path_for(HttpMethod::Get),
            post: path_for(HttpMethod::Post),
            put: path_for(HttpMethod::Put),
            patch: path_for(HttpMethod::Patch),
            delete: path_for(HttpMethod::Delete),
            head: path_for(HttpMethod::Head),
            options: path_for(HttpMethod::Options),
            name: (has_own_name || is_repeated).then(|| operation.name.clone()),
            set: to_values(options.set),
            headers: to_values(request.headers.clone()),
            json: request.body.clone().filter(|body| !body.is_string()),
            body: request.body.clone().filter(|body| body.is_string() && form.is_none()),
            form,
            multipart: (!request.multipart.is_empty()).then(|| json!(request.multipart)),
            expect: operation.expect.clone(),
            capture: captures.collect(),
            retry: options.retry,
            on_failure: options.on_failure,
            think: options.think,
            enabled: (!options.enabled).then_some(false),
            reason: options.reason,
            effect: operation.effect,
            always_creates: operation.always_creates,
            changes_listed_records: operation.changes_listed_records,
        }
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
    pub fn field_sources(&self) -> Vec<(&'static str, String)> {
        let mut sources = vec![("", String::new()), (".request", String::new())];
        sources.extend(self.methods().iter().map(|(method, _)| {
            (".request.path", format!(".{}", method.name().to_ascii_lowercase()))
        }));
        sources.extend(self.body_fields().iter().map(|name| (".request.body", format!(".{name}"))));
        sources
    }

    /// It has no name yet.
    pub fn to_operation(&self) -> Result<OperationSpec, String> {
        let request = self.to_request()?;
        let captures =
            self.capture.iter().map(|(name, place)| Ok((name.clone(), read_capture(name, place)?)));
        let mut spec = OperationSpec {
            expect: self.expect.clone(),
            capture: captures.collect::<Result<_, String>>()?,
            always_creates: self.always_creates,
            changes_listed_records: self.changes_listed_records,
            ..OperationSpec::without_key(String::new(), request)
        };
        if let Some(effect) = self.effect {
            spec.declare_effect(effect);
        }
        Ok(spec)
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

/// A request of `client_setup`, written like a step or as in the long form.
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
            ["set", "think", "retry", "on_failure", "enabled", "changes_listed_records"]
                .into_iter();
        if let Some(name) = only_in_flows.find(|name| fields.contains_key(*name)) {
            return Err(format!("“{name}” has no effect in a setup: leave it out"));
        }
        let step: ShortStep = from_value(&fields.into()).map_err(describe)?;
        Ok(SetupStep(StepSpec::from_operation(step.to_operation()?)))
    }
}

/// A step has no `type`. It stays only where `form` gives it, and JSON needs none.
pub(super) fn move_type_to_headers(request: &mut RequestSpec) {
    let text = request.body.as_ref().and_then(Value::as_str);
    let is_form = |kind: &str| kind == FORM_CONTENT_TYPE && text.and_then(decode_form).is_some();
    let stated = request.content_type.take_if(|kind| !is_form(kind));
    let needed = stated.filter(|kind| text.is_some() || kind != JSON_CONTENT_TYPE);
    request.headers.extend(needed.map(|kind| ("Content-Type".into(), kind)));
}

/// YAML reads an unquoted `2` as a number.
fn to_text(value: &Value) -> String {
    let (text, _) = text_of_value(value);
    digits_of_placeholder(&text).unwrap_or(&text).into()
}

pub(super) fn to_values(texts: BTreeMap<String, String>) -> BTreeMap<String, Value> {
    texts.into_iter().map(|(name, text)| (name, text.into())).collect()
}

pub(super) fn to_texts(values: &BTreeMap<String, Value>) -> BTreeMap<String, String> {
    values.iter().map(|(name, value)| (name.clone(), to_text(value))).collect()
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
