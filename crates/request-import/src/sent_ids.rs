//! Finds out whose record an imported request is for, by the IDs that it sends.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::file::OperationSpec;
use fwit_plan::protocol::{RequestEffect, is_token_field, placeholder_names};

use crate::evidence::{Certainty, Evidence, RequestSource};
use crate::id_names::{is_absent_id, is_fixed_id, is_record_id_name, list_segments};
use crate::placeholders::{KEY_PLACEHOLDER_START, MARKER_SIGN, Placeholders};

/// The placeholders with values of existing records, and the request that each is from.
pub(crate) type ForeignValues = BTreeMap<String, String>;

/// Further IDs are only counted in a reason.
const MAX_NAMED_IDS: usize = 3;

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// A record that the run creates. Further IDs are only values.
    Own,
    /// Existing records, by literal IDs. The text names them.
    Fixed(String),
    /// The same, by IDs that a read returns.
    Listed(String),
    /// Whatever a number or a cell names.
    Chosen,
    /// It has no ID.
    Unknown,
}

impl Target {
    /// `fields` are those of the query and the body.
    pub fn find(
        spec: &OperationSpec,
        fields: &[(String, String)],
        evidence: &Evidence,
        foreign: &ForeignValues,
    ) -> Target {
        let segments = list_segments(&spec.request.path);
        let ids = segments.filter(|(parent, id)| id.has_placeholder() || is_fixed_id(parent, id));
        // Earlier IDs are those of parents.
        let in_path = ids.last().map(|(collection, id)| {
            let is_content = evidence.repeated_ids.contains(collection);
            (Target::of_id(&format!("{collection}/"), id, foreign), is_content)
        });
        if matches!(in_path, Some((Target::Own, _))) {
            return Target::Own;
        }

        let is_delete = RequestEffect::of(spec) == RequestEffect::Delete;
        let of_field =
            |name: &str, value: &str| Target::of_id(&format!("{name} = "), value, foreign);
        let own_fields = fields.iter().filter(|(name, value)| {
            let may_name_record = is_delete
                || evidence.id_fields.contains_key(name)
                || is_record_id_name(name)
                || value.contains(KEY_PLACEHOLDER_START);
            may_name_record && !is_token_field(name) && of_field(name, value) == Target::Own
        });
        let own_fields = BTreeSet::from_iter(own_fields.map(|(name, _)| name));
        let in_fields =
            fields.iter().filter(|(_, id)| !is_absent_id(id)).filter_map(|(name, id)| {
                let is_content = *evidence.id_fields.get(name)? == Certainty::Possible
                    || evidence.repeated_ids.contains(name);
                // A list of IDs may have both kinds.
                Some((of_field(name, id), is_content && !own_fields.contains(name)))
            });

        let has_own = !own_fields.is_empty()
            || spec.has_named_pool() && !spec.fills_named_pool() && !foreign.contains_key("key");
        let others = in_path.into_iter().chain(in_fields).filter(|(target, is_content)| {
            // The values of a document are only examples.
            let is_example = evidence.source == RequestSource::ApiDescription && has_own;
            *target != Target::Own && !(has_own && *is_content) && !is_example
        });
        match Target::join(others.map(|(target, _)| target)) {
            Target::Unknown if has_own => Target::Own,
            target => target,
        }
    }

    /// `label` precedes the ID in a description.
    fn of_id(label: &str, id: &str, foreign: &ForeignValues) -> Target {
        let is_of_run = |name: &str| {
            let is_generated = name.contains('(') || name.starts_with("now");
            let is_cell = name.contains('.') && !name.contains(MARKER_SIGN);
            name.starts_with("unique(")
                || !is_generated && !is_cell && !["$", "value", "version"].contains(&name)
        };
        if !id.has_placeholder() {
            Target::Fixed(format!("the existing record {label}{id}"))
        } else if let Some(source) = placeholder_names(id).find_map(|name| foreign.get(name)) {
            Target::Listed(format!("any existing record that {source} returns"))
        } else if placeholder_names(id).any(is_of_run) && !id.contains("|number") {
            Target::Own
        } else {
            Target::Chosen
        }
    }

    fn join(targets: impl Iterator<Item = Target>) -> Target {
        let mut descriptions = Vec::new();
        let (mut has_fixed, mut has_chosen) = (false, false);
        for target in targets {
            has_fixed |= matches!(target, Target::Fixed(_));
            match target {
                Target::Fixed(text) | Target::Listed(text) => descriptions.push(text),
                _ => has_chosen = true,
            }
        }
        descriptions.dedup();
        let more = descriptions.split_off(descriptions.len().min(MAX_NAMED_IDS)).len();
        descriptions.extend((more > 0).then(|| format!("{more} more")));
        match descriptions.join(" and ") {
            text if has_fixed => Target::Fixed(text),
            text if !text.is_empty() => Target::Listed(text),
            _ if has_chosen => Target::Chosen,
            _ => Target::Unknown,
        }
    }
}
