//! A whole run: connections, load, end, and the last events.

use std::cell::{Cell, RefCell};
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Poll, Waker};

use futures_channel::mpsc::Receiver;
use futures_util::StreamExt;
use futures_util::future::{Either, join, select};
use futures_util::stream::FuturesUnordered;

use super::arrivals::Schedule;
use super::capacity::CapacitySearch;
use super::client::Client;
use super::controls::Control;
use super::environment::{Clock, Transport};
use super::environment::{next_or_never, within};
use super::find_leader::POLL;
use super::instrument::HEARTBEAT;
use super::shared::Shared;
use super::subscriber;
use super::trust::UntrustedLeader;
use super::verify::ReadBack;
use fwit_model::plan::{Model, Plan};
use fwit_quantities::units::Micros;
pub use fwit_run::timeline::Phase;
use fwit_run::verdict::Calibration;
use fwit_run::wire::Ended;

type Work<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

/// Time between two ticks.
pub const TICK: Micros = Micros(250_000);
/// Ticks between two snapshots.
const TICKS_A_SNAPSHOT: u64 = 4;
/// How long the start waits for subscribers to connect.
const SUBSCRIBE_PATIENCE: Micros = Micros(3_000_000);
/// How long the end of a run waits for requests in flight, beyond the plan's timeout.
const FINISH_GRACE: Micros = Micros(1_000_000);
/// How long the end waits for the last events and wire timings.
const DRAIN_PATIENCE: Micros = Micros(3_000_000);

/// Time limit for the check after the load, once Stop was pressed.
const VERIFY_STOPPED: Micros = Micros(2_000_000);

/// Ends a run from outside.
#[derive(Clone, Debug, Default)]
pub struct Stop {
    inner: Rc<StopInner>,
}

#[derive(Debug, Default)]
struct StopInner {
    asked: Cell<bool>,
    over: Cell<bool>,
    wakers: RefCell<Vec<Waker>>,
}

impl Stop {
    /// Ends the run as soon as possible. The results until then are kept.
    pub fn stop(&self) {
        self.inner.asked.set(true);
        self.inner.wakers.take().into_iter().for_each(Waker::wake);
    }

    /// Whether [`Stop::stop`] was called.
    pub fn is_asked(&self) -> bool {
        self.inner.asked.get()
    }

    /// Marks the run as over.
    pub fn over(&self) {
        self.inner.over.set(true);
    }

    /// Whether the run is over.
    pub fn is_over(&self) -> bool {
        self.inner.over.get()
    }

    async fn asked(&self) {
        poll_fn(|cx| {
            if self.is_asked() {
                return Poll::Ready(());
            }
            // This is polled at every step of the run, so keep only one waker per task.
            let mut wakers = self.inner.wakers.borrow_mut();
            if !wakers.iter().any(|w| w.will_wake(cx.waker())) {
                wakers.push(cx.waker().clone());
            }
            Poll::Pending
        })
        .await;
    }
}

/// A run in progress or completed, with all its data.
#[derive(Debug)]
pub struct LiveRun<T, C> {
    /// The state that all clients share.
    pub shared: Rc<Shared<T, C>>,
    /// The simulated clients.
    pub clients: Vec<Rc<Client<T, C>>>,
    /// The current phase.
    pub phase: Cell<Phase>,
    /// The result of the check after the load.
    pub read_back: RefCell<Option<ReadBack>>,
    /// Arrivals of an open load that were due so far.
    pub due: Cell<u64>,
    /// Those of them that were due in the measured window.
    pub due_measured: Cell<u64>,
    /// Arrivals that were dropped when they were due, because the queue was full.
    pub dropped: Cell<u64>,
    /// Those of them that were due in the measured window.
    pub dropped_measured: Cell<u64>,
    /// The speed of this browser, if it was measured before.
    pub calibration: RefCell<Option<Calibration>>,
    /// The threshold that ended the run, and the reason as text.
    pub stopped_by: RefCell<Option<(String, String)>>,
    /// The earliest start of the load, so that all browsers that share a plan begin at the same
    /// time.
    pub begin_at: Cell<Option<Micros>>,
    /// Receives the user's actions.
    pub controls: RefCell<Option<Receiver<Control>>>,
    /// If set, varies the rate of an open load, and ends it when the capacity is known.
    pub capacity: RefCell<Option<Rc<CapacitySearch>>>,
    stop: Stop,
    api_key: Option<String>,
}

