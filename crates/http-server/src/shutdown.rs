//! Waits for the signal that stops a server.

use std::io;

/// Waits for Ctrl-C, SIGTERM or, with `on_stdin_eof`, the end of standard input. Signals are caught
/// from this call on, not only once the future is awaited. Call it before anything is printed.
///
/// # Errors
/// When the signal handlers can't be installed.
pub fn shutdown_signal(on_stdin_eof: bool) -> io::Result<impl Future<Output = ()>> {
    let (mut interrupt, mut terminate) = {
        #[cfg(unix)]
        {
            use tokio::signal::unix::{SignalKind, signal};
            (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?)
        }
        #[cfg(windows)]
        {
            (tokio::signal::windows::ctrl_c()?, tokio::signal::windows::ctrl_close()?)
        }
    };
    let (sender, eof) = tokio::sync::oneshot::channel();
    if on_stdin_eof {
        std::thread::spawn(move || {
            // A read error ends the input too.
            let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
            // Sending fails if a signal came first.
            let _ = sender.send(());
        });
    }
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            Ok(()) = eof, if on_stdin_eof => {}
        }
    })
}
