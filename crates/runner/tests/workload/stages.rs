//! The figures of each stage, against a server that is slow for a known time.

use fwit_analysis::run::stages::LatencyRecovery;
use fwit_analysis::run::summary::build_run_view;

use super::*;

/// The peak lasts from 10 to 20 s. Requests take 2 ms, and 50 ms from 10 s until `slow_until_s`.
fn run_spike(slow_until_s: f64, warmup_s: u32) -> (RunFile, Vec<Micros>) {
    let stage = |time, rate| format!("{{duration: {time}s, rate: {rate}, ramp: step}}");
    let stages = [stage(10, 20), stage(10, 100), stage(30, 20)].join(", ");
    let yaml = format!("load: {{warmup: {warmup_s}s, stages: [{stages}]}}\nsteps: [get: /a]");
    let api = RestApi::default();
    let (plan, session) = Scenario::from_short_form(&yaml).prepare();
    let (transport, clock) = (AnyTransport::new(api.clone()), AnyClock::new(api.clock.clone()));
    let run =
        TestRun::in_session(session, plan, transport, clock, "r1".into(), StopHandle::default());
    let set_delay = |_: &TestRun| {
        let is_slow = (10.0..slow_until_s).contains(&api.clock.now().as_secs());
        api.state().delays.insert("/a".into(), Micros(if is_slow { 48_000 } else { 0 }));
    };
    let ended = api.clock.block_on(run.execute(set_delay)).unwrap().unwrap();
    let times = api.state().requests_to("GET", "/a").iter().map(|request| request.at).collect();
    (run.to_run_file(ended, &RunMetadata::default()), times)
}

#[test]
fn each_stage_has_the_passes_that_the_server_saw() {
    let (file, times) = run_spike(0.0, 0);
    let results = build_run_view(&file).stages.unwrap();
    let levels = Vec::from_iter(results.stages.iter().map(|stage| stage.levels[1]));
    assert_eq!((levels, results.series[0].slowdown), (vec![20.0, 100.0, 20.0], None));
    for (phase, seconds) in results.series[0].phases.iter().zip([0.0..10.0, 10.0..20.0, 20.0..50.0])
    {
        let logged = times.iter().filter(|at| seconds.contains(&at.as_secs())).count() as u64;
        assert!(phase.total.successes.abs_diff(logged) <= 1, "{logged} {phase:?}");
    }
}

#[test]
fn the_latency_recovers_when_the_server_does() {
    for (slow_until_s, expected) in [
        (20.0, LatencyRecovery::After(0)),
        // The median of a window of 3 s is normal once most of the window is.
        (32.0, LatencyRecovery::After(11)),
        (99.0, LatencyRecovery::Never),
    ] {
        let results = build_run_view(&run_spike(slow_until_s, 0).0).stages.unwrap();
        let slowdown = results.series[0].slowdown.unwrap();
        assert!((24.0..26.0).contains(&slowdown.ratio), "{slowdown:?}");
        assert_eq!(slowdown.recovery, expected);
    }
}

#[test]
fn stages_in_the_warm_up_have_no_figures() {
    let results = build_run_view(&run_spike(0.0, 15).0).stages.unwrap();
    let stages = results.stages.iter().map(|stage| (stage.number, stage.from_s, stage.to_s));
    assert_eq!(Vec::from_iter(stages), [(2, 15.0, 20.0), (3, 20.0, 50.0)]);
}
