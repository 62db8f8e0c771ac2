//! Runs hyper's HTTP/1.1 connection inside the request that uses it.
//!
//! As a task of its own, the connection would be scheduled three times per request, and the
//! request's times would include the waits between the two tasks. Nothing polls an idle connection:
//! if the node has closed it, hyper returns the next request unsent.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};

use tokio::task::coop::{has_budget_remaining, poll_proceed};

/// The future that reads and writes an HTTP/1.1 connection's socket.
pub(crate) struct Http1Driver {
    /// `None` after the connection has ended. Dropping it fails the request that waits for it.
    connection: Option<Pin<Box<dyn Future<Output = hyper::Result<()>>>>>,
}

impl std::fmt::Debug for Http1Driver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Http1Driver").finish_non_exhaustive()
    }
}

impl Http1Driver {
    pub(crate) fn new(connection: impl Future<Output = hyper::Result<()>> + 'static) -> Self {
        Http1Driver { connection: Some(Box::pin(connection)) }
    }

    /// Writes the request that was just passed to hyper, and waits for its response.
    pub(crate) fn write_and_wait<F: Future>(
        &mut self,
        mut response: Pin<&mut F>,
    ) -> impl Future<Output = F::Output> {
        let mut is_first_poll = true;
        poll_fn(move |cx| {
            if !std::mem::take(&mut is_first_poll)
                && let Poll::Ready(output) = self.poll_then(Waker::noop(), response.as_mut())
            {
                return Poll::Ready(output);
            }
            self.poll_then(cx.waker(), response.as_mut())
        })
    }

    /// Waits for a future that only this connection can complete.
    pub(crate) fn wait_for<F: Future>(
        &mut self,
        mut future: Pin<&mut F>,
    ) -> impl Future<Output = F::Output> {
        poll_fn(move |cx| {
            if let Poll::Ready(output) = future.as_mut().poll(&mut noop_context()) {
                return Poll::Ready(output);
            }
            if let Poll::Ready(output) = self.poll_then(Waker::noop(), future.as_mut()) {
                return Poll::Ready(output);
            }
            self.poll_then(cx.waker(), future.as_mut())
        })
    }

    /// Polls the connection with `waker`, and then the future that depends on it.
    ///
    /// Hyper's channels would wake the task that is already running, so callers first try without a
    /// waker. Invariant: the last poll before they return `Pending` has the task's waker.
    fn poll_then<F: Future>(&mut self, waker: &Waker, future: Pin<&mut F>) -> Poll<F::Output> {
        let cx = &mut Context::from_waker(waker);
        // Tokio's cooperative budget ends this poll if a node never stops sending. The budget is
        // restored afterwards, because the clients share their task with the rest of the run.
        let _restores_budget = ready!(poll_proceed(cx));
        if let Some(connection) = &mut self.connection
            && connection.as_mut().poll(cx).is_ready()
        {
            self.connection = None;
        }
        let polled = future.poll(&mut noop_context());
        // Without budget, a channel is pending although it has a value.
        if polled.is_pending() && !has_budget_remaining() {
            waker.wake_by_ref();
        }
        polled
    }
}

fn noop_context() -> Context<'static> {
    Context::from_waker(Waker::noop())
}
