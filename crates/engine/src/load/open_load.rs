//! Starts the passes of one population when they are due, whether or not earlier ones have ended.

use std::pin::{Pin, pin};
use std::rc::Rc;

use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use fwit_plan::plan::split::PartIndex;
use fwit_plan::plan::{ArrivalDistribution, LoadModel, Population};
use fwit_quantities::units::Micros;

use super::arrivals::ArrivalSchedule;
use super::client::{MixEntry, VirtualClient};
use super::client_queue::{Arrival, ClientQueue};
use crate::consistency::register::hash_value;
use crate::environment::{Clock, Transport};
use crate::future_list::next_or_never;
use crate::run_state::SharedRunState;
use crate::run_windows::RunWindows;

/// Longest wait for an arrival, because the rate may change in the meantime.
pub(super) const RATE_POLL_INTERVAL: Micros = Micros(250_000);

pub(crate) struct OpenLoad<'a, T, C> {
    shared: &'a SharedRunState<T, C>,
    population: Population,
    clients: &'a [Rc<VirtualClient<T, C>>],
    arrivals: UpcomingArrivals,
}

impl<'a, T: Transport, C: Clock> OpenLoad<'a, T, C> {
    /// `None` if the population has no rate. `all_clients` are those of the run.
    pub fn new(
        shared: &'a SharedRunState<T, C>,
        population: Population,
        all_clients: &'a [Rc<VirtualClient<T, C>>],
    ) -> Option<Self> {
        let LoadModel::Open { rate_per_s, arrivals } = population.model else { return None };
        let plan = &shared.plan;
        let (seed, stages) = match population.flow {
            Some(flow) => (plan.seed ^ hash_value(&shared.protocol.flows()[flow].name), &[][..]),
            None => (plan.seed, &plan.load.stages[..]),
        };
        let part =
            shared.session.inputs.shared_draw.as_ref().map_or(PartIndex::WHOLE, |it| it.part);
        let schedule =
            ArrivalSchedule::new(seed, rate_per_s, arrivals, stages).in_turn_with_other_parts(part);
        // The shared load also has the clients that were added so that each node has one.
        let end = population.flow.map_or(all_clients.len(), |_| population.clients.end as usize);
        let start = shared.recording.windows.get().start;
        Some(OpenLoad {
            shared,
            clients: &all_clients[population.clients.start as usize..end],
            population,
            arrivals: UpcomingArrivals::new(schedule, arrivals, start, None),
        })
    }

    /// The clients take the passes in turn. If the queue is full, a pass is dropped, which limits
    /// the memory.
    pub async fn run(self) {
        let OpenLoad { shared, population, clients, mut arrivals } = self;
        let RunWindows { measured_from, measured_to, .. } = shared.recording.windows.get();
        let queue = ClientQueue::new(shared, &population, clients);
        let mut in_flight = FuturesUnordered::<Pin<Box<dyn Future<Output = ()>>>>::new();
        let mut clients = clients.iter().cycle();
        loop {
            let now = shared.clock.now();
            if population.flow.is_none() {
                arrivals.follow_rate(shared.workload.load_override.get(), shared.plan.seed, now);
            }
            let due = arrivals.next_due(measured_to);
            if now < due {
                let mut wait = pin!(shared.clock.sleep_until(due.min(now + RATE_POLL_INTERVAL)));
                loop {
                    // Requests in flight continue during the wait.
                    let work = pin!(next_or_never(&mut in_flight));
                    if let Either::Left(_) = select(wait.as_mut(), work).await {
                        break;
                    }
                }
                continue;
            }

            if due >= measured_to || !shared.workload.limit.allows_pass() {
                break;
            }
            let Some(client) = clients.next() else { break };
            arrivals.advance();
            let is_measured = due >= measured_from;
            shared.workload.due.increment(is_measured);
            // Of the unfinished passes, those without a permit are in the queue.
            let unfinished = in_flight.len() + queue.as_ref().map_or(0, ClientQueue::waiting_count);
            let sending = shared.routing.permits.permits_in_use() as usize;
            if unfinished.saturating_sub(sending) >= shared.plan.load.queue_max as usize {
                shared.workload.dropped.increment(is_measured);
                continue;
            }
            shared.workload.limit.begin_pass();
            in_flight.push(match (client.pick_from_mix(), &queue) {
                (MixEntry::Flow(flow), Some(queue)) => Box::pin(queue.serve(Arrival { flow, due })),
                (picked, _) => {
                    Box::pin(client.execute_pass(picked, due, shared.clock.now()).map(drop))
                }
            });
        }
        while in_flight.next().await.is_some() {}
    }
}

/// The position in the current schedule.
struct UpcomingArrivals {
    schedule: ArrivalSchedule,
    distribution: ArrivalDistribution,
    /// The schedule's times count from here.
    origin: Micros,
    next: Option<Micros>,
    /// The rate that has replaced the plan's, requests per second.
    rate_override: Option<f64>,
}

impl UpcomingArrivals {
    fn new(
        mut schedule: ArrivalSchedule,
        distribution: ArrivalDistribution,
        origin: Micros,
        rate_override: Option<f64>,
    ) -> Self {
        let next = schedule.next();
        UpcomingArrivals { schedule, distribution, origin, next, rate_override }
    }

    /// Begins a new schedule at `now` if the user or a capacity search has set another rate.
    fn follow_rate(&mut self, rate_override: Option<f64>, seed: u64, now: Micros) {
        if rate_override != self.rate_override
            && let Some(rate) = rate_override
        {
            let schedule =
                ArrivalSchedule::new(seed.wrapping_add(now.0), rate, self.distribution, &[]);
            *self = UpcomingArrivals::new(schedule, self.distribution, now, rate_override);
        }
    }

    /// When the next request is due, or `end` if none is due before it.
    fn next_due(&self, end: Micros) -> Micros {
        self.next.map_or(end, |offset| self.origin + offset).min(end)
    }

    fn advance(&mut self) {
        self.next = self.schedule.next();
    }
}
