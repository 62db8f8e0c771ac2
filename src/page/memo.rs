//! Memos of values that can't be compared.

use leptos::prelude::*;

/// Creates a memo for a value without `PartialEq`. It notifies on every recomputation.
pub fn memo_without_eq<T: Send + Sync + 'static>(
    make: impl Fn() -> T + Send + Sync + 'static,
) -> Memo<T> {
    Memo::new_with_compare(move |_| make(), |_, _| true)
}
