//! Derives which operations fill each pool, and which of them remove what a run has created.

use serde_json::Value;

use super::ProtocolCompiler;
use crate::protocol::Operation;
use crate::protocol::encoding::PlaceholderEncoding;
use crate::protocol::file::{KeySelectionSpec, NO_POOL, OperationSpec, ProtocolFile};
use crate::protocol::http_method::HttpMethod;
use crate::protocol::operation::{CleanupRule, CreateTraits, KeyPool, KeySelection};
use crate::protocol::operation_kind::OperationKind;
use crate::protocol::path_parts::last_segment;
use crate::protocol::placeholder::{Placeholder, TemplateVariable, is_supplied};
use crate::protocol::provenance::FlowRecords;
use crate::protocol::response_rules::ResponseRule;
use crate::protocol::template::TextTemplate;
use crate::protocol::template_text::{KEY_PLACEHOLDER_START, mentions_value};

impl ProtocolCompiler {
    /// Decides for each operation which other operation deletes its keys.
    pub(super) fn assign_cleanup_rules(
        &mut self,
        specs: &[OperationSpec],
        operations: &mut [Operation],
    ) {
        // An invalid operation is missing, so the indexes would not match.
        if specs.len() != operations.len() {
            return;
        }
        for (i, spec) in specs.iter().enumerate() {
            let writer = &operations[i];
            let deletes = find_deletes(spec, writer, operations);
            if spec.deleted_by.is_some() && deletes.is_empty() {
                let text = "must name a write with the key “forget”";
                self.add_problem(&format!("operations.{i}.deleted_by"), text);
            }
            let rule = self.choose_cleanup_rule(spec, writer, &deletes);
            operations[i].cleanup = rule;
        }
    }

    fn choose_cleanup_rule(
        &self,
        spec: &OperationSpec,
        writer: &Operation,
        deletes: &[(usize, &Operation)],
    ) -> CleanupRule {
        if !creates_records(spec, writer) {
            return CleanupRule::CreatesNothing;
        }
        if writer.uses_key_number() {
            return CleanupRule::NumberedKeys;
        }
        if !writer.fills_pool && !writer.sends_key() {
            return CleanupRule::UnknownKeys;
        }

        let pool = writer.named_pool().and_then(|pool| self.named_pools.get(pool));
        let pool_captures = pool.map(|pool| pool.captures.as_slice()).unwrap_or_default();
        match deletes.iter().find(|(_, delete)| deletes_only_keys_of(writer, delete, pool_captures))
        {
            Some((index, _)) => CleanupRule::DeleteWith(*index),
            None if deletes.iter().any(|(_, delete)| delete.uses_key_number()) => {
                CleanupRule::NumberedKeys
            }
            None => CleanupRule::NoDeleteOperation,
        }
    }

    /// Compiles the operations' own `cleanup` requests. They are numbered after the operations.
    pub(super) fn compile_cleanup_requests(
        &mut self,
        file: &ProtocolFile,
        records: &FlowRecords,
        operations: &mut [Operation],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let first_index = operations.len();
        let mut compiled = Vec::new();
        for (i, (spec, writer)) in records.specs.iter().zip(operations).enumerate() {
            let Some(written) = spec.cleanup_operation() else { continue };
            let (path, request) = (format!("operations.{i}.cleanup"), &written.request);
            let is_of_step = file.is_step_with_cleanup(spec);
            let (context, key) = match writer.key.pool().filter(|_| is_of_step) {
                Some(pool) => (self.context_of_load(file), KeySelection::Forget(pool)),
                None => (self.context().clone(), KeySelection::Any(KeyPool::None)),
            };
            let delete = self.with_context(context, |compiler| {
                compiler.compile_request_and_rules(&path, &written, key, shared_rules)
            });
            let Some(mut delete) = delete else { continue };
            if is_of_step {
                if let Some(problem) = records.cleanup_problems.get(&i) {
                    self.add_problem(&path, problem);
                }
                // Its flow gives the step its rule.
                delete.pass_names = self.find_pass_names(&written, &delete);
                compiled.push(delete);
                continue;
            }

            let is_write_without_pool = spec.kind == OperationKind::Write && spec.pool == NO_POOL;
            let both_have_key = request.mentions_key() && spec.request.mentions_key();
            let has_numbered_key = delete.uses_key_number() || writer.uses_key_number();
            if !is_write_without_pool || !both_have_key || has_numbered_key {
                let text = "is for a write with the pool “none”. Both requests must contain \
                            ${key}, and not as a number";
                self.add_problem(&path, text);
            }
            writer.cleanup = CleanupRule::DeleteWith(first_index + compiled.len());
            compiled.push(delete);
        }
        compiled
    }
}

