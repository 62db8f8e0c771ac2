//! Switches the steps of flows on and off, for imports, the page and `--allow-step`.

use super::file::{FlowStepOptions, ProtocolFile};
use super::provenance::find_steps_with_foreign_ids;
use super::step_state::StepState;

/// Switches all steps of an operation, and those that need their values.
pub fn switch_steps(file: &mut ProtocolFile, operation: &str, is_on: bool) {
    edit_steps(file, |step, state| {
        if state.is_off_as_dependent() {
            step.enabled = true;
            step.reason = None;
        }
        if step.operation == operation {
            step.enabled = is_on;
        }
    });
    switch_off_dependent_steps(file);
    if is_on {
        add_consent(file, operation);
    } else {
        keep_out_of_default_mix(file, operation);
    }
}

/// Makes the file state which steps lack a value.
pub fn switch_off_dependent_steps(file: &mut ProtocolFile) {
    edit_steps(file, |step, state| {
        if step.enabled && step.reason.is_none() && !state.is_on() {
            step.enabled = false;
            step.reason = state.describe_dependency();
        }
    });
}

fn edit_steps(file: &mut ProtocolFile, edit: impl Fn(&mut FlowStepOptions, &StepState)) {
    let states = Vec::from_iter(file.flows.values().flat_map(|steps| StepState::list(file, steps)));
    for (step, state) in file.flows.values_mut().flatten().zip(&states) {
        let mut options = step.to_options();
        edit(&mut options, state);
        *step = options.into();
    }
}

/// A user who allows a step despite its reason accepts that it changes the listed records.
fn add_consent(file: &mut ProtocolFile, operation: &str) {
    // Steps may be allowed in any order.
    let mut with_all_steps = file.clone();
    edit_steps(&mut with_all_steps, |step, _| step.enabled = true);
    let flows = with_all_steps.flows.values();
    let foreign = flows.flat_map(|steps| find_steps_with_foreign_ids(&with_all_steps, steps));
    let is_needed = file.flows.values().flatten().zip(foreign).any(|(step, has_foreign_id)| {
        let is_allowed = step.is_enabled() && step.reason().is_some();
        step.operation() == operation && is_allowed && has_foreign_id
    });
    for spec in file.operations.iter_mut().filter(|spec| spec.name == operation) {
        spec.changes_listed_records |= is_needed;
        spec.off_by_default = None;
    }
}

/// Otherwise a user who deletes the step would add its operation to the default mix.
fn keep_out_of_default_mix(file: &mut ProtocolFile, operation: &str) {
    let mut steps = file.flows.values().flatten().filter(|step| step.operation() == operation);
    let Some(reason) = steps.find_map(|step| step.reason()) else { return };
    for spec in file.operations.iter_mut().filter(|spec| spec.name == operation) {
        spec.off_by_default = Some(reason.into());
    }
}
