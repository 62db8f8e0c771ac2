//! Describes how the setup changed from one run of a trend to the next.

use fwit_analysis::grouping::settings::is_generated_field;
use fwit_analysis::run::compare::diff_plan_json;
use fwit_plan::plan::fields::{field_label, format_field_value};

use crate::library::card::LibraryCard;

pub(super) fn summarize_changes(changes: &[String]) -> String {
    match changes {
        [] => String::new(),
        [one] => one.clone(),
        [first, more @ ..] => format!("{first} and {} more", more.len()),
    }
}

/// The differences between two runs that are not due to chance or the cluster.
pub(super) fn describe_setup_changes(before: &LibraryCard, card: &LibraryCard) -> Vec<String> {
    let mut changes = Vec::new();
    if measured_by(before) != measured_by(card) {
        changes.push(format!("Measured by: {} → {}", measured_by(before), measured_by(card)));
    }
    let has_plans = before.imported_from().is_none() && card.imported_from().is_none();
    // An imported run has no plan, but may have a number of clients.
    let has_other_clients = before.clients != card.clients && before.clients.min(card.clients) > 0;
    if !has_plans && has_other_clients {
        changes.push(format!("Clients: {} → {}", before.clients, card.clients));
    }
    if has_plans && before.setting != card.setting {
        for difference in diff_plan_json(&[&before.plan, &card.plan]) {
            let field = &difference.field;
            if field != "seed" && !is_generated_field(field) {
                let values = difference.values.iter().map(|value| format_field_value(field, value));
                changes.push(format!(
                    "{}: {}",
                    field_label(field),
                    Vec::from_iter(values).join(" → ")
                ));
            }
        }
    }
    changes
}

fn measured_by(card: &LibraryCard) -> &str {
    card.imported_from().unwrap_or(if card.simulated { "simulated" } else { "fwit" })
}
