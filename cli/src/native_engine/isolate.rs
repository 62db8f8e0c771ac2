//! Keeps a panic in one task from ending the engine.

/// Runs work as a task of its own, so that a panic ends only that work.
pub async fn isolate<T: 'static, E: From<String> + 'static>(
    work: impl Future<Output = Result<T, E>> + 'static,
) -> Result<T, E> {
    let crashed =
        |_| Err("fwit has an internal error. Its terminal shows the details.".to_string().into());
    tokio::task::spawn_local(Box::pin(work)).await.unwrap_or_else(crashed)
}
