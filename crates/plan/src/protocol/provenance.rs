//! Finds where the IDs in a protocol's writes come from, and so whether they can name existing
//! records.

use std::collections::BTreeMap;

use super::file::{
    CaptureSpec, FlowStepSpec, KeySelectionSpec, OperationSpec, ProtocolFile, RequestSpec,
};
use super::path_parts::{last_segment, segments_with_actions, strip_query};
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, parse_dynamic};
use super::request_fields::edit_body_fields;
use super::request_verbs::{
    REMOVING_ENDPOINTS, UPDATING_ENDPOINTS, changes_selected_records, ends_with_action,
    is_changing_call, is_delete_request, is_literal_id, is_random_id, selector_names,
};
use super::template_text::{PLACEHOLDER_START, mentions_exactly, placeholder_names};
use super::{HttpMethod, Operation, OperationKind, Protocol};
use crate::json::{parse_json, to_compact_string};
use crate::secret::{is_csrf_name, is_secret_name, split_into_lowercase_words};

// Links each step of a flow to the earlier write whose record it changes.
//
// If a step deletes or overwrites what an earlier write has returned, the two get a pool. So the
// same evidence protects existing records as without a flow, and cleanup knows what an unfinished
// pass created.

/// Begins the name of a pool that a flow implies. The name of the write follows.
const IMPLIED_POOL_PREFIX: &str = "the records of ";

/// What a step does to records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StepRecords {
    /// The operation of an earlier step whose item it addresses.
    pub item_of: Option<usize>,
    pub existing: Option<ExistingRecords>,
}

/// How the records of a write are identified and deleted.
#[derive(Clone, Debug)]
pub(super) struct CreatedRecords {
    /// The value that is their ID.
    pub id_name: String,
    /// It, and the other values that the delete addresses them by, such as a parent's ID.
    pub identifying_names: Vec<String>,
    /// `None` if steps only update them.
    pub delete: Option<usize>,
    /// A step that reads such a record, and needs no other value of the pass.
    pub read: Option<usize>,
}

#[derive(Debug)]
pub(super) struct FlowRecords {
    /// The operations, with the pools that the flows imply.
    pub specs: Vec<OperationSpec>,
    /// By the index of the write.
    pub creates: BTreeMap<usize, CreatedRecords>,
    /// For each step of each flow.
    pub steps: Vec<Vec<StepRecords>>,
}

/// What the steps of a flow have done so far.
#[derive(Default)]
struct Pass {
    known: KnownValues,
    /// By named pool, the operation whose item the pass holds.
    pool_fillers: BTreeMap<String, usize>,
    /// The reads that have values of the pass only in their path, with the names of those.
    reads: Vec<(usize, Vec<String>)>,
}

impl Pass {
    /// The first read that has exactly these values in its path.
    fn find_read_by(&self, names: &[String]) -> Option<usize> {
        self.reads.iter().find(|(_, in_path)| in_path.as_slice() == names).map(|(op, _)| *op)
    }
}

fn is_unique(template: &str) -> bool {
    placeholder_names(template).any(|name| {
        matches!(parse_dynamic(name), Some(Ok(Placeholder::Generated(value))) if value.is_unique())
    })
}

/// Whether the request deletes the record of its last value, and not only a part of it.
fn deletes_whole_record(request: &RequestSpec) -> bool {
    let Some((_, tail)) = strip_query(&request.path).rsplit_once('}') else { return true };
    match Vec::from_iter(tail.split(['/', ':']).skip(1).filter(|segment| !segment.is_empty()))[..] {
        [] => true,
        [action] => REMOVING_ENDPOINTS.contains(&action.trim_start_matches('_')),
        _ => false,
    }
}

fn has_own_key(spec: &OperationSpec) -> bool {
    spec.has_named_pool() || spec.request.mentions_key() || is_delete_request(spec)
}

impl FlowRecords {
    pub fn new(file: &ProtocolFile) -> FlowRecords {
        let mut records = FlowRecords {
            specs: file.operations.clone(),
            creates: BTreeMap::new(),
            steps: Vec::new(),
        };
        for steps in file.flows.values() {
            let steps = records.follow_flow(file, steps);
            records.steps.push(steps);
        }
        records
    }

    fn follow_flow(&mut self, file: &ProtocolFile, steps: &[FlowStepSpec]) -> Vec<StepRecords> {
        let written = &file.operations[..];
        let mut pass = Pass { known: KnownValues::read_in_setup(file), ..Pass::default() };
        let mut found = Vec::new();
        for step in steps {
            let Some(op) = written.iter().position(|spec| spec.name == step.operation()) else {
                found.push(StepRecords::default());
                continue;
            };
            for (name, template) in step.fixed_values() {
                pass.known.learn(name, Origin::Fixed { template: template.clone(), writer: None });
            }
            found.push(self.follow_step(written, op, &mut pass));
            pass.known.learn_from_operation(op, &written[op]);
        }
        found
    }

