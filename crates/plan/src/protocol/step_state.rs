//! Decides which steps of a flow are sent.

use std::collections::{BTreeMap, BTreeSet};

use super::file::{FlowStepSpec, ProtocolFile};
use super::template_text::placeholder_names;
use crate::json::to_compact_string;
use crate::secret::is_csrf_name;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StepState {
    is_enabled: bool,
    /// The one in the file.
    stated_reason: Option<String>,
    /// The operation of an earlier step that is off, if this step needs one of its values.
    missing_supplier: Option<String>,
}

/// What a step hands to later ones.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Supply<'a> {
    Value(&'a str),
    PoolItem(&'a str),
}

impl StepState {
    /// One for each of the steps.
    pub fn list(file: &ProtocolFile, steps: &[FlowStepSpec]) -> Vec<StepState> {
        // What the latest supplier withholds, because it is off. An older value of the same name
        // must not stand in, because it may be the ID of another record.
        let mut withheld = BTreeMap::new();
        // Unlike an ID, a form's token stays valid.
        let mut tokens = BTreeSet::new();
        let mut states = Vec::new();
        for step in steps {
            let mut supplies =
                Vec::from_iter(step.fixed_values().map(|(name, _)| Supply::Value(name)));
            for own in &supplies {
                withheld.remove(own);
            }
            let state = StepState {
                is_enabled: step.is_enabled(),
                stated_reason: step.reason().map(String::from),
                missing_supplier: find_missing_supplier(file, step, &withheld),
            };
            if let Some(spec) = file.find_operation(step.operation()) {
                supplies.extend(spec.capture.keys().map(|name| Supply::Value(name)));
                supplies.extend(spec.fills_named_pool().then_some(Supply::PoolItem(&spec.pool)));
            }
            for supply in supplies {
                if state.is_on() {
                    withheld.remove(&supply);
                    if matches!(supply, Supply::Value(name) if is_csrf_name(name)) {
                        tokens.insert(supply);
                    }
                } else if !tokens.contains(&supply) {
                    withheld.insert(supply, step.operation());
                }
            }
            states.push(state);
        }
        states
    }

    pub fn is_on(&self) -> bool {
        self.is_enabled && self.missing_supplier.is_none()
    }

    /// Why it is off, or else what the user has accepted. It completes the sentence “It …”.
    pub fn reason(&self) -> Option<String> {
        if self.is_enabled {
            return self.describe_dependency().or_else(|| self.stated_reason.clone());
        }
        Some(self.stated_reason.clone().unwrap_or_else(|| "was switched off".into()))
    }

    /// Whether it was switched off only because another step is off.
    pub fn is_off_as_dependent(&self) -> bool {
        !self.is_enabled
            && self.stated_reason.is_some()
            && self.stated_reason == self.describe_dependency()
    }

    pub(super) fn describe_dependency(&self) -> Option<String> {
        Some(format!("needs a value from the step “{}”", self.missing_supplier.as_ref()?))
    }
}

/// The names of the values that only steps which are off use. A response may lack them.
pub(super) fn list_unneeded_values(file: &ProtocolFile) -> BTreeSet<String> {
    let mut is_sent = BTreeMap::new();
    for steps in file.flows.values() {
        for (step, state) in steps.iter().zip(StepState::list(file, steps)) {
            *is_sent.entry(step.operation()).or_insert(false) |= state.is_on();
        }
    }
    // An operation with a pool may also be sent outside its flow.
    let (off, others): (Vec<_>, Vec<_>) = file.operations.iter().partition(|spec| {
        is_sent.get(spec.name.as_str()) == Some(&false) && !spec.has_named_pool()
    });
    if off.is_empty() {
        return BTreeSet::new();
    }
    let names_in = |text: String| BTreeSet::from_iter(placeholder_names(&text).map(String::from));
    &names_in(to_compact_string(&off))
        - &names_in(to_compact_string(&(others, &file.headers, Vec::from_iter(file.steps()))))
}

fn find_missing_supplier(
    file: &ProtocolFile,
    step: &FlowStepSpec,
    withheld: &BTreeMap<Supply<'_>, &str>,
) -> Option<String> {
    if withheld.is_empty() {
        return None;
    }
    let spec = file.find_operation(step.operation())?;
    let request = to_compact_string(&(&spec.request, &spec.expect, &file.headers));
    let values = placeholder_names(&request).chain(spec.find_by.values().map(String::as_str));
    let item = (!spec.fills_named_pool()).then_some(Supply::PoolItem(&spec.pool));
    values
        .map(Supply::Value)
        .chain(item)
        .find_map(|needed| Some(withheld.get(&needed)?.to_string()))
}
