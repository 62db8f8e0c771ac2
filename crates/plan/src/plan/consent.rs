//! Rejects a plan that would change listed records without its protocol's consent.

use super::Plan;
use super::problem::{ProblemCollector, ValidationProblem};
use crate::protocol::{ExistingRecords, FLOWS_VERSION};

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
        // Released protocols may do this, so they only get the warning.
        let has_setup_value =
            protocol.version >= FLOWS_VERSION && plan.changes_record_from_setup(index);
        let needs_consent = changing.contains(&(&spec.name, ExistingRecords::Listed))
            && (spec.changes_pool_item() || has_listed_value || has_setup_value);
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::plan::serialization::parse_plan;

    #[test]
    fn a_lone_delete_of_an_id_that_the_setup_has_read_is_named_or_refused() {
        let plan = |version: u32, setup_method: &str, is_allowed: bool| {
            let setup = json!({
                "request": { "method": setup_method, "path": "/items" },
                "capture": { "item": { "pointer": "/0/id" } },
            });
            let delete = json!({
                "name": "delete", "kind": "write", "key": "any", "changes_listed_records": is_allowed,
                "request": { "method": "DELETE", "path": "/items/${item}" },
            });
            let custom = json!({ "version": version, "title": "API", "setup": [setup], "operations": [delete] });
            let cluster =
                json!({ "protocol": "custom", "custom": custom, "nodes": ["http://a:1"] });
            parse_plan(&json!({ "cluster": cluster }).to_string())
        };
        for accepted in [plan(3, "GET", false), plan(4, "GET", true)] {
            assert_eq!(
                accepted.unwrap().operations_changing_existing_records(),
                [("delete", ExistingRecords::Listed)]
            );
        }
        assert!(plan(4, "GET", false).unwrap_err()[0].message.contains("changes_listed_records"));
        assert_eq!(plan(4, "POST", false).unwrap().operations_changing_existing_records(), []);
    }

    #[test]
    fn an_id_from_the_list_that_a_write_returns_counts_as_listed() {
        let is_accepted = |pointer: &str, always_creates: bool| {
            let add = json!({
                "name": "add", "kind": "write", "always_creates": always_creates,
                "request": { "method": "POST", "path": "/cart" }, "capture": { "item": { "pointer": pointer } },
            });
            let request = json!({ "method": "DELETE", "path": "/cart/${item}" });
            let operations =
                [add, json!({ "name": "delete", "kind": "write", "request": request })];
            let custom = json!({ "title": "API", "operations": operations, "flows": { "buy": ["add", "delete"] } });
            let cluster =
                json!({ "protocol": "custom", "custom": custom, "nodes": ["http://a:1"] });
            parse_plan(&json!({ "cluster": cluster, "mix": { "buy": 1 } }).to_string()).is_ok()
        };
        assert!(!is_accepted("/items/*/id", false));
        assert!(is_accepted("/items/*/id", true) && is_accepted("/id", false));
    }
}