/// Why a run could not start.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CannotStart {
    /// No node answers.
    #[error("None of the plan's nodes answers. Are they running, and are their addresses right?")]
    NobodyAnswers,
    /// The nodes refuse the API key, with this text.
    #[error(
        "The nodes refuse the API key (HTTP 401{}). If it is a token, it may have ended: get a new \
         one.",
        if .0.is_empty() { String::new() } else { format!(": {}", .0) }
    )]
    KeyRefused(String),
    /// The variants of an experiment can't differ, and why.
    #[error("Both variants would send the same requests, because {0}. Compare something else.")]
    SameVariants(String),
    /// Nothing here can cause a fault of the plan, and what would.
    #[error("{0}")]
    ImpossibleFault(String),
    /// The leader is only known at an origin to which no requests may go.
    #[error("{}", .0.iter().map(|s| format!("{s}.")).collect::<Vec<_>>().join("\n"))]
    Untrusted(Vec<UntrustedLeader>),
}

impl CannotStart {
    /// The origins that the plan would have to trust.
    pub fn untrusted(&self) -> Vec<String> {
        match self {
            CannotStart::Untrusted(strangers) => {
                strangers.iter().map(|s| s.origin.clone()).collect()
            }
            _ => Vec::new(),
        }
    }
}

impl<T: Transport, C: Clock> LiveRun<T, C> {
    /// A run of a plan. The API key is only for subscribers, because the transport adds it to
    /// requests. With a key, requests only go to origins that the plan names or trusts.
    pub fn new(
        plan: Plan,
        transport: T,
        clock: C,
        run_id: String,
        api_key: Option<String>,
        stop: Stop,
    ) -> LiveRun<T, C> {
        let shared = Rc::new(Shared::new(plan, transport, clock, run_id, api_key.is_some()));
        let clients =
            (0..shared.capacity()).map(|e| Rc::new(Client::new(shared.clone(), e))).collect();
        LiveRun {
            shared,
            clients,
            phase: Cell::new(Phase::Starting),
            due: Cell::new(0),
            due_measured: Cell::new(0),
            dropped: Cell::new(0),
            dropped_measured: Cell::new(0),
            calibration: RefCell::default(),
            stopped_by: RefCell::default(),
            read_back: RefCell::default(),
            begin_at: Cell::default(),
            controls: RefCell::default(),
            capacity: RefCell::default(),
            stop,
            api_key,
        }
    }

    /// Ends the run early, like Stop.
    pub fn stop(&self) {
        self.stop.stop();
    }

    /// Executes the run. `on_snapshot` is called after the first tick, then once per second, and at
    /// the end. More frequent drawing would disturb the measurement.
    pub async fn carry_out(&self, on_snapshot: impl Fn(&Self)) -> Result<Ended, CannotStart> {
        let shared = &self.shared;
        let ticks = async {
            for number in 0_u64.. {
                shared.clock.sleep_until(shared.clock.now() + TICK).await;
                shared.tick();
                if number.is_multiple_of(TICKS_A_SNAPSHOT) {
                    on_snapshot(self);
                }
            }
        };
        let heartbeat = async {
            let mut due = shared.clock.now();
            loop {
                // The clock's timers have whole milliseconds. So each heartbeat is compared with
                // its own due time.
                due = due.max(shared.clock.now()) + HEARTBEAT;
                shared.clock.sleep_until(due).await;
                shared.instrument.borrow_mut().heartbeat(due, shared.clock.now());
            }
        };
        let subscribers = (0..shared.plan.subscribers as usize)
            .map(|s| Box::pin(subscriber::listen(shared.clone(), s, self.api_key.clone())) as Work);
        let watch = async {
            // The start of the run has already asked all nodes.
            shared.clock.sleep_until(shared.clock.now() + POLL).await;
            shared.watch_roles().await;
        };
        let vitals = async {
            // Nodes whose metrics pages can't read are skipped after a few tries.
            shared.clock.sleep_until(shared.clock.now() + POLL).await;
            shared.watch_vitals().await;
        };
        let timed: [Work; 5] = [
            Box::pin(vitals),
            Box::pin(ticks),
            Box::pin(heartbeat),
            Box::pin(shared.refresh_leader()),
            Box::pin(watch),
        ];
        let mut background: FuturesUnordered<Work> = timed.into_iter().chain(subscribers).collect();
        // Subscribers may end. The other tasks never end.
        let background = async { while background.next().await.is_some() {} };
        match select(pin!(self.phases()), pin!(background)).await {
            Either::Left((ended, _)) => {
                shared.tick();
                on_snapshot(self);
                ended
            }
            // The background never ends.
            Either::Right(_) => Ok(Ended::Stopped),
        }
    }

