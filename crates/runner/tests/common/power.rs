//! Simulated experiments whose true difference is known: how often a difference is reported, and
//! whether the interval includes the true one.
//!
//! Two nodes, closed load without think time. If there is a difference, all times of the second
//! variant's cluster (service, network, disk) are multiplied by the same factor, so the true ratio
//! of every primary metric is known. The clusters of both variants have the same drift over time.

#[path = "busy.rs"]
mod busy;

pub use busy::Busy;
use busy::{BusyClock, BusyTransport, Machine};
use fwit_engine::environment::Clock;
use fwit_engine::live_run::{LiveRun, Stop};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_model::plan::{Delay, Drift, Service, Shape, SimCluster, SimNode, wire};
use fwit_quantities::units::Micros;
use fwit_report::experiment::view::VerdictName;
use fwit_report::experiment::wire::{ExperimentFile, VariantFile};
use fwit_report::experiment::{Experiment, Which, compare, sticky_or_not};
use fwit_runner::experiment::{ExperimentEnvironment, carry_out};
use fwit_runner::period::{self, PeriodEnvironment};

/// Parameters of a simulated experiment.
#[derive(Clone, Copy, Debug)]
pub struct Case {
    /// How many times slower the second variant is.
    pub factor: f64,
    /// Whether the cluster's speed drifts and fluctuates.
    pub drifting: bool,
    /// Run all periods of the first variant, then all of the second, instead of alternating them.
    pub sequential: bool,
    /// Number of pairs.
    pub pairs: u32,
    /// Random instead of balanced order.
    pub random_order: bool,
    /// When other programs delay the load.
    pub busy: Busy,
}

/// Ten pairs in balanced order without a difference, on an idle machine.
pub const CASE: Case = Case {
    factor: 1.0,
    drifting: false,
    sequential: false,
    pairs: 10,
    random_order: false,
    busy: Busy::Never,
};

/// The verdicts of one experiment on the five primary metrics.
#[derive(Clone, Debug, Default)]
pub struct Verdicts {
    pub metrics: Vec<Judged>,
}

/// What the user reads about one metric.
#[derive(Clone, Debug)]
pub struct Judged {
    pub name: String,
    /// A difference is reported.
    pub differs: bool,
    /// The report is that there is no relevant difference.
    pub equal: bool,
    /// The interval includes the true ratio.
    pub holds: bool,
}

impl Verdicts {
    /// Whether a difference is reported for any primary metric.
    pub fn any(&self) -> bool {
        self.metrics.iter().any(|m| m.differs)
    }
}

/// A small cluster with all times multiplied by `factor`.
fn cluster(factor: f64, drifting: bool) -> SimCluster {
    let service = |mean_ms: f64, sigma| Service {
        shape: Shape::Lognormal,
        sigma,
        ..Service::exponential(mean_ms * factor)
    };
    let delay = |mean_ms: f64, jitter_ms: f64| Delay {
        mean_ms: mean_ms * factor,
        jitter_ms: jitter_ms * factor,
    };
    let node = SimNode {
        name: String::new(),
        distance: delay(0.5, 0.2),
        read: service(1.0, 0.5),
        write: service(3.0, 0.5),
        redirect: service(0.2, 0.3),
    };
    SimCluster {
        nodes: vec![node.clone(), node],
        between: delay(0.5, 0.1),
        fsync: service(1.0, 0.4),
        // A period lasts only four seconds. Scaled to real periods of thirty seconds, this is 2 %
        // per minute, and a random walk of 1 % per period.
        drift: if drifting {
            Drift { per_minute: 1.12, sigma: 0.006, persistence: 0.995 }
        } else {
            Drift::default()
        },
        ..SimCluster::default()
    }
}

