//! A virtual clock that runs as fast as the machine. Time does not pass while any future can
//! continue. Then it jumps to the next timer. Futures run on the calling thread, in a fixed order.

use std::cell::{Cell, RefCell};
use std::collections::BinaryHeap;
use std::future::Future;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use fwit_quantities::units::Micros;

use crate::environment::Clock;

#[derive(Clone, Debug, Default)]
pub struct VirtualClock {
    inner: Rc<VirtualClockState>,
}

#[derive(Debug, Default)]
struct VirtualClockState {
    now: Cell<Micros>,
    timers: RefCell<TimerQueue>,
}

/// The timers, and the tasks that wait for them. Most timers are deadlines that are cancelled
/// early. Their entries are removed when they are more than half of the heap, which keeps the heap
/// small.
#[derive(Debug, Default)]
struct TimerQueue {
    /// The next timer is on top, see [`pack_timer`].
    heap: BinaryHeap<u128>,
    sleepers: Vec<WaitingTask>,
    free: Vec<u32>,
    next_order: u64,
    /// Entries of cancelled timers in the heap.
    cancelled: usize,
}

/// A reusable slot for a waiting task.
#[derive(Debug)]
struct WaitingTask {
    /// The number of its timer. Heap entries with another number are obsolete.
    order: u64,
    fired: bool,
    waker: Waker,
}

/// Packs a timer into one number, which is greater for earlier timers: its time, its order number
/// and the index of its waiting task. Timers of the same time fire in the order in which they were
/// set. The order number has 40 bits, which is enough for any run.
fn pack_timer(at: Micros, order: u64, index: u32) -> u128 {
    !(u128::from(at.0) << 64 | u128::from(order << 24 | u64::from(index)))
}

/// The inverse of [`pack_timer`].
fn unpack_timer(entry: u128) -> (Micros, u64, u32) {
    let at = (!entry >> 64) as u64;
    let rest = !entry as u64;
    (Micros(at), rest >> 24, (rest & 0xff_ffff) as u32)
}

impl TimerQueue {
    fn add_timer(&mut self, at: Micros, waker: &Waker) -> u32 {
        let order = self.next_order;
        self.next_order += 1;
        let sleeper = WaitingTask { order, fired: false, waker: waker.clone() };
        let index = match self.free.pop() {
            Some(index) => {
                if let Some(old) = self.sleepers.get_mut(index as usize) {
                    *old = sleeper;
                }
                index
            }
            None => {
                self.sleepers.push(sleeper);
                (self.sleepers.len() - 1) as u32
            }
        };
        self.heap.push(pack_timer(at, order, index));
        index
    }

    /// Frees the slot of a waiting task, whether or not its timer has fired.
    fn remove_timer(&mut self, index: u32) {
        let Some(sleeper) = self.sleepers.get_mut(index as usize) else { return };
        let fired = sleeper.fired;
        // No heap entry has this number.
        sleeper.order = u64::MAX;
        self.free.push(index);
        self.cancelled += usize::from(!fired);
        if self.cancelled > 64 && self.cancelled > self.heap.len() / 2 {
            let sleepers = &self.sleepers;
            let is_live = |order: u64, index: u32| {
                sleepers.get(index as usize).is_some_and(|s| s.order == order)
            };
            self.heap.retain(|entry| {
                let (_, order, index) = unpack_timer(*entry);
                is_live(order, index)
            });
            self.cancelled = 0;
        }
    }

    /// Removes the next timer that a future waits for.
    fn pop_next_timer(&mut self) -> Option<(Micros, Waker)> {
        while let Some(next) = self.heap.pop() {
            let (at, order, index) = unpack_timer(next);
            match self.sleepers.get_mut(index as usize) {
                Some(sleeper) if sleeper.order == order => {
                    sleeper.fired = true;
                    return Some((
                        at,
                        std::mem::replace(&mut sleeper.waker, Waker::noop().clone()),
                    ));
                }
                _ => self.cancelled = self.cancelled.saturating_sub(1),
            }
        }
        None
    }
}

