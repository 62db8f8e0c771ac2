//! What the templates of an operation say about the records that it addresses: whether they are the
//! run's own, or may have existed before.

use serde_json::Value;

use super::edit::{REMOVING_ENDPOINTS, edit_body_fields, is_literal_id, strip_query};
use super::encoding::{PlaceholderEncoding, percent_decode};
use super::file::{CaptureSpec, KeySelectionSpec, OperationSpec, RequestSpec};
use super::operation::CreateTraits;
use super::placeholder::{Placeholder, TemplateVariable, parse_dynamic};
use super::template::TextTemplate;
use super::{HttpMethod, Operation, OperationKind, Protocol};
use crate::secret::fields::edit_query_fields;
use crate::secret::{is_csrf_name, is_secret_name, split_into_lowercase_words};

/// Final path segments of requests that change an item with POST.
const UPDATING_ENDPOINTS: [&str; 8] =
    ["archive", "cancel", "close", "deactivate", "disable", "edit", "rename", "update"];

/// Fields and parameters that select records by their content.
const FILTER_FIELDS: [&str; 7] =
    ["criteria", "filter", "filters", "q", "query", "selector", "where"];
/// Words in the final path segment of a POST that only reads the records that it selects.
const READING_WORDS: [&str; 20] = [
    "aggregate",
    "autocomplete",
    "count",
    "export",
    "fetch",
    "filter",
    "find",
    "get",
    "graphql",
    "list",
    "lookup",
    "mget",
    "query",
    "read",
    "recommend",
    "retrieve",
    "scroll",
    "select",
    "stats",
    "suggest",
];

/// Shorter names, such as `v1beta2`, mix letters and digits too.
const MIN_RANDOM_ID_CHARS: usize = 10;

/// How a write addresses records that may have existed before the run. The first needs consent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExistingRecords {
    Listed,
    Numbered,
    Supplied,
    Selected,
    Fixed,
}

impl ExistingRecords {
    pub fn label(self) -> &'static str {
        match self {
            ExistingRecords::Listed => "IDs from a list",
            ExistingRecords::Numbered => "numbered IDs",
            ExistingRecords::Supplied => "IDs from a data file or a range",
            ExistingRecords::Selected => "a query, a filter or a list of IDs",
            ExistingRecords::Fixed => "a fixed ID or path",
        }
    }
}

/// What a part of a request consists of. Of several placeholders, the highest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ValueSource {
    Literal,
    Supplied,
    /// A key, a unique value, or a value that the run has captured.
    Own,
}

fn source_of(template: &str) -> ValueSource {
    let placeholders = template.split("${").skip(1).filter_map(|rest| rest.split('}').next());
    let sources = placeholders.map(|text| {
        let (name, encoder) = text.split_once('|').unwrap_or((text, ""));
        match parse_dynamic(name.trim()) {
            Some(Ok(found)) if is_supplied(&found) => ValueSource::Supplied,
            _ if encoder.trim() == "number" => ValueSource::Supplied,
            _ if ["$", "value", "version"].contains(&name.trim()) => ValueSource::Literal,
            _ if name.starts_with("number(") => ValueSource::Literal,
            _ => ValueSource::Own,
        }
    });
    sources.max().unwrap_or(ValueSource::Literal)
}

fn is_supplied(placeholder: &Placeholder) -> bool {
    match placeholder {
        Placeholder::Generated(value) => !value.is_unique(),
        other => matches!(other, Placeholder::Column { .. }),
    }
}

