//! Loads the data of a view asynchronously.

use std::future::{Future, pending};

use futures_channel::oneshot;
use leptos::prelude::*;
use leptos::task::spawn_local;

/// Creates a resource whose future runs to completion even after the view is gone. IndexedDB would
/// call back into a dropped future otherwise.
pub fn run_to_completion_resource<T: 'static, F: Future<Output = T> + 'static>(
    work: impl Fn() -> F + 'static,
) -> LocalResource<T> {
    LocalResource::new(move || {
        let (done, result) = oneshot::channel();
        let work = work();
        spawn_local(async move { drop(done.send(work.await)) });
        async move {
            match result.await {
                Ok(value) => value,
                // The page is being closed.
                Err(_) => pending().await,
            }
        }
    })
}
