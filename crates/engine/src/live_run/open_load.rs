//! An open load: requests become due by a schedule, independent of earlier ones.

use std::pin::pin;

use futures_util::future::{Either, select};
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt};
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::units::Micros;

use super::{BoxedTask, LiveRun, TICK_INTERVAL};
use crate::environment::{Clock, Transport};
use crate::future_list::next_or_never;
use crate::load::arrivals::ArrivalSchedule;
use crate::run_windows::RunWindows;

/// The position in the current schedule.
struct UpcomingArrivals {
    schedule: ArrivalSchedule,
    /// The schedule's times count from here.
    origin: Micros,
    next: Option<Micros>,
    /// The rate that has replaced the plan's, requests per second.
    rate_override: Option<f64>,
}

impl UpcomingArrivals {
    fn new(mut schedule: ArrivalSchedule, origin: Micros, rate_override: Option<f64>) -> Self {
        let next = schedule.next();
        UpcomingArrivals { schedule, origin, next, rate_override }
    }

    /// Begins a new schedule at `now` if the user or a capacity search has set another rate.
    fn follow_rate(&mut self, rate_override: Option<f64>, plan: &Plan, now: Micros) {
        if rate_override != self.rate_override
            && let Some(rate) = rate_override
            && let LoadModel::Open { arrivals, .. } = plan.load.model
        {
            let schedule = ArrivalSchedule::new(plan.seed.wrapping_add(now.0), rate, arrivals, &[]);
            *self = UpcomingArrivals::new(schedule, now, rate_override);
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

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// The clients send the requests in turn. If the queue is full, a request is dropped, which
    /// limits the memory.
    pub(super) async fn run_open_load(&self, schedule: ArrivalSchedule) {
        let shared = &self.shared;
        let RunWindows { start, measured_from, measured_to } = shared.recording.windows.get();
        let mut in_flight: FuturesUnordered<BoxedTask> = FuturesUnordered::new();
        let mut arrivals = UpcomingArrivals::new(schedule, start, None);
        let mut clients = self.clients.iter().cycle();
        loop {
            let now = shared.clock.now();
            arrivals.follow_rate(shared.workload.load_override.get(), &shared.plan, now);
            let due = arrivals.next_due(measured_to);
            if now < due {
                // Wait for at most a tick, because the rate may change in the meantime.
                let mut wait = pin!(shared.clock.sleep_until(due.min(now + TICK_INTERVAL)));
                loop {
                    // Requests in flight continue during the wait.
                    let work = pin!(next_or_never(&mut in_flight));
                    if let Either::Left(_) = select(wait.as_mut(), work).await {
                        break;
                    }
                }
                continue;
            }

            if due >= measured_to || !shared.workload.request_limit.allows_more() {
                break;
            }
            let Some(client) = clients.next() else { break };
            arrivals.advance();
            let is_measured = due >= measured_from;
            shared.workload.due.increment(is_measured);
            if self.is_queue_full(in_flight.len()) {
                shared.workload.dropped.increment(is_measured);
                continue;
            }
            shared.workload.request_limit.record_begin();
            in_flight.push(Box::pin(client.execute_pass(due, shared.clock.now()).map(drop)));
        }
        while in_flight.next().await.is_some() {}
    }

    /// Of the unfinished requests, those without a permit are in the queue.
    fn is_queue_full(&self, unfinished: usize) -> bool {
        let sending = self.shared.routing.permits.permits_in_use() as usize;
        unfinished.saturating_sub(sending) >= self.shared.plan.load.queue_max as usize
    }
}
