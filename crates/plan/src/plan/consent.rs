//! Rejects a plan that would change listed records without its protocol's consent.

use super::Plan;
use super::problem::{ProblemCollector, ValidationProblem};
use crate::protocol::ExistingRecords;

/// Protocols of earlier versions need no consent.
const CONSENT_PROTOCOL_VERSION: u32 = 3;

/// A protocol must state that an operation may change records from a list.
pub(super) fn require_consent_for_listed_records(
    plan: Plan,
) -> Result<Plan, Vec<ValidationProblem>> {
    let protocol = plan.cluster.protocol.source_file();
    if protocol.version < CONSENT_PROTOCOL_VERSION {
        return Ok(plan);
    }

    let changing = plan.operations_changing_existing_records();
    let mut problems = ProblemCollector::default();
    for (index, spec) in protocol.operations.iter().enumerate() {
        let has_listed_value = plan
            .steps_in_mix()
            .any(|step| step.op == index && step.records.existing == Some(ExistingRecords::Listed));
        let needs_consent = changing.contains(&(&spec.name, ExistingRecords::Listed))
            && (spec.changes_pool_item() || has_listed_value);
        if needs_consent && !spec.changes_listed_records {
            let text = format!(
                "“{}” would update or delete existing records, whose IDs come from a list. Add \
                 \"changes_listed_records\": true to allow that, or take the IDs from a create",
                spec.name
            );
            problems.add(&format!("cluster.custom.operations.{index}"), text);
        }
    }
    problems.finish().map(|()| plan)
}
