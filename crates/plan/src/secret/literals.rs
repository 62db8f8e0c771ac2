//! Finds the credentials that are written into a plan's own protocol, and removes them from
//! results, reports and links.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::copies::{KnownSecrets, edit_free_texts, is_method};
use super::gateway_tokens::{GATEWAY_TOKEN_PREFIX, without_gateway_tokens};
use super::mask_style::{MaskStyle, copy_mask, fingerprint_mask, is_marked_mask, is_mask};
use super::names::{
    blank_placeholders, choice_options, field_literals, has_placeholder, header_literals,
    is_credential_name, is_json_web_token, is_literal, is_password_parameter, is_random_literal,
    is_secret_header, is_secret_segment, looks_like_api_key, mentions_password, segment_literals,
    split_range,
};
use crate::json::text_of_value;
use crate::protocol::{
    BASIC_SCHEME, encode_form_template, encode_query_value, percent_decode, placeholder_names,
    plain_basic_credentials,
};

/// Bounds the nesting that the path of a variant's change causes.
const MAX_PATH_SEGMENTS: usize = 16;

/// The members that have a request, or in the short form a list of them.
const PARENTS_OF_REQUESTS: [&str; 7] =
    ["request", "steps", "cleanup", "setup", "client_setup", "client_teardown", "teardown"];

/// A credential that is written into a header or field.
#[allow(missing_debug_implementations, reason = "holds a secret")]
pub struct LiteralSecret {
    pub name: String,
    pub value: String,
}

/// Gets a secret, or the mask in its place, with the name of its header or field. It may return
/// another text for that place.
pub(super) type SecretEditor<'a> = &'a mut dyn FnMut(&str, &str, MaskStyle) -> Option<String>;

/// Walks through the requests of a plan, run or experiment, and edits each of their secrets.
pub(super) struct SecretVisitor<'a> {
    edit: SecretEditor<'a>,
    /// The headers that the protocols send their API key in, whatever they are called.
    key_headers: Vec<String>,
    /// The placeholders that are sent as credentials.
    secret_variables: BTreeSet<String>,
}