impl Clock for VirtualClock {
    fn now(&self) -> Micros {
        self.inner.now.get()
    }

    fn sleep_until(&self, at: Micros) -> impl Future<Output = ()> {
        VirtualSleep { clock: self.clone(), at, timer_index: None }
    }
}

struct VirtualSleep {
    clock: VirtualClock,
    at: Micros,
    timer_index: Option<u32>,
}

impl Drop for VirtualSleep {
    fn drop(&mut self) {
        if let Some(index) = self.timer_index {
            self.clock.inner.timers.borrow_mut().remove_timer(index);
        }
    }
}

impl Future for VirtualSleep {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if self.at <= self.clock.inner.now.get() {
            return Poll::Ready(());
        }
        // This time is never reached.
        if self.at == Micros::MAX {
            return Poll::Pending;
        }
        let (at, index) = (self.at, self.timer_index);
        let set = {
            let mut timers = self.clock.inner.timers.borrow_mut();
            match index.and_then(|p| timers.sleepers.get_mut(p as usize)) {
                Some(sleeper) => {
                    if !sleeper.waker.will_wake(cx.waker()) {
                        sleeper.waker.clone_from(cx.waker());
                    }
                    return Poll::Pending;
                }
                None => timers.add_timer(at, cx.waker()),
            }
        };
        self.timer_index = Some(set);
        Poll::Pending
    }
}

struct WakeFlag(AtomicBool);

impl Wake for WakeFlag {
    fn wake(self: Arc<Self>) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// The simulation can't continue: no future can run, and there is no timer.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("the simulation is stuck at {0}: nothing is due and nothing can go on")]
pub struct SimulationDeadlock(pub Micros);

impl VirtualClock {
    /// Runs a future to completion.
    ///
    /// # Errors
    /// [`SimulationDeadlock`] if it waits for something that no timer causes.
    pub fn block_on<F: Future>(&self, future: F) -> Result<F::Output, SimulationDeadlock> {
        let mut future = pin!(future);
        let mut task = RootTask::default();
        loop {
            if let Some(out) = self.run_steps(future.as_mut(), &mut task, u32::MAX)? {
                return Ok(out);
            }
        }
    }

    /// Runs a future to completion in slices. After each slice, it awaits `yield_now`, so that a
    /// page's worker can receive messages. `is_slice_over` is called regularly and returns whether
    /// the slice is long enough.
    pub async fn run_in_slices<F: Future, R: Future>(
        &self,
        future: F,
        mut is_slice_over: impl FnMut() -> bool,
        mut yield_now: impl FnMut() -> R,
    ) -> Result<F::Output, SimulationDeadlock> {
        let mut future = pin!(future);
        let mut task = RootTask::default();
        loop {
            if let Some(out) = self.run_steps(future.as_mut(), &mut task, STEPS_PER_SLICE_CHECK)? {
                return Ok(out);
            }
            if is_slice_over() {
                yield_now().await;
            }
        }
    }

    /// Runs up to `steps` steps. A step is a timer that fires, and everything that follows
    /// immediately.
    fn run_steps<F: Future>(
        &self,
        mut future: Pin<&mut F>,
        task: &mut RootTask,
        steps: u32,
    ) -> Result<Option<F::Output>, SimulationDeadlock> {
        let mut cx = Context::from_waker(&task.waker);
        for _ in 0..steps {
            while task.flag.0.swap(false, Ordering::Relaxed) {
                if let Poll::Ready(out) = future.as_mut().poll(&mut cx) {
                    return Ok(Some(out));
                }
            }
            if !self.fire_next_timer() {
                return Err(SimulationDeadlock(self.now()));
            }
        }
        Ok(None)
    }