/// The delete that `deleted_by` names, or else those of the writer's pool, with their indexes. Those
/// with the method DELETE come first.
fn find_deletes<'a>(
    spec: &OperationSpec,
    writer: &Operation,
    operations: &'a [Operation],
) -> Vec<(usize, &'a Operation)> {
    let mut deletes = operations.iter().enumerate().filter(|(_, other)| other.is_delete());
    if let Some(name) = &spec.deleted_by {
        return Vec::from_iter(deletes.find(|(_, delete)| delete.name == *name));
    }
    let pool = match writer.key {
        KeySelection::Counter => Some(KeyPool::Values),
        key => key.pool(),
    };
    if pool == Some(KeyPool::None) {
        return Vec::new();
    }
    let mut deletes = Vec::from_iter(deletes.filter(|(_, delete)| delete.key.pool() == pool));
    deletes.sort_by_key(|(_, delete)| delete.request.method != HttpMethod::Delete);
    deletes
}

fn creates_records(spec: &OperationSpec, writer: &Operation) -> bool {
    match writer.kind {
        OperationKind::Read => false,
        OperationKind::Publish => spec.deleted_by.is_some(),
        OperationKind::Write => {
            !writer.is_delete()
                && writer.request.method != HttpMethod::Delete
                && (writer.fills_pool || writer.named_pool().is_none())
        }
    }
}

/// Whether a delete request addresses exactly the item that `writer` created: by its key or a
/// captured value, and not by a number, a random value or another row of a data file.
fn deletes_only_keys_of(writer: &Operation, delete: &Operation, pool_captures: &[String]) -> bool {
    let target = || {
        [&delete.request.path, &delete.request.body]
            .into_iter()
            .flat_map(|template| template.placeholders())
            .map(|(found, _)| found)
    };
    let names_item = target().any(|found| match found {
        Placeholder::Named(name) => pool_captures.contains(name),
        found => *found == Placeholder::Variable(TemplateVariable::Key),
    });
    // A generated key has one row, as an item has. A key in the query may be only a parameter.
    let is_key_target =
        delete.has_key_in_path() || delete.request.body.uses_variable(TemplateVariable::Key);
    let has_row_of_writer = |file: &str| {
        let has_row_of_key =
            writer.addresses_generated_key() && delete.addresses_row_of(file) && is_key_target;
        writer.addresses_row_of(file) && (writer.fills_pool || has_row_of_key)
    };
    let may_name_other = target().any(|found| match found {
        Placeholder::Column { file, .. } => !has_row_of_writer(file),
        Placeholder::Generated(_) | Placeholder::File(_) => true,
        _ => false,
    });
    names_item && !may_name_other && !delete.uses_key_number()
}

/// A pool of keys that the protocol names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NamedPool {
    pub name: String,
    /// The index of the first operation that names it.
    pub first_user: usize,
    /// Whether an operation adds keys to it.
    is_filled: bool,
    /// The values that every key of the pool has, because all operations that fill it capture them.
    captures: Vec<String>,
    /// Whether a read returns the `${value}` of the last write. It does not if a write has none, or
    /// has it in another field.
    pub has_comparable_values: bool,
}

/// In the order of their first use. [`KeyPool::Named`] has an index in this list, which fits into a
/// byte because that of an operation does.
#[derive(Debug, Default)]
pub(crate) struct NamedPools(Vec<NamedPool>);

impl NamedPools {
    pub fn of_operations(specs: &[OperationSpec]) -> NamedPools {
        let mut pools: Vec<NamedPool> = Vec::new();
        for (first_user, spec) in specs.iter().enumerate().filter(|(_, spec)| spec.has_named_pool())
        {
            if pools.iter().any(|pool| pool.name == spec.pool) {
                continue;
            }
            let members = || specs.iter().filter(|other| other.pool == spec.pool);
            let fillers = Vec::from_iter(members().filter(|other| other.fills_named_pool()));
            pools.push(NamedPool {
                name: spec.pool.clone(),
                first_user,
                is_filled: !fillers.is_empty(),
                captures: names_captured_by_all(&fillers),
                has_comparable_values: all_write_value_at_one_place(members()),
            });
        }
        NamedPools(pools)
    }

    pub fn get(&self, index: u8) -> Option<&NamedPool> {
        self.0.get(usize::from(index))
    }

