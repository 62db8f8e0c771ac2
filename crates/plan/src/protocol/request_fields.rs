//! Visits the fields of a request: in its body, whether that is multipart or not, its query and
//! its headers.

use super::file::RequestSpec;
use super::path_parts::query_of;
use crate::secret::literals;

/// Calls `edit` with the name and the value of each field in a request's body.
pub fn edit_body_fields(request: &mut RequestSpec, edit: literals::FieldEditor) {
    request.body.iter_mut().for_each(|body| literals::edit_body_fields(body, edit));
    request.multipart.iter_mut().for_each(|part| edit(&part.name, &mut part.value));
}

pub(super) struct RequestField {
    pub name: String,
    pub value: String,
    pub is_header: bool,
}

/// A field that contains a document is followed by the fields of that document.
pub(super) fn list_fields(request: &RequestSpec) -> Vec<RequestField> {
    let mut fields = Vec::new();
    let mut add = |name: &str, value: &mut String| {
        fields.push(RequestField { name: name.into(), value: value.clone(), is_header: false });
    };
    // Fields can only be visited mutably.
    edit_body_fields(&mut request.clone(), &mut add);
    literals::edit_query_fields(query_of(&request.path), &mut add);
    let headers = request.headers.clone().into_iter();
    fields.extend(headers.map(|(name, value)| RequestField { name, value, is_header: true }));
    fields
}