impl SecretVisitor<'_> {
    pub(super) fn new(edit: SecretEditor<'_>) -> SecretVisitor<'_> {
        SecretVisitor { edit, key_headers: Vec::new(), secret_variables: BTreeSet::new() }
    }

    fn replace(&mut self, name: &str, value: &mut String, range: Range<usize>, style: MaskStyle) {
        if let Some(replacement) = (self.edit)(name, &value[range.clone()], style) {
            value.replace_range(range, &replacement);
        }
    }

    /// Edits a secret header. Its placeholders stay.
    fn visit_header(&mut self, name: &str, value: &mut String) {
        if let Some([mut user, mut password]) = split_basic_credentials(name, value) {
            self.visit_basic_credentials(&mut user, &mut password);
            *value = format!("{BASIC_SCHEME}{user}:{password}");
        } else if is_literal(value) {
            self.replace(name, value, 0..value.len(), MaskStyle::Header);
        } else if has_placeholder(value) {
            self.visit_placeholders(name, value);
            for range in header_literals(name, value).into_iter().rev() {
                self.replace(name, value, range, MaskStyle::Field);
            }
        }
    }

    /// A literal part is a secret as a whole, whatever it contains. The user may be an API key.
    fn visit_basic_credentials(&mut self, user: &mut String, password: &mut String) {
        for (name, part) in [("user", user), ("password", password)] {
            if has_placeholder(part) {
                self.visit_field(name, part);
            } else if !part.is_empty() {
                self.replace(name, part, 0..part.len(), MaskStyle::Field);
            }
        }
    }

    /// Edits a secret field. Its placeholders stay.
    fn visit_field(&mut self, name: &str, value: &mut String) {
        if is_literal(value) {
            self.replace(name, value, 0..value.len(), MaskStyle::Field);
        } else if has_placeholder(value) {
            self.visit_placeholders(name, value);
            for range in field_literals(value).into_iter().rev() {
                self.replace(name, value, range, MaskStyle::Field);
            }
        }
    }

    /// Edits a value that only looks like a secret.
    fn visit_lookalike(&mut self, name: &str, value: &mut String, range: Range<usize>) {
        let style = if mentions_password(name) { MaskStyle::Field } else { MaskStyle::Fingerprint };
        self.replace(name, value, range, style);
    }

    /// Edits the options of `choice` in a secret value, and remembers its variables.
    fn visit_placeholders(&mut self, name: &str, value: &mut String) {
        self.secret_variables.extend(placeholder_names(value).map(String::from));
        for range in choice_options(value).into_iter().rev() {
            self.replace(name, value, range, MaskStyle::Field);
        }
    }

    /// Edits the values of a flow that reach a credential. Its requests were visited.
    fn visit_fixed_values(&mut self, flow: &mut Value) {
        let steps = if flow.is_array() { Some(flow) } else { flow.get_mut("steps") };
        let steps = steps.and_then(Value::as_array_mut).into_iter().flatten();
        for (name, value) in steps.filter_map(|step| step.get_mut("set")?.as_object_mut()).flatten()
        {
            if let Value::String(value) = value
                && self.secret_variables.contains(name)
            {
                self.visit_field(name, value);
            }
        }
    }

    /// Edits the field `basic` of the short form, whose parts YAML may have read as numbers.
    fn visit_basic(&mut self, basic: &mut Value) {
        let before = ["user", "password"].map(|name| match &basic[name] {
            Value::Null => String::new(),
            part => text_of_value(part).0.into_owned(),
        });
        let [mut user, mut password] = before.clone();
        self.visit_basic_credentials(&mut user, &mut password);
        for ((name, part), before) in
            [("user", user), ("password", password)].into_iter().zip(before)
        {
            if part != before {
                basic[name] = part.into();
            }
        }
    }

    /// `parent` is the name of the member that has this value.
    pub(super) fn visit(&mut self, parent: &str, json: &mut Value) {
        let key_header = json.get("auth").and_then(|auth| auth.get("header")?.as_str());
        self.key_headers.extend(key_header.map(String::from));
        let members = match json {
            Value::Object(members) => members,
            Value::Array(items) => {
                return items.iter_mut().for_each(|item| self.visit(parent, item));
            }
            _ => return,
        };
        let is_request = PARENTS_OF_REQUESTS.contains(&parent)
            || members.iter().any(|(name, value)| is_method(name) && value.is_string())
            || members.get("path").is_some_and(Value::is_string)
            || members.contains_key("send");
        for (member, value) in &mut *members {
            match (member.as_str(), value) {
                ("headers", Value::Object(headers)) => {
                    for (name, value) in headers {
                        let is_key_header = |key: &String| key.eq_ignore_ascii_case(name);
                        let Value::String(value) = value else { continue };
                        if is_secret_header(name)
                            || is_mask(value)
                            || self.key_headers.iter().any(is_key_header)
                        {
                            self.visit_header(name, value);
                        } else if is_json_web_token(value) {
                            self.visit_lookalike(name, value, 0..value.len());
                        }
                    }
                }
                ("prefix", Value::String(prefix)) if parent == "auth" => self.visit_prefix(prefix),
                ("path" | "path_with_key", Value::String(path)) => self.visit_path(path),
                (method, Value::String(path)) if is_method(method) => self.visit_path(path),
                ("basic", basic @ Value::Object(_)) => self.visit_basic(basic),
                ("body" | "json" | "form" | "send" | "multipart", body) if is_request => {
                    self.visit_body(body);
                }
                (path, value) if path.starts_with("cluster.custom") => {
                    self.visit_change(path, value);
                }
                (_, value) => self.visit(member, value),
            }
        }
        let flows = members.get_mut("flows").and_then(Value::as_object_mut);
        flows.into_iter().flatten().for_each(|(_, flow)| self.visit_fixed_values(flow));
        members.get_mut("steps").into_iter().for_each(|steps| self.visit_fixed_values(steps));
    }

    /// Edits a key that was written after the scheme in `auth.prefix`.
    fn visit_prefix(&mut self, prefix: &mut String) {
        let key = prefix.split_whitespace().last().unwrap_or_default();
        if is_random_literal(key) || is_json_web_token(key) || is_mask(key) {
            let end = prefix.trim_end().len();
            let range = end - key.len()..end;
            self.replace("auth.prefix", prefix, range, MaskStyle::Field);
        }
    }

    fn visit_body(&mut self, body: &mut Value) {
        edit_body_fields(body, &mut |name, value| {
            if is_credential_name(name) || is_mask(value) {
                self.visit_field(name, value);
            } else if is_json_web_token(value) {
                self.visit_lookalike(name, value, 0..value.len());
            }
        });
    }

    fn visit_path(&mut self, path: &mut String) {
        if let Some((resource, query)) = path.split_once('?') {
            *path = format!("{resource}?{}", self.visit_query(query));
        }
        let resource = path.split('?').next().unwrap_or_default();
        for range in segment_literals(resource).into_iter().rev() {
            let segment = &path[range.clone()];
            if is_marked_mask(segment) || is_secret_segment(segment) {
                self.visit_lookalike("path", path, range);
            }
        }
    }

    fn visit_query(&mut self, query: &str) -> String {
        let is_named = |name: &str| is_credential_name(name) || is_password_parameter(query, name);
        let is_lookalike = |name: &str, value: &str| {
            is_json_web_token(value) || looks_like_api_key(name, value) || is_random_literal(value)
        };
        // These are edited as they are written, because in Base64, `+` is no space.
        let mut edited = query.to_owned();
        for field in Vec::from_iter(split_range(query, 0..query.len(), &['&'])).into_iter().rev() {
            let Some((name, value)) = query[field.clone()].split_once('=') else { continue };
            let name = percent_decode(name);
            if is_marked_mask(value)
                || !is_named(&name) && is_lookalike(&name, &percent_decode(value))
            {
                self.visit_lookalike(&name, &mut edited, field.end - value.len()..field.end);
            }
        }
        edit_query_fields(&edited, &mut |name, value| {
            if is_named(name) || is_mask(value) {
                self.visit_field(name, value);
            } else if is_lookalike(name, value) {
                self.visit_lookalike(name, value, 0..value.len());
            }
        })
    }

    /// Treats the value that a variant or a setting gives to a path as if it were at that path.
    fn visit_change(&mut self, path: &str, value: &mut Value) {
        let segments = Vec::from_iter(path.splitn(MAX_PATH_SEGMENTS, '.'));
        let wrap = |inner, name: &&str| Value::from_iter([(*name, inner)]);
        let mut nested = segments.iter().rev().fold(value.take(), wrap);
        self.visit("", &mut nested);
        *value = segments.iter().fold(nested, |mut outer, name| {
            outer.get_mut(*name).map(Value::take).unwrap_or_default()
        });
    }
}

