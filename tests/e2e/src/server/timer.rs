//! A timer that is accurate to a few hundredths of a millisecond. tokio's own timers are late by
//! whole milliseconds.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread;
use std::time::Instant;

use tokio::sync::oneshot;

/// Wakes tasks at given instants. Its thread ends when the last handle is dropped.
#[derive(Debug, Clone)]
pub(super) struct PreciseTimer {
    inner: Arc<TimerState>,
    _shutdown: Arc<ShutdownGuard>,
}

#[derive(Debug, Default)]
struct TimerState {
    queue: Mutex<TimerQueue>,
    changed: Condvar,
}

#[derive(Debug, Default)]
struct TimerQueue {
    /// The earliest instant comes first.
    heap: BinaryHeap<Reverse<TimerEntry>>,
    is_shut_down: bool,
}

#[derive(Debug)]
struct TimerEntry {
    deadline: Instant,
    wake: oneshot::Sender<()>,
}

impl PartialEq for TimerEntry {
    fn eq(&self, other: &Self) -> bool {
        self.deadline == other.deadline
    }
}
impl Eq for TimerEntry {}
impl PartialOrd for TimerEntry {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}
impl Ord for TimerEntry {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.deadline.cmp(&other.deadline)
    }
}

#[derive(Debug)]
struct ShutdownGuard(Arc<TimerState>);

impl Drop for ShutdownGuard {
    fn drop(&mut self) {
        self.0.queue.lock().unwrap_or_else(PoisonError::into_inner).is_shut_down = true;
        self.0.changed.notify_all();
    }
}

impl PreciseTimer {
    pub(super) fn start() -> Self {
        let inner = Arc::new(TimerState::default());
        let thread_state = inner.clone();
        thread::spawn(move || thread_state.run_timer_loop());
        Self { _shutdown: Arc::new(ShutdownGuard(inner.clone())), inner }
    }

    /// Waits until this instant.
    pub(super) async fn wait_until(&self, deadline: Instant) {
        if deadline <= Instant::now() {
            return;
        }
        let (wake, woken) = oneshot::channel();
        self.inner.schedule(TimerEntry { deadline, wake });
        // When the timer ends, it wakes all waiting tasks, which gives an error here.
        let _ = woken.await;
    }
}

impl TimerState {
    fn schedule(&self, entry: TimerEntry) {
        let mut queue = self.queue.lock().unwrap_or_else(PoisonError::into_inner);
        let is_earliest =
            queue.heap.peek().is_none_or(|Reverse(next)| entry.deadline < next.deadline);
        queue.heap.push(Reverse(entry));
        if is_earliest {
            self.changed.notify_one();
        }
    }

    fn run_timer_loop(&self) {
        let mut queue = self.queue.lock().unwrap_or_else(PoisonError::into_inner);
        while !queue.is_shut_down {
            let now = Instant::now();
            let remaining =
                queue.heap.peek().map(|Reverse(next)| next.deadline.saturating_duration_since(now));
            queue = match remaining {
                Some(remaining) if remaining.is_zero() => {
                    if let Some(Reverse(entry)) = queue.heap.pop() {
                        // The waiting task may have been dropped.
                        let _ = entry.wake.send(());
                    }
                    queue
                }
                Some(remaining) => {
                    self.changed
                        .wait_timeout(queue, remaining)
                        .unwrap_or_else(PoisonError::into_inner)
                        .0
                }
                None => self.changed.wait(queue).unwrap_or_else(PoisonError::into_inner),
            };
        }
        queue.heap.clear();
    }
}
