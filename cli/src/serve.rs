//! `fwit serve` and `fwit gateway`: the page on loopback, alone or with a gateway.

use std::future::Future;

use anyhow::{Result, anyhow};
use axum::Router;
use fwit_gateway::flags::GatewayFlags;
use fwit_http_server::page as page_server;
use fwit_http_server::shutdown::shutdown_signal;

use crate::exit::ExitOutcome;
use crate::flags::{NativeEngineFlags, PageServerFlags, ServeCommandFlags};
use crate::native_engine::NativeEngine;
use crate::{page, terminal};

pub const TOKEN_NOTICE: &str = "Open this address, and keep it to yourself: its token lets the page send load from this process.";

/// Serves the page until Ctrl-C.
///
/// # Errors
/// When there is no page, or the port is taken.
pub fn run_serve(flags: &ServeCommandFlags) -> Result<ExitOutcome> {
    let ServeCommandFlags { serve, address, engine } = flags;
    let (router, engine) = page_router_and_engine(serve, engine)?;
    block_on_multi_thread(async {
        let stopped = shutdown_signal(false)?;
        let origin = match address {
            Some(address) => {
                page_server::serve_on_address(router, (*address, serve.port).into()).await?
            }
            None => page_server::serve_on_loopback(router, serve.port).await?,
        };
        if let Some(engine) = engine {
            println!("page: {origin}/#/?{}", engine.token_parameter());
            terminal::print_stderr_line(TOKEN_NOTICE);
            return engine.wait_for_exit().await;
        }
        println!("page: {origin}/");
        stopped.await;
        Ok(ExitOutcome::Success)
    })
}

pub fn page_router_and_engine(
    flags: &PageServerFlags,
    engine: &NativeEngineFlags,
) -> Result<(Router, Option<NativeEngine>)> {
    let files = page::page_files_router(flags.page.as_deref())?;
    let engine = NativeEngine::start(engine)?;
    let socket = engine.as_ref().map(NativeEngine::router).unwrap_or_default();
    Ok((page_server::with_page_headers_and_null_route(files).merge(socket), engine))
}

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

/// Runs a future to completion on a new multi-threaded runtime.
///
/// # Errors
/// When the runtime can't be created, or the future fails.
pub fn block_on_multi_thread<T>(future: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let result = runtime.block_on(future);
    // Does not wait for open connections.
    runtime.shutdown_background();
    result
}

/// Opens an address in the browser, or reports that none could be opened.
pub fn open_in_browser(link: &str) {
    if let Err(error) = open::that_detached(link) {
        terminal::print_stderr_line(&format!(
            "No browser could be opened ({error}): open the page by its URL."
        ));
    }
}