/// The user and the password of a header that is not encoded yet.
fn split_basic_credentials(name: &str, value: &str) -> Option<[String; 2]> {
    let pair = plain_basic_credentials(name, value)?;
    let colon = blank_placeholders(pair).find(':')?;
    Some([&pair[..colon], &pair[colon + 1..]].map(String::from))
}

/// Gives each secret its mask.
#[derive(Default)]
struct Masker {
    found: Vec<LiteralSecret>,
    /// Different credentials of one name get different masks, so that the variants of an experiment
    /// stay distinct.
    numbers_by_name: BTreeMap<String, BTreeMap<String, usize>>,
    copy_numbers: BTreeMap<String, usize>,
    credentials: KnownSecrets,
}

impl Masker {
    /// Masks the secrets that `visit` finds in the JSON, their copies, and the copies of the
    /// `supplied` credentials. Returns all that it has replaced.
    fn mask_all(
        json: &mut Value,
        supplied: &[String],
        visit: impl Fn(&mut SecretVisitor<'_>, &mut Value),
    ) -> Vec<LiteralSecret> {
        let mut masker = Masker::default();
        // Credentials come first, because a value that repeats one must get no fingerprint.
        let mut mask_credential = |name: &str, text: &str, style| {
            (style != MaskStyle::Fingerprint && !is_mask(text))
                .then(|| masker.mask_credential(name, text, style))
        };
        visit(&mut SecretVisitor::new(&mut mask_credential), json);
        masker.credentials = masker.known_secrets(supplied);

        let mut mask_lookalike = |name: &str, text: &str, style| {
            (style == MaskStyle::Fingerprint && !is_mask(text))
                .then(|| masker.mask_other(name, text))
        };
        visit(&mut SecretVisitor::new(&mut mask_lookalike), json);

        let known = masker.known_secrets(supplied);
        edit_free_texts(json, &mut |place, text| {
            for range in known.find_in(text).into_iter().rev() {
                let mask = masker.mask_other(place, &text[range.clone()]);
                text.replace_range(range, &mask);
            }
        });
        masker.found
    }

    fn known_secrets(&self, supplied: &[String]) -> KnownSecrets {
        let found = self.found.iter().map(|secret| &secret.value);
        KnownSecrets::new(found.chain(supplied).map(String::as_str))
    }

    fn record(&mut self, name: &str, text: &str) {
        self.found.push(LiteralSecret { name: name.into(), value: text.replace("${$}", "$") });
    }

    fn mask_credential(&mut self, name: &str, text: &str, style: MaskStyle) -> String {
        self.record(name, text);
        style.numbered_mask(number_in(self.numbers_by_name.entry(name.into()).or_default(), text))
    }

    /// For a value outside the headers and fields that are named like a credential.
    fn mask_other(&mut self, name: &str, text: &str) -> String {
        self.record(name, text);
        let has_credential = |text: &str| !self.credentials.find_in(text).is_empty();
        match has_credential(text) || has_credential(&percent_decode(text)) {
            true => copy_mask(number_in(&mut self.copy_numbers, text)),
            false => fingerprint_mask(text),
        }
    }
}

/// Numbers texts from 1, in the order of their first use.
fn number_in(numbers: &mut BTreeMap<String, usize>, text: &str) -> usize {
    let next = numbers.len() + 1;
    *numbers.entry(text.into()).or_insert(next)
}

/// Removes the literal secrets from the requests in the JSON of a plan, run or experiment, and
/// returns them.
pub fn redact_plan_secrets(json: &mut Value) -> Vec<LiteralSecret> {
    redact_with_supplied(json, &[])
}

pub(crate) fn redact_with_supplied(json: &mut Value, supplied: &[String]) -> Vec<LiteralSecret> {
    let mut found = Masker::mask_all(json, supplied, |visitor, json| visitor.visit("", json));
    remove_gateway_tokens(json, &mut found);
    found
}

/// A token needs no mask, because it is of no use once its gateway has ended.
fn remove_gateway_tokens(json: &mut Value, found: &mut Vec<LiteralSecret>) {
    match json {
        Value::Object(members) => {
            members.values_mut().for_each(|v| remove_gateway_tokens(v, found));
        }
        Value::Array(items) => items.iter_mut().for_each(|v| remove_gateway_tokens(v, found)),
        Value::String(text) if text.contains(GATEWAY_TOKEN_PREFIX) => {
            let without_token = without_gateway_tokens(text);
            let value = std::mem::replace(text, without_token);
            found.extend((value != *text).then(|| LiteralSecret { name: "token".into(), value }));
        }
        _ => {}
    }
}

/// Plans, or the settings of an experiment, as a result may contain them.
pub fn without_secrets<T: Serialize + DeserializeOwned + Default>(settings: T) -> T {
    without_supplied_secrets(settings, &[])
}

/// Like [`without_secrets`]. It also masks the credentials that were supplied beside the plan, if the
/// plan repeats them.
pub fn without_supplied_secrets<T: Serialize + DeserializeOwned + Default>(
    settings: T,
    supplied: &[String],
) -> T {
    let mut json = serde_json::to_value(&settings).unwrap_or_default();
    match redact_with_supplied(&mut json, supplied).is_empty() {
        true => settings,
        // Only texts have changed, so the JSON is valid.
        false => crate::json::from_value(&json).unwrap_or_default(),
    }
}

/// The value of a secret header, without its literal secrets.
pub fn redact_header(name: &str, value: &str) -> String {
    let mut json = Value::from(value);
    Masker::mask_all(&mut json, &[], |visitor, json| {
        if let Value::String(value) = json {
            visitor.visit_header(name, value);
        }
    });
    json.as_str().unwrap_or_default().into()
}

/// The value for a path of a plan, as text or JSON, without its literal secrets.
pub fn redact_setting(path: &str, text: &str) -> String {
    // An address with a password is invalid, but its error names the setting.
    if path.contains("nodes") && text.contains('@') {
        return MaskStyle::Field.numbered_mask(1);
    }
    let json = crate::json::parse_json::<Value>(text.as_bytes()).ok();
    let json = json.filter(|json| json.is_object() || json.is_array() || json.is_string());
    let is_json = json.is_some();
    let mut value = json.unwrap_or_else(|| text.into());
    let found = Masker::mask_all(&mut value, &[], |visitor, json| visitor.visit_change(path, json));
    match value {
        _ if found.is_empty() => text.into(),
        Value::String(text) if !is_json => text,
        json => crate::json::to_compact_string(&json),
    }
}

/// Like [`redact_plan_secrets`], for JSON text. Text without secrets is returned unchanged.
pub fn redact_secrets_in_json_text(text: &str) -> Cow<'_, str> {
    /// As a tree of values, the seconds of a run would take fifty times the size of their text.
    #[derive(serde::Deserialize)]
    struct WithoutSeries {
        #[serde(rename = "series")]
        _series: serde::de::IgnoredAny,
        #[serde(flatten)]
        others: Value,
    }
    if let Ok(WithoutSeries { mut others, .. }) = crate::json::parse_json(text.as_bytes())
        && redact_plan_secrets(&mut others).is_empty()
    {
        return Cow::Borrowed(text);
    }
    let mut json = crate::json::parse_json(text.as_bytes()).unwrap_or_default();
    match redact_plan_secrets(&mut json).is_empty() {
        true => Cow::Borrowed(text),
        false if text.trim_end().contains('\n') => Cow::Owned(crate::json::to_pretty_string(&json)),
        false => Cow::Owned(crate::json::to_compact_string(&json)),
    }
}

