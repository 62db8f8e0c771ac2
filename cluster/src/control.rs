//! The client side of the command line: small requests to running nodes.

mod inject;
mod ping;
mod status;

use std::time::Duration;

pub use self::inject::inject_fault;
pub use self::ping::{PingError, PingResponse, ping_node};
pub use self::status::print_cluster_status;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// An HTTP client without a proxy that follows no redirects.
pub fn build_http_client() -> anyhow::Result<reqwest::Client> {
    let redirect = reqwest::redirect::Policy::none();
    Ok(reqwest::Client::builder().no_proxy().redirect(redirect).timeout(REQUEST_TIMEOUT).build()?)
}
