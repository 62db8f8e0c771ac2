//! Pauses clients that the load does not need at the moment. A client is only paused between two
//! requests.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::task::{Poll, Waker};

/// The number of active clients, and the paused ones.
#[derive(Debug)]
pub struct ClientParking {
    active_count: Cell<u32>,
    waiting: RefCell<Vec<(u32, Waker)>>,
}

impl Default for ClientParking {
    fn default() -> ClientParking {
        ClientParking { active_count: Cell::new(u32::MAX), waiting: RefCell::default() }
    }
}

impl ClientParking {
    /// Activates all clients with a number below `active_count`, and pauses the others.
    pub fn set_active_count(&self, active_count: u32) {
        if self.active_count.replace(active_count) < active_count {
            let (resumed, still_parked): (Vec<_>, Vec<_>) =
                self.waiting.take().into_iter().partition(|(client, _)| *client < active_count);
            self.waiting.replace(still_parked);
            resumed.into_iter().for_each(|(_, waker)| waker.wake());
        }
    }

    pub fn is_active(&self, client: u32) -> bool {
        client < self.active_count.get()
    }

    pub async fn wait_until_active(&self, client: u32) {
        poll_fn(|cx| {
            if self.is_active(client) {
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
    fn only_clients_below_active_count_resume() {
        let parking = ClientParking::default();
        assert!(parking.is_active(9_999));
        parking.set_active_count(1);
        let mut cx = Context::from_waker(Waker::noop());
        let mut client_1 = pin!(parking.wait_until_active(1));
        let mut client_5 = pin!(parking.wait_until_active(5));
        assert!(
            client_1.as_mut().poll(&mut cx).is_pending()
                && client_5.as_mut().poll(&mut cx).is_pending()
        );
        parking.set_active_count(3);
        assert!(client_1.poll(&mut cx).is_ready() && client_5.as_mut().poll(&mut cx).is_pending());
        assert_eq!(parking.waiting.borrow().len(), 1, "who goes on is forgotten");
        parking.set_active_count(2);
        parking.set_active_count(6);
        assert!(client_5.poll(&mut cx).is_ready());
    }
}
