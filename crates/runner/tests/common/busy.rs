//! Simulates CPU contention: other programs periodically take the processor, and everything that
//! becomes due meanwhile has to wait.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use fwit_engine::environment::{
    Clock, ConcurrencyLimits, TimingAvailability, Transport, TransportError, TransportRequest,
    TransportResponse,
};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::{SimEventStream, SimTransport};
use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::EventSubscription;
use fwit_quantities::sample::NetworkTiming;
use fwit_quantities::units::Micros;
use fwit_stats::random;

/// When other programs use the processor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CpuContention {
    Never,
    /// For five seconds of twenty-five, on average.
    Bursts,
    Always,
    /// While the second variant is measured, as if it needed the processor itself.
    DuringVariantB,
}

/// Mean durations for which fwit alternately runs and waits while other programs need the processor
/// continuously.
const CONTENDED_MEANS_US: [f64; 2] = [5_000.0, 10_000.0];
/// Likewise while the second variant needs the processor.
const VARIANT_B_MEANS_US: [f64; 2] = [10_000.0, 3_000.0];
/// Mean durations of the idle and the contended phase.
const BURST_MEANS_US: [f64; 2] = [20e6, 5e6];

/// Two states that alternate after random times. It begins with the first one.
#[derive(Debug, Default)]
struct AlternatingPhases {
    in_second_phase: bool,
    until: Micros,
}

impl AlternatingPhases {
    /// The end of the second phase if it is active at `now`.
    fn second_phase_end(
        &mut self,
        now: Micros,
        means: [f64; 2],
        random: &mut random::RandomStream,
    ) -> Option<Micros> {
        while self.until <= now {
            self.in_second_phase = !self.in_second_phase;
            let mean = means[usize::from(self.in_second_phase)];
            self.until += Micros(1 + random.exponential(mean) as u64);
        }
        self.in_second_phase.then_some(self.until)
    }
}

#[derive(Debug)]
pub struct ContendedMachine {
    clock: VirtualClock,
    busy: CpuContention,
    /// The variant that is measured.
    pub variant: Cell<usize>,
    state: RefCell<(AlternatingPhases, AlternatingPhases, random::RandomStream)>,
}

impl ContendedMachine {
    pub fn new(busy: CpuContention, clock: VirtualClock, seed: u64) -> Rc<ContendedMachine> {
        let state = (
            AlternatingPhases::default(),
            AlternatingPhases::default(),
            random::RandomStream::new(seed, "busy", 0),
        );
        Rc::new(ContendedMachine { clock, busy, variant: Cell::new(0), state: RefCell::new(state) })
    }

    /// Returns once fwit is scheduled again.
    async fn wait_for_cpu(&self) {
        let now = self.clock.now();
        let until = {
            let (bursts, waits, random) = &mut *self.state.borrow_mut();
            let means = match self.busy {
                CpuContention::Never => None,
                CpuContention::Bursts => {
                    bursts.second_phase_end(now, BURST_MEANS_US, random).map(|_| CONTENDED_MEANS_US)
                }
                CpuContention::Always => Some(CONTENDED_MEANS_US),
                CpuContention::DuringVariantB => {
                    (self.variant.get() == 1).then_some(VARIANT_B_MEANS_US)
                }
            };
            means.and_then(|means| waits.second_phase_end(now, means, random))
        };
        if let Some(until) = until {
            self.clock.sleep_until(until).await;
        }
    }
}

/// The clock of a program on this machine.
#[derive(Clone, Debug)]
pub struct ContendedClock(pub Rc<ContendedMachine>);

impl Clock for ContendedClock {
    fn now(&self) -> Micros {
        self.0.clock.now()
    }

    async fn sleep_until(&self, at: Micros) {
        if at > self.now() {
            self.0.clock.sleep_until(at).await;
            self.0.wait_for_cpu().await;
        }
    }
}

/// Sends requests from this machine to a simulated cluster.
#[derive(Clone, Debug)]
pub struct ContendedTransport(pub Rc<ContendedMachine>, pub SimTransport);

impl Transport for ContendedTransport {
    type Events = SimEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let reply = self.1.send(call).await;
        self.0.wait_for_cpu().await;
        let mut reply = reply?;
        // Browsers and sockets see the end of a response when their program runs again.
        if let TimingAvailability::Known(timing) = reply.network_timing {
            let response_end = self.0.clock.now();
            reply.network_timing =
                TimingAvailability::Known(NetworkTiming { response_end, ..timing });
        }
        Ok(reply)
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        self.1.drain_resource_timings()
    }

    fn subscribe(&self, base: &BaseUrl, stream: &EventSubscription) -> SimEventStream {
        self.1.subscribe(base, stream)
    }

    fn concurrency_limits(&self) -> ConcurrencyLimits {
        self.1.concurrency_limits()
    }
}
