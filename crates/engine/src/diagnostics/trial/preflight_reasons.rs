//! Explains why a browser sends a preflight before a request.

use fwit_plan::protocol::ProtocolRequest;

/// The parts of a request that make a browser send a preflight (Fetch standard).
pub(super) fn preflight_reasons(
    request: &ProtocolRequest,
    has_api_key: bool,
    key_header_name: Option<&str>,
) -> Vec<String> {
    let mut list = Vec::new();
    let plain = ProtocolRequest { headers: ProtocolRequest::get("/").headers, ..request.clone() };
    if !plain.is_cors_simple() {
        list.push(format!("the method {}", request.method.name()));
    }
    if !request.headers.simple {
        let headers = request.headers.list.iter();
        list.extend(headers.map(|(name, value)| format!("the header {name}: {value}")));
    }
    if has_api_key && let Some(name) = key_header_name {
        list.push(format!("the header {name}"));
    }
    list
}
