//! A small version of `studies/src/bin/experiment_power.rs`, and a check of the size of an
//! experiment's file.

#[path = "../common/power.rs"]
mod power;

use fwit_analysis::experiment::{Experiment, stickiness_experiment};
use fwit_engine::live_run::StopHandle;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::variants::transports_for_variants;
use fwit_plan::plan::serialization;
use fwit_quantities::units::Micros;
use fwit_runner::experiment::ExperimentEnvironment;
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::test_run::run_experiment;
use power::{DEFAULT_CASE, ExperimentCase, ExperimentVerdicts, run_experiment_case};

fn run_case_with_seeds(
    case: ExperimentCase,
    seeds: std::ops::Range<u64>,
) -> Vec<ExperimentVerdicts> {
    seeds.map(|seed| run_experiment_case(case, seed)).collect()
}

fn count_reported_differences(verdicts: &[ExperimentVerdicts]) -> usize {
    verdicts.iter().filter(|s| s.any_differs()).count()
}

#[test]
fn false_positives_are_rare_with_or_without_drift() {
    let steady = count_reported_differences(&run_case_with_seeds(DEFAULT_CASE, 1..5));
    let drifting = count_reported_differences(&run_case_with_seeds(
        ExperimentCase { drifting: true, ..DEFAULT_CASE },
        1..5,
    ));
    assert!(steady + drifting <= 2, "{steady} steady and {drifting} drifting of 8");
}

#[test]
#[ignore = "slow: `cargo xtask prove slow` runs it"]
fn slow_detects_five_percent_difference_and_interval_covers_it() {
    let verdicts =
        run_case_with_seeds(ExperimentCase { factor: 1.05, drifting: true, ..DEFAULT_CASE }, 1..7);
    assert!(
        count_reported_differences(&verdicts) >= 5,
        "{} of 6 found",
        count_reported_differences(&verdicts)
    );
    let covered = verdicts.iter().flat_map(|s| &s.metrics).filter(|m| m.covers_truth).count();
    assert!(covered >= 25, "the truth lay in {covered} of 30 intervals");
}

/// All periods of one variant run before those of the other. Drift and difference can't be
/// distinguished then, so no difference must be reported.
#[test]
fn sequential_variants_report_no_difference() {
    let verdicts = run_case_with_seeds(
        ExperimentCase { sequential: true, drifting: true, factor: 1.05, ..DEFAULT_CASE },
        1..4,
    );
    assert_eq!(count_reported_differences(&verdicts), 0);
}

#[test]
fn experiment_is_deterministic_and_file_stays_small() {
    let plan = serialization::parse_plan(
        r#"{"cluster":{"dialect":"sim","nodes":[],"sim":{"preset":"three regions"}}}"#,
    )
    .unwrap();
    let mut file = stickiness_experiment(&plan);
    file.design.pairs = 6;
    file.design.period_s = 10.0;
    let run_once = || {
        let experiment = Experiment::from_file(&file).unwrap();
        let clock = VirtualClock::default();
        let sims: Vec<_> =
            experiment.variants.iter().filter_map(|a| a.plan.cluster.sim.as_ref()).collect();
        let sim_transports = transports_for_variants(&sims, 1, &clock);
        let env = ExperimentEnvironment {
            inputs: Default::default(),
            transport: &|variant| AnyTransport::new(sim_transports[variant].clone()),
            clock: AnyClock::new(clock.clone()),
            api_key: None,
            stop: StopHandle::default(),
            id: "x".into(),
            calibration: None,
            on_tick: &|_, _| {},
            finished_periods: Vec::new(),
            since_start: Micros::ZERO,
        };
        clock.block_on(run_experiment(&experiment, env, &|_| {})).unwrap().unwrap()
    };
    let first = run_once();
    let again = run_once();
    assert!(first == again);
    let bytes = serde_json::to_vec(&first.periods).unwrap().len();
    println!("{} periods of 50 clients: {bytes} bytes", first.periods.len());
    assert!(bytes < 200_000 * first.periods.len(), "{bytes} bytes");
}
