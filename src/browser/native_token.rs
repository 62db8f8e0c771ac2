//! The token that lets this tab use the engine of `fwit serve --native`.

use fwit_worker_protocol::native::{ENGINE_PATH, TOKEN_PARAMETER};
use gloo_net::http::Request;

use super::{location, prefs};

const TOKEN_KEY: &str = "native-token";

/// Moves the token from the address into this tab's storage, so that no copied link has it. Returns
/// whether the address had one.
pub fn take_token_from_url() -> bool {
    let hash = location::location_hash();
    let Some((route, parameter)) = hash.rsplit_once(['?', '&']) else { return false };
    let is_local_form = hash.starts_with("#/?") && location::has_loopback_host();
    let Some(token) = parameter.strip_prefix(TOKEN_PARAMETER).filter(|_| is_local_form) else {
        return false;
    };
    prefs::set_session_value(TOKEN_KEY, token);
    location::replace_hash(route);
    true
}

pub fn stored_token() -> Option<String> {
    prefs::get_session_value(TOKEN_KEY).filter(|token| !token.is_empty())
}

/// Forgets the token if the page's server responds, but has no engine. Returns whether it did.
pub async fn forget_token_of_earlier_server() -> bool {
    let response = Request::get(ENGINE_PATH).send().await;
    // Trunk responds to every path with the page.
    let has_no_engine = response.is_ok_and(|response| matches!(response.status(), 200 | 404));
    if has_no_engine {
        prefs::set_session_value(TOKEN_KEY, "");
    }
    has_no_engine
}
