//! The delays that the flags add to requests, so that a local node behaves like a distant or busy
//! one.

use std::time::{Duration, Instant};

use crate::flags::{ClusterFlags, duration_from_millis};
use crate::raft::NodeId;
use crate::route::DataRouteKind;
use crate::shape::{PreciseTimer, SingleServerQueue};

#[derive(Debug)]
pub struct SimulatedLatency {
    timer: PreciseTimer,
    /// Reads and writes share it.
    queue: SingleServerQueue,
    read_service_time: Duration,
    write_service_time: Duration,
    client_one_way_delay: Duration,
    redirect_delay: Duration,
}

impl SimulatedLatency {
    pub(super) fn new(cluster: &ClusterFlags, id: NodeId, timer: PreciseTimer) -> Self {
        Self {
            timer,
            queue: SingleServerQueue::default(),
            read_service_time: duration_from_millis(cluster.read_ms),
            write_service_time: duration_from_millis(cluster.write_ms),
            client_one_way_delay: cluster.client_one_way_delay(id),
            redirect_delay: duration_from_millis(cluster.redirect_ms),
        }
    }

    /// Waits for half a client's round trip.
    pub fn wait_one_way(&self) -> impl Future<Output = ()> {
        self.timer.sleep(self.client_one_way_delay)
    }

    /// Waits for the time that a follower needs for a redirect.
    pub fn wait_for_redirect(&self) -> impl Future<Output = ()> {
        self.timer.sleep(self.redirect_delay)
    }

    /// Queues a request. The future completes when it has been served. `None` if such requests
    /// have no service time.
    pub fn enqueue(&self, kind: DataRouteKind) -> Option<impl Future<Output = ()>> {
        let service_time = if kind == DataRouteKind::Read {
            self.read_service_time
        } else {
            self.write_service_time
        };
        let finishes_at = self.queue.enqueue(Instant::now(), service_time)?;
        Some(self.timer.sleep_until(finishes_at))
    }
}
