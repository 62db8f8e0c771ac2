//! The tokens of the gateways whose addresses this tab has seen. They survive a reload.

use fwit_plan::json;
use fwit_plan::secret::{GATEWAY_TOKEN_PREFIX, GatewayTokens};

use super::prefs;

const STORAGE_KEY: &str = "gateway-tokens";

pub fn load() -> GatewayTokens {
    let stored = prefs::get_session_value(STORAGE_KEY);
    stored.and_then(|text| json::parse_json(text.as_bytes()).ok()).unwrap_or_default()
}

/// Moves the tokens in a text into the tab's session storage. Returns whether it had any.
pub fn take_from(text: &mut String) -> bool {
    if !text.contains(GATEWAY_TOKEN_PREFIX) {
        return false;
    }
    let mut tokens = load();
    let rest = tokens.take_from(text);
    prefs::set_session_value(STORAGE_KEY, &json::to_compact_string(&tokens));
    // Without storage, the address must keep its token to work at all.
    let is_moved = rest != *text && load() == tokens;
    if is_moved {
        *text = rest;
    }
    is_moved
}