/// A path and its query, without their literal secrets.
pub fn redact_path(path: &str) -> String {
    let mut request = Value::from_iter([("path", path)]);
    Masker::mask_all(&mut request, &[], |visitor, json| visitor.visit("", json));
    request["path"].as_str().unwrap_or_default().into()
}

/// Receives a field's name, and may change its value.
pub type FieldEditor<'a> = &'a mut dyn FnMut(&str, &mut String);

/// Maximum depth of documents within the values of others.
const MAX_NESTING: u32 = 3;

/// Visits the named values of a request's body or query: JSON, forms, multipart, XML, GraphQL and
/// `name: value` lines. Bodies may have placeholders, so they need not be valid in their format.
pub(crate) fn edit_body_fields(body: &mut Value, edit: FieldEditor) {
    edit_json("", body, edit);
}

pub(crate) fn edit_query_fields(query: &str, edit: FieldEditor) -> String {
    edit_form(query, MAX_NESTING, edit)
}

/// Visits the fields of a text that may be prose, so a line `name: value` is none.
pub(super) fn edit_quoted_fields(text: &mut String, edit: FieldEditor) {
    edit_value("text", text, MAX_NESTING, edit);
}

fn edit_json(name: &str, value: &mut Value, edit: FieldEditor) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| edit_json(name, item, edit)),
        Value::Object(members) => {
            // A pair such as `{"name": "password", "value": "…"}` is one field.
            let label = members.get("name").and_then(Value::as_str).map(String::from);
            for (name, value) in members {
                edit_json(label.as_ref().filter(|_| name == "value").unwrap_or(name), value, edit);
            }
        }
        Value::String(text) => edit_value(name, text, MAX_NESTING, edit),
        // Other numbers with a secret's name are settings, such as `session_timeout`.
        Value::Number(number) if name.to_ascii_lowercase().ends_with("password") => {
            let mut text = number.to_string();
            edit(name, &mut text);
            if text != number.to_string() {
                *value = text.into();
            }
        }
        _ => {}
    }
}