    pub fn unfilled(&self) -> impl Iterator<Item = &NamedPool> {
        self.0.iter().filter(|pool| !pool.is_filled)
    }

    pub fn key_pools(&self) -> impl Iterator<Item = KeyPool> + use<> {
        (0..self.0.len()).map(|index| KeyPool::Named(index as u8))
    }

    pub fn key_pool_named(&self, name: &str) -> Option<KeyPool> {
        let index = self.0.iter().position(|pool| pool.name == name)?;
        Some(KeyPool::Named(index as u8))
    }

    /// The captured values that an operation gets with its key. One that fills its pool gets none.
    pub fn captures_for(&self, spec: &OperationSpec) -> &[String] {
        let pool = self.0.iter().find(|pool| pool.name == spec.pool && !spec.fills_named_pool());
        pool.map(|pool| pool.captures.as_slice()).unwrap_or_default()
    }
}

fn names_captured_by_all(specs: &[&OperationSpec]) -> Vec<String> {
    let Some(first) = specs.first() else { return Vec::new() };
    let is_shared = |name: &&String| specs.iter().all(|spec| spec.capture.contains_key(*name));
    first.capture.keys().filter(is_shared).cloned().collect()
}

/// Reads and deletes among the operations are ignored.
fn all_write_value_at_one_place<'a>(specs: impl Iterator<Item = &'a OperationSpec>) -> bool {
    let places: Vec<Option<String>> = specs
        .filter(|spec| spec.kind == OperationKind::Write && spec.key != KeySelectionSpec::Forget)
        .map(|write| write.request.body.as_ref().and_then(find_value_pointer))
        .collect();
    places.iter().all(|place| place.is_some() && Some(place) == places.first())
}

/// The place of the first `${value}` in a body, as the steps of a pointer and the string there.
/// It only serves for comparison.
fn find_value_pointer(body: &Value) -> Option<String> {
    match body {
        Value::String(text) => mentions_value(text).then(|| format!(" {text}")),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .find_map(|(i, item)| Some(format!("/{i}{}", find_value_pointer(item)?))),
        Value::Object(members) => members
            .iter()
            .find_map(|(name, value)| Some(format!("/{name}{}", find_value_pointer(value)?))),
        _ => None,
    }
}

/// Derives from the operations of a pool how to judge the IDs that each of them returns.
pub(super) fn assign_create_traits(specs: &[OperationSpec], operations: &mut [Operation]) {
    for (op, spec) in specs.iter().enumerate().take(operations.len()) {
        let pool = || specs.iter().zip(&*operations).filter(|(other, _)| other.pool == spec.pool);
        let traits = CreateTraits {
            always_creates: spec.always_creates,
            has_supplied_values: operations[op].request.placeholders().any(|(found, encoder)| {
                is_supplied(found) || encoder == PlaceholderEncoding::Number
            }),
            id_captures: pool().flat_map(|(_, other)| captures_deleted_by(other, spec)).collect(),
            id_name: None,
            read: None,
            reads_before_delete: Vec::new(),
            collections: pool().filter_map(|(other, _)| segment_before_key(other)).collect(),
        };
        operations[op].create = traits;
    }
}

/// The keys of a named pool are fwit's own only if no operation takes one from a response.
pub(super) fn mark_generated_keys(operations: &mut [Operation]) {
    let returns_ids = |create: &&Operation| {
        create.fills_pool
            && (create.key_source().is_some() || !create.create.id_captures.is_empty())
    };
    let pools_of_ids =
        Vec::from_iter(operations.iter().filter(returns_ids).map(Operation::named_pool));
    for operation in operations {
        operation.has_generated_key =
            operation.sends_key() && !pools_of_ids.contains(&operation.named_pool());
    }
}

/// The captures of `create` by which an operation deletes an item, if it does so without the key.
fn captures_deleted_by(operation: &Operation, create: &OperationSpec) -> Vec<String> {
    if !operation.is_delete() || operation.sends_key() {
        return Vec::new();
    }
    let templates = [&operation.request.path, &operation.request.body].into_iter();
    let names =
        templates.flat_map(TextTemplate::placeholders).filter_map(|(found, _)| match found {
            Placeholder::Named(name) if create.capture.contains_key(name) => Some(name.clone()),
            _ => None,
        });
    names.collect()
}

/// `items` for the path `/items/${key}`.
fn segment_before_key(spec: &OperationSpec) -> Option<String> {
    let (before, _) = spec.request.path.split_once(&format!("/{KEY_PLACEHOLDER_START}"))?;
    Some(last_segment(before).into())
}
