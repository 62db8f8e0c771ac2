//! Notes the requests whose credentials differ from those that the protocol sends.

use fwit_plan::protocol::file::{AuthSpec, ProtocolFile};
use fwit_plan::secret::{is_csrf_name, is_secret_name};

use super::list;
use crate::auth::{auth_spec_from_header, cookie_auth};
use crate::imported_request::ImportedRequest;
use crate::notes::Notes;

/// How a request authenticates in the header of `sent`, or else in another, and with which secret.
fn credentials_of<'a>(
    request: &'a ImportedRequest,
    sent: &AuthSpec,
) -> Option<(AuthSpec, &'a str)> {
    let secrets =
        || request.headers.iter().filter(|(name, _)| is_secret_name(name) && !is_csrf_name(name));
    let header =
        secrets().find(|(name, _)| name.eq_ignore_ascii_case(&sent.header)).or(secrets().next());
    let in_header =
        header.map(|(name, value)| (auth_spec_from_header(name, value), value.as_str()));
    in_header.or(request
        .auth
        .clone()
        .or(request.has_cookies.then(cookie_auth))
        .map(|auth| (auth, "")))
}

fn describe_scheme(auth: &AuthSpec) -> String {
    let scheme = if auth.basic { "Basic" } else { auth.prefix.trim() };
    format!("{}: {scheme}", auth.header).trim_end_matches([':', ' ']).into()
}

/// A protocol sends one key in one way, with all its requests.
pub(crate) fn note_different_credentials(
    requests: &[ImportedRequest],
    file: &ProtocolFile,
    notes: &mut Notes,
) {
    let Some(sent) = &file.auth else { return };
    let mut first_secret = None;
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for request in requests {
        let difference = match credentials_of(request, sent) {
            // An API description often omits the scheme of an operation.
            None if request.is_generated => continue,
            None => "had no credentials".into(),
            Some((auth, _))
                if !describe_scheme(&auth).eq_ignore_ascii_case(&describe_scheme(sent)) =>
            {
                format!("had “{}”", describe_scheme(&auth))
            }
            // The tokens of a login may be renewed during a recording.
            Some((_, secret))
                if file.login.is_none() && *first_secret.get_or_insert(secret) != secret =>
            {
                "had other credentials than the first".into()
            }
            Some(_) => continue,
        };
        match groups.iter_mut().find(|(known, _)| *known == difference) {
            Some((_, labels)) => labels.push(request.label()),
            None => groups.push((difference, vec![request.label()])),
        }
    }
    for (difference, labels) in groups {
        notes.push(format!(
            "fwit sends one key with all requests, as “{}”. In the source, these {difference}: {}.",
            describe_scheme(sent),
            list(&labels)
        ));
    }
}
