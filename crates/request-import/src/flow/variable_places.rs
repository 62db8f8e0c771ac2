//! Infers from the use of a variable where the response has its value.

use fwit_plan::protocol::file::CaptureSpec;
use fwit_plan::secret::is_csrf_name;

use super::fields::{FieldPlace, list_fields};
use super::places::{hidden_field, segment_after};
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;

/// Decides where the variables of commands come from, if that depends on their use.
pub(super) fn complete_places_of_variables(requests: &mut [ImportedRequest], notes: &mut Notes) {
    for index in 0..requests.len() {
        let Some((request, later)) = requests[index..].split_first_mut() else { continue };
        for variable in &mut request.outputs {
            let in_path =
                later.iter().find_map(|user| Some(user.path.split_once(&variable.marker)?.0));
            let collection =
                in_path.and_then(|before| before.strip_suffix('/')?.rsplit('/').next());
            let mut fields = later
                .iter()
                .filter(|user| {
                    user.body.as_ref().is_some_and(|body| body.contains(&variable.marker))
                })
                .flat_map(|user| list_fields(user, FieldPlace::Body));
            let csrf_field =
                fields.find(|(name, value)| is_csrf_name(name) && value.contains(&variable.marker));
            variable.place = Some(match (&variable.place, collection, csrf_field) {
                (Some(CaptureSpec::Header(name)), Some(collection), _) if name == "location" => {
                    segment_after(collection)
                }
                (None, _, Some((name, _))) => hidden_field(&name),
                (None, ..) if later.iter().all(|user| !user.contains(&variable.marker)) => continue,
                _ => variable.place(notes),
            });
        }
    }
}
