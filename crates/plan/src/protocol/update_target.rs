//! Tells which record a write updates. A unique value in its fields does not make that record new.

use serde_json::Value;

use super::file::{OperationSpec, RequestSpec, StepSpec};
use super::http_method::HttpMethod;
use super::path_parts::{last_segment, segments_with_actions, strip_query};
use super::placeholder::{Placeholder, is_chosen_by_user};
use super::record_target::is_own_id_field;
use super::request_cells::list_naming_cells;
use super::request_fields::list_fields;
use super::request_verbs::{RequestEffect, is_collection, is_overwrite, may_be_id};
use super::resource::Resource;
use super::template_text::{has_new_name, placeholder_names};

#[derive(Debug, PartialEq, Eq)]
pub(super) enum UpdateTarget {
    /// Only status 201 shows that the record is new.
    MayExist,
    /// The record is new only if the captured ID of this name is.
    Captured(String),
}

impl UpdateTarget {
    /// `None` if the request updates nothing, or gives its record a new name.
    pub fn find(spec: &OperationSpec) -> Option<UpdateTarget> {
        let request = &spec.request;
        let path = strip_query(&request.path);
        if !request.method.has_body() || has_new_name(path) {
            return None;
        }
        // A sign-up may return the account that already has the cell as its name.
        if Resource::from_path(path).is_account() && !list_naming_cells(request).is_empty() {
            return Some(UpdateTarget::MayExist);
        }
        if RequestEffect::from_spec(spec) != RequestEffect::Update {
            return None;
        }
        if request.method != HttpMethod::Put || names_record(path) {
            return UpdateTarget::from_address(path);
        }
        // Some servers create with PUT, unless a field has the record's ID.
        list_own_ids(request).iter().find_map(|id| UpdateTarget::from_address(id))
    }

    /// `address` is the template of a path or of an ID. Earlier placeholders name parents.
    fn from_address(address: &str) -> Option<UpdateTarget> {
        match placeholder_names(address).last().map(Placeholder::from_name) {
            _ if has_new_name(address) => None,
            Some(found) if is_chosen_by_user(&found) => Some(UpdateTarget::MayExist),
            Some(Placeholder::Named(name)) => Some(UpdateTarget::Captured(name)),
            Some(Placeholder::Generated(_)) => None,
            _ => Some(UpdateTarget::MayExist),
        }
    }
}

pub(super) fn may_find_record(spec: &OperationSpec) -> bool {
    UpdateTarget::find(spec) == Some(UpdateTarget::MayExist)
}

/// The index of the first of the `earlier` requests that is a PUT of the record which `update` changes.
pub(super) fn find_earlier_put(earlier: &[StepSpec], update: &RequestSpec) -> Option<usize> {
    let path = strip_query(&update.path);
    // Each request generates its own values, and may take another row of a data file.
    let is_constant = |name| matches!(Placeholder::from_name(name), Placeholder::Named(_));
    let is_of_one_record = is_overwrite(update)
        && names_record(path)
        && !is_collection(last_segment(path))
        && placeholder_names(path).all(is_constant);
    if !is_of_one_record {
        return None;
    }
    let puts_record = |step: &StepSpec| {
        step.request.method == HttpMethod::Put && strip_query(&step.request.path) == path
    };
    // Before such a step, the same template is another record's path.
    let changes_path =
        |step: &StepSpec| placeholder_names(path).any(|name| step.capture.contains_key(name));
    let start = earlier.iter().rposition(changes_path).map_or(0, |index| index + 1);
    (start..earlier.len()).find(|index| puts_record(&earlier[*index]))
}

/// The values of the fields such as `id`, in the query and the body.
fn list_own_ids(request: &RequestSpec) -> Vec<String> {
    let fields = list_fields(request).into_iter().filter(|field| !field.is_header);
    let texts = fields.map(|field| (field.name, field.value));
    let members = request.body.iter().filter_map(Value::as_object).flatten();
    let numbers = members.filter(|(_, value)| value.is_number());
    let numbers = numbers.map(|(name, value)| (name.clone(), value.to_string()));
    texts.chain(numbers).filter(|(name, _)| is_own_id_field(name)).map(|(_, id)| id).collect()
}

/// `/profile`, `/team/7` and `/teams/red` do, but `/teams` and `/acl/token` do not.
fn names_record(path: &str) -> bool {
    let is_in_collection =
        matches!(&Resource::list(path)[..], [.., parent, _] if parent.is_collection());
    is_in_collection
        || Resource::from_path(path).is_account()
        || segments_with_actions(path).into_iter().any(may_be_id)
}
