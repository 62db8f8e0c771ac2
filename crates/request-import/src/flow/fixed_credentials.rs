//! Leaves out the requests whose fixed credentials would replace a captured token.

use fwit_plan::secret::{is_csrf_name, is_secret_name};

use crate::imported_request::ImportedRequest;
use crate::placeholders::Placeholders;

/// A fixed secret becomes the run's key, which all requests send. So it can't share its header
/// with a token. Such a request loses the header, and gets a risk.
pub(super) fn mark_conflicting_credentials(steps: &mut [&mut ImportedRequest]) {
    let headers = steps.iter().flat_map(|raw| &raw.headers);
    let with_token = headers
        .filter(|(name, value)| is_secret_name(name) && !is_csrf_name(name) && value.has_marker());
    let token_headers = Vec::from_iter(with_token.map(|(name, _)| name.to_ascii_lowercase()));
    for raw in steps {
        let count = raw.headers.len();
        raw.headers.retain(|(name, value)| {
            value.has_marker() || !token_headers.contains(&name.to_ascii_lowercase())
        });
        if raw.headers.len() < count {
            raw.risk.get_or_insert("has fixed credentials in the header of a captured token");
        }
    }
}
