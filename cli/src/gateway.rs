//! `fwit gateway`: runs the gateway with the embedded page.

use anyhow::{Result, anyhow};
use fwit_gateway::flags::GatewayFlags;
use fwit_http_server::page as page_server;

use crate::page;

/// Runs the gateway. It serves the embedded page, unless the flags name a page, an allowed origin
/// or a token.
///
/// # Errors
/// When the gateway fails.
pub fn run_gateway(mut flags: GatewayFlags) -> Result<()> {
    if flags.page.is_none() && flags.allow_origin.is_empty() && !flags.token {
        flags.own_page =
            Some(page_server::with_page_headers_and_null_route(page::page_files_router(None)?));
    }
    fwit_gateway::run::run_gateway(&flags).map_err(|text| anyhow!(text))
}