/// Edits a value, and then the fields of a document in it.
fn edit_value(name: &str, text: &mut String, depth: u32, edit: FieldEditor) {
    if !name.is_empty() {
        edit(name, text);
    }
    edit_url_password(text, edit);
    let Some(depth) = depth.checked_sub(1) else { return };
    // Parsing also finds lists and pairs, but misses members with duplicate names.
    if text.trim_start().starts_with(['{', '['])
        && name.is_empty()
        && let Ok(mut json) = crate::json::parse_json::<Value>(text.as_bytes())
    {
        let original = json.clone();
        edit_json("body", &mut json, edit);
        if json != original {
            *text = crate::json::to_compact_string(&json);
        }
    }
    *text = match text.split_once('?') {
        _ if is_form(text) => edit_form(text, depth, edit),
        Some((url, query)) if !url.contains([' ', '"', '<', '\n']) && is_form(query) => {
            format!("{url}?{}", edit_form(query, depth, edit))
        }
        _ => edit_document(text, name.is_empty(), depth, edit),
    };
}

/// Whether a text is one line that begins with `name=`.
fn is_form(text: &str) -> bool {
    let is_name = |name: &str| {
        !name.is_empty() && name.chars().all(|c| is_name_char(c) || "%[]+&".contains(c))
    };
    !text.trim_end().contains('\n') && text.split_once('=').is_some_and(|(name, _)| is_name(name))
}

