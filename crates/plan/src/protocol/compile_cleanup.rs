//! Decides how cleanup deletes what each operation creates.

use super::compiler::ProtocolCompiler;
use super::file::{KeySelectionSpec, NO_POOL, OperationSpec};
use super::http_method::HttpMethod;
use super::key_selection::{KeyPool, KeySelection};
use super::operation::{CleanupRule, Operation};
use super::operation_kind::OperationKind;
use super::placeholder::{Placeholder, TemplateVariable};
use super::response_rules::ResponseRule;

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
        specs: &[OperationSpec],
        operations: &mut [Operation],
        shared_rules: &[ResponseRule],
    ) -> Vec<Operation> {
        let first_index = operations.len();
        let mut compiled = Vec::new();
        for (i, (spec, writer)) in specs.iter().zip(operations).enumerate() {
            let Some(request) = &spec.cleanup else { continue };
            let path = format!("operations.{i}.cleanup");
            let delete = OperationSpec::new(
                request.label(),
                OperationKind::Write,
                KeySelectionSpec::Any,
                NO_POOL,
                request.clone(),
            );
            let key = KeySelection::Any(KeyPool::None);
            let Some(delete) = self.compile_request_and_rules(&path, &delete, key, shared_rules)
            else {
                continue;
            };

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

/// The delete that `deleted_by` names, or else those of the writer's pool, with their indexes.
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
    deletes.filter(|(_, delete)| delete.key.pool() == pool).collect()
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
    let key = Placeholder::Variable(TemplateVariable::Key);
    let is_key_target = delete.request.path.placeholders_before_query().any(|found| *found == key)
        || delete.request.body.uses_variable(TemplateVariable::Key);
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
