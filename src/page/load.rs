//! Asynchronous data of a view.

use std::future::{Future, pending};

use futures_channel::oneshot;
use leptos::prelude::*;
use leptos::task::spawn_local;

/// A resource whose work continues after the view no longer exists, because IndexedDB calls back
/// even if the future was dropped.
pub fn detached_resource<T: 'static, F: Future<Output = T> + 'static>(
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