fn last_segment(path: &str) -> &str {
    strip_query(path).trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// The source of the body's field `id`, or of the one that has the name of the returned ID.
fn id_field_source(spec: &OperationSpec) -> Option<ValueSource> {
    let returned = match &spec.key_from {
        Some(CaptureSpec::Pointer(pointer)) => last_segment(pointer),
        _ => "id",
    };
    let mut source = None;
    edit_body_fields(&mut spec.request.clone(), &mut |name, value| {
        if ["id", "_id", returned].iter().any(|id| id.eq_ignore_ascii_case(name)) {
            source = source.max(Some(source_of(value)));
        }
    });
    source
}

fn supplies_id(spec: &OperationSpec) -> bool {
    [Some(source_of(last_segment(&spec.request.path))), id_field_source(spec)]
        .contains(&Some(ValueSource::Supplied))
}

pub(super) fn assign_create_traits(specs: &[OperationSpec], operations: &mut [Operation]) {
    for (op, spec) in specs.iter().enumerate().take(operations.len()) {
        let pool = || specs.iter().zip(&*operations).filter(|(other, _)| other.pool == spec.pool);
        let deletes = pool().filter(|(_, other)| {
            other.is_delete() && !other.request.uses_variable(TemplateVariable::Key)
        });
        let id_captures = deletes
            .flat_map(|(_, delete)| [&delete.request.path, &delete.request.body])
            .flat_map(TextTemplate::placeholders)
            .filter_map(|found| match found {
                (Placeholder::Named(name), _) if spec.capture.contains_key(name) => {
                    Some(name.clone())
                }
                _ => None,
            });
        let collections = pool().filter_map(|(other, _)| {
            Some(last_segment(other.request.path.split_once("/${key")?.0).into())
        });
        let traits = CreateTraits {
            always_creates: spec.always_creates,
            has_supplied_values: operations[op].request.placeholders().any(|(found, encoder)| {
                is_supplied(found) || encoder == PlaceholderEncoding::Number
            }),
            supplies_id: supplies_id(spec),
            id_captures: id_captures.collect(),
            id_name: None,
            read: None,
            collections: collections.collect(),
        };
        operations[op].create = traits;
    }
}

impl Operation {
    /// Whether a text is a whole path segment or value in the fixed parts of its request.
    pub fn has_literal(&self, text: &str) -> bool {
        let is_boundary = |c: Option<char>| c.is_none_or(|c| "\"'/?=&:,[]{}()<>\\\r\n".contains(c));
        let mut literals = [&self.request.path, &self.request.body]
            .into_iter()
            .flat_map(TextTemplate::literal_segments);
        literals.any(|literal| {
            literal.match_indices(text).any(|(at, _)| {
                is_boundary(literal[..at].chars().rfind(|c| *c != ' '))
                    && is_boundary(literal[at + text.len()..].chars().find(|c| *c != ' '))
            })
        })
    }
}

impl Protocol {
    /// Whether an operation may update or delete existing records, if `sent` are all operations of
    /// the load.
    pub fn existing_records_changed_by(
        &self,
        op: usize,
        sent: &[&Operation],
    ) -> Option<ExistingRecords> {
        let operation = self.operations.get(op)?;
        let spec = self.file.operations.get(op)?;
        if operation.kind != OperationKind::Write {
            return None;
        }
        let uses_items = operation.named_pool().is_some() && !operation.fills_pool;
        let mut providers = sent.iter().filter(|other| {
            uses_items && other.fills_pool && other.named_pool() == operation.named_pool()
        });
        let by_pool = providers.find_map(|provider| match provider.kind {
            OperationKind::Read => Some(ExistingRecords::Listed),
            _ => provider.create.supplies_id.then_some(ExistingRecords::Supplied),
        });
        by_pool.or_else(|| existing_records_addressed_by(spec))
    }
}

/// Whether a word of the path's last segment begins with one of these verbs.
fn ends_with_action(path: &str, verbs: &[&str]) -> bool {
    let last = strip_query(path).rsplit(['/', ':']).find(|segment| !segment.is_empty());
    last.unwrap_or_default().split(['_', '-', '.']).any(|word| {
        verbs.iter().any(|verb| word.to_ascii_lowercase().starts_with(verb) && !word.ends_with('s'))
    })
}

pub(super) fn is_delete_request(spec: &OperationSpec) -> bool {
    spec.key == KeySelectionSpec::Forget
        || spec.request.method == HttpMethod::Delete
        || spec.kind == OperationKind::Write
            && ends_with_action(&spec.request.path, &REMOVING_ENDPOINTS)
}

/// Whether an operation's own request may update or delete existing records.
pub fn existing_records_addressed_by(spec: &OperationSpec) -> Option<ExistingRecords> {
    let request = &spec.request;
    let is_changing_call = is_changing_call(request);
    let may_write = spec.kind == OperationKind::Write || is_changing_call;
    if !may_write || spec.always_creates || request.path.contains("${run") {
        return None;
    }

    let write = WriteRequest::new(spec, is_changing_call);
    let target = source_of(&write.target_template());
    if target == ValueSource::Own {
        return None;
    }
    if request.contains("${key|number") {
        return Some(ExistingRecords::Numbered);
    }
    if supplies_id(spec) {
        return Some(ExistingRecords::Supplied);
    }
    if !write.changes_its_target() {
        let is_selection = request.method == HttpMethod::Post
            && !write.has_own_id()
            && changes_selected_records(&request.path, &selector_names(request));
        return is_selection.then_some(ExistingRecords::Selected);
    }
    if target == ValueSource::Supplied {
        return Some(ExistingRecords::Supplied);
    }

    // The target is fixed text. Unless it ends with an ID, the body may name the record.
    if !is_foreign_id(write.last_segment) {
        if write.has_own_id() {
            return None;
        }
        if source_of(&write.body) == ValueSource::Supplied {
            return Some(ExistingRecords::Supplied);
        }
    }
    Some(ExistingRecords::Fixed)
}

/// What the method, the path and the body of a write suggest that it does.
struct WriteRequest<'a> {
    spec: &'a OperationSpec,
    /// Without leading underscores. Empty if the path has no segment.
    last_segment: &'a str,
    /// The ID of the record that an action changes. `/users/5/ban` changes the user, but
    /// `/users/5/notes` only adds a note.
    action_id: Option<&'a str>,
    /// It is a delete, or a call that names an update or a delete outside its path.
    removes: bool,
    overwrites: bool,
    /// It takes its key from a named pool.
    uses_items: bool,
    /// As JSON. Empty if there is none.
    body: String,
}

