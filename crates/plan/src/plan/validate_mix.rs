//! Validates the weights of a plan's operations.

use super::file::PlanFile;
use super::problem::ProblemCollector;
use crate::protocol::{Operation, Protocol};

pub(super) fn validate_mix(
    file: &PlanFile,
    protocol: Option<&Protocol>,
    problems: &mut ProblemCollector,
) -> Vec<(String, u32)> {
    let Some(protocol) = protocol else { return Vec::new() };
    let mut weights = protocol.source_file().default_mix();
    for (name, weight) in &file.mix {
        if !weights.iter().any(|(known, _)| known == name) {
            let known: Vec<_> = weights.iter().map(|(name, _)| name.as_str()).collect();
            let text =
                format!("is not an operation of {}; it has: {}", protocol.name(), known.join(", "));
            problems.add(&format!("mix.{name}"), text);
        }
        problems.check_field_range(&format!("mix.{name}"), f64::from(*weight));
    }
    if !file.mix.is_empty() {
        for (name, weight) in &mut weights {
            *weight = file.mix.get(name).copied().unwrap_or_default();
        }
    }

    let operations = protocol.operations();
    for (operation, (name, weight)) in operations.iter().zip(&weights) {
        if *weight > 0
            && let Some(missing) = describe_missing_input(operation, operations)
        {
            let text = format!(
                "“{name}” needs {missing} from an earlier step: put it into a flow, and give only \
                 that a weight"
            );
            problems.add(&format!("mix.{name}"), text);
        }
    }
    if weights.iter().all(|(_, weight)| *weight == 0) {
        problems.add("mix", "every weight is 0: give at least one operation a weight");
    }
    weights
}

/// What an operation lacks if it is sent outside a flow.
fn describe_missing_input(operation: &Operation, operations: &[Operation]) -> Option<String> {
    if let Some(value) = operation.pass_names.first() {
        return Some(format!("${{{value}}}"));
    }
    let pool = operation.named_pool()?;
    let has_provider = operations.iter().any(|other| other.provides_keys_of(pool));
    if has_provider { None } else { Some("a key of its pool".into()) }
}
