//! Connects the operations of a mix through the variables that get values from responses.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::edit::{make_key_provider, removes_item, use_pool};
use fwit_plan::protocol::file::{CaptureSpec, OperationSpec, ProtocolFile, StepSpec};
use fwit_plan::protocol::{HttpMethod, OperationKind};

use crate::id_names::is_id_or_key_name;
use crate::notes::Notes;
use crate::placeholders::Placeholders;
use crate::reference_markers::replace_in_request;
use crate::response_variables::ResponseVariable;

/// Turns the variables into keys and captured values. `outputs_by_name` has the variables of
/// each operation.
///
/// A request whose value is needed to create other items, such as a project's ID, becomes a part of
/// the setup.
pub(super) fn connect_operations(
    file: &mut ProtocolFile,
    mut outputs_by_name: BTreeMap<String, Vec<ResponseVariable>>,
    notes: &mut Notes,
) {
    let mut outputs = Vec::from_iter(
        file.operations.iter().map(|spec| outputs_by_name.remove(&spec.name).unwrap_or_default()),
    );
    for variables in &mut outputs {
        variables.retain(|variable| {
            file.operations.iter().any(|spec| spec.request.contains(&variable.marker))
        });
    }
    let mut setup = Vec::new();
    let mut teardown = Vec::new();
    for (provider, variables) in
        outputs.iter().enumerate().filter(|(_, variables)| !variables.is_empty())
    {
        let users: Vec<usize> =
            (0..outputs.len()).filter(|op| uses_any(&file.operations[*op], variables)).collect();
        let needs_other_key = |op: &usize| {
            !outputs[*op].is_empty()
                || outputs[provider + 1..]
                    .iter()
                    .any(|later| uses_any(&file.operations[*op], later))
        };
        let is_setup = users.iter().any(needs_other_key);
        let key = if is_setup { None } else { choose_key(file, variables) };
        replace_markers(file, provider, variables, key, notes);

        let label = file.operations[provider].request.label();
        if let Some(key) = key {
            let place = key.place(notes);
            notes.push(describe_key(&key.name, &place, &label));
            let pool = make_key_provider(file, provider, place).unwrap_or_default();
            for op in users {
                use_pool(&mut file.operations[op], &pool);
            }
        } else {
            notes.push(format!("{label} is sent once before the load, because other requests create items in its result."));
            setup.push(provider);
            if file.operations[provider].kind == OperationKind::Write {
                let deletes =
                    users.into_iter().filter(|op| is_resolved_delete(&file.operations[*op]));
                teardown.splice(0..0, deletes);
            }
        }
    }
    move_to_steps(file, &setup, teardown);
}

fn uses_any(spec: &OperationSpec, variables: &[ResponseVariable]) -> bool {
    variables.iter().any(|variable| spec.request.contains(&variable.marker))
}

/// The variable that becomes `${key}`: one in a path, or else one named like an ID, or the first.
fn choose_key<'v>(
    file: &ProtocolFile,
    variables: &'v [ResponseVariable],
) -> Option<&'v ResponseVariable> {
    let is_in_path = |variable: &&ResponseVariable| {
        file.operations.iter().any(|spec| spec.request.path.contains(&variable.marker))
    };
    variables
        .iter()
        .find(is_in_path)
        .or_else(|| variables.iter().find(|variable| is_id_or_key_name(&variable.name)))
        .or(variables.first())
}

/// Gives the variables of one operation their placeholders. It captures all but the key.
fn replace_markers(
    file: &mut ProtocolFile,
    provider: usize,
    variables: &[ResponseVariable],
    key: Option<&ResponseVariable>,
    notes: &mut Notes,
) {
    for variable in variables {
        let is_key = key.is_some_and(|key| key.marker == variable.marker);
        let name = if is_key { "key".into() } else { variable.capture_name() };
        for spec in &mut file.operations {
            replace_in_request(&mut spec.request, &variable.marker, &format!("${{{name}"));
        }
        if !is_key {
            file.operations[provider].capture.insert(name, variable.place(notes));
        }
    }
}

fn describe_key(name: &str, place: &CaptureSpec, provider_label: &str) -> String {
    let advice = match place {
        CaptureSpec::Header(header) if header == "location" => {
            " fwit takes the ID from it, and expects the item below the same path."
        }
        CaptureSpec::Pointer(_) if !is_id_or_key_name(name) => {
            " If it has slashes, write ${key|raw} to keep them."
        }
        _ => "",
    };
    format!("{name} comes from {place} in the response to {provider_label}.{advice}")
}

/// Whether it deletes an item, and waits for no further variable.
fn is_resolved_delete(spec: &OperationSpec) -> bool {
    spec.request.method == HttpMethod::Delete && removes_item(spec) && !spec.request.has_marker()
}

/// Turns the operations with these indices into the steps of setup and teardown.
fn move_to_steps(file: &mut ProtocolFile, setup: &[usize], mut teardown: Vec<usize>) {
    let mut seen = BTreeSet::new();
    teardown.retain(|op| seen.insert(*op));
    let step = |op: &usize| {
        let spec = &file.operations[*op];
        StepSpec {
            at: None,
            request: spec.request.clone(),
            response_rules: Vec::new(),
            capture: spec.capture.clone(),
        }
    };
    file.setup = setup.iter().map(step).collect();
    file.teardown = teardown.iter().map(step).collect();
    let operations = std::mem::take(&mut file.operations).into_iter().enumerate();
    file.operations = operations
        .filter(|(op, _)| !setup.contains(op) && !teardown.contains(op))
        .map(|(_, spec)| spec)
        .collect();
}