    async fn phases(&self) -> Result<Ended, CannotStart> {
        let shared = &self.shared;
        self.phase.set(Phase::Starting);
        shared.impossible_fault().map_or(Ok(()), |why| Err(CannotStart::ImpossibleFault(why)))?;
        let start = async {
            let leader = shared.first_look().await?;
            shared.leader.last.set(Some((shared.clock.now(), leader)));
            let open = || {
                (0..shared.plan.subscribers as usize).all(|s| shared.ledger.borrow().stream(s).2)
            };
            self.until(SUBSCRIBE_PATIENCE, open).await;
            shared.read_counters().await;
            if let Some(at) = self.begin_at.get() {
                shared.clock.sleep_until(at).await;
            }
            Ok(())
        };
        // If it is stopped before the load, nothing was measured, but the run is still valid.
        if let Either::Left((Err(error), _)) = select(pin!(start), pin!(self.stop.asked())).await {
            return Err(error);
        }
        let nothing =
            match select(pin!(shared.transport_saw_nothing()), pin!(self.stop.asked())).await {
                Either::Left((nothing, _)) => nothing,
                Either::Right(_) => false,
            };
        if nothing {
            return Err(CannotStart::NobodyAnswers);
        }
        let has_key = self.api_key.is_some() && shared.plan.cluster.sim.is_none();
        if has_key
            && !self.stop.is_asked()
            && let Some(refusal) = shared.refuses_key().await
        {
            return Err(CannotStart::KeyRefused(refusal));
        }
        shared.begin();
        let (_, measured_from, measured_to) = shared.windows.get();
        self.phase.set(if measured_from > shared.clock.now() {
            Phase::Warmup
        } else {
            Phase::Measuring
        });
        let measuring = async {
            shared.clock.sleep_until(measured_from).await;
            self.phase.set(Phase::Measuring);
            shared.clock.sleep_until(measured_to).await;
        };
        // In its own list, so that steps of the load don't poll it.
        let end = async {
            let over = async {
                select(pin!(measuring), pin!(self.search_capacity())).await;
            };
            matches!(select(pin!(over), pin!(self.stop.asked())).await, Either::Right(_))
        };
        let mut end: FuturesUnordered<_> = std::iter::once(end).collect();
        let ended = {
            // Requests in flight when this is dropped are aborted, and counted as aborted.
            let mut load = pin!(self.load_and_faults());
            let ended = match select(load.as_mut(), pin!(end.next())).await {
                Either::Right((Some(true), _)) => Ended::Stopped,
                _ => Ended::Completed,
            };
            shared.recorder.borrow_mut().stop(shared.clock.now());
            shared.roles.borrow_mut().end(shared.clock.now());
            self.phase.set(Phase::Draining);
            if ended == Ended::Completed {
                shared.slots.close();
                let finished = async {
                    shared.undo_faults(false).await;
                    let empty = || shared.recorder.borrow().in_system() == 0;
                    self.until(shared.plan.load.timeout + FINISH_GRACE, empty).await;
                };
                let over = async {
                    select(pin!(finished), pin!(self.stop.asked())).await;
                };
                select(load, pin!(over)).await;
            }
            ended
        };
        // Undo the faults that are still open: because the run was stopped, or undoing them has
        // failed.
        shared.undo_faults(true).await;
        self.until(DRAIN_PATIENCE, || {
            shared.recorder.borrow().pending() == 0 && shared.ledger.borrow().complete()
        })
        .await;
        if shared.plan.verify {
            self.await_overdue_events().await;
        }
        shared.tick();
        shared.recorder.borrow_mut().settle(Micros::MAX);
        within(&shared.clock, Micros(1_500_000), shared.ask_all(false)).await;
        // Stop also ends the check, after a short time. Keys that were not read by then are
        // unchecked.
        let cut = async {
            self.stop.asked().await;
            shared.clock.sleep_until(shared.clock.now() + VERIFY_STOPPED).await;
        };
        let read_back = shared.verify(cut).await;
        self.read_back.replace(read_back);
        Ok(ended)
    }

    /// Waits for missing events until the request timeout, so that a late event is not taken for a
    /// lost one.
    async fn await_overdue_events(&self) {
        let shared = &self.shared;
        let end = shared.clock.now() + shared.plan.load.timeout;
        while shared.ledger.borrow().awaits_events() {
            if shared.clock.now() >= end || self.stop.is_asked() {
                return shared.excuse_silent_nodes().await;
            }
            shared.clock.sleep_until(shared.clock.now() + TICK).await;
        }
    }

    /// The load, the plan's faults and the user's actions. Never returns.
    async fn load_and_faults(&self) {
        let controls = self.controls.take();
        let obey = async {
            if let Some(controls) = controls {
                self.shared.obey(controls).await;
            }
        };
        join(self.load(), join(self.shared.cause_faults(), obey)).await;
    }

