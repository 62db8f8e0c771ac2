//! `fwit serve`: serves the page, with the native engine if the flags ask for it.

use anyhow::Result;
use axum::Router;
use fwit_http_server::page as page_server;
use fwit_http_server::shutdown::shutdown_signal;

use crate::exit::ExitOutcome;
use crate::flags::{NativeEngineFlags, PageServerFlags, ServeCommandFlags};
use crate::native_engine::NativeEngine;
use crate::runtime::block_on_multi_thread;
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
