//! Warns the user of the risks of starting a load.

use fwit_plan::plan::Plan;

/// Asks whether to send the API key to these origins, where the nodes report a leader. Returns the
/// question, and the label of the button that allows it.
pub fn trust_origins_prompt(origins: &[String], is_login: bool) -> [String; 2] {
    if is_login {
        let text = format!(
            "The login is at {}, which is not one of the plan's nodes. Send your credentials there?",
            origins.join(" ")
        );
        return [text, "Trust it and start".into()];
    }
    let them = if origins.len() == 1 { "it" } else { "them" };
    let text = format!(
        "The nodes report a leader at {}. The plan does not name {them}, so nothing was sent \
         there. Send this run's API key there?",
        origins.join(" and at ")
    );
    [text, format!("Trust {them} and start")]
}

/// Names the operations of these plans that may update or delete existing records.
pub fn existing_records_warning(plans: &[&Plan]) -> Option<String> {
    let operations = plans.iter().flat_map(|plan| plan.operations_changing_existing_records());
    let mut names: Vec<String> =
        operations.map(|(name, records)| format!("“{name}” ({})", records.label())).collect();
    names.sort_unstable();
    names.dedup();
    (!names.is_empty()).then(|| {
        format!(
            "The load may update or delete records that it did not create: {}.",
            names.join(", ")
        )
    })
}

/// Names the headers and fields of these plans that seem to have a credential, except the headers
/// that are not saved.
pub fn literal_secrets_warning(plans: &[&Plan], unsaved_headers: &[&str]) -> Option<String> {
    let secrets = plans.iter().flat_map(|plan| plan.cluster.protocol.literal_secrets());
    let secrets = secrets.filter(|secret| !unsaved_headers.contains(&secret.name.as_str()));
    let mut names: Vec<String> =
        secrets.map(|secret| format!("“{}”", secret.name.escape_debug())).collect();
    names.sort_unstable();
    names.dedup();
    if names.is_empty() {
        return None;
    }
    Some(format!(
        "The value of {} looks like a credential. Saved plans and runs contain it; reports and \
         links don't. Supply it as the API key or in a data file instead.",
        names.join(", ")
    ))
}

/// The warning that another tab of this browser runs a load, with the consequences.
pub fn other_tab_running_warning(name: &str) -> String {
    format!(
        "Another tab of this browser runs “{name}”. Two loads would share this browser's \
         connections and CPU, and both results would be wrong."
    )
}
