//! Waits on a list of futures that may be empty.

use std::future::Future;

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;

/// The output of the next future that ends. Waits forever if the list is empty.
pub(crate) async fn next_or_never<F: Future>(list: &mut FuturesUnordered<F>) -> F::Output {
    match list.next().await {
        Some(output) => output,
        None => std::future::pending().await,
    }
}
