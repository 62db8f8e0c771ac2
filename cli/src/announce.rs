//! Tells the user what a plan does or contains that they may not expect.

use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::Plan;
use fwit_view_model::run::messages;

use crate::progress::ProgressReporter;

/// Lists the login, the setup and the teardown before the start, and warns of risks. `plans` has
/// one plan, or the variants of an experiment.
pub fn announce_plans(plans: &[&Plan], supplied: &SuppliedInputs, progress: &ProgressReporter) {
    let Some(first) = plans.first() else { return };
    let unsaved_headers = Vec::from_iter(supplied.secret_templates.names());
    let warnings = [
        messages::existing_records_warning(plans),
        messages::literal_secrets_warning(plans, &unsaved_headers),
    ];
    for line in messages::describe_unmeasured_requests(first)
        .into_iter()
        .chain(warnings.into_iter().flatten())
    {
        progress.print_line(&line);
    }
}

/// For commands that write a plan, which people commit. `unsaved_headers` are not written.
pub fn warn_of_literal_secrets(plan: &Plan, unsaved_headers: &[&str]) {
    if let Some(warning) = messages::literal_secrets_warning(&[plan], unsaved_headers) {
        crate::terminal::print_stderr_line(&warning);
    }
}
