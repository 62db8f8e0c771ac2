//! Merges whole runs of simulated browsers: with different clocks, with one interrupted and one
//! lost browser.

use std::cell::RefCell;

use futures_util::future::join_all;
use fwit_analysis::run::merge::{ClockOffset, MergeError, RunMerger, RunPart};
use fwit_analysis::run::recovery::{RunCheckpoint, recover_run};
use fwit_analysis::run::summary::build_run_view;
use fwit_analysis::run::view::{HealthVerdict, RunEndReason};
use fwit_engine::live_run::StopHandle;
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_plan::plan::split::split_plan;
use fwit_plan::plan::{Plan, preset_plan, threshold};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunMetadata;
use fwit_test_support::lost_write_count;
use fwit_test_support::test_run::TestRun;

use super::browser_part;
use crate::cluster::{FakeCluster, store};

pub fn plan_to_split() -> Plan {
    let mut plan = preset_plan("three regions").unwrap();
    plan.load.clients = 24;
    plan.subscribers = 3;
    plan.switches.verify = true;
    plan.load.warmup = Micros::from_secs(2.0);
    plan.load.duration = Micros::from_secs(10.0);
    let ops = ["get"];
    // The simulated cluster has no counters.
    plan.mix.iter_mut().filter(|(op, _)| op == "bump").for_each(|(_, weight)| *weight = 0);
    plan.thresholds = ["errors < 1%", "abort: rate > 1000000/s"]
        .map(|text| threshold::parse_threshold(text, &ops).unwrap())
        .into();
    plan
}

fn sample_metadata() -> RunMetadata {
    RunMetadata {
        started_at: "2026-11-21T10:00:00.250Z".into(),
        finished_at: "2026-11-21T10:00:14.250Z".into(),
        environment: vec![("fwit".into(), "0.1.0".into()), ("Cores".into(), "4".into())],
        ..RunMetadata::default()
    }
}

/// One browser's run. If `until` is set, the browser was killed then, and the run is recovered from
/// the saved data.
pub fn simulate_browser_run(plan: &Plan, until: Option<u64>) -> RunFile {
    let sim = plan.cluster.sim.as_ref().unwrap();
    let transport = SimTransport::new(sim, plan.seed, VirtualClock::default());
    let id = format!("part-{}", plan.seed);
    let run = TestRun::new(
        plan.clone(),
        transport.clone(),
        transport.clock().clone(),
        id,
        None,
        StopHandle::default(),
    );
    let checkpoints: RefCell<Vec<RunCheckpoint>> = RefCell::default();
    let save_checkpoint = |run: &TestRun| {
        if until.is_some_and(|s| checkpoints.borrow().len() < s as usize) {
            checkpoints
                .borrow_mut()
                .push(RunCheckpoint::from_run(run.to_recovery_file(&sample_metadata(), 0)));
        }
    };
    let ended = transport.clock().block_on(run.execute(save_checkpoint)).unwrap().unwrap();
    match checkpoints.borrow().last() {
        Some(last) => recover_run(&last.head, std::slice::from_ref(&last.seconds)).unwrap(),
        None => run.to_run_file(ended, &sample_metadata()),
    }
}

fn simulate_browser_parts(browsers: u32) -> Vec<RunPart> {
    let parts = split_plan(&plan_to_split(), browsers).unwrap().parts;
    (0..)
        .zip(&parts)
        .map(|(number, plan)| browser_part(number, simulate_browser_run(plan, None)))
        .collect()
}

fn merge_all_parts(parts: Vec<RunPart>) -> RunFile {
    let mut merge = RunMerger::new(&plan_to_split(), parts.len() as u32).unwrap();
    parts.into_iter().for_each(|part| merge.add_part(part).unwrap());
    merge.into_merged_run("merged").unwrap()
}

