//! The building blocks of traffic shaping.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::{oneshot, watch};

/// The kernel wakes a sleeping thread about 50 µs late, so the thread busy-waits for this long
/// before a deadline.
const BUSY_WAIT_DURATION: Duration = Duration::from_micros(60);

/// Without waiters, the thread checks this often whether the timer has been dropped.
const IDLE_SLEEP: Duration = Duration::from_millis(500);

#[derive(Debug, Default)]
struct TimerWaiters {
    last_ticket: u64,
    /// The earliest deadline is on top.
    heap: BinaryHeap<Reverse<TimerWaiter>>,
}

impl TimerWaiters {
    fn push(&mut self, due: Instant, wake: oneshot::Sender<()>) {
        self.last_ticket += 1;
        self.heap.push(Reverse(TimerWaiter { due, ticket: self.last_ticket, wake }));
    }

    fn next_deadline(&self) -> Option<Instant> {
        self.heap.peek().map(|Reverse(waiter)| waiter.due)
    }

    fn wake_due(&mut self, now: Instant) {
        while self.next_deadline().is_some_and(|due| due <= now) {
            if let Some(Reverse(waiter)) = self.heap.pop() {
                // Sending fails if the waiter has given up.
                let _ = waiter.wake.send(());
            }
        }
    }
}

#[derive(Debug)]
struct TimerWaiter {
    due: Instant,
    /// Keeps the order of arrival among equal deadlines.
    ticket: u64,
    wake: oneshot::Sender<()>,
}

impl PartialEq for TimerWaiter {
    fn eq(&self, other: &Self) -> bool {
        (self.due, self.ticket) == (other.due, other.ticket)
    }
}
impl Eq for TimerWaiter {}
impl PartialOrd for TimerWaiter {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}
impl Ord for TimerWaiter {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (self.due, self.ticket).cmp(&(other.due, other.ticket))
    }
}

/// Waits with sub-millisecond precision. Clones share the thread, which ends with the last one.
///
/// It runs on its own thread and uses the kernel's timers, because tokio's have a resolution of 1
/// ms.
#[derive(Debug, Clone)]
pub(crate) struct PreciseTimer {
    shared: Arc<TimerWaitQueue>,
}

#[derive(Debug, Default)]
struct TimerWaitQueue {
    waiting: Mutex<TimerWaiters>,
    changed: Condvar,
}

impl PreciseTimer {
    /// Starts the timer's thread.
    pub fn start() -> std::io::Result<Self> {
        let shared = Arc::new(TimerWaitQueue::default());
        let weak = Arc::downgrade(&shared);
        std::thread::Builder::new().name("timer".to_owned()).spawn(move || {
            while let Some(shared) = weak.upgrade() {
                shared.wake_due_waiters_and_sleep();
            }
        })?;
        Ok(Self { shared })
    }

    /// Sleeps for `time`. Returns immediately if it is zero.
    pub async fn sleep(&self, time: Duration) {
        if !time.is_zero() {
            self.sleep_until(Instant::now() + time).await;
        }
    }

    pub async fn sleep_until(&self, due: Instant) {
        if due <= Instant::now() {
            return;
        }
        let (wake, woken) = oneshot::channel();
        self.shared.waiting.lock().unwrap_or_else(PoisonError::into_inner).push(due, wake);
        self.shared.changed.notify_one();
        // The thread lives as long as `self.shared`, so it always wakes this waiter.
        let _ = woken.await;
    }
}

impl TimerWaitQueue {
    /// Wakes all waiters that are due. Then sleeps until the next deadline or a new waiter, or for
    /// [`IDLE_SLEEP`] if nobody waits.
    fn wake_due_waiters_and_sleep(&self) {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        waiting.wake_due(now);
        let next = waiting.next_deadline().map(|due| due.saturating_duration_since(now));
        match next {
            Some(remaining) if remaining <= BUSY_WAIT_DURATION => {
                drop(waiting);
                std::hint::spin_loop();
            }
            remaining => {
                let sleep =
                    remaining.map_or(IDLE_SLEEP, |remaining| remaining - BUSY_WAIT_DURATION);
                drop(self.changed.wait_timeout(waiting, sleep));
            }
        }
    }
}

/// Blocks traffic while it is closed. Clones share the state.
#[derive(Debug, Clone)]
pub(crate) struct TrafficGate {
    closed: watch::Sender<bool>,
}

impl Default for TrafficGate {
    fn default() -> Self {
        Self { closed: watch::Sender::new(false) }
    }
}

impl TrafficGate {
    /// Closes or opens the gate.
    pub fn set_closed(&self, closed: bool) {
        self.closed.send_replace(closed);
    }

    pub fn is_closed(&self) -> bool {
        *self.closed.borrow()
    }

    pub async fn wait_until_open(&self) {
        if self.is_closed() {
            // The sender is in `self`, so this returns only when the gate opens.
            let _ = self.closed.subscribe().wait_for(|closed| !closed).await;
        }
    }
}

/// A node's single-server queue. It serves requests first come, first served, each for its service
/// time.
///
/// Only the time at which the server becomes free is stored (Lindley, 1952). A request departs at
/// `max(now, free) + service`, so timing errors don't accumulate from one request to the next. A
/// client that disconnects still uses up its service time, as on a server that does not notice.
#[derive(Debug, Default)]
pub(crate) struct SingleServerQueue {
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

    #[tokio::test]
    async fn the_timer_does_not_wake_early() {
        let timer = PreciseTimer::start().unwrap();
        let start = Instant::now();
        let wait = |ms| {
            let timer = timer.clone();
            async move {
                timer.sleep(Duration::from_millis(ms)).await;
                (ms, Instant::now())
            }
        };
        for (ms, end) in futures_util::future::join_all([9, 3, 6].map(wait)).await {
            assert!(end.duration_since(start) >= Duration::from_millis(ms));
        }
    }

    #[tokio::test]
    async fn gate_blocks_until_it_opens() {
        let gate = TrafficGate::default();
        gate.wait_until_open().await;
        gate.set_closed(true);
        let blocked = tokio::spawn({
            let gate = gate.clone();
            async move { gate.wait_until_open().await }
        });
        tokio::task::yield_now().await;
        assert!(!blocked.is_finished());
        gate.set_closed(false);
        blocked.await.unwrap();
    }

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
