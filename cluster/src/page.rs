//! `page`: serves a built page on loopback, for the demo and for tests.

use fwit_http_server::page::{
    serve_on_loopback, static_file_router, with_page_headers_and_null_route,
};
use fwit_http_server::shutdown::shutdown_signal;

use crate::flags::PageFlags;

/// Serves a folder until a signal, or the end of standard input, stops it. Prints `page: ORIGIN`
/// when it is ready.
///
/// # Errors
/// When the folder has no page, or the port is in use.
pub async fn run_page_server(flags: PageFlags) -> anyhow::Result<()> {
    let stopped = shutdown_signal(flags.exit_on_stdin_eof)?;
    let origin = serve_on_loopback(
        with_page_headers_and_null_route(static_file_router(&flags.folder)?),
        flags.port,
    )
    .await?;
    println!("page: {origin}");
    stopped.await;
    Ok(())
}