#[test]
fn a_merged_run_is_an_ordinary_one_in_any_order() {
    let mut list = simulate_browser_parts(3);
    // The browsers' clocks differ, and one began 1.2 s later.
    list[1].run.started_at = "2026-11-21T11:00:00.250Z".into();
    list[1].clock = ClockOffset { ahead_s: 3_600.0, uncertainty_s: 0.004 };
    list[2].run.started_at = "2026-11-21T10:00:01.450Z".into();
    let issued: u64 = list.iter().flat_map(|p| p.run.totals.values()).map(|c| c.issued).sum();
    let last = list[2].run.series.seconds.last().unwrap().t_s;
    let published: u64 = list.iter().map(|p| p.run.subscribers.published).sum();
    let file = merge_all_parts(list.clone());
    let json = serde_json::to_vec(&file).unwrap();
    list.rotate_left(1);
    assert_eq!(serde_json::to_vec(&merge_all_parts(list.clone())).unwrap(), json);
    list.swap(0, 1);
    assert_eq!(serde_json::to_vec(&merge_all_parts(list)).unwrap(), json);

    // The merged run can be read like any other.
    let (read, view) = fwit_analysis::run::read_run_with_view(&json).unwrap();
    assert_eq!(read, file);
    assert!(view.warnings.is_empty() && view.problems.is_empty(), "{:?}", view.problems);
    assert_eq!((view.total.issued, view.file.subscribers.published), (issued, published));
    assert_eq!((view.clients.len(), view.clients[23].name.as_str()), (24, "entity-23"));
    let started: Vec<f64> = view.file.browsers.iter().map(|b| b.started_s).collect();
    assert_eq!(started, [0.0, 0.0, 1.2]);
    assert_eq!(view.file.browsers.iter().map(|b| b.first_client).collect::<Vec<_>>(), [0, 8, 16]);
    assert_eq!(view.file.browsers.iter().map(|b| b.issued).sum::<u64>(), issued);
    assert_eq!(view.seconds.last().unwrap().t_s, last + 1, "a second later than the others");
    assert_eq!(view.file.subscribers.list.len(), 3);
    assert_eq!(view.file.subscribers.list[1].node, plan_to_split().cluster.nodes[1].name);
    assert!(view.file.subscribers.delivery.count > 0);
    assert_eq!(file.plan.load.clients, 24);
    assert_eq!(file.started_at, "2026-11-21T10:00:00.250Z");
    assert!(
        file.health.hints().iter().any(|h| h.contains("1.2 s apart")),
        "{:?}",
        file.health.hints()
    );
    let checks = file.verification.unwrap();
    assert!(checks.present > 20 && lost_write_count(&checks) == 0, "{checks:?}");
    // Thresholds are checked against the merged run.
    let results: Vec<_> = file.thresholds.iter().map(|t| (t.pass, t.stopped)).collect();
    assert_eq!(results, [(Some(true), false), (Some(false), false)]);
    assert_eq!(file.environment["Browsers"], "3");
}

#[test]
fn crashed_browser_is_reported_and_its_data_merged() {
    let plans = split_plan(&plan_to_split(), 3).unwrap().parts;
    let broken = simulate_browser_run(&plans[1], Some(7));
    assert_eq!(broken.ended, RunEndReason::Recovered);
    let measured = broken.window.measured_s;
    assert!((3.0..7.0).contains(&measured), "{measured}");
    let broken_issued: u64 = broken.totals.values().map(|c| c.issued).sum();
    let mut merge = RunMerger::new(&plan_to_split(), 3).unwrap();
    merge.mark_part_lost(2, "browser 3", "the grid had no place for it").unwrap();
    let error = Some("the browser was killed".into());
    merge.add_part(RunPart { error, ..browser_part(1, broken) }).unwrap();
    let whole = simulate_browser_run(&plans[0], None);
    let first: u64 = whole.totals.values().map(|c| c.issued).sum();
    merge.add_part(browser_part(0, whole)).unwrap();
    let file = merge.into_merged_run("merged").unwrap();
    let view = build_run_view(&file);
    assert_eq!(file.ended, RunEndReason::Completed);
    assert_eq!((view.total.issued, view.file.window.measured_s), (first + broken_issued, 10.0));
    assert!(
        file.totals.values().chain(file.warmup_totals.values()).all(|c| c.outcomes_sum_to_issued())
    );
    assert_eq!(
        Vec::from_iter(view.problems.iter().map(ToString::to_string)),
        ["2 of 3 browsers disconnected or returned no result: browser 2 and 1 more. Rates are \
             lower by what is missing."]
    );
    let hints = file.health.hints();
    assert!(hints.iter().any(|h| h.contains("What browser 2 and 1 more wrote was not read back")));
    assert_eq!((view.file.browsers[2].ended, view.file.browsers[2].issued), (None, 0));
}

