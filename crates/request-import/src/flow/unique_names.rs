//! Gives each pass its own names for what it creates. With the recorded name, a create would fail
//! from the second pass on, or overwrite a record.

use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};

use fwit_plan::protocol::edit::{is_literal_id, is_read, strip_query};
use fwit_plan::protocol::{HttpMethod, percent_decode};

use crate::existing_records::IDENTIFYING_FIELDS;
use crate::fields::{FieldPlace, innermost_name, list_fields, replace_fields};
use crate::imported_request::ImportedRequest;
use crate::placeholders::{Placeholders, UUID_PLACEHOLDER, reference_marker};
use crate::response_variables::FixedValue;

/// Other identifying fields, such as `sku`, more often refer to an existing record.
pub(super) const NAME_FIELDS: [&str; 5] = ["email", "name", "slug", "title", "username"];

/// A UUID would be too long for many fields.
const SUFFIX: &str = "${unique(10)}";

/// `setup` has the indices of the requests that are no steps.
pub(super) fn make_names_unique(requests: &mut [ImportedRequest], setup: &BTreeSet<usize>) {
    for index in (0..requests.len()).filter(|index| !setup.contains(index)) {
        let (earlier, later) = requests.split_at_mut(index);
        for (name, value) in list_fields(&later[0], FieldPlace::Body) {
            let is_known = |request: &ImportedRequest| {
                request
                    .response
                    .as_ref()
                    .is_some_and(|response| response.json.iter().any(|found| found.text == value))
            };
            let name = innermost_name(&name).to_ascii_lowercase();
            let marker = unique_marker(index, &value);
            let finds_item = |request: &ImportedRequest| {
                request.outputs.iter().any(|output| output.is_found_by(&marker))
            };
            let is_new_name = || {
                !value.is_empty()
                    && is_repeatable(&value)
                    && names_new_record(&name, &value, later)
                    && !earlier.iter().any(is_known)
            };
            let is_done = later[0].fixed_values.iter().any(|fixed| fixed.marker == marker);
            if is_done || !(later.iter().any(finds_item) || is_new_name()) {
                continue;
            }
            for request in later.iter_mut() {
                replace_value(request, &value, &marker);
            }
            let create = &mut later[0];
            // Only literal fields are replaced above.
            if value.has_placeholder()
                && let Some(body) = &mut create.body
            {
                *body = body.replacen(&value, &format!("{marker}}}"), 1);
            }
            create.fixed_values.push(FixedValue {
                name,
                marker,
                template: unique_template(&value),
            });
        }
    }
}

/// Stands for the unique value that replaces a text of the request with this index.
pub(super) fn unique_marker(index: usize, text: &str) -> String {
    let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(text);
    reference_marker(&format!("unique-{index}-{hash}"))
}

/// Whether it is a literal, or has only small random numbers and times.
fn is_repeatable(value: &str) -> bool {
    value.split("${").skip(1).all(|rest| rest.starts_with("int(") || rest.starts_with("now"))
}

/// `requests` begin with the one that has the field.
fn names_new_record(name: &str, value: &str, requests: &[ImportedRequest]) -> bool {
    let Some((create, later)) = requests.split_first() else { return false };
    let method = create.method_or_default();
    if method != HttpMethod::Post
        || is_read(method, &create.path)
        || !(IDENTIFYING_FIELDS.contains(&name) || NAME_FIELDS.contains(&name))
        || value.parse::<f64>().is_ok()
    {
        return false;
    }
    let item = format!("{}/{value}/", strip_query(&create.path).trim_end_matches('/'));
    let is_addressed = later.iter().any(|request| {
        format!("{}/", percent_decode(strip_query(&request.path))).starts_with(&item)
    });
    let returns_id = create
        .outputs
        .iter()
        .any(|output| later.iter().any(|request| request.path.contains(&output.marker)));
    let reports_creation = create
        .response
        .as_ref()
        .is_some_and(|response| response.status == 201 || response.location().is_some());
    is_addressed || NAME_FIELDS.contains(&name) && (returns_id || reports_creation)
}

fn unique_template(value: &str) -> String {
    match value.split_once('@') {
        _ if is_literal_id(value) => UUID_PLACEHOLDER.into(),
        Some((user, domain)) => format!("{user}-{SUFFIX}@{domain}"),
        None => format!("{value}-{SUFFIX}"),
    }
}

fn replace_value(request: &mut ImportedRequest, value: &str, marker: &str) {
    replace_fields(request, &mut |field| {
        (field.place != FieldPlace::Header && field.value == value).then(|| marker.into())
    });
    let path = strip_query(&request.path);
    // The first segment is no record's name.
    let segments = path.split('/').enumerate().map(|(index, segment)| {
        match index > 1 && percent_decode(segment) == value {
            true => format!("{marker}}}"),
            false => segment.into(),
        }
    });
    request.path = Vec::from_iter(segments).join("/") + &request.path[path.len()..];
}
