//! The steps of a search: sets the rate, waits, and evaluates the recorded seconds.

use fwit_model::plan::threshold::Metric;
use fwit_quantities::sample::Measure;
use fwit_quantities::units::Micros;
use fwit_stats::sparse::{Sparse, bucket_range};

use super::gave_way::{Judged, Part};
use super::{Capacity, CapacitySearch, CapacityStep, FAILING, step};
use crate::environment::{Clock, Transport};
use crate::live_run::{LiveRun, TICK};
use fwit_run::verdict::Disturbance;

/// The start of a step, in which the cluster adapts to the rate, s. It is not measured.
const SETTLES_S: u64 = 1;
/// Requests per second while the cluster answers the rest of an overload.
const REST: f64 = 0.01;

/// How many values reach the limit. Counts a part of the bucket that contains it.
fn beyond(times: &Sparse, limit_us: f64) -> f64 {
    let share = |&(bucket, count): &(u16, u32)| {
        let (low, width) = bucket_range(bucket);
        let part = (low as f64 + width as f64 - limit_us) / width as f64;
        f64::from(count) * part.clamp(0.0, 1.0)
    };
    times.cells().iter().map(share).sum()
}

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// The result of the capacity search, if the run has one.
    pub fn found_capacity(&self) -> Option<Capacity> {
        self.capacity.borrow().as_ref().map(|search| search.found.borrow().clone())
    }

    /// Updates the result after a step.
    fn conclude(&self, search: &CapacitySearch) {
        let topology = self.shared.topology.borrow();
        let leader = self.shared.leader.known().map(usize::from);
        let name = |node: usize| {
            let name = topology.nodes.get(node).map_or_else(String::new, |n| n.name.clone());
            (name, leader == Some(node))
        };
        let ops: Vec<String> =
            self.shared.protocol.operations().iter().map(|op| op.name.clone()).collect();
        search.found.replace(search.capacity(name, &ops));
    }

    /// Varies the rate until more steps would not improve the result. Never returns if the run has
    /// no search.
    pub(crate) async fn search_capacity(&self) {
        let shared = &self.shared;
        let search = self.capacity.borrow().clone();
        let Some(search) = search else { return std::future::pending().await };
        shared.clock.sleep_until(shared.windows.get().1).await;
        self.try_rates(&search).await;
        // The load reads its rate once per tick.
        shared.level.set(Some(REST));
        shared.clock.sleep_until(shared.clock.now() + TICK).await;
    }

    /// Tries one rate after another, until no further one would improve the result.
    async fn try_rates(&self, search: &CapacitySearch) {
        let shared = &self.shared;
        let (start, _, _) = shared.windows.get();
        loop {
            let Some(rate) = search.state.borrow().0.next() else { return };
            shared.level.set(Some(rate));
            let second = |s: u64| start + Micros(1_000_000 * s);
            let from_s = shared.clock.now().since(start).0.div_ceil(1_000_000) + SETTLES_S;
            let to_s = from_s + search.length_s(rate);
            shared.clock.sleep_until(second(from_s)).await;
            let before = self.behind();
            for s in from_s + 1..=to_s {
                shared.clock.sleep_until(second(s)).await;
                if self.mostly_fails(s - 1) {
                    return;
                }
            }
            let unsent = (self.behind() - before).max(0.0);
            let judged = self.judge(search, rate, [from_s, to_s], unsent);
            let held = {
                let (search, all) = &mut *search.state.borrow_mut();
                search.add(step(&judged));
                all.push(judged);
                all.last().is_some_and(|judged| search.held(&step(judged)))
            };
            self.conclude(search);
            if !held {
                shared.level.set(Some(REST));
                let patience = shared.clock.now() + shared.plan.load.timeout;
                while shared.recorder.borrow().in_system() > 0 && shared.clock.now() < patience {
                    shared.clock.sleep_until(shared.clock.now() + Micros(20_000)).await;
                }
            }
        }
    }

    /// Requests that were due, but wait to be sent or were dropped.
    fn behind(&self) -> f64 {
        f64::from(self.shared.recorder.borrow().gauges().1.value()) + self.dropped.get() as f64
    }

    /// Whether at least half of a second's requests failed.
    fn mostly_fails(&self, second: u64) -> bool {
        let recorder = self.shared.recorder.borrow();
        let Some(second) = recorder.seconds().get(second as usize) else { return false };
        let failed: f64 = second.ops.iter().map(|op| f64::from(op.errors)).sum();
        let all = failed + second.ops.iter().map(|op| f64::from(op.answers)).sum::<f64>();
        all >= 20.0 && failed >= FAILING * all
    }

    fn judge(
        &self,
        search: &CapacitySearch,
        rate: f64,
        [from, to]: [u64; 2],
        unsent: f64,
    ) -> Judged {
        let shared = &self.shared;
        let recorder = shared.recorder.borrow();
        let ops = shared.protocol.operations();
        let latency = matches!(search.limit.metric, Metric::Latency(..));
        let mut judged = Judged {
            unsent,
            ops: vec![Part::default(); ops.len()],
            nodes: vec![Part::default(); recorder.nodes().len()],
            ..Judged::default()
        };
        let (mut times, mut late, mut ended, mut answers) = (Sparse::default(), 0.0, 0.0, 0.0);
        for second in recorder.seconds().iter().take(to as usize).skip(from as usize) {
            for (i, op) in second.ops.iter().enumerate() {
                let limited = search.limit.op.as_ref().is_none_or(|op| ops[i].name == *op);
                let latencies =
                    if search.measure == Measure::Response { &op.response } else { &op.cluster };
                let slow = if latency { beyond(latencies, search.limit.limit) } else { 0.0 };
                let part = &mut judged.ops[i];
                part.took += latencies
                    .cells()
                    .iter()
                    .map(|(bucket, count)| bucket_range(*bucket).0 as f64 * f64::from(*count))
                    .sum::<f64>();
                answers += f64::from(op.answers);
                if limited {
                    let failed = f64::from(op.errors);
                    part.requests += f64::from(op.answers) + failed;
                    ended += f64::from(op.answers) + failed;
                    for (outcome, count) in &op.kinds {
                        judged.failures[outcome.index()] += u64::from(*count);
                    }
                    late += failed + slow;
                    times.merge(latencies);
                }
            }
            for (part, node) in judged.nodes.iter_mut().zip(&second.nodes) {
                part.requests += f64::from(node.answers);
                part.took += node.cluster_us as f64;
            }
        }
        let seconds = (to - from) as f64;
        let all = ended + unsent;
        // Less than half of the requests ended, so most take longer than the step.
        let stuck = search.limit.op.is_none() && ended < rate * seconds / 2.0;
        let span = [from, to].map(|s| shared.windows.get().0 + Micros(1_000_000 * s));
        let instrument = shared.instrument.borrow();
        let pressed =
            instrument.time_of(Disturbance::Pressure, (span[0], span[1]), shared.clock.now());
        judged.busy = 2 * pressed.0 > span[1].since(span[0]).0;
        judged.step = CapacityStep {
            from_s: from as u32,
            to_s: to as u32,
            rate_per_s: rate,
            answers_per_s: answers / seconds,
            late: if stuck { 1.0 } else { ((late + unsent) / all.max(1.0)).min(1.0) },
            p50_us: times.at(0.5).unwrap_or_default(),
            p99_us: times.at(0.99).unwrap_or_default(),
        };
        judged
    }
}
