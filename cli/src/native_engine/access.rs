//! Decides who may open the engine's WebSocket.

use axum::http::uri::Authority;
use axum::http::{HeaderMap, header};
use subtle::ConstantTimeEq as _;

/// The port is not checked, because a tunnel may have another one.
pub fn check_access(headers: &HeaderMap, token: &str) -> Result<(), &'static str> {
    let text = |name| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let host = text(header::HOST);
    // Any other name may be that of a site which resolves it to this machine (DNS rebinding).
    if !host
        .parse::<Authority>()
        .is_ok_and(|host| ["127.0.0.1", "localhost", "[::1]"].contains(&host.host()))
    {
        return Err("Host must be 127.0.0.1, localhost or [::1].");
    }
    if text(header::ORIGIN).strip_prefix("http://") != Some(host) {
        return Err("Origin must be that of fwit's own page.");
    }
    if text(header::SEC_WEBSOCKET_PROTOCOL).as_bytes().ct_ne(token.as_bytes()).into() {
        return Err("The token is wrong: open the address that fwit has printed.");
    }
    Ok(())
}