impl<'a> WriteRequest<'a> {
    fn new(spec: &'a OperationSpec, is_changing_call: bool) -> WriteRequest<'a> {
        let RequestSpec { method, path, body, .. } = &spec.request;
        let segments: Vec<&'a str> =
            strip_query(path).split(['/', ':']).filter(|segment| !segment.is_empty()).collect();
        let last_segment = segments.last().copied().unwrap_or_default().trim_start_matches('_');

        let is_collection = last_segment.ends_with('s') && last_segment != "status";
        let adds_record = is_collection || spec.fills_named_pool();
        let action_id = match segments[..] {
            [.., parent, id, _] if !adds_record && parent != "api" && is_foreign_id(id) => Some(id),
            _ => None,
        };
        WriteRequest {
            spec,
            last_segment,
            action_id,
            removes: is_delete_request(spec) || is_changing_call,
            overwrites: matches!(method, HttpMethod::Put | HttpMethod::Patch)
                && last_segment != "create",
            uses_items: spec.has_named_pool() && !spec.fills_named_pool(),
            body: body.as_ref().map(crate::json::to_compact_string).unwrap_or_default(),
        }
    }

    /// The part of the path and query that selects the record.
    fn target_template(&self) -> String {
        let path = &self.spec.request.path;
        // A server may ignore the parent in `/owners/${key}/pets/5`.
        if (self.removes || self.overwrites) && is_foreign_id(self.last_segment) {
            return self.last_segment.into();
        }
        if self.uses_items || path.contains("${key") {
            return path.clone();
        }
        if self.removes
            && let Some(id) = self.action_id
        {
            return id.into();
        }
        let (route, query) = path.split_at(strip_query(path).len());
        route.to_owned() + &without_tokens(query)
    }

    fn changes_its_target(&self) -> bool {
        self.removes
            || self.overwrites
            || self.action_id.is_some()
            || ends_with_action(&self.spec.request.path, &UPDATING_ENDPOINTS)
            || is_foreign_id(self.last_segment)
    }

    /// Whether the body names a record of this run.
    fn has_own_id(&self) -> bool {
        let removes_by_body = self.removes && self.action_id.is_none();
        self.body.contains("${key")
            || id_field_source(self.spec) == Some(ValueSource::Own)
            || self.uses_items && source_of(&self.body) == ValueSource::Own
            || removes_by_body && source_of(&without_tokens(&self.body)) == ValueSource::Own
    }
}

/// Whether a path segment is an ID that the run has not created.
fn is_foreign_id(segment: &str) -> bool {
    is_literal_id(segment.trim_end_matches(".json"))
        || is_random_id(segment)
        || source_of(segment) == ValueSource::Supplied
}

/// A template without the placeholders of CSRF tokens and credentials, which select no record.
fn without_tokens(template: &str) -> String {
    let mut parts = template.split("${");
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |text, part| match part.split_once('}') {
        Some((name, rest))
            if !name.contains('.') && (is_csrf_name(name) || is_secret_name(name)) =>
        {
            text + rest
        }
        _ => text + "${" + part,
    })
}