    /// Advances the time to the next timer that a future waits for. `false` if there is none.
    fn fire_next_timer(&self) -> bool {
        let next = self.inner.timers.borrow_mut().pop_next_timer();
        let Some((at, waker)) = next else { return false };
        self.inner.now.set(self.now().max(at));
        waker.wake();
        true
    }
}

/// Steps between two calls of `is_slice_over`: a few hundred microseconds.
const STEPS_PER_SLICE_CHECK: u32 = 500;

/// The task that is run, and whether it can continue.
struct RootTask {
    flag: Arc<WakeFlag>,
    waker: Waker,
}

impl Default for RootTask {
    fn default() -> RootTask {
        let flag = Arc::new(WakeFlag(AtomicBool::new(true)));
        RootTask { waker: Waker::from(flag.clone()), flag }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::{join, select};

    use super::*;

    #[test]
    fn time_jumps_from_timer_to_timer() {
        let clock = VirtualClock::default();
        let order = RefCell::new(Vec::new());
        let sleep = async |at: u64, name: u32| {
            clock.sleep_until(Micros(at)).await;
            order.borrow_mut().push((name, clock.now().0));
        };
        clock
            .block_on(join(join(sleep(50, 1), sleep(10, 2)), join(sleep(50, 3), sleep(0, 4))))
            .unwrap();
        assert_eq!(order.into_inner(), [(4, 0), (2, 10), (1, 50), (3, 50)]);
    }

    #[test]
    fn packed_timers_order_by_time_then_creation() {
        let timer = (Micros(u64::MAX - 1), (1 << 40) - 1, 0xff_ffff);
        assert_eq!(unpack_timer(pack_timer(timer.0, timer.1, timer.2)), timer);
        assert!(
            pack_timer(Micros(5), 9, 9) > pack_timer(Micros(6), 1, 1)
                && pack_timer(Micros(5), 1, 9) > pack_timer(Micros(5), 2, 1)
        );
    }

    #[test]
    fn cancelled_timer_does_not_advance_time() {
        let clock = VirtualClock::default();
        clock
            .block_on(async {
                let short = pin!(clock.sleep_until(Micros(5)));
                select(short, pin!(clock.sleep_until(Micros(1_000)))).await;
                clock.sleep_until(Micros(7)).await;
            })
            .unwrap();
        assert_eq!(clock.now(), Micros(7));
    }

    #[test]
    fn cancelled_timers_are_removed_from_the_heap() {
        let clock = VirtualClock::default();
        clock
            .block_on(async {
                for _ in 0..10_000 {
                    let long = pin!(clock.sleep_until(clock.now() + Micros(10_000_000)));
                    select(pin!(clock.sleep_until(clock.now() + Micros(5))), long).await;
                }
            })
            .unwrap();
        let timers = clock.inner.timers.borrow();
        assert!(
            clock.now() == Micros(50_000) && timers.heap.len() < 200 && timers.sleepers.len() < 10
        );
    }

    #[test]
    fn sliced_run_gives_same_result_and_yields() {
        let clock = VirtualClock::default();
        let outer = VirtualClock::default();
        let count = Cell::new(0);
        let work = async {
            for _ in 0..2_000 {
                clock.sleep_until(clock.now() + Micros(3)).await;
                count.set(count.get() + 1);
            }
            count.get()
        };
        let yields = Cell::new(0);
        let sliced = clock.run_in_slices(
            work,
            || true,
            || {
                yields.set(yields.get() + 1);
                outer.sleep_until(outer.now() + Micros(1))
            },
        );
        assert_eq!(outer.block_on(sliced), Ok(Ok(2_000)));
        assert_eq!((clock.now(), yields.get()), (Micros(6_000), 4));
        let stuck = clock.run_in_slices(
            clock.sleep_until(Micros::MAX),
            || true,
            std::future::pending::<()>,
        );
        assert_eq!(outer.block_on(stuck), Ok(Err(SimulationDeadlock(Micros(6_000)))));
    }

    #[test]
    fn pending_future_without_timer_is_stuck() {
        assert_eq!(
            VirtualClock::default().block_on(std::future::pending::<()>()),
            Err(SimulationDeadlock(Micros(0)))
        );
    }
}
