//! Describes a row's part in the load.

use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::file::ProtocolFile;

use super::{RequestRole, RowId};

/// `Step 2 of “buy”`, if the operation is a step of a flow with a weight.
pub fn describe_steps(draft: &PlanDraft, file: &ProtocolFile, operation: &str) -> Option<String> {
    let has_weight =
        |flow: &str| draft.mix.iter().any(|(name, weight)| name == flow && weight.trim() != "0");
    let flows = file.flows.iter().filter(|(name, _)| has_weight(name));
    let descriptions = flows.filter_map(|(name, steps)| {
        let own = (1..).zip(steps).filter(|(_, step)| step.operation() == operation);
        let numbers = Vec::from_iter(own.map(|(number, _): (usize, _)| number.to_string()));
        let noun = if numbers.len() == 1 { "Step" } else { "Steps" };
        (!numbers.is_empty()).then(|| format!("{noun} {} of “{name}”", numbers.join(", ")))
    });
    descriptions.reduce(|all, text| all + ". " + &text)
}

/// A row's part in the load, or why it is off.
pub fn describe_row_use(draft: &PlanDraft, file: &ProtocolFile, (role, index): RowId) -> String {
    let spec = match (role, file.operations.get(index)) {
        (RequestRole::Operation, Some(spec)) => spec,
        (RequestRole::Teardown, _) => return "After the load".into(),
        (RequestRole::ClientSetup, _) => return "Each client, before the load".into(),
        (RequestRole::ClientTeardown, _) => return "Each client, after the load".into(),
        _ => return "Before the load".into(),
    };
    let steps = describe_steps(draft, file, &spec.name);
    let weight_of =
        |(_, weight): &(String, String)| weight.trim().parse::<f64>().unwrap_or_default();
    let weight = draft.mix.iter().find(|(name, _)| *name == spec.name).map_or(0.0, weight_of);
    if weight > 0.0 {
        let share = 100.0 * weight / draft.mix.iter().map(weight_of).sum::<f64>();
        let steps = steps.map(|steps| format!(". {steps}")).unwrap_or_default();
        return format!("{:.0} % of the load{steps}", share.max(1.0));
    }
    if let Some(steps) = steps {
        return steps;
    }
    match (draft.to_plan(), &spec.off_by_default) {
        (Ok(plan), _) if plan.operations_in_mix().any(|sent| sent.name == spec.name) => {
            "Still sent when another request needs an ID.".into()
        }
        (_, Some(risk)) => format!("Off: it {risk}."),
        _ => "Off".into(),
    }
}
