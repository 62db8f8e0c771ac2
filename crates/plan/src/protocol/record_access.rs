//! What the engine must know of a request to decide whether it may change its record.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::effect::is_overwrite;
use super::file::{CaptureSpec, OperationSpec, ProtocolFile, StepSpec};
use super::http_method::HttpMethod;
use super::operation_kind::OperationKind;
use super::path_parts::strip_query;
use super::placeholder::{CLIENT_PLACEHOLDER, Placeholder};
use super::record_target::{KnownName, RecordTarget};
use super::request_effect::RequestEffect;
use super::request_fields::list_fields;
use super::template_text::{has_new_name, placeholder_names};
use crate::json::to_compact_string;

/// An ID that a request of a setup captures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetupId {
    pub name: String,
    /// Whether it is from the client's setup, and not the run's.
    pub is_of_client: bool,
    /// The index of the request in that setup.
    pub step: usize,
    pub is_from_read: bool,
    /// That request updates a record without a new name in its path. A unique value in its fields
    /// does not make such a record new.
    pub is_from_update: bool,
    /// The earlier ID whose record it updates.
    pub updated_id: Option<Arc<SetupId>>,
    /// The index of an earlier PUT of the record that it updates, in the same setup.
    pub earlier_put: Option<usize>,
}

/// Which IDs from responses a request may use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RecordGuard {
    /// It is no update or delete, or it has `changes_listed_records`.
    #[default]
    AnyId,
    /// It is a logout, which must not end a session from a read or a list.
    NoListedId,
    OwnRecord,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordAccess {
    pub effect: RequestEffect,
    pub guard: RecordGuard,
    /// Those that name what it changes.
    pub setup_ids: Vec<SetupId>,
}

impl RecordAccess {
    /// `spec` is as the file has it, without a pool that a flow implies. `client_setup` is empty for
    /// a request of the run itself.
    pub(super) fn new(
        spec: &OperationSpec,
        file: &ProtocolFile,
        client_setup: &[StepSpec],
    ) -> RecordAccess {
        // A later capture replaces an earlier one of the same name.
        let captures = list_setup_captures(file, client_setup).into_iter();
        let captures =
            BTreeMap::from_iter(captures.map(|(id, place)| (id.name.clone(), (id, place))));
        let known = captures.iter().map(|(name, (id, place))| KnownName {
            name,
            place: Some(place),
            is_written: !id.is_from_read,
        });
        let target = RecordTarget::new(spec, file, &Vec::from_iter(known));
        let ids = target.changed_ids(RequestEffect::on_record(spec)).into_iter();
        RecordAccess {
            effect: RequestEffect::of(spec),
            guard: RecordGuard::of(spec),
            setup_ids: ids.filter_map(|name| Some(captures.get(name)?.0.clone())).collect(),
        }
    }
}

impl RecordGuard {
    pub fn of(spec: &OperationSpec) -> RecordGuard {
        if spec.changes_listed_records || !RequestEffect::on_record(spec).changes_record() {
            RecordGuard::AnyId
        } else if RequestEffect::of(spec) == RequestEffect::Logout {
            RecordGuard::NoListedId
        } else {
            RecordGuard::OwnRecord
        }
    }
}

/// Each capture of the run's setup and then of `client_setup`, with its place.
pub(super) fn list_setup_captures<'a>(
    file: &'a ProtocolFile,
    client_setup: &'a [StepSpec],
) -> Vec<(SetupId, &'a CaptureSpec)> {
    let mut captures: Vec<(SetupId, _)> = Vec::new();
    for (steps, is_of_client) in [(&file.setup[..], false), (client_setup, true)] {
        for (step, spec) in steps.iter().enumerate().filter(|(_, spec)| !spec.capture.is_empty()) {
            let (operation, path) = (spec.to_operation(), strip_query(&spec.request.path));
            let is_from_update =
                RequestEffect::of(&operation) == RequestEffect::Update && !has_new_name(path);
            let id_field = list_fields(&spec.request).into_iter().find(|field| field.name == "id");
            let in_field =
                id_field.as_ref().and_then(|field| placeholder_names(&field.value).last());
            let updated_name =
                placeholder_names(path).last().or(in_field).filter(|_| is_from_update);
            let updated = captures.iter().rfind(|(id, _)| Some(id.name.as_str()) == updated_name);
            let id = SetupId {
                name: String::new(),
                is_of_client,
                step,
                is_from_read: operation.kind == OperationKind::Read,
                is_from_update,
                updated_id: updated.map(|(id, _)| Arc::new(id.clone())),
                earlier_put: find_earlier_put(&steps[..step], path).filter(|_| is_from_update),
            };
            let named = |name: &String| SetupId { name: name.clone(), ..id.clone() };
            captures.extend(spec.capture.iter().map(|(name, place)| (named(name), place)));
        }
    }
    captures
}

/// The index of the first of the `earlier` requests that is a PUT of the record at this path.
fn find_earlier_put(earlier: &[StepSpec], path: &str) -> Option<usize> {
    // Each request generates its own values, and may take another row of a data file.
    let is_constant = |name| matches!(Placeholder::from_name(name), Placeholder::Named(_));
    // Before such a step, the same template is another record's path.
    let changes_path =
        |step: &StepSpec| placeholder_names(path).any(|name| step.capture.contains_key(name));
    let start = earlier.iter().rposition(changes_path).map_or(0, |index| index + 1);
    let puts_record = |index: &usize| {
        let request = &earlier[*index].request;
        request.method == HttpMethod::Put && strip_query(&request.path) == path
    };
    (start..earlier.len()).find(puts_record).filter(|_| placeholder_names(path).all(is_constant))
}

impl OperationSpec {
    /// Whether it is an update or a delete that has `changes_listed_records`, or no value of the run.
    pub(crate) fn is_unguarded_change(&self) -> bool {
        let path = &self.request.path;
        let is_overwrite = is_overwrite(&self.request);
        // The body of a PUT or a PATCH is content, unless it has the key.
        let target = if is_overwrite {
            path.clone()
        } else {
            to_compact_string(&(path, &self.request.body))
        };
        let is_captured = |name| {
            name != CLIENT_PLACEHOLDER
                && matches!(Placeholder::from_name(name), Placeholder::Named(_))
        };
        let has_value_of_run = self.request.mentions_key() && !self.request.mentions_key_number()
            || has_new_name(&target)
            || placeholder_names(&target).any(is_captured);
        self.changes_listed_records || RequestEffect::of(self).changes_record() && !has_value_of_run
    }
}
