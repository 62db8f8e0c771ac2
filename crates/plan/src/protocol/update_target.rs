//! Tells which record a write updates. A unique value in its fields does not make that record new.

use super::file::OperationSpec;
use super::http_method::HttpMethod;
use super::path_parts::{segments_with_actions, strip_query};
use super::placeholder::{Placeholder, RUN_PLACEHOLDER, is_chosen_by_user};
use super::request_cells::list_naming_cells;
use super::request_verbs::{RequestEffect, may_be_id};
use super::resource::Resource;
use super::template_text::{mentions_exactly, mentions_new_value, placeholder_names};

#[derive(Debug, PartialEq, Eq)]
pub(super) enum UpdateTarget {
    /// Only status 201 shows that the record is new.
    MayExist,
    /// The record is new only if the captured ID of this name is.
    Captured(String),
}

impl UpdateTarget {
    /// `None` if the request updates nothing, or has a new name in its path.
    pub fn find(spec: &OperationSpec) -> Option<UpdateTarget> {
        let request = &spec.request;
        let path = strip_query(&request.path);
        if !request.method.has_body()
            || mentions_exactly(path, RUN_PLACEHOLDER)
            || mentions_new_value(path)
        {
            return None;
        }
        // A sign-up may return the account that already has the cell as its name.
        if Resource::from_path(path).is_account() && !list_naming_cells(request).is_empty() {
            return Some(UpdateTarget::MayExist);
        }
        if RequestEffect::from_spec(spec) != RequestEffect::Update {
            return None;
        }
        match placeholder_names(path).last().map(Placeholder::from_name) {
            Some(found) if is_chosen_by_user(&found) => Some(UpdateTarget::MayExist),
            Some(Placeholder::Named(name)) => Some(UpdateTarget::Captured(name)),
            Some(Placeholder::Generated(_)) => None,
            // Some servers create with PUT.
            None if request.method == HttpMethod::Put && !names_record(path) => None,
            _ => Some(UpdateTarget::MayExist),
        }
    }
}

pub(super) fn may_find_record(spec: &OperationSpec) -> bool {
    UpdateTarget::find(spec) == Some(UpdateTarget::MayExist)
}

/// `/profile`, `/team/7` and `/teams/red` do, but `/teams` and `/acl/token` do not.
fn names_record(path: &str) -> bool {
    let is_in_collection =
        matches!(&Resource::list(path)[..], [.., parent, _] if parent.is_collection());
    is_in_collection
        || Resource::from_path(path).is_account()
        || segments_with_actions(path).into_iter().any(may_be_id)
}
