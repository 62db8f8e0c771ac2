//! The queue of a node that serves one request at a time.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// A node's single-server queue. It serves requests first come, first served, each for its service
/// time.
///
/// Only the time at which the server becomes free is stored (Lindley, 1952). A request departs at
/// `max(now, free) + service`, so timing errors don't accumulate from one request to the next. A
/// client that disconnects still uses up its service time, as on a server that does not notice.
#[derive(Debug, Default)]
pub struct SingleServerQueue {
    free_at: Mutex<Option<Instant>>,
}

impl SingleServerQueue {
    /// Adds a request to the queue, and returns when its service ends. `None` for a service time of
    /// zero.
    pub fn enqueue(&self, now: Instant, service_time: Duration) -> Option<Instant> {
        if service_time.is_zero() {
            return None;
        }
        let mut free = self.free_at.lock().unwrap_or_else(PoisonError::into_inner);
        let departs = free.map_or(now, |free| free.max(now)) + service_time;
        *free = Some(departs);
        Some(departs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_server_serves_one_at_a_time_in_order() {
        let server = SingleServerQueue::default();
        let now = Instant::now();
        let service = Duration::from_millis(5);
        let departures: Vec<_> = (1..=3).map(|_| server.enqueue(now, service)).collect();
        assert_eq!(departures, (1..=3).map(|n| Some(now + service * n)).collect::<Vec<_>>());
        let later = now + Duration::from_secs(1);
        assert_eq!(
            server.enqueue(later, service),
            Some(later + service),
            "an idle server starts at once"
        );
        assert_eq!(server.enqueue(later, Duration::ZERO), None);
    }
}
