//! Turns off the operations that need an ID which nothing supplies.

use fwit_plan::protocol::file::{KeySelectionSpec, OperationSpec, ProtocolFile, RequestSpec};

use crate::notes::Notes;
use crate::placeholders::KEY_PLACEHOLDER_START;
use crate::reference_markers::{MARKER_SIGN, MARKER_START, reference_marker};
use crate::response_variables::ResponseVariable;

/// Turns off the operations of an API description whose keys nothing writes.
pub(super) fn turn_off_unwritten_keys(file: &mut ProtocolFile) {
    let collection = |spec: &OperationSpec| {
        let (before, after) = spec.request.path.split_once(KEY_PLACEHOLDER_START)?;
        let is_item =
            !after.split('?').next().unwrap_or_default().trim_end_matches('/').contains('/');
        (!spec.has_named_pool()).then(|| (before.to_string(), is_item))
    };
    let writes = file.operations.iter().filter(|spec| {
        spec.key == KeySelectionSpec::Any
            && spec.off_by_default.is_none()
            && spec.request.method != fwit_plan::protocol::HttpMethod::Patch
    });
    let written = Vec::from_iter(writes.filter_map(collection));
    for spec in &mut file.operations {
        if collection(spec).is_some_and(|(path, _)| !written.contains(&(path, true))) {
            spec.off_by_default.get_or_insert_with(|| "needs an ID that no create returns".into());
        }
    }
}

/// Replaces the markers that remain by their names, and turns off their operations.
pub(super) fn turn_off_unresolved_references(
    file: &mut ProtocolFile,
    variables: &[ResponseVariable],
    notes: &mut Notes,
) {
    for spec in &mut file.operations {
        if let Some(name) = replace_markers_by_names(&mut spec.request, variables).first() {
            spec.off_by_default
                .get_or_insert_with(|| format!("needs a value of yours in place of “{name}”"));
        }
    }
    let steps = file.setup.iter_mut().chain(&mut file.teardown).map(|step| &mut step.request);
    for request in steps.chain(file.login.iter_mut().map(|login| &mut login.request)) {
        for name in replace_markers_by_names(request, variables) {
            notes.push(format!("Type the value of {name} into {}.", request.label()));
        }
    }
}

fn replace_markers_by_names(
    request: &mut RequestSpec,
    variables: &[ResponseVariable],
) -> Vec<String> {
    let mut json = fwit_plan::json::to_compact_string(request);
    let mut names = Vec::new();
    while let Some((before, rest)) = json.split_once(MARKER_START) {
        let (inside, after) = rest.split_once('}').unwrap_or((rest, ""));
        let id = inside.split(MARKER_SIGN).next().unwrap_or_default();
        let variable = variables.iter().find(|variable| variable.marker == reference_marker(id));
        let name = variable.map_or(id, |variable| &variable.name).to_string();
        json = format!("{before}{name}{after}");
        names.push(name);
    }
    if let Ok(replaced) = fwit_plan::json::parse_json(json.as_bytes()) {
        *request = replaced;
    }
    names
}

/// Turns off the operations that need the IDs of one that is off.
pub(super) fn turn_off_dependent_operations(file: &mut ProtocolFile) {
    // An operation that provides keys is sent for the others, even without a weight.
    let providers = file
        .operations
        .iter()
        .filter(|spec| spec.fills_named_pool() && spec.off_by_default.is_some());
    let pools: Vec<String> = providers.map(|spec| spec.pool.clone()).collect();
    for spec in &mut file.operations {
        if pools.contains(&spec.pool) {
            spec.off_by_default
                .get_or_insert_with(|| "needs the ID from an operation with weight 0".into());
        }
    }
}
