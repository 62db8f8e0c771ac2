//! Short periods on slow clusters: effects at a period's edges must not influence the comparison.

use fwit_analysis::experiment::format::VariantSpec;
use fwit_plan::plan::{ArrivalDistribution, LoadModel};
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::test_run::run_experiment;

use super::*;

/// An experiment with two variants, on clusters with these latencies in milliseconds.
fn run_variants_with_latencies(
    plan: &fwit_plan::plan::Plan,
    latencies_ms: [f64; 2],
    seed: u64,
    warmup_s: f64,
) -> ExperimentFile {
    let mut file = stickiness_experiment(plan);
    let variant = |name: &str| VariantSpec { name: name.into(), changes: [].into() };
    file.variants = vec![variant("A"), variant("B")];
    file.design.pairs = 8;
    file.design.period_s = 4.0;
    file.design.settle_s = warmup_s;
    file.design.extendable = false;
    file.seed = seed;
    let experiment = Experiment::from_file(&file).unwrap();
    let clock = FakeCluster::new(1.0).clock;
    let clusters = latencies_ms.map(|latencies_ms| {
        let cluster = FakeCluster { clock: clock.clone(), ..FakeCluster::new(latencies_ms) };
        cluster.state.unbounded.set(true);
        cluster.state.status_rtt.set(Micros::from_millis(latencies_ms));
        cluster
    });
    let env = ExperimentEnvironment {
        inputs: Default::default(),
        transport: &|variant: usize| AnyTransport::new(clusters[variant].clone()),
        clock: AnyClock::new(clock.clone()),
        api_key: None,
        stop: StopHandle::default(),
        id: "x1".into(),
        calibration: None,
        on_tick: &|_, _| {},
        finished_periods: Vec::new(),
        since_start: Micros::ZERO,
    };
    let outcome = clock.block_on(run_experiment(&experiment, env, &|_| ())).unwrap().unwrap();
    file_with_outcome(file, &outcome)
}

fn read_only_plan() -> fwit_plan::plan::Plan {
    let mut plan = preset_plan("quick").unwrap();
    plan.mix.iter_mut().for_each(|(op, weight)| *weight = u32::from(op == "get"));
    plan.subscribers = 0;
    plan.routing = fwit_plan::plan::Routing::HOME;
    plan
}

#[test]
fn short_period_measures_true_throughput() {
    let mut plan = read_only_plan();
    plan.load.clients = 10;
    plan.load.model = LoadModel::Closed { think: Micros::ZERO, jitter: Micros::ZERO };
    let mut covered = 0;
    for seed in 0..10 {
        let view =
            analyze_experiment(&run_variants_with_latencies(&plan, [500.0, 1_500.0], seed, 2.0))
                .unwrap();
        let all = &view.judged.variants[0].primaries;
        let rate = all.iter().find(|m| m.metric().name.contains("throughput")).unwrap();
        let [low, high] = rate.interval_of_ratio().unwrap();
        covered += usize::from(low <= 1.0 / 3.0 && 1.0 / 3.0 <= high);
        let p50 = view.judged.variants[0]
            .exploratory
            .iter()
            .chain(all)
            .find(|m| m.metric().name.contains("p50"));
        let ratio = p50.unwrap().judged.estimate.ratio;
        assert!((ratio - 3.0).abs() < 0.02, "{ratio}");
    }
    assert!(covered >= 8, "{covered} of 10");
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_open_loads_at_same_rate_have_same_throughput() {
    let mut plan = read_only_plan();
    plan.load.model = LoadModel::Open { rate_per_s: 100.0, arrivals: ArrivalDistribution::Poisson };
    let mut different = 0;
    for seed in 0..30 {
        let view =
            analyze_experiment(&run_variants_with_latencies(&plan, [50.0, 800.0], seed, 1.0))
                .unwrap();
        let all = &view.judged.variants[0].primaries;
        let rate = all.iter().find(|m| m.metric().name.contains("throughput")).unwrap();
        let small = rate.tests.verdict == ReportedVerdict::SmallerThanMargin;
        different += usize::from(rate.tests.verdict.is_difference() && !small);
    }
    assert!(different <= 1, "{different} of 30");
}