/// Edits the password in `postgres://user:password@host`.
fn edit_url_password(text: &mut String, edit: FieldEditor) -> Option<()> {
    let start = text.find("://")? + "://".len();
    let authority = text[start..].split(['/', '?', ' ', '"', '\n']).next()?;
    let range = start + authority.find(':')? + 1..start + authority.rfind('@')?;
    let mut password = text.get(range.clone())?.to_string();
    edit("password", &mut password);
    text.replace_range(range, &password);
    Some(())
}

fn edit_form(form: &str, depth: u32, edit: FieldEditor) -> String {
    let fields = form.split('&').map(|field| {
        let Some((name, value)) = field.split_once('=') else { return field.to_string() };
        let decoded = percent_decode(&value.replace('+', " "));
        let mut edited = decoded.clone();
        edit_value(&percent_decode(name), &mut edited, depth, edit);
        match edited {
            _ if edited == decoded => field.into(),

            _ if edited.contains("${") => format!("{name}={}", encode_form_template(&edited)),
            _ => format!("{name}={}", encode_query_value(&edited)),
        }
    });
    fields.collect::<Vec<_>>().join("&")
}

fn is_name_char(c: char) -> bool {
    c.is_ascii_alphanumeric() || "_-.".contains(c)
}

/// Looks for a value after each word. Only a whole body can have values without quotes.
fn edit_document(text: &str, is_whole_body: bool, depth: u32, edit: FieldEditor) -> String {
    let mut out = String::new();
    let mut copied = 0;
    let mut at = 0;
    while let Some(start) = text[at..].find(is_name_char).map(|offset| at + offset) {
        at = text[start..].find(|c| !is_name_char(c)).map_or(text.len(), |length| start + length);
        let rest = &text[at..];
        let field = find_field(&text[..start], &text[start..at], rest, is_whole_body);
        let Some(FoundField { name, value: range }) = field else { continue };

        // A value in double quotes may have the escapes of JSON.
        let literal = rest
            .get(range.start.saturating_sub(1)..=range.end)
            .filter(|literal| literal.starts_with('"'));
        let unescaped: Option<String> =
            literal.and_then(|literal| crate::json::parse_json(literal.as_bytes()).ok());
        let value = unescaped.as_deref().unwrap_or(&rest[range.clone()]);
        let mut edited = value.to_string();
        edit_value(name, &mut edited, depth, edit);
        if edited != value {
            let quoted = crate::json::to_compact_string(&edited);
            out += &text[copied..at + range.start];
            out += if unescaped.is_some() { &quoted[1..quoted.len() - 1] } else { &edited };
            copied = at + range.end;
            at = copied;
        }
    }
    out + &text[copied..]
}

/// Bounds the search for a tag's or a header's end, bytes.
const MAX_MARKUP_BYTES: usize = 512;

struct FoundField<'a> {
    name: &'a str,
    /// Byte offsets in the text that follows the word.
    value: Range<usize>,
}

/// The field that `word` introduces. `before` and `rest` are the text around the word.
fn find_field<'a>(
    before: &str,
    word: &'a str,
    rest: &'a str,
    is_whole_body: bool,
) -> Option<FoundField<'a>> {
    if let Some(field) = multipart_field(before, rest).or_else(|| element_text(before, word, rest))
    {
        return Some(field);
    }
    if let Some(range) = quoted_value(rest)
        && !is_in_part_header(before)
    {
        return Some(FoundField { name: word, value: range });
    }
    if !is_whole_body || word.eq_ignore_ascii_case("content-disposition") {
        return None;
    }
    Some(FoundField { name: word, value: line_value(before, rest)? })
}

fn markup_prefix(text: &str) -> &str {
    &text[..text.floor_char_boundary(MAX_MARKUP_BYTES)]
}

fn is_in_part_header(before: &str) -> bool {
    before.trim_end().ends_with("form-data;")
}

/// The name and the content of a part, if `rest` follows the word `name` in its header.
fn multipart_field<'a>(before: &str, rest: &'a str) -> Option<FoundField<'a>> {
    let header = markup_prefix(rest).strip_prefix('=').filter(|_| is_in_part_header(before))?;
    let name = header.trim_start_matches('"').split(['"', ';', '\r', '\n']).next()?;
    let start = 1 + ["\r\n\r\n", "\n\n"]
        .iter()
        .find_map(|blank| Some(header.find(blank)? + blank.len()))?;
    let content = rest[start..].split("\n--").next()?.trim_end_matches('\r');
    Some(FoundField { name, value: start..start + content.len() })
}

