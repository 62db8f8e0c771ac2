//! What the engine must know of a request to decide whether it may change its record.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::file::{CaptureSpec, OperationSpec, ProtocolFile, StepSpec};
use super::record_target::RecordTarget;
use super::request_verbs::RequestEffect;
use super::update_target::{UpdateTarget, find_earlier_put};

/// An ID that a request of a setup captures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetupId {
    pub name: String,
    /// Whether it is from the client's setup, and not the run's.
    pub is_of_client: bool,
    /// The index of the request in that setup.
    pub step: usize,
    /// The earlier ID whose record that request updates.
    pub updated_id: Option<Arc<SetupId>>,
    /// The index of an earlier PUT of the record that the request updates, in the same setup.
    pub earlier_put: Option<usize>,
}

/// Which records the plan lets a request change without a proof that the run has created them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Consent {
    /// It has `changes_listed_records`.
    pub is_explicit: bool,
    /// It may use an ID that a setup has read.
    pub covers_setup_reads: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecordAccess {
    pub effect: RequestEffect,
    pub consent: Consent,
    /// Those that name what it changes.
    pub setup_ids: Vec<SetupId>,
}

impl RecordAccess {
    /// `spec` is as the file has it, without a pool that a flow implies.
    pub(super) fn for_operation(spec: &OperationSpec, file: &ProtocolFile) -> RecordAccess {
        let mut access = RecordAccess::new(spec, file, &file.client_setup);
        // An action on an ID that was read is refused with the plan, unless it only relates records.
        access.consent.covers_setup_reads = access.effect == RequestEffect::Action;
        access
    }

    /// `client_setup` is empty for a request of the run itself.
    pub(super) fn new(
        spec: &OperationSpec,
        file: &ProtocolFile,
        client_setup: &[StepSpec],
    ) -> RecordAccess {
        // A later capture replaces an earlier one of the same name.
        let captures = list_setup_captures(file, client_setup).into_iter();
        let captures =
            BTreeMap::from_iter(captures.map(|(id, _, place)| (id.name.clone(), (place, id))));
        let known =
            Vec::from_iter(captures.iter().map(|(name, (place, _))| (name.as_str(), Some(*place))));
        let effect = RequestEffect::from_spec(spec);
        let target = RecordTarget::new(spec, file, &known);
        let ids = target.changed_ids(effect).into_iter().filter_map(|name| captures.get(name));
        let consent =
            Consent { is_explicit: spec.changes_listed_records, covers_setup_reads: false };
        RecordAccess { effect, consent, setup_ids: ids.map(|(_, id)| id.clone()).collect() }
    }

    /// Whether a create's ID must have proven to be new. Consent is for listed records, and does not
    /// let a delete remove what an upsert has found.
    pub fn needs_evidence(&self) -> bool {
        self.effect == RequestEffect::Delete
            || self.effect == RequestEffect::Update && !self.consent.is_explicit
    }
}

/// Each capture of the run's setup and then of `client_setup`, with its request and its place.
pub(super) fn list_setup_captures<'a>(
    file: &'a ProtocolFile,
    client_setup: &'a [StepSpec],
) -> Vec<(SetupId, &'a StepSpec, &'a CaptureSpec)> {
    let mut captures: Vec<(SetupId, _, _)> = Vec::new();
    for (steps, is_of_client) in [(&file.setup[..], false), (client_setup, true)] {
        for (step, spec) in steps.iter().enumerate().filter(|(_, spec)| !spec.capture.is_empty()) {
            let updated = match UpdateTarget::find(&spec.to_operation()) {
                Some(UpdateTarget::Captured(name)) => {
                    captures.iter().rfind(|(id, ..)| id.name == name)
                }
                _ => None,
            };
            let updated_id = updated.map(|(id, ..)| Arc::new(id.clone()));
            let earlier_put = find_earlier_put(&steps[..step], &spec.request);
            for (name, place) in &spec.capture {
                let (name, updated_id) = (name.clone(), updated_id.clone());
                let id = SetupId { name, is_of_client, step, updated_id, earlier_put };
                captures.push((id, spec, place));
            }
        }
    }
    captures
}
