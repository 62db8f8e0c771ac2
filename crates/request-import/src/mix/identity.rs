//! Recognizes a request that the source has several times.

use fwit_plan::protocol::HttpMethod;
use fwit_plan::secret::is_secret_name;

use crate::imported_request::ImportedRequest;

/// What makes two requests the same operation. Recordings often have a request several times.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RequestIdentity<'a> {
    method: &'static str,
    path: &'a str,
    body: Option<&'a str>,
    /// Without secrets, and empty for a recording.
    headers: Vec<&'a (String, String)>,
}

impl<'a> RequestIdentity<'a> {
    pub fn new(method: HttpMethod, raw: &'a ImportedRequest) -> RequestIdentity<'a> {
        let headers =
            raw.headers.iter().filter(|(name, _)| !raw.is_recorded && !is_secret_name(name));
        RequestIdentity {
            method: method.name(),
            path: &raw.path,
            body: raw.body.as_deref(),
            headers: headers.collect(),
        }
    }
}
