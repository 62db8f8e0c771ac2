//! Applies a click on a value in a trial's response to the protocol.

use fwit_engine::diagnostics::response_fields::ResponseField;
use fwit_engine::diagnostics::trial::TrialRole;
use fwit_plan::plan::PlanDraft;
use fwit_plan::protocol::edit::{take_key_from_response, use_operation_as_login};

use super::edit::edit_protocol;

/// Whether a click on a value in a trial's response makes it the token, and not an ID.
pub fn is_picked_as_token(role: TrialRole, field: &ResponseField) -> bool {
    role == TrialRole::Login || field.is_secret
}

/// Uses a value of a trial's response as the token, or as the ID of the items.
pub fn pick_response_field(draft: &mut PlanDraft, role: TrialRole, field: &ResponseField) {
    let place = field.place.clone();
    edit_protocol(draft, |file| match (role, &mut file.login) {
        (TrialRole::Login, Some(login)) => login.token = Some(place),
        (TrialRole::Operation(index), _) if is_picked_as_token(role, field) => {
            use_operation_as_login(file, index, place);
        }
        (TrialRole::Operation(index), _) => take_key_from_response(file, index, place),
        _ => {}
    });
}
