//! Simulated experiments whose true difference is known, to measure how often a difference is
//! reported and whether the confidence interval covers the true ratio.
//!
//! They use two nodes and a closed load without think time. If there is a difference, all times of
//! the second variant's cluster (service, network, disk) are multiplied by the same factor, so the
//! true ratio of every primary metric is known. The clusters of both variants have the same drift
//! over time.

#[path = "busy.rs"]
mod busy;

pub use busy::CpuContention;
use busy::{ContendedClock, ContendedMachine, ContendedTransport};
use fwit_analysis::experiment::format::{ExperimentFile, VariantSpec};
use fwit_analysis::experiment::view::ReportedVerdict;
use fwit_analysis::experiment::{
    Experiment, PeriodId, compare_variants_with_first, stickiness_experiment,
};
use fwit_engine::environment::Clock;
use fwit_engine::live_run::StopHandle;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::plan::{
    DistributionShape, ServiceTime, ServiceTimeDrift, SimCluster, SimNode, SimRoundTrip,
    serialization,
};
use fwit_quantities::units::Micros;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_runner::period::PeriodEnvironment;
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::test_run::{TestRun, run_experiment, run_period};

/// Parameters of a simulated experiment.
#[derive(Clone, Copy, Debug)]
pub struct ExperimentCase {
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
    pub contention: CpuContention,
}

/// Ten pairs in balanced order without a difference, on an idle machine.
pub const DEFAULT_CASE: ExperimentCase = ExperimentCase {
    factor: 1.0,
    drifting: false,
    sequential: false,
    pairs: 10,
    random_order: false,
    contention: CpuContention::Never,
};

/// The verdicts of one experiment on the five primary metrics.
#[derive(Clone, Debug, Default)]
pub struct ExperimentVerdicts {
    pub metrics: Vec<MetricVerdict>,
}

#[derive(Clone, Debug)]
pub struct MetricVerdict {
    pub name: String,
    /// A difference is reported.
    pub differs: bool,
    /// The verdict is "no relevant difference".
    pub is_equivalent: bool,
    /// The confidence interval includes the true ratio.
    pub covers_truth: bool,
}

impl ExperimentVerdicts {
    /// Whether a difference is reported for any primary metric.
    pub fn any_differs(&self) -> bool {
        self.metrics.iter().any(|m| m.differs)
    }
}

/// A small cluster with all times multiplied by `factor`.
fn cluster_with_scaled_latencies(factor: f64, drifting: bool) -> SimCluster {
    let service = |mean_ms: f64, sigma| ServiceTime {
        shape: DistributionShape::Lognormal,
        sigma,
        ..ServiceTime::exponential(mean_ms * factor)
    };
    let delay = |mean_ms: f64, jitter_ms: f64| SimRoundTrip {
        mean_ms: mean_ms * factor,
        jitter_ms: jitter_ms * factor,
    };
    let node = SimNode {
        stall: None,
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
            ServiceTimeDrift { per_minute: 1.12, sigma: 0.006, persistence: 0.995 }
        } else {
            ServiceTimeDrift::default()
        },
        ..SimCluster::default()
    }
}

fn experiment_for_case(case: ExperimentCase, seed: u64) -> Experiment {
    let plan = serialization::parse_plan(
        r#"{"cluster":{"dialect":"sim","nodes":[],"sim":{"preset":"no difference"}},"mix":{"get":2,"set":1},"disable_leader_stickiness":true,
            "load":{"model":"closed","entities":16,"think_ms":0,"think_jitter_ms":0,"duration_s":10,"timeout_ms":10000}}"#,
    )
    .unwrap();
    let mut file = stickiness_experiment(&plan);
    file.seed = seed;
    let sim = |factor| {
        serde_json::to_value(cluster_with_scaled_latencies(factor, case.drifting)).unwrap()
    };
    let variant = |name: &str, factor| VariantSpec {
        name: name.into(),
        changes: [
            ("cluster.sim".to_string(), sim(factor)),
            ("cluster.nodes".to_string(), serde_json::json!([])),
        ]
        .into(),
    };
    file.variants = vec![variant("A", 1.0), variant("B", case.factor)];
    file.design.pairs = case.pairs;
    file.design.period_s = 4.0;
    file.design.settle_s = 1.0;
    file.design.extendable = case.random_order;
    Experiment::from_file(&file).unwrap()
}

/// Runs one experiment, and returns its verdicts.
pub fn run_experiment_case(case: ExperimentCase, seed: u64) -> ExperimentVerdicts {
    let experiment = experiment_for_case(case, seed);
    let time = VirtualClock::default();
    let machine = ContendedMachine::new(case.contention, time.clone(), seed);
    let clock = AnyClock::new(ContendedClock(machine.clone()));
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
        AnyTransport::new(ContendedTransport(machine.clone(), cluster.clone()))
    };
    let stop = StopHandle::default();
    let mut file: ExperimentFile = experiment.file.clone();
    let mut plan = experiment.period_plan(1, 0).unwrap();
    plan.seed = seed + 1;
    let other = TestRun::new(plan, sims[1].clone(), clock.clone(), "w".into(), None, stop.clone());
    let all = async {
        // The second cluster has already run some load, so that its random service times differ
        // from the first one's.
        other.execute(|_| ()).await.unwrap();
        if case.sequential {
            for (variant, pair) in
                (0..2).flat_map(|variant| (0..case.pairs as usize).map(move |pair| (variant, pair)))
            {
                let environment = PeriodEnvironment {
                    transport: transport_of(variant),
                    clock: &clock,
                    session: fwit_engine::workload::session::WorkloadSession::new(
                        "s",
                        None,
                        Default::default(),
                    ),
                    stop: &stop,
                    id: "s",
                    since_start: clock.now().since(Micros::ZERO),
                    calibration: None,
                    pending_writes: &Default::default(),
                    on_tick: &|_, _| {},
                };
                let period_id = PeriodId { pair, attempt: 1, variant };
                let period = run_period(&experiment, period_id, environment).await.unwrap();
                file.periods.extend(period);
            }
        } else {
            let env = ExperimentEnvironment {
                inputs: Default::default(),
                transport: &transport_of,
                clock: clock.clone(),
                api_key: None,
                stop: stop.clone(),
                id: "s".into(),
                calibration: None,
                on_tick: &|_, _| {},
                finished_periods: Vec::new(),
                since_start: Micros::ZERO,
            };
            file.periods = run_experiment(&experiment, env, &|_| ()).await.unwrap().periods;
        }
    };
    time.block_on(all).unwrap();
    assert!(clock.now().as_secs() > 0.0 && file.periods.iter().all(|p| p.invalid.is_none()));
    let compared = compare_variants_with_first(&file).unwrap();
    let truth = |name: &str| if name == "throughput" { 1.0 / case.factor } else { case.factor };
    let metrics = compared.judged[0].primaries.iter().map(|m| MetricVerdict {
        name: m.metric().name.clone(),
        differs: m.tests.verdict.is_difference(),
        is_equivalent: m.tests.verdict == ReportedVerdict::NoRelevantDifference,
        covers_truth: m
            .interval_of_ratio()
            .is_none_or(|[low, high]| (low..=high).contains(&truth(&m.metric().name))),
    });
    ExperimentVerdicts { metrics: metrics.collect() }
}