fn experiment(case: Case, seed: u64) -> Experiment {
    let plan = wire::read(
        r#"{"cluster":{"dialect":"sim","nodes":[],"sim":{"preset":"no difference"}},"mix":{"get":2,"set":1},"disable_leader_stickiness":true,
            "load":{"model":"closed","entities":16,"think_ms":0,"think_jitter_ms":0,"duration_s":10,"timeout_ms":10000}}"#,
    )
    .unwrap();
    let mut file = sticky_or_not(&plan);
    file.seed = seed;
    let sim = |factor| serde_json::to_value(cluster(factor, case.drifting)).unwrap();
    let variant = |name: &str, factor| VariantFile {
        name: name.into(),
        changes: [
            ("cluster.sim".to_string(), sim(factor)),
            ("cluster.nodes".to_string(), serde_json::json!([])),
        ]
        .into(),
    };
    file.variants = vec![variant("A", 1.0), variant("B", case.factor)];
    (file.design.pairs, file.design.period_s, file.design.settle_s) = (case.pairs, 4.0, 1.0);
    file.design.extendable = case.random_order;
    Experiment::from_file(&file).unwrap()
}

/// Runs one experiment, and returns its verdicts.
pub fn run_case(case: Case, seed: u64) -> Verdicts {
    let experiment = experiment(case, seed);
    let time = VirtualClock::default();
    let machine = Machine::new(case.busy, time.clone(), seed);
    let clock = BusyClock(machine.clone());
    let sims: Vec<SimTransport> = experiment
        .variants
        .iter()
        .map(|variant| {
            SimTransport::new(variant.plan.cluster.sim.as_ref().unwrap(), seed, time.clone())
        })
        .collect();
    // Without a difference, both variants use the same cluster; otherwise, clusters that differ
    // only in their times.
    let transport_of = |variant: usize| {
        machine.variant.set(variant);
        let cluster = if case.factor == 1.0 { &sims[0] } else { &sims[variant] };
        BusyTransport(machine.clone(), cluster.clone())
    };
    let stop = Stop::default();
    let mut file: ExperimentFile = experiment.file.clone();
    let mut plan = experiment.period_plan(1, 0).unwrap();
    plan.seed = seed + 1;
    let other = LiveRun::new(plan, sims[1].clone(), clock.clone(), "w".into(), None, stop.clone());
    let all = async {
        // The second cluster has already run some load, so that its random service times differ
        // from the first one's.
        other.carry_out(|_| ()).await.unwrap();
        if case.sequential {
            for (variant, pair) in
                (0..2).flat_map(|variant| (0..case.pairs as usize).map(move |pair| (variant, pair)))
            {
                let environment = PeriodEnvironment {
                    transport: transport_of(variant),
                    clock: &clock,
                    api_key: None,
                    stop: &stop,
                    id: "s",
                    since_start: clock.now().since(Micros::ZERO),
                    calibration: None,
                    pending_writes: &Default::default(),
                    watch: &|_, _| {},
                };
                let which = Which { pair, attempt: 1, variant };
                let period =
                    period::carry_out(&experiment, which, environment, &|_| ()).await.unwrap();
                file.periods.extend(period);
            }
        } else {
            let world = ExperimentEnvironment {
                transport: &transport_of,
                clock: clock.clone(),
                api_key: None,
                stop: stop.clone(),
                id: "s".into(),
                calibration: None,
                watch: &|_, _| {},
                before: Vec::new(),
                since_start: Micros::ZERO,
            };
            file.periods = carry_out(&experiment, world, &|_| ()).await.unwrap().periods;
        }
    };
    time.run(all).unwrap();
    assert!(clock.now().as_secs() > 0.0 && file.periods.iter().all(|p| p.invalid.is_none()));
    let compared = compare(&file).unwrap();
    let truth = |name: &str| if name == "throughput" { 1.0 / case.factor } else { case.factor };
    let metrics = compared.comparisons[0].primaries.iter().map(|m| Judged {
        name: m.name.clone(),
        differs: m.verdict.is_difference(),
        equal: m.verdict == VerdictName::NoRelevantDifference,
        holds: m.ci95.is_none_or(|[low, high]| (low..=high).contains(&truth(&m.name))),
    });
    Verdicts { metrics: metrics.collect() }
}