/// The name and the text of an XML element without children.
fn element_text<'a>(before: &str, word: &'a str, rest: &'a str) -> Option<FoundField<'a>> {
    before.strip_suffix('<')?;
    let (tag, _) = markup_prefix(rest).split_once('>').filter(|(tag, _)| !tag.ends_with('/'))?;
    let name =
        tag.strip_prefix(':').and_then(|local| local.split_whitespace().next()).unwrap_or(word);
    let content = rest[tag.len() + 1..].trim_start();
    let (content, end) =
        content.strip_prefix("<![CDATA[").map_or((content, "<"), |data| (data, "]]>"));
    let start = rest.len() - content.len();
    Some(FoundField { name, value: start..start + content.split(end).next()?.trim_end().len() })
}

/// The text in quotes after `name:`, `"name":` or `name=`, also as the first item of a list.
fn quoted_value(rest: &str) -> Option<Range<usize>> {
    let value =
        rest.strip_prefix(['"', '\'']).unwrap_or(rest).trim_start().strip_prefix([':', '='])?;
    let value = value.trim_start().trim_start_matches('[').trim_start();
    let quote = value.chars().next().filter(|c| ['"', '\''].contains(c))?;
    let start = rest.len() - value.len() + 1;
    let mut is_escaped = false;
    let length = rest[start..].find(|c| {
        let is_end = c == quote && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        is_end
    })?;
    Some(start..start + length)
}

