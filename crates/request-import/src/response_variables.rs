//! Connects commands through the variables that get values from responses, such as `ID` in
//! `ID=$(curl … | jq -r .id)`.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::edit::{
    item_id_in_path, link_item_operations, make_key_provider, removes_item, strip_query, use_pool,
};
use fwit_plan::protocol::file::{CaptureSpec, OperationSpec, ProtocolFile, RequestSpec, StepSpec};
use fwit_plan::protocol::{HttpMethod, OperationKind};
use fwit_plan::protocol::{is_identifier, is_reserved_name};

use super::shell::OutputAssignment;
use super::urls::{is_id_or_key_name, looks_like_url, split_before_path};
use super::{ImportedRequest, VARIABLE_END, VARIABLE_START, last_path_segment};
use crate::notes::Notes;

/// The start of the placeholder that stands for such a variable during the import:
/// `${~response-1~}`.
pub(super) const RESPONSE_VARIABLE_PREFIX: char = '~';

/// The placeholder that stands for a reference during the import, without the closing brace.
pub(super) fn reference_marker(name: &str) -> String {
    format!("${{{RESPONSE_VARIABLE_PREFIX}{name}{RESPONSE_VARIABLE_PREFIX}")
}

/// A variable that has a value of a request's response.
#[derive(Clone, Debug)]
pub(super) struct ResponseVariable {
    pub name: String,
    /// Its placeholder during the import, without the closing brace. It is unique, even if the name
    /// is assigned twice.
    pub marker: String,
    /// `None` if the command's filter is not understood.
    pub place: Option<CaptureSpec>,
}

/// A value of a flow that is generated once for each pass.
#[derive(Clone, Debug)]
pub(super) struct FixedValue {
    pub name: String,
    pub marker: String,
    pub template: String,
}

/// Where the request that created an item was sent.
#[derive(Debug)]
struct CollectionUrl {
    origin: String,
    path: String,
}

/// The current marker of each variable, while the commands are read in order.
#[derive(Debug, Default)]
pub(super) struct ResponseVariables {
    markers: BTreeMap<String, String>,
    /// For the variables that have a `Location`.
    collections: BTreeMap<String, CollectionUrl>,
    count: usize,
}

impl ResponseVariables {
    /// Replaces the variables in a word that have values from responses.
    pub fn mark_uses(&self, word: &str) -> String {
        let mut parts = word.split(VARIABLE_START);
        let mut out = parts.next().unwrap_or_default().to_string();
        for part in parts {
            if let Some((name, rest)) = part.split_once(VARIABLE_END)
                && let Some(marker) = self.markers.get(name)
            {
                // A whole path, such as `projects/1/items/2`, keeps its slashes.
                let is_whole_path =
                    out.ends_with('/') && split_before_path(&out).1 == "/" && rest.is_empty();
                let encoder = if is_whole_path && !is_id_or_key_name(name) { "|raw" } else { "" };
                let collection = self.missing_collection(name, &out);
                out += &format!("{collection}{marker}{encoder}}}{rest}");
            } else {
                out.push(VARIABLE_START);
                out.push_str(part);
            }
        }
        out
    }

    /// Only the ID is captured from a `Location`. Returns the part of its URL that the text before
    /// the variable lacks.
    fn missing_collection(&self, name: &str, before: &str) -> String {
        match self.collections.get(name) {
            Some(CollectionUrl { origin, path }) if before.is_empty() => format!("{origin}{path}/"),
            Some(CollectionUrl { path, .. })
                if !before.ends_with('/') && looks_like_url(before) =>
            {
                format!("{path}/")
            }
            _ => String::new(),
        }
    }

    /// Makes all later uses of a variable the same generated value.
    pub fn fix(&mut self, name: String, template: String) -> FixedValue {
        self.count += 1;
        let marker = reference_marker(&format!("fixed-{}", self.count));
        self.markers.insert(name.clone(), marker.clone());
        self.collections.remove(&name);
        FixedValue { name, marker, template }
    }

    /// Adds the variable to the last request, or to the one whose response is in its source.
    pub fn record(
        &mut self,
        assignment: Option<OutputAssignment>,
        requests: &mut [ImportedRequest],
    ) {
        let Some(OutputAssignment { variable: name, pointer, header, cookie, source, for_flow }) =
            assignment
        else {
            return;
        };
        let has_response = |request: &&mut ImportedRequest| {
            source
                .as_ref()
                .is_none_or(|source| request.outputs.iter().any(|output| output.name == *source))
        };
        if let Some(request) = requests.iter_mut().rev().find(has_response) {
            self.count += 1;
            let marker = reference_marker(&format!("response-{}", self.count));
            self.markers.insert(name.clone(), marker.clone());
            self.collections.remove(&name);
            if header.as_deref() == Some("location") {
                let path = strip_query(&request.path).trim_end_matches('/');
                let url = CollectionUrl { origin: request.origin.clone(), path: path.into() };
                self.collections.insert(name.clone(), url);
            }
            let place = cookie
                .map(CaptureSpec::Cookie)
                .or(header.map(CaptureSpec::Header))
                .or(pointer.map(CaptureSpec::Pointer))
                .or(for_flow);
            request.outputs.push(ResponseVariable { name, marker, place });
        }
    }
}