    /// `written` are the operations as the file has them, without implied pools.
    fn follow_step(
        &mut self,
        written: &[OperationSpec],
        op: usize,
        pass: &mut Pass,
    ) -> StepRecords {
        let spec = &written[op];
        let mut records =
            StepRecords { item_of: None, existing: existing_records_of(spec, &pass.known) };
        if spec.fills_named_pool() {
            pass.pool_fillers.insert(spec.pool.clone(), op);
        } else if spec.has_named_pool() {
            records.item_of = pass.pool_fillers.get(&spec.pool).copied();
            if spec.key == KeySelectionSpec::Forget {
                pass.pool_fillers.remove(&spec.pool);
            }
        } else if is_delete_request(spec) && !spec.request.mentions_key() {
            self.link_delete(written, op, &pass.known, &mut records);
            if let Some(created) = records.item_of.and_then(|op| self.creates.get_mut(&op)) {
                created.read = created.read.or(pass.find_read_by(&created.identifying_names));
            }
        } else if spec.kind == OperationKind::Read {
            let Target { in_path, elsewhere } = Target::of(&spec.request, &pass.known);
            if elsewhere.is_empty() {
                pass.reads.push((op, in_path));
            }
        } else if matches!(spec.request.method, HttpMethod::Put | HttpMethod::Patch) {
            records.item_of = self.link_update(written, op, &pass.known);
        }
        records
    }

    fn link_delete(
        &mut self,
        written: &[OperationSpec],
        delete: usize,
        known: &KnownValues,
        records: &mut StepRecords,
    ) {
        let target = Target::of(&written[delete].request, known);
        let Some(id_name) = target.identifying_names().last() else { return };
        let (create, is_generated) = match known.origin_of(id_name) {
            Some(Origin::Write(create)) => (*create, false),
            Some(Origin::Fixed { template, writer: Some(create) }) if is_unique(template) => {
                (*create, true)
            }
            _ => return,
        };
        if !deletes_whole_record(&written[delete].request) {
            return;
        }
        let deleted = self.creates.get(&create).filter(|created| created.delete.is_some());
        if has_own_key(&written[create])
            || deleted.is_some_and(|created| created.id_name != *id_name)
        {
            // Nothing would show that the record with this further ID is new.
            if !is_generated {
                records.existing = Some(ExistingRecords::Listed);
            }
            return;
        }
        if deleted.is_none() {
            self.creates.insert(create, CreatedRecords::new(&target, id_name, Some(delete)));
        }
        self.specs[delete].kind = OperationKind::Write;
        self.share_pool(create, delete, KeySelectionSpec::Forget);
        records.item_of = Some(create);
    }

    /// Returns the write whose record it overwrites.
    fn link_update(
        &mut self,
        written: &[OperationSpec],
        update: usize,
        known: &KnownValues,
    ) -> Option<usize> {
        let target = Target::of(&written[update].request, known);
        let id_name = target.in_path.last()?;
        let &Origin::Write(create) = known.origin_of(id_name)? else { return None };
        let is_plain = |op: usize| !has_own_key(&written[op]);
        let provides_ids =
            self.creates.contains_key(&update) || !written[update].capture.is_empty();
        if !is_plain(create)
            || !is_plain(update)
            || provides_ids
            || written[update].changes_listed_records
        {
            return None;
        }
        let created = self
            .creates
            .entry(create)
            .or_insert_with(|| CreatedRecords::new(&target, id_name, None));
        if created.id_name != *id_name {
            return None;
        }
        self.share_pool(create, update, KeySelectionSpec::Known);
        Some(create)
    }

    fn share_pool(&mut self, create: usize, user: usize, key: KeySelectionSpec) {
        let pool = format!("{IMPLIED_POOL_PREFIX}{}", self.specs[create].name);
        self.specs[create].key = KeySelectionSpec::Fresh;
        self.specs[create].pool.clone_from(&pool);
        self.specs[user].key = key;
        self.specs[user].pool = pool;
    }
}

impl CreatedRecords {
    fn new(target: &Target, id_name: &str, delete: Option<usize>) -> CreatedRecords {
        let identifying_names = target.identifying_names().to_vec();
        CreatedRecords { id_name: id_name.into(), identifying_names, delete, read: None }
    }
}

/// What each step of a flow may do to records that existed before the run.
pub fn existing_records_of_steps(
    file: &ProtocolFile,
    steps: &[FlowStepSpec],
) -> Vec<Option<ExistingRecords>> {
    let mut records =
        FlowRecords { specs: file.operations.clone(), creates: BTreeMap::new(), steps: Vec::new() };
    records.follow_flow(file, steps).iter().map(|step| step.existing).collect()
}

