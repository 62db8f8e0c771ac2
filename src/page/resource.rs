//! Asynchronously loaded data for a view.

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

/// Calls `compute` with the value of `requested`, one call at a time. Values that are replaced
/// during a call are skipped. Returns whether the latest value is still to be computed.
pub fn compute_latest<T, F>(
    requested: Memo<T>,
    compute: impl Fn(T) -> F + Copy + 'static,
) -> Memo<bool>
where
    T: Clone + PartialEq + Send + Sync + 'static,
    F: Future<Output = ()>,
{
    let computed = RwSignal::new(None::<T>);
    let is_busy = StoredValue::new(false);
    Effect::new(move |_| {
        requested.track();
        if is_busy.try_update_value(|is_busy| std::mem::replace(is_busy, true)) != Some(false) {
            return;
        }
        spawn_local(async move {
            while let Some(value) = requested.try_get_untracked()
                && computed.try_with_untracked(|done| done.as_ref() != Some(&value)) == Some(true)
            {
                compute(value.clone()).await;
                computed.try_set(Some(value));
            }
            is_busy.try_set_value(false);
        });
    });
    Memo::new(move |_| computed.read().as_ref() != Some(&requested.read()))
}
