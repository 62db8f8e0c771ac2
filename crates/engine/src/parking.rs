//! Pauses clients that the load does not need at the moment. A client is only paused between two
//! requests.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::{Poll, Waker};

/// The number of active clients, and the paused ones.
#[derive(Debug)]
pub struct Parking {
    wanted: Cell<u32>,
    waiting: RefCell<Vec<(u32, Waker)>>,
}

impl Default for Parking {
    fn default() -> Parking {
        Parking { wanted: Cell::new(u32::MAX), waiting: RefCell::default() }
    }
}

impl Parking {
    /// Activates all clients with a number below `wanted`, and pauses the others.
    pub fn set(&self, wanted: u32) {
        if self.wanted.replace(wanted) < wanted {
            let (go, stay): (Vec<_>, Vec<_>) =
                self.waiting.take().into_iter().partition(|(client, _)| *client < wanted);
            self.waiting.replace(stay);
            go.into_iter().for_each(|(_, waker)| waker.wake());
        }
    }

    /// Whether a client is active.
    pub fn wants(&self, client: u32) -> bool {
        client < self.wanted.get()
    }

    /// Waits until the client is active.
    pub async fn wanted(&self, client: u32) {
        poll_fn(|cx| {
            if self.wants(client) {
                return Poll::Ready(());
            }
            let mut waiting = self.waiting.borrow_mut();
            match waiting.iter_mut().find(|(e, _)| *e == client) {
                Some((_, waker)) => waker.clone_from(cx.waker()),
                None => waiting.push((client, cx.waker().clone())),
            }
            Poll::Pending
        })
        .await;
    }
}

#[cfg(test)]
mod tests {
    use std::future::Future;
    use std::pin::pin;
    use std::task::Context;

    use super::*;

    #[test]
    fn clients_below_the_number_go_on_and_the_rest_waits() {
        let parking = Parking::default();
        assert!(parking.wants(9_999));
        parking.set(1);
        let mut cx = Context::from_waker(Waker::noop());
        let (mut client_1, mut client_5) = (pin!(parking.wanted(1)), pin!(parking.wanted(5)));
        assert!(
            client_1.as_mut().poll(&mut cx).is_pending()
                && client_5.as_mut().poll(&mut cx).is_pending()
        );
        parking.set(3);
        assert!(client_1.poll(&mut cx).is_ready() && client_5.as_mut().poll(&mut cx).is_pending());
        assert_eq!(parking.waiting.borrow().len(), 1, "who goes on is forgotten");
        parking.set(2);
        parking.set(6);
        assert!(client_5.poll(&mut cx).is_ready());
    }
}
