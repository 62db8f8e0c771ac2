//! Chooses the names of a flow's placeholders.

use std::collections::{BTreeMap, BTreeSet};

use fwit_plan::protocol::edit::unique_operation_name;
use fwit_plan::protocol::file::{OperationSpec, RequestSpec};
use fwit_plan::protocol::{HttpMethod, is_reserved_name};
use fwit_plan::secret::is_csrf_name;

use super::draft::{FlowDraft, Step};
use crate::reference_markers::replace_in_request;

/// Names that a protocol gives a meaning, besides the built-in placeholders.
const SPECIAL_NAMES: [&str; 4] = ["api_key", "client", "client_key", "client_secret"];

/// The name of each marker that a request uses.
pub(super) struct Names(BTreeMap<String, String>);

impl Names {
    pub fn new(draft: &FlowDraft) -> Names {
        let used = BTreeSet::from_iter(
            draft.setup.iter().chain(&draft.steps).flat_map(|step| &step.inputs),
        );
        let mut taken = BTreeSet::from(SPECIAL_NAMES.map(String::from));
        let mut new_name = |name: &str| {
            let name =
                if is_csrf_name(name) { "csrf" } else { name.strip_prefix("X-").unwrap_or(name) };
            let name = if is_reserved_name(&name.to_ascii_lowercase()) {
                &format!("the_{name}")
            } else {
                name
            };
            unique_operation_name(name, &RequestSpec::new(HttpMethod::Get, ""), &mut taken)
        };
        let mut names = BTreeMap::new();
        for steps in [&draft.setup, &draft.steps] {
            // Each form's token replaces the last, so that cleanup has one after an unfinished pass.
            let mut tokens = BTreeMap::new();
            for output in steps
                .iter()
                .flat_map(|step| &step.outputs)
                .filter(|output| used.contains(&output.marker))
            {
                let name = match is_csrf_name(&output.name) {
                    true => {
                        tokens.entry(&output.name).or_insert_with(|| new_name(&output.name)).clone()
                    }
                    false => new_name(&output.name),
                };
                names.insert(output.marker.clone(), name);
            }
        }
        for value in draft.fixed_values.iter().filter(|value| used.contains(&value.marker)) {
            names.insert(value.marker.clone(), new_name(&value.name));
        }
        Names(names)
    }

    /// `None` if no request uses the marker.
    pub fn get(&self, marker: &str) -> Option<&String> {
        self.0.get(marker)
    }

    /// The step's operation with its placeholders and captures, and still without a name.
    pub fn operation_of(&self, step: &Step) -> OperationSpec {
        let mut operation = step.operation.clone();
        for (marker, name) in step.inputs.iter().filter_map(|marker| self.0.get_key_value(marker)) {
            replace_in_request(&mut operation.request, marker, &format!("${{{name}"));
        }
        let captures = step.outputs.iter().filter_map(|output| {
            Some((self.0.get(&output.marker)?.clone(), output.place.clone()?))
        });
        operation.capture = captures.collect();
        operation
    }

    pub fn in_text(&self, text: &str) -> String {
        self.0
            .iter()
            .fold(text.into(), |text, (marker, name)| text.replace(marker, &format!("${{{name}")))
    }
}