/// Whether a flow implies this pool, which a file does not name.
pub(super) fn is_implied_pool(name: &str) -> bool {
    name.starts_with(IMPLIED_POOL_PREFIX)
}

#[derive(Clone, Debug)]
enum Origin {
    Read,
    Write(usize),
    /// From `set`. `writer` is the first write that sends it.
    Fixed {
        template: String,
        writer: Option<usize>,
    },
}

/// Each name appears once, unless several requests of the setups capture it. The latest is last.
#[derive(Default)]
struct KnownValues(Vec<(String, Origin)>);

impl KnownValues {
    /// The values that the reads of a setup capture, except tokens.
    fn read_in_setup(file: &ProtocolFile) -> KnownValues {
        let reads = file
            .setup
            .iter()
            .chain(&file.client_setup)
            .filter(|step| !step.request.method.has_body());
        let names = reads.flat_map(|step| step.capture.keys());
        let names = names.filter(|name| !is_csrf_name(name) && !is_secret_name(name));
        KnownValues(names.map(|name| (name.clone(), Origin::Read)).collect())
    }

    fn names(&self) -> impl Iterator<Item = &String> {
        self.0.iter().map(|(name, _)| name)
    }

    fn origin_of(&self, name: &str) -> Option<&Origin> {
        self.0.iter().find(|(other, _)| other == name).map(|(_, origin)| origin)
    }

    fn learn(&mut self, name: &str, origin: Origin) {
        self.0.retain(|(other, _)| other != name);
        self.0.push((name.to_string(), origin));
    }

    /// Notes the values that an operation captures, and the fixed values that it writes first.
    fn learn_from_operation(&mut self, op: usize, spec: &OperationSpec) {
        let is_write = spec.kind == OperationKind::Write;
        if is_write && !is_delete_request(spec) {
            let text = to_compact_string(&spec.request);
            for (name, origin) in &mut self.0 {
                if let Origin::Fixed { writer, .. } = origin
                    && placeholder_names(&text).any(|used| used == name.as_str())
                {
                    writer.get_or_insert(op);
                }
            }
        }
        for (name, place) in &spec.capture {
            // A write may return a list with older records. Two picks from it differ by chance, so
            // they are no evidence for a new ID.
            let is_from_list =
                matches!(place, CaptureSpec::Pointer(pointer) if pointer.contains("/*"));
            let may_be_new = is_write && (spec.always_creates || !is_from_list);
            self.learn(name, if may_be_new { Origin::Write(op) } else { Origin::Read });
        }
    }
}

/// Any placeholder that may be the ID of an existing record.
const FOREIGN_ID: &str = "${int(1,9)}";

/// Whether an operation outside a flow changes a record whose ID a read of the setup has captured.
pub(crate) fn changes_record_from_setup(file: &ProtocolFile, spec: &OperationSpec) -> bool {
    // Beside a key, such an ID is only that of a parent.
    let has_own_key = spec.has_named_pool() || spec.request.mentions_key();
    !has_own_key
        && existing_records_of(spec, &KnownValues::read_in_setup(file))
            == Some(ExistingRecords::Listed)
}

fn existing_records_of(spec: &OperationSpec, known: &KnownValues) -> Option<ExistingRecords> {
    let removes = is_delete_request(spec) || is_changing_call(&spec.request);
    if removes && Target::of(&spec.request, known).has_listed_id(known) {
        return Some(ExistingRecords::Listed);
    }
    let with_listed_ids = || {
        existing_records_with(spec, known, |origin| match origin {
            Origin::Read => Some(FOREIGN_ID),
            other => fixed_template(other),
        })
    };
    existing_records_with(spec, known, fixed_template)
        .or_else(|| with_listed_ids().map(|_| ExistingRecords::Listed))
}

/// What the request addresses if the placeholders that `replace` returns a text for are replaced.
fn existing_records_with(
    spec: &OperationSpec,
    known: &KnownValues,
    replace: fn(&Origin) -> Option<&str>,
) -> Option<ExistingRecords> {
    let text = to_compact_string(&spec.request);
    let mut parts = text.split("${");
    let mut replaced = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').unwrap_or((part, ""));
        let name = placeholder.split('|').next().unwrap_or_default().trim();
        match known.origin_of(name).filter(|_| !is_csrf_name(name)).and_then(replace) {
            Some(text) => replaced.extend([to_compact_string(&text).trim_matches('"'), rest]),
            None => replaced.extend(["${", part]),
        }
    }
    let request = parse_json(replaced.as_bytes()).unwrap_or_else(|_| spec.request.clone());
    existing_records_addressed_by(&OperationSpec { request, ..spec.clone() })
}

fn fixed_template(origin: &Origin) -> Option<&str> {
    if let Origin::Fixed { template, .. } = origin { Some(template) } else { None }
}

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