/// The numbers of wrong and of correct keys that each browser's checks find, on a common cluster
/// without defects.
fn wrong_and_correct_key_counts(plans: &[Plan]) -> Vec<(u64, u64)> {
    let cluster = FakeCluster::new(5.0);
    cluster.state.store.replace(Some(store::FakeStore::default()));
    let start = |(i, plan): (usize, &Plan)| {
        let clock = cluster.clock.clone();
        let id = format!("part-{i}");
        TestRun::new(plan.clone(), cluster.clone(), clock, id, None, StopHandle::default())
    };
    let runs: Vec<_> = plans.iter().enumerate().map(start).collect();
    cluster.clock.block_on(join_all(runs.iter().map(|run| run.execute(|_| ())))).unwrap();
    let found = |run: &TestRun| {
        let checks =
            run.to_run_file(RunEndReason::Completed, &sample_metadata()).verification.unwrap();
        let wrong = checks.foreign + lost_write_count(&checks) + checks.counters.extra;
        (wrong, checks.present + checks.counters.right)
    };
    runs.iter().map(found).collect()
}

#[test]
fn browsers_do_not_flag_each_others_writes() {
    let mut plan = preset_plan("quick").unwrap();
    plan.switches.verify = true;
    plan.keys.space = 120;
    // Like the parts of one run, they have the same names of keys.
    plan.value_seed = Some(1);
    let weight = |op: &str| u32::from(["set", "get", "delete", "bump"].contains(&op));
    plan.mix.iter_mut().for_each(|(op, w)| *w = weight(op));
    let mut plans = split_plan(&plan, 3).unwrap().parts;
    let found = wrong_and_correct_key_counts(&plans);
    assert!(found.iter().all(|(wrong, right)| *wrong == 0 && *right > 50), "{found:?}");
    // With common keys, the checks do find errors.
    plans.iter_mut().for_each(|plan| plan.keys.first = 0);
    assert!(wrong_and_correct_key_counts(&plans).iter().all(|(wrong, _)| *wrong > 0));
}

#[test]
fn merge_fails_if_parts_are_missing() {
    let mut merge = RunMerger::new(&plan_to_split(), 2).unwrap();
    assert_eq!(merge.mark_part_lost(0, "a", "no"), Ok(()));
    assert!(
        merge.mark_part_lost(0, "a", "no").is_err() && merge.mark_part_lost(2, "a", "no").is_err()
    );
    assert_eq!(merge.into_merged_run("x").unwrap_err(), MergeError::MissingPart(2));
    let mut merge = RunMerger::new(&plan_to_split(), 1).unwrap();
    merge.mark_part_lost(0, "a", "no").unwrap();
    assert_eq!(merge.into_merged_run("x").unwrap_err(), MergeError::NoResults);
}

#[test]
fn merging_one_browser_preserves_its_run() {
    let whole = simulate_browser_run(&plan_to_split(), None);
    let file = merge_all_parts(vec![browser_part(0, whole.clone())]);
    assert_eq!((&file.totals, &file.series), (&whole.totals, &whole.series));
    assert_eq!((&file.leadership, &file.vitals), (&whole.leadership, &whole.vitals));
    assert_eq!(file.timeline, whole.timeline);
    assert_eq!(file.subscribers, whole.subscribers);
    assert_ne!(file.health.verdict, HealthVerdict::NotJudged);
}
