//! A reverse proxy that forwards one page's requests to the nodes of one cluster, and adds the CORS
//! and timing headers that the page needs to measure it.
//!
//! It covers access control (`access`), the API key and its redaction (`key`), forwarding (`proxy`,
//! `upgrade`, `upstream`, `tls`), redirects (`leader`), response headers (`response_headers`) and
//! ports (`run`). It treats fwit like any page of an allowed origin.
//!
//! Invariants: no request is forwarded before `access` has admitted it. Every response, including
//! rejections, passes through `response_headers::add_common_headers`. The gateway's own messages
//! pass through `GatewayApiKey::redact`.
//!
//! `tests/gateway` tests the behaviour described in the README, with real sockets.

pub mod access;
mod complete_body;
pub mod flags;
pub mod key;
pub mod leader;
pub mod proxy;
pub mod response;
pub mod run;
pub mod tls;
pub mod upstream;
mod url_host;