impl ResponseVariable {
    /// Its place in the response. If the filter is not understood, it is guessed from the name.
    pub fn place(&self, notes: &mut Notes) -> CaptureSpec {
        self.place.clone().unwrap_or_else(|| {
            let guess = format!("/{}", self.name.to_ascii_lowercase());
            notes.push(format!(
                "The filter that sets {} is not understood: fwit looks at {guess} in the response.",
                self.name
            ));
            CaptureSpec::Pointer(guess)
        })
    }

    fn capture_name(&self) -> String {
        let name = self.name.to_ascii_lowercase();
        if is_identifier(&name) && !is_reserved_name(&name) { name } else { format!("the_{name}") }
    }
}

/// Turns the variables into keys and captured values. `outputs` has the variables of each
/// operation.
///
/// A request whose value is needed to create other items, such as a project's ID, becomes a part of
/// the setup.
pub(super) fn connect_operations(
    file: &mut ProtocolFile,
    mut outputs: Vec<Vec<ResponseVariable>>,
    notes: &mut Notes,
) {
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
    spec.request.method == HttpMethod::Delete
        && removes_item(spec)
        && !spec.request.contains(&format!("${{{RESPONSE_VARIABLE_PREFIX}"))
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

/// Creates that differ only in their bodies return their IDs alike.
fn share_pool_with_equal_creates(file: &mut ProtocolFile, provider: usize) {
    let create = file.operations[provider].clone();
    if create.kind != OperationKind::Write || create.key_from.is_none() {
        return;
    }
    let is_equal = |spec: &&mut OperationSpec| {
        (spec.kind, spec.request.method, &spec.request.path)
            == (create.kind, create.request.method, &create.request.path)
            && !spec.has_named_pool()
            && !spec.request.contains("${key")
    };
    for spec in file.operations.iter_mut().filter(is_equal) {
        spec.key = create.key;
        spec.pool = create.pool.clone();
        spec.key_from = create.key_from.clone();
        spec.capture = create.capture.clone();
    }
}

pub(super) fn replace_in_request(request: &mut RequestSpec, from: &str, to: &str) {
    let json = fwit_plan::json::to_compact_string(request).replace(from, to);
    if let Ok(replaced) = fwit_plan::json::parse_json(json.as_bytes()) {
        *request = replaced;
    }
}

/// Where a POST creates items of a collection and other requests address one, takes the item's ID
/// from the response. `id_place` returns its place for an operation's name.
pub(super) fn connect_collections(
    file: &mut ProtocolFile,
    id_place: &dyn Fn(&str) -> Option<CaptureSpec>,
    notes: &mut Notes,
) {
    let mut candidates: Vec<usize> = (0..file.operations.len()).collect();
    // The items of a nested collection are also below the outer one.
    candidates.sort_by_key(|op| std::cmp::Reverse(file.operations[*op].request.path.len()));
    for provider in candidates {
        let spec = &file.operations[provider];
        // With a key in the request, the client names the item. `_doc` is Elasticsearch's.
        let creates = spec.request.method == HttpMethod::Post
            && spec.kind == OperationKind::Write
            && !spec.has_named_pool()
            && !spec.request.contains("${key")
            && !last_path_segment(&spec.request.path).starts_with('_');
        if creates
            && file.operations.iter().any(|other| item_id_in_path(spec, other).is_some())
            && let Some(place) = id_place(&spec.name)
        {
            notes.push(format!(
                "Requests for one item use the ID that {} returns. fwit expects it at {place}: change “key_from” if it is elsewhere.",
                spec.request.label()
            ));
            make_key_provider(file, provider, place);
            link_item_operations(file, provider);
        }
        share_pool_with_equal_creates(file, provider);
    }
    // Requests that differed only in their IDs are equal now.
    let operations = std::mem::take(&mut file.operations);
    for spec in operations {
        if !spec.has_named_pool()
            || file.operations.iter().all(|other| other.request != spec.request)
        {
            file.operations.push(spec);
        }
    }
}
