//! Runs async code from the synchronous commands.

use anyhow::Result;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

/// Runs a future on this thread, with timers and network.
pub fn block_on_local<T>(future: impl Future<Output = T>) -> Result<T> {
    let runtime = Builder::new_current_thread().enable_all().build()?;
    Ok(runtime.block_on(LocalSet::new().run_until(future)))
}

/// Runs a future to completion on a new multi-threaded runtime.
///
/// # Errors
/// When the runtime can't be created, or the future fails.
pub fn block_on_multi_thread<T>(future: impl Future<Output = Result<T>>) -> Result<T> {
    let runtime = Builder::new_multi_thread().enable_all().build()?;
    let result = runtime.block_on(future);
    // Does not wait for open connections.
    runtime.shutdown_background();
    result
}
