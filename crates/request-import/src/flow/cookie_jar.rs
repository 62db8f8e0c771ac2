//! Decides whether each client of a flow keeps its own cookies.

use std::collections::BTreeSet;

use super::login::Login;
use crate::imported_request::ImportedRequest;

/// Whether the steps need cookies, and get them from their own responses.
pub(super) fn needs_cookie_jar(requests: &[ImportedRequest], login: Option<&Login>) -> bool {
    // Browsers may leave the cookies out of a recording.
    if login.is_some_and(|login| !login.yields_token)
        || requests.iter().any(|request| request.uses_cookie_jar)
    {
        return true;
    }
    let responses = requests.iter().filter_map(|request| request.response.as_deref());
    let received = BTreeSet::from_iter(
        responses.flat_map(|response| response.cookies()).map(|cookie| cookie.0),
    );
    let pairs = requests
        .iter()
        .filter_map(|request| request.header("cookie"))
        .flat_map(|header| header.split(';'));
    let sent = BTreeSet::from_iter(pairs.filter_map(|pair| Some(pair.split_once('=')?.0.trim())));
    !sent.is_disjoint(&received) && (login.is_some() || sent.is_subset(&received))
}