/// The rest of a line that begins with `name:` or `name =`, unless it is a variable or a block.
fn line_value(before: &str, rest: &str) -> Option<Range<usize>> {
    let before = before.trim_end_matches([' ', '\t', '-']);
    let value = rest.trim_start_matches(' ').strip_prefix([':', '='])?.trim_start_matches(' ');
    let is_field =
        (before.is_empty() || before.ends_with('\n')) && !value.starts_with(['$', '{', '[']);
    let start = rest.len() - value.len();
    is_field.then(|| start..start + value.lines().next().unwrap_or_default().len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_removed_from_every_kind_of_body_and_nothing_else() {
        for body in [
            r#"{"user":{"password":"S3"},"key":"k","token":"${t.token}","auth_type":"basic"}"#,
            r#"{"api_key":["S3"],"list":[{"name":"client_secret","value":"S3"}]}"#,
            r#"{"payload":"{\"password\": \"S3\"}","url":"http://a/b?token=S3&c=d"}"#,
            r#"{"query":"mutation($password: String!) { login(a: \"b\", password: \"S3\") { token } }"}"#,
            "{\"a\":1}\n{\"secret\":\"S3\", \"n\": ${int(1,2)}}",
            "user=a&flag&user%5Bpassword%5D=S3&jwt=S3",
            "<a token='S3'><w:Password Type=\"t\">S3</w:Password><pwd><![CDATA[S3]]></pwd><b>c</b></a>",
            "--b\r\nContent-Disposition: form-data; name=\"password\"\r\n\r\nS3\r\n--b--\r\n",
            "user: a\npassword: S3\napi_key = S3\n",
        ] {
            let request = |secret: &str| {
                let text = body.replace("S3", secret);
                let bodies = [serde_json::from_str(&text).unwrap_or_default(), Value::String(text)];
                let path = format!("/a?key=b&api_key={secret}&token=${{uuid}}");
                Value::from_iter(
                    bodies.map(|body| serde_json::json!({ "path": path, "body": body })),
                )
            };
            let mut json = request("S3");
            assert!(
                redact_plan_secrets(&mut json).iter().all(|found| found.value == "S3"),
                "{body}"
            );
            assert_eq!(json, request("left-out"));
        }
    }

    #[test]
    fn a_change_is_redacted_like_the_field_at_its_path() {
        for (path, value) in [
            ("headers.Authorization", r#""Bearer S3""#),
            ("headers", r#"{"Cookie":"a=S3; b=${uuid}"}"#),
            ("operations.0.request.path", r#""/a?api_key=S3S3S3-${uuid}""#),
            ("operations.0.request.body", r#"{"password":"S3"}"#),
            ("operations.0.request.body.user.password", r#""S3""#),
        ] {
            let path = format!("cluster.custom.{path}");
            let change = format!(r#"{{"changes":{{"{path}":{value}}}}}"#);
            let texts = [
                redact_secrets_in_json_text(&change).into_owned(),
                redact_setting(&path, value),
                redact_setting(&path, value.trim_matches('"')),
            ];
            assert!(
                texts.iter().all(|text| text.contains("left") && !text.contains("S3")),
                "{texts:?}"
            );
        }
        assert_eq!(redact_setting("nodes", "http://me:S3@a"), "left-out");
    }

    proptest::proptest! {
        #[test]
        fn any_text_is_unchanged_without_edits(text in r#"(a|é|form-data; name|[-<>/:="'\\&?%{\[ \r\n]){0,40}"#) {
            let mut body = Value::String(text.clone());
            edit_body_fields(&mut body, &mut |_, _| ());
            proptest::prop_assert_eq!(&body, &text);
            edit_body_fields(&mut body, &mut |_, value| value.clear());
            proptest::prop_assert!(body.as_str().unwrap().len() <= text.len());
        }
    }

    #[test]
    fn a_literal_is_a_secret_if_it_reaches_a_credential_through_set_or_choice() {
        let headers = serde_json::json!({ "Authorization": "Bearer ${choice(hunter1,hunter2)}", "X-Colour": "${choice(red,green)}" });
        let request = serde_json::json!({ "path": "/?api_key=${a}", "headers": headers, "body": { "password": "${b}", "title": "${c}" } });
        let mut protocol = serde_json::json!({ "flows": { "main": [{ "do": "go", "set": { "a": "hunter3", "b": "${choice(hunter4)}", "c": "groceries" } }] }, "operations": [{ "request": request }] });
        assert_eq!(redact_plan_secrets(&mut protocol).len(), 4);
        let text = protocol.to_string();
        assert!(
            !text.contains("hunter") && text.contains("groceries") && text.contains("red,green"),
            "{text}"
        );
    }

    #[test]
    fn each_literal_part_of_basic_credentials_is_masked() {
        for (value, masked) in [
            ("Basic ${users.name}:a =b", "Basic ${users.name}:left-out"),
            ("Basic ${users.name}:true", "Basic ${users.name}:left-out"),
            ("Basic sk_live:${users.pin}", "Basic left-out:${users.pin}"),
            ("Basic ${users.name}:${users.password}", "Basic ${users.name}:${users.password}"),
        ] {
            assert_eq!(redact_header("Authorization", value), masked);
        }
    }

    const KEY: &str = "Zk3vQ9xL2mN8pR4tW7yB";

    #[test]
    fn a_lookalike_has_a_fingerprint_and_a_password_has_none() {
        // The first digits of `printf %s KEY | sha256sum`.
        let mask = "left-out-e3b96165";
        for (path, expected) in [
            (
                "/hooks/KEY/${key}?a=KEY&next=%2Fb%3Fc%3DKEY",
                "/hooks/FP/${key}?a=FP&next=%2Fb%3Fc%3DFP",
            ),
            ("/a?token=KEY", "/a?token=left-out"),
            ("/a?passcode=KEY", "/a?passcode=left-out"),
            ("/a?u=me&p=KEY", "/a?u=me&p=left-out"),
            ("/KEY?a=KEY&password=KEY", "/left-out-1-copy?a=left-out-1-copy&password=left-out"),
        ] {
            let masked = redact_path(&path.replace("KEY", KEY));
            assert_eq!(masked, expected.replace("FP", mask));
            assert_eq!(redact_path(&masked), masked);
        }
        assert_ne!(redact_path(&format!("/{KEY}")), redact_path(&format!("/{KEY}x")));
    }

    #[test]
    fn a_known_secret_is_masked_wherever_the_plan_repeats_it() {
        let step = |header: &str, [own, supplied]: [&str; 2]| {
            serde_json::json!({
                "name": "hunter-22",
                "request": { "path": format!("/a/{own}"), "headers": { "Authorization": header } },
                "expect": [{ "contains": format!("key {own}.") }, { "is": { "keys": [supplied] } }],
            })
        };
        let plan = step("Bearer hunter-22", ["hunter-22", "supplied-7"]);
        let masked = without_supplied_secrets(plan, &["supplied-7".into()]);
        assert_eq!(masked, step("left out", ["left-out-1-copy", "left-out-2-copy"]));
    }
}
