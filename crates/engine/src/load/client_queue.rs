//! At a fixed rate, hands each pass to a client whose session is free, in the order of their arrivals.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Rc;

use fwit_plan::plan::Population;
use fwit_quantities::units::Micros;

use super::client::VirtualClient;
use crate::environment::{Clock, Transport};
use crate::run_state::SharedRunState;

#[derive(Clone, Copy)]
pub(crate) struct Arrival {
    pub flow: usize,
    pub due: Micros,
}

/// Invariant: arrivals wait only while no client is free.
pub(crate) struct ClientQueue<'a, T: Transport, C: Clock> {
    shared: &'a SharedRunState<T, C>,
    population: &'a Population,
    clients: &'a [Rc<VirtualClient<T, C>>],
    free: RefCell<VecDeque<&'a VirtualClient<T, C>>>,
    waiting: RefCell<VecDeque<Arrival>>,
}

impl<'a, T: Transport, C: Clock> ClientQueue<'a, T, C> {
    /// `None` if a client can have any number of passes.
    pub fn new(
        shared: &'a SharedRunState<T, C>,
        population: &'a Population,
        clients: &'a [Rc<VirtualClient<T, C>>],
    ) -> Option<Self> {
        let has_sessions =
            clients.iter().any(|it| shared.identities.node_of(it.number).has_session_cookies());
        has_sessions.then(|| ClientQueue {
            shared,
            population,
            clients,
            free: RefCell::new(clients.iter().map(Rc::as_ref).collect()),
            waiting: RefCell::default(),
        })
    }

    pub fn waiting_count(&self) -> usize {
        self.waiting.borrow().len()
    }

    /// Returns at once if the arrival has to wait. Otherwise its client also serves those that wait
    /// when its pass ends.
    pub async fn serve(&self, first: Arrival) {
        let (clock, demand) =
            (&self.shared.clock, || self.shared.workload.demand_of(self.population));
        demand().record_arrival(first.due);
        let Some(client) = self.free.borrow_mut().pop_front() else {
            demand().record_delay(self.clients.len());
            demand().waiting_passes += 1;
            return self.waiting.borrow_mut().push_back(first);
        };
        let mut next = Some((first, Micros::ZERO));
        while let Some((Arrival { flow, due }, queued)) = next {
            let start = clock.now();
            client.execute_flow(flow, due, queued).await;
            demand().record_pass(clock.now().since(start));
            if self.shared.routing.permits.is_closed_to_new_requests() {
                return;
            }
            next = self
                .waiting
                .borrow_mut()
                .pop_front()
                .map(|arrival| (arrival, clock.now().since(arrival.due)));
            demand().waiting_passes = self.waiting_count();
        }
        self.free.borrow_mut().push_back(client);
    }
}

impl<T: Transport, C: Clock> Drop for ClientQueue<'_, T, C> {
    fn drop(&mut self) {
        for (Arrival { flow, due }, client) in
            self.waiting.take().into_iter().zip(self.clients.iter().cycle())
        {
            client.record_unsent_pass(flow, due);
        }
    }
}
