//! A busy machine for simulations: other programs take the processor from time to time, and
//! everything that becomes due meanwhile has to wait.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use fwit_engine::environment::{Call, Clock, NoAnswer, Reply, Room, Transport, Wire};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::{SimEvents, SimTransport};
use fwit_model::plan::BaseUrl;
use fwit_model::protocol::Stream;
use fwit_quantities::sample::WireTiming;
use fwit_quantities::units::Micros;
use fwit_stats::random;

/// When other programs use the processor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Busy {
    Never,
    /// For five seconds of twenty-five, on average.
    Bursts,
    Always,
    /// While the second variant is measured, as if it needed the processor itself.
    WithB,
}

/// Mean times that fwit runs and waits in turn, µs, if other programs need the processor all the
/// time.
const CROWDED: [f64; 2] = [5_000.0, 10_000.0];
/// The same if the second variant needs it.
const WITH_B: [f64; 2] = [10_000.0, 3_000.0];
/// Mean times without and with other programs, µs.
const BURSTS: [f64; 2] = [20e6, 5e6];

/// Two states that alternate after random times. It begins with the first one.
#[derive(Debug, Default)]
struct Phases {
    second: bool,
    until: Micros,
}

impl Phases {
    /// Whether the second state applies, and its end.
    fn at(&mut self, now: Micros, means: [f64; 2], random: &mut random::Stream) -> Option<Micros> {
        while self.until <= now {
            self.second = !self.second;
            let mean = means[usize::from(self.second)];
            self.until += Micros(1 + random.exponential(mean) as u64);
        }
        self.second.then_some(self.until)
    }
}

#[derive(Debug)]
pub struct Machine {
    clock: VirtualClock,
    busy: Busy,
    /// The variant that is measured.
    pub variant: Cell<usize>,
    state: RefCell<(Phases, Phases, random::Stream)>,
}

impl Machine {
    pub fn new(busy: Busy, clock: VirtualClock, seed: u64) -> Rc<Machine> {
        let state = (Phases::default(), Phases::default(), random::Stream::new(seed, "busy", 0));
        Rc::new(Machine { clock, busy, variant: Cell::new(0), state: RefCell::new(state) })
    }

    /// Waits until fwit runs again, if it has to wait now.
    async fn runs(&self) {
        let now = self.clock.now();
        let until = {
            let (bursts, waits, random) = &mut *self.state.borrow_mut();
            let means = match self.busy {
                Busy::Never => None,
                Busy::Bursts => bursts.at(now, BURSTS, random).map(|_| CROWDED),
                Busy::Always => Some(CROWDED),
                Busy::WithB => (self.variant.get() == 1).then_some(WITH_B),
            };
            means.and_then(|means| waits.at(now, means, random))
        };
        if let Some(until) = until {
            self.clock.sleep_until(until).await;
        }
    }
}

/// The clock of a program on this machine.
#[derive(Clone, Debug)]
pub struct BusyClock(pub Rc<Machine>);

impl Clock for BusyClock {
    fn now(&self) -> Micros {
        self.0.clock.now()
    }

    async fn sleep_until(&self, at: Micros) {
        if at > self.now() {
            self.0.clock.sleep_until(at).await;
            self.0.runs().await;
        }
    }
}

/// A simulated cluster, asked from this machine.
#[derive(Clone, Debug)]
pub struct BusyTransport(pub Rc<Machine>, pub SimTransport);

impl Transport for BusyTransport {
    type Events = SimEvents;

    async fn send(&self, call: &Call<'_>) -> Result<Reply, NoAnswer> {
        let reply = self.1.send(call).await;
        self.0.runs().await;
        let mut reply = reply?;
        // Browsers and sockets see the end of a response when their program runs again.
        if let Wire::Known(timing) = reply.wire {
            let response_end = self.0.clock.now();
            reply.wire = Wire::Known(WireTiming { response_end, ..timing });
        }
        Ok(reply)
    }

    fn take_wire(&self) -> Vec<(u64, Option<WireTiming>)> {
        self.1.take_wire()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &Stream) -> SimEvents {
        self.1.subscribe(base, stream)
    }

    fn room(&self) -> Room {
        self.1.room()
    }
}
