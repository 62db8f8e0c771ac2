//! Keeps an asynchronous computation up to date with its input.

use std::future::Future;

use leptos::prelude::*;
use leptos::task::spawn_local;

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
