//! The steps of a flow, while their values are still markers.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::json::to_compact_string;
use fwit_plan::protocol::edit::{edit_body_fields, unique_operation_name};
use fwit_plan::protocol::file::{CapturePattern, CaptureSpec, OperationSpec, RequestSpec};
use fwit_plan::protocol::{HttpMethod, is_forbidden_header, is_reserved_name, percent_decode};
use fwit_plan::secret::is_csrf_name;
use serde_json::Value;

use crate::credentials::auth_spec_from_header;
use crate::graphql;
use crate::imported_request::ImportedRequest;
use crate::json_values::parse_lenient_json;
use crate::notes::Notes;
use crate::placeholders::{
    MARKER_SIGN, MARKER_START, Placeholders, reference_marker, replace_in_request,
};
use crate::recorded_response::{RecordedResponse, TimeSpan};
use crate::response_variables::{FixedValue, ResponseVariable};

pub(super) struct Step {
    pub operation: OperationSpec,
    /// The request as it was in the source.
    pub label: String,
    pub outputs: Vec<ResponseVariable>,
    /// The markers in its request, without their closing braces.
    pub inputs: BTreeSet<String>,
    pub span: Option<TimeSpan>,
    /// Why it must be left out, if only the source shows that.
    pub risk: Option<&'static str>,
}

impl Step {
    pub fn new(operation: OperationSpec, raw: &ImportedRequest) -> Step {
        let text = to_compact_string(&operation.request);
        let names =
            text.split(MARKER_START).skip(1).filter_map(|rest| rest.split_once(MARKER_SIGN));
        let label = match graphql::operation_name(&operation.request) {
            Some(name) => format!("{} ({name})", raw.label()),
            None => raw.label(),
        };
        Step {
            inputs: names.map(|(name, _)| reference_marker(name)).collect(),
            operation,
            label,
            risk: raw.risk,
            outputs: raw.outputs.clone(),
            span: raw.response.as_ref().and_then(|response| response.span),
        }
    }
}

#[derive(Default)]
pub(super) struct FlowDraft {
    pub setup: Vec<Step>,
    pub steps: Vec<Step>,
    pub fixed_values: Vec<FixedValue>,
}

/// Names that a protocol gives a meaning, besides the built-in placeholders.
const SPECIAL_NAMES: [&str; 4] = ["api_key", "client", "client_key", "client_secret"];

/// The name of each marker that a request uses.
pub(super) struct Names(BTreeMap<String, String>);

impl Names {
    pub fn new(draft: &FlowDraft) -> Names {
        let used = BTreeSet::from_iter(
            draft.setup.iter().chain(&draft.steps).flat_map(|step| &step.inputs),
        );
        let mut taken = BTreeSet::from(SPECIAL_NAMES.map(String::from));
        let mut new_name = |name: &str| {
            let name =
                if is_csrf_name(name) { "csrf" } else { name.strip_prefix("X-").unwrap_or(name) };
            let name = if is_reserved_name(&name.to_ascii_lowercase()) {
                &format!("the_{name}")
            } else {
                name
            };
            unique_operation_name(name, &RequestSpec::new(HttpMethod::Get, ""), &mut taken)
        };
        let mut names = BTreeMap::new();
        for steps in [&draft.setup, &draft.steps] {
            // Each form's token replaces the last, so that cleanup has one after an unfinished pass.
            let mut tokens = BTreeMap::new();
            for output in steps
                .iter()
                .flat_map(|step| &step.outputs)
                .filter(|output| used.contains(&output.marker))
            {
                let name = match is_csrf_name(&output.name) {
                    true => {
                        tokens.entry(&output.name).or_insert_with(|| new_name(&output.name)).clone()
                    }
                    false => new_name(&output.name),
                };
                names.insert(output.marker.clone(), name);
            }
        }
        for value in draft.fixed_values.iter().filter(|value| used.contains(&value.marker)) {
            names.insert(value.marker.clone(), new_name(&value.name));
        }
        Names(names)
    }

