//! Visits the fields of a request's body, whether that is multipart or not.

use super::file::RequestSpec;
use crate::secret::literals;

/// Calls `edit` with the name and the value of each field in a request's body.
pub fn edit_body_fields(request: &mut RequestSpec, edit: literals::FieldEditor) {
    request.body.iter_mut().for_each(|body| literals::edit_body_fields(body, edit));
    request.multipart.iter_mut().for_each(|part| edit(&part.name, &mut part.value));
}
