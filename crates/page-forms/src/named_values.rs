//! The names of the values that requests capture or set.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::json::{parse_object, to_compact_string};
use fwit_plan::protocol::edit::{strip_query, unique_operation_name};
use fwit_plan::protocol::file::{CaptureSpec, ProtocolFile, RequestSpec};
use fwit_plan::protocol::{is_identifier, is_reserved_name};

pub(crate) fn list_value_names(file: &ProtocolFile) -> BTreeSet<String> {
    let captures = file
        .operations
        .iter()
        .map(|spec| &spec.capture)
        .chain(file.steps().map(|step| &step.capture));
    let fixed = file.flows.values().flatten().flat_map(|step| step.to_options().set.into_keys());
    captures.flat_map(|capture| capture.keys().cloned()).chain(fixed).collect()
}

/// An unused name, as a proposal: `order` for the field `id` of `/orders`.
pub(crate) fn name_for_capture(
    file: &ProtocolFile,
    request: &RequestSpec,
    place: &CaptureSpec,
) -> String {
    let field = match place {
        CaptureSpec::Pointer(text) | CaptureSpec::Header(text) | CaptureSpec::Cookie(text) => {
            text.rsplit('/').find(|part| !["", "*"].contains(part))
        }
        CaptureSpec::Regex(_) | CaptureSpec::Location(_) => None,
    };
    let collection = strip_query(&request.path).rsplit('/').find(|part| is_identifier(part));
    let record = collection.map_or("item", |name| name.strip_suffix('s').unwrap_or(name));
    let stem = field.filter(|field| !field.eq_ignore_ascii_case("id")).unwrap_or(record);
    let mut taken = list_value_names(file);
    let names = std::iter::repeat_with(|| unique_operation_name(stem, request, &mut taken));
    names.take(2).find(|name| !is_reserved_name(name)).unwrap_or_default()
}

/// Renames a value wherever it is captured, set or used.
pub(crate) fn rename_value(file: &mut ProtocolFile, from: &str, to: &str) -> Result<(), String> {
    if !is_identifier(to) {
        return Err(format!(
            "“{to}” is not a valid name: use a-z, 0-9 and _, with a letter first."
        ));
    }
    if is_reserved_name(to) || list_value_names(file).contains(to) {
        return Err(format!("The name “{to}” is in use: choose another."));
    }
    let json = ['}', '|'].iter().fold(to_compact_string(file), |json, end| {
        json.replace(&format!("${{{from}{end}"), &format!("${{{to}{end}"))
    });
    *file = parse_object(json.as_bytes()).map_err(|error| error.to_string())?;
    for spec in &mut file.operations {
        rename_key(&mut spec.capture, from, to);
        rename_key(&mut spec.find_by, from, to);
        spec.find_by.values_mut().filter(|name| *name == from).for_each(|name| *name = to.into());
    }
    for step in file.setup.iter_mut().chain(&mut file.client_setup) {
        rename_key(&mut step.capture, from, to);
    }
    for step in file.flows.values_mut().flatten() {
        step.edit_options(|options| rename_key(&mut options.set, from, to));
    }
    Ok(())
}

fn rename_key<T>(map: &mut BTreeMap<String, T>, from: &str, to: &str) {
    if let Some(value) = map.remove(from) {
        map.insert(to.into(), value);
    }
}