/// Whether a POST with these parameters and top-level fields changes the records that a query, a
/// filter or a list of IDs selects. `POST /users/suspend` does, but a create or a search does not.
pub fn changes_selected_records(path: &str, names: &[String]) -> bool {
    let segments = strip_query(path).split(['/', ':']).filter(|segment| !segment.is_empty());
    let segments = Vec::from_iter(segments);
    let Some((last, parents)) = segments.split_last() else { return false };
    // `suspend_by_query` is no query.
    let words = split_into_lowercase_words(last);
    let mut action = words.iter().take_while(|word| *word != "by");
    if action.any(|word| READING_WORDS.contains(&word.as_str()))
        || segments.iter().any(|segment| segment.to_ascii_lowercase().ends_with("search"))
    {
        return false;
    }
    let is_item = |segment: &str| is_literal_id(segment) || segment.contains('{');
    let mut below_last_item = parents.iter().rev().take_while(|segment| !is_item(segment));
    let is_below_collection = below_last_item.any(|segment| segment.ends_with('s'));
    let has_ids = names
        .iter()
        .any(|name| split_into_lowercase_words(name).last().is_some_and(|word| word == "ids"));
    let has_filter =
        names.iter().any(|name| FILTER_FIELDS.contains(&name.to_ascii_lowercase().as_str()));
    is_below_collection && (has_ids || has_filter) || has_ids && !last.ends_with('s')
}

/// The names of a request's query parameters and top-level fields. A repeated `id` and a body that
/// is a list of values count as `ids`, and a query without a body as `filter`.
fn selector_names(request: &RequestSpec) -> Vec<String> {
    let form_names = |form: &str| -> Vec<String> {
        let names =
            form.split('&').filter_map(|pair| Some(percent_decode(pair.split_once('=')?.0)));
        names.map(|name| name.split('[').next().unwrap_or_default().to_string()).collect()
    };
    let mut names = form_names(request.path.split_once('?').unwrap_or_default().1);
    let parsed = request
        .body
        .as_ref()
        .and_then(Value::as_str)
        .and_then(|text| crate::json::parse_json::<Value>(text.as_bytes()).ok());
    match parsed.as_ref().or(request.body.as_ref()) {
        Some(Value::Object(members)) => names.extend(members.keys().cloned()),
        Some(Value::Array(items)) if !items.iter().any(Value::is_object) => {
            names.push("ids".into());
        }
        Some(Value::String(form)) => names.extend(form_names(form)),
        None if !names.is_empty() => names.push("filter".into()),
        _ => {}
    }
    if names.iter().filter(|name| *name == "id").count() > 1 {
        names.push("ids".into());
    }
    names
}

/// Whether a segment is an ID of random letters and digits, such as `cus_9s6XKzkNRiz8i3`.
fn is_random_id(segment: &str) -> bool {
    let tail = segment.rsplit(['_', '-']).next().unwrap_or_default();
    let numbers =
        tail.split(|c: char| !c.is_ascii_digit()).filter(|digits| !digits.is_empty()).count();
    let capitals = tail.bytes().filter(u8::is_ascii_uppercase).count();
    // Words in camel case have at most one number, and capitals are up to a third of them.
    tail.len() >= MIN_RANDOM_ID_CHARS
        && tail.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && (numbers >= 2 || 3 * capitals > tail.len())
}

/// Whether a request names an update or a delete outside its path, as RPC, GraphQL and SQL do.
pub(super) fn is_changing_call(request: &RequestSpec) -> bool {
    const CALL_FIELDS: [&str; 8] =
        ["action", "cmd", "command", "method", "op", "operation", "soapaction", "x-amz-target"];
    let mut is_changing = false;
    let mut inspect = |name: &str, value: &mut String| {
        let name = name.to_ascii_lowercase();
        let verbs = match (name.as_str(), value.split_whitespace().next().unwrap_or_default()) {
            ("query", first) if first.starts_with("mutation") => value
                .split('{')
                .nth(1)
                .and_then(|field| field.split('(').next())
                .unwrap_or_default(),
            ("query" | "sql" | "statement" | "stmt", first) => first,
            (name, _) if CALL_FIELDS.contains(&name) => value,
            _ => return,
        };
        let mut known =
            REMOVING_ENDPOINTS.iter().chain(&UPDATING_ENDPOINTS).chain(&["drop", "truncate"]);
        let words = split_into_lowercase_words(verbs);
        is_changing |= known.any(|verb| words.iter().any(|word| word == verb));
    };
    let mut request = request.clone();
    edit_body_fields(&mut request, &mut inspect);
    edit_query_fields(request.path.split_once('?').unwrap_or_default().1, &mut inspect);
    request.headers.iter_mut().for_each(|(name, value)| inspect(name, value));
    is_changing
}