    /// `None` if no request uses the marker.
    pub fn get(&self, marker: &str) -> Option<&String> {
        self.0.get(marker)
    }

    /// The step's operation with its placeholders and captures, and still without a name.
    pub fn operation_of(&self, step: &Step) -> OperationSpec {
        let mut operation = step.operation.clone();
        for (marker, name) in step.inputs.iter().filter_map(|marker| self.0.get_key_value(marker)) {
            replace_in_request(&mut operation.request, marker, &format!("${{{name}"));
        }
        let captures = step.outputs.iter().filter_map(|output| {
            Some((self.0.get(&output.marker)?.clone(), output.place.clone()?))
        });
        operation.capture = captures.collect();
        operation
    }

    pub fn in_text(&self, text: &str) -> String {
        self.0
            .iter()
            .fold(text.into(), |text, (marker, name)| text.replace(marker, &format!("${{{name}")))
    }
}

/// Decides where the variables of commands come from, if that depends on their use.
pub(super) fn complete_places_of_variables(requests: &mut [ImportedRequest], notes: &mut Notes) {
    for index in 0..requests.len() {
        let Some((request, later)) = requests[index..].split_first_mut() else { continue };
        for variable in &mut request.outputs {
            let in_path =
                later.iter().find_map(|user| Some(user.path.split_once(&variable.marker)?.0));
            let collection =
                in_path.and_then(|before| before.strip_suffix('/')?.rsplit('/').next());
            let mut fields = later
                .iter()
                .filter(|user| {
                    user.body.as_ref().is_some_and(|body| body.contains(&variable.marker))
                })
                .flat_map(|user| list_fields(user, FieldPlace::Body));
            let csrf_field =
                fields.find(|(name, value)| is_csrf_name(name) && value.contains(&variable.marker));
            variable.place = Some(match (&variable.place, collection, csrf_field) {
                (Some(CaptureSpec::Header(name)), Some(collection), _) if name == "location" => {
                    segment_after(collection)
                }
                (None, _, Some((name, _))) => hidden_field(&name),
                (None, ..) if later.iter().all(|user| !user.contains(&variable.marker)) => continue,
                _ => variable.place(notes),
            });
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FieldPlace {
    Query,
    Header,
    Body,
}

/// A literal value, decoded.
pub(super) struct Field<'a> {
    pub place: FieldPlace,
    pub name: &'a str,
    pub value: &'a str,
}

/// Returns the placeholder that replaces a field's value, without its closing brace.
pub(super) type Replace<'a> = &'a mut dyn FnMut(&Field<'_>) -> Option<String>;

pub(super) fn replace_fields(request: &mut ImportedRequest, replace: Replace<'_>) {
    let mut replace_literal =
        |field: &Field<'_>| if field.value.has_placeholder() { None } else { replace(field) };
    replace_in_query(&mut request.path, &mut replace_literal);
    for (name, value) in &mut request.headers {
        replace_in_header(name, value, &mut replace_literal);
    }
    if let Some(body) = &mut request.body {
        replace_in_body(body, &mut replace_literal);
    }
}

/// The names and values of the fields at a place, with placeholders too.
pub(super) fn list_fields(request: &ImportedRequest, place: FieldPlace) -> Vec<(String, String)> {
    let mut fields = Vec::new();
    let mut list = |field: &Field<'_>| {
        fields.push((field.name.to_owned(), field.value.to_owned()));
        None
    };
    match place {
        FieldPlace::Query => replace_in_query(&mut request.path.clone(), &mut list),
        FieldPlace::Header => return request.headers.clone(),
        FieldPlace::Body => {
            replace_in_body(&mut request.body.clone().unwrap_or_default(), &mut list);
        }
    }
    fields
}

fn replace_in_query(path: &mut String, replace: Replace<'_>) {
    let Some((before, query)) = path.split_once('?') else { return };
    let pairs = query.split('&').map(|pair| {
        let replaced = pair.split_once('=').and_then(|(name, value)| {
            let value = percent_decode(&value.replace('+', " "));
            let field =
                Field { place: FieldPlace::Query, name: &percent_decode(name), value: &value };
            Some(format!("{name}={}}}", replace(&field)?))
        });
        replaced.unwrap_or_else(|| pair.into())
    });
    *path = format!("{before}?{}", Vec::from_iter(pairs).join("&"));
}

fn replace_in_header(name: &str, value: &mut String, replace: Replace<'_>) {
    let lower = name.to_ascii_lowercase();
    let describes_client = ["accept", "content-", "user-agent", "if-none-match", "if-modified"]
        .iter()
        .any(|start| lower.starts_with(start));
    if describes_client || is_forbidden_header(&lower) {
        return;
    }
    let scheme = auth_spec_from_header(name, value).prefix;
    let rest = value.trim().strip_prefix(&scheme).unwrap_or(value);
    if let Some(placeholder) = replace(&Field { place: FieldPlace::Header, name, value: rest }) {
        *value = format!("{scheme}{placeholder}}}");
    }
}

fn replace_numbers(name: &str, json: &mut Value, replace: Replace<'_>) {
    match json {
        Value::Array(items) => {
            items.iter_mut().for_each(|item| replace_numbers(name, item, replace));
        }
        Value::Object(members) => {
            members.iter_mut().for_each(|(name, value)| replace_numbers(name, value, replace));
        }
        Value::Number(number) => {
            let field = Field { place: FieldPlace::Body, name, value: &number.to_string() };
            if let Some(placeholder) = replace(&field) {
                *json = format!("{placeholder}|typed}}").into();
            }
        }
        _ => {}
    }
}

fn replace_in_body(body: &mut String, replace: Replace<'_>) {
    let original = parse_lenient_json(body).unwrap_or_else(|| body.as_str().into());
    let mut request =
        RequestSpec { body: Some(original.clone()), ..RequestSpec::new(HttpMethod::Post, "") };
    edit_body_fields(&mut request, &mut |name, value| {
        if let Some(placeholder) = replace(&Field { place: FieldPlace::Body, name, value }) {
            *value = placeholder + "}";
        }
    });
    let Some(mut edited) = request.body else { return };
    replace_numbers("", &mut edited, replace);
    match edited {
        _ if edited == original => {}
        Value::String(text) => *body = text,
        json => *body = to_compact_string(&json),
    }
}

// Finds where a recorded response has a value, so that later responses can be read alike.

const MAX_OCCURRENCES: usize = 10;
/// The characters before a value that its pattern repeats. With fewer, a page that lacks the value
/// could match elsewhere, for example at another record.
const CONTEXT_CHARS: usize = 48;

/// The pattern for the path segment that follows `collection`.
fn segment_after(collection: &str) -> CaptureSpec {
    CaptureSpec::Location(format!("{}/([^/?#]+)", escape(collection)).into())
}

/// The pattern for the value of a form's hidden field.
pub(super) fn hidden_field(name: &str) -> CaptureSpec {
    CaptureSpec::Regex(format!(r#"name="{}"[^>]*? value="([^"]+)""#, escape(name)).into())
}

impl RecordedResponse {
    pub(super) fn find_in_location(&self, collection: &str, id: &str) -> Option<CaptureSpec> {
        let place = segment_after(collection);
        let CaptureSpec::Location(pattern) = &place else { return None };
        (percent_decode(pattern.find(self.location()?)?) == id).then_some(place)
    }

    /// For a value that is too long to be there by chance.
    pub(super) fn find_in_headers(&self, value: &str) -> Option<CaptureSpec> {
        let header = self.headers.iter().find(|(_, other)| other == value);
        let cookie = || self.cookies().find(|(_, other)| percent_decode(other) == value);
        let in_location = || {
            let pattern = find_pattern(self.location()?, "", value, &[])?;
            Some(CaptureSpec::Location(pattern))
        };
        header
            .map(|(name, _)| CaptureSpec::Header(name.clone()))
            .or_else(|| cookie().map(|(name, _)| CaptureSpec::Cookie(name.into())))
            .or_else(in_location)
    }

    /// The value must follow `prefix`. `sent` are the request's values, which may differ in a run.
    pub(super) fn find_in_text(
        &self,
        prefix: &str,
        value: &str,
        sent: &[String],
    ) -> Option<CaptureSpec> {
        if self.body.trim().trim_matches('"') == value {
            return Some(CaptureSpec::Pointer(String::new()));
        }
        find_pattern(&self.body, prefix, value, sent).map(CaptureSpec::Regex)
    }
}

/// A pattern whose first match in the text is the value.
fn find_pattern(text: &str, prefix: &str, value: &str, sent: &[String]) -> Option<CapturePattern> {
    let wanted = format!("{prefix}{value}");
    let ends = text.match_indices(&wanted).map(|(start, _)| start + wanted.len());
    let mut patterns = ends.take(MAX_OCCURRENCES).filter_map(|end| {
        let context = stable_context(&text[..end - value.len()], sent);
        let group = group_for(value, text[end..].chars().next())?;
        (!context.is_empty())
            .then(|| CapturePattern::from(format!("{}({group})", generalize(context))))
    });
    patterns.find(|pattern| pattern.find(text) == Some(value))
}

/// The end of a text, as far back as other responses will probably have it too.
fn stable_context<'a>(before: &'a str, sent: &[String]) -> &'a str {
    let line = before.rsplit('\n').next().unwrap_or_default().trim_start();
    let start = line.char_indices().rev().take(CONTEXT_CHARS).last().map_or(0, |(at, _)| at);
    let echoes = sent.iter().filter(|value| value.len() >= 3);
    let after_echo = echoes.filter_map(|value| Some(line.rfind(value.as_str())? + value.len()));
    // An echo that reaches up to the value is a part of its path or name.
    let after_echo = after_echo.filter(|end| end + 2 < line.len()).max().unwrap_or(0);
    // The host differs between nodes.
    let after_host = line.rfind("://").and_then(|at| Some(at + 3 + line[at + 3..].find('/')?));
    let start = start.max(after_echo).max(after_host.unwrap_or(0));
    if !line[..start].ends_with(char::is_alphanumeric) {
        return &line[start..];
    }
    line[start..].trim_start_matches(char::is_alphanumeric)
}

/// A pattern for the text, in which each word with a digit may be another one.
fn generalize(text: &str) -> String {
    let pieces = text.split_inclusive(|c: char| !c.is_ascii_alphanumeric()).map(|piece| {
        let word = piece.trim_end_matches(|c: char| !c.is_ascii_alphanumeric());
        match word.contains(|c: char| c.is_ascii_digit()) {
            true => format!(r"\w+{}", escape(&piece[word.len()..])),
            false => escape(piece),
        }
    });
    pieces.collect()
}

/// What values like this one consist of. `None` if it is only a part of a word.
fn group_for(value: &str, next: Option<char>) -> Option<String> {
    match next {
        Some(next) if next.is_alphanumeric() => None,
        _ if value.bytes().all(|byte| byte.is_ascii_digit()) => Some(r"\d+".into()),
        Some(quote @ ('"' | '\'' | '<')) if !value.contains(quote) => Some(format!("[^{quote}]+")),
        _ => Some(r#"[^\s"'<>/?&;#]+"#.into()),
    }
}

fn escape(text: &str) -> String {
    let escaped = text
        .chars()
        .flat_map(|c| r"\.+*?()|[]{}^$".contains(c).then_some('\\').into_iter().chain([c]));
    escaped.collect()
}