impl Protocol {
    /// Whether an operation may update or delete existing records, if `sent` are all operations of
    /// the load.
    pub(crate) fn existing_records_changed_by(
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

/// Whether an operation's own request may update or delete existing records.
pub fn existing_records_addressed_by(spec: &OperationSpec) -> Option<ExistingRecords> {
    let request = &spec.request;
    let is_changing_call = is_changing_call(request);
    let may_write = spec.kind == OperationKind::Write || is_changing_call;
    if !may_write || spec.always_creates || mentions_exactly(&request.path, RUN_PLACEHOLDER) {
        return None;
    }

    let write = WriteRequest::new(spec, is_changing_call);
    let target = source_of(&write.target_template());
    if target == ValueSource::Own {
        return None;
    }
    if request.mentions_key_number() {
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
        let segments = segments_with_actions(path);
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
        if self.uses_items || mentions_exactly(path, "key") {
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
        let has_own_value = |text: &str| source_of(text) == ValueSource::Own;
        mentions_exactly(&self.body, "key")
            || id_field_source(self.spec) == Some(ValueSource::Own)
            || (self.uses_items && has_own_value(&self.body))
            || (removes_by_body && has_own_value(&without_tokens(&self.body)))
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

/// What a part of a request consists of. Of several placeholders, the highest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum ValueSource {
    Literal,
    /// A cell of a data file, a numbered key, or a generated value that may repeat.
    Supplied,
    /// A key, a unique value, or a value that the run has captured.
    Own,
}

fn source_of(template: &str) -> ValueSource {
    let placeholders =
        template.split(PLACEHOLDER_START).skip(1).filter_map(|rest| rest.split('}').next());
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

/// Whether an existing record may have the value too.
pub(super) fn is_supplied(placeholder: &Placeholder) -> bool {
    match placeholder {
        Placeholder::Generated(value) => !value.is_unique(),
        other => matches!(other, Placeholder::Column { .. }),
    }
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

/// Whether the ID in the path or in the body is [supplied](ValueSource::Supplied).
pub(super) fn supplies_id(spec: &OperationSpec) -> bool {
    [Some(source_of(last_segment(&spec.request.path))), id_field_source(spec)]
        .contains(&Some(ValueSource::Supplied))
}

/// Words in the names of values that accompany an ID without selecting a record.
const VERSION_WORDS: [&str; 5] = ["etag", "nonce", "rev", "revision", "version"];

/// The values of the pass that a request has in these two places.
struct Target {
    /// Before the query, in their order.
    in_path: Vec<String>,
    /// The latest last, and without CSRF tokens.
    elsewhere: Vec<String>,
}

impl Target {
    pub fn of(request: &RequestSpec, known: &KnownValues) -> Target {
        let path = strip_query(&request.path);
        let in_path = placeholder_names(path)
            .filter(|name| *name == "key" || known.origin_of(name).is_some());
        let in_path = Vec::from_iter(in_path.map(String::from));
        let mut rest = RequestSpec { path: request.path[path.len()..].into(), ..request.clone() };
        // Beside an ID in the path, credentials select no record, whatever their value is called.
        rest.headers.retain(|name, _| in_path.is_empty() || !is_secret_name(name));
        let rest = to_compact_string(&rest);
        let is_in_rest = |name: &&String| {
            !is_csrf_name(name) && placeholder_names(&rest).any(|used| used == *name)
        };
        Target { in_path, elsewhere: known.names().filter(is_in_rest).cloned().collect() }
    }

    /// The last one is the record's ID.
    fn identifying_names(&self) -> &[String] {
        if self.in_path.is_empty() { &self.elsewhere } else { &self.in_path }
    }

    fn has_listed_id(&self, known: &KnownValues) -> bool {
        let accompanies_id = |name: &String| {
            let is_version = split_into_lowercase_words(name)
                .iter()
                .any(|word| VERSION_WORDS.contains(&word.as_str()));
            !self.in_path.is_empty() && (is_version || is_secret_name(name))
        };
        let others = self.elsewhere.iter().filter(|name| !accompanies_id(name));
        self.in_path
            .last()
            .into_iter()
            .chain(others)
            .any(|name| matches!(known.origin_of(name), Some(Origin::Read)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_data_file_is_not_taken_for_the_run_or_its_key() {
        let addressed_by = |path: &str| {
            let spec = serde_json::json!({
                "name": "delete", "kind": "write", "request": { "method": "DELETE", "path": path },
            });
            existing_records_addressed_by(&serde_json::from_value(spec).unwrap())
        };
        assert_eq!(addressed_by("/items/${run}"), None);
        for path in ["/items/${users.id}", "/items/${runners.id}", "/items/${keys.id}"] {
            assert_eq!(addressed_by(path), Some(ExistingRecords::Supplied), "{path}");
        }
    }
}