    /// The load. Never returns.
    async fn load(&self) {
        match self.shared.plan.load.model {
            Model::Closed { .. } => {
                let mut clients: FuturesUnordered<_> =
                    self.clients.iter().map(|c| c.live()).collect();
                while clients.next().await.is_some() {}
            }
            Model::Open { rate_per_s, arrivals } => {
                let Plan { seed, load, .. } = &self.shared.plan;
                self.open(Schedule::new(*seed, rate_per_s, arrivals, &load.stages)).await;
            }
        }
        std::future::pending::<()>().await;
    }

    /// An open load: requests become due by the schedule, independent of earlier ones. The clients
    /// send them in turn. If the queue is full, a request is dropped, which limits the memory.
    async fn open(&self, schedule: Schedule) {
        let shared = &self.shared;
        let (start, measured_from, measured_to) = shared.windows.get();
        let mut under_way: FuturesUnordered<Work> = FuturesUnordered::new();
        let Plan { seed, load, .. } = &shared.plan;
        let (mut schedule, mut base, mut level) = (schedule, start, None);
        let mut clients = self.clients.iter().cycle();
        let mut next = schedule.next();
        loop {
            // The next arrival. Its time changes if the user changes the rate in the meantime.
            let due = loop {
                let now = shared.clock.now();
                if shared.level.get() != level
                    && let (Some(rate), Model::Open { arrivals, .. }) =
                        (shared.level.get(), load.model)
                {
                    level = Some(rate);
                    base = now;
                    schedule = Schedule::new(seed.wrapping_add(now.0), rate, arrivals, &[]);
                    next = schedule.next();
                }
                let due = next.map_or(measured_to, |planned| base + planned).min(measured_to);
                if now >= due {
                    break due;
                }
                let mut arrival = pin!(shared.clock.sleep_until(due.min(now + TICK)));
                loop {
                    // Requests in flight continue during the wait for the next arrival.
                    let work = pin!(next_or_never(&mut under_way));
                    if let Either::Left(_) = select(arrival.as_mut(), work).await {
                        break;
                    }
                }
            };
            let Some(client) = clients.next().filter(|_| due < measured_to) else { break };
            next = schedule.next();
            let measured = u64::from(due >= measured_from);
            self.due.set(self.due.get() + 1);
            self.due_measured.set(self.due_measured.get() + measured);
            let waiting = under_way.len().saturating_sub(shared.slots.in_use() as usize);
            if waiting >= shared.plan.load.queue_max as usize {
                self.dropped.set(self.dropped.get() + 1);
                self.dropped_measured.set(self.dropped_measured.get() + measured);
                continue;
            }
            under_way.push(Box::pin(client.perform(due)));
        }
        while under_way.next().await.is_some() {}
    }

    /// Waits until `holds` returns true, at most for `patience`.
    async fn until(&self, patience: Micros, holds: impl Fn() -> bool) {
        let shared = &self.shared;
        let end = shared.clock.now() + patience;
        while !holds() && shared.clock.now() < end {
            shared.clock.sleep_until(shared.clock.now() + Micros(20_000)).await;
            shared.take_wire();
        }
    }
}

impl<T: Transport, C: Clock> Shared<T, C> {
    /// Asks all nodes for the first time, and returns the leader, if there is one.
    ///
    /// # Errors
    /// When a leader is only known at an origin to which no requests may go.
    pub async fn first_look(&self) -> Result<Option<u16>, CannotStart> {
        let leader = self.ask_all(false).await;
        let strangers = self.trust.borrow().strangers().to_vec();
        if leader.is_none() && !strangers.is_empty() {
            return Err(CannotStart::Untrusted(strangers));
        }
        Ok(leader)
    }

    /// Whether no node answers on any of its addresses within the plan's timeout.
    async fn transport_saw_nothing(&self) -> bool {
        if self.answered.get() {
            return false;
        }
        let request = self.protocol.status_request();
        let bases = self.topology.borrow().bases();
        let mut asked: FuturesUnordered<_> = bases
            .iter()
            .map(|(address, base)| async {
                let call = super::environment::Call {
                    address: *address,
                    base,
                    request: &request,
                    wants_text: &|_| false,
                    follow: false,
                };
                self.transport.send(&call).await.is_ok()
            })
            .collect();
        let any = async {
            while let Some(answered) = asked.next().await {
                if answered {
                    return true;
                }
            }
            false
        };
        within(&self.clock, self.plan.load.timeout, any).await != Some(true)
    }
}
