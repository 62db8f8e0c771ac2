//! An interrupted run is recovered from the data that was saved every five seconds.

use fwit_analysis::run::problem::RunProblem;
use fwit_analysis::run::recovery::{CHECKPOINT_OVERLAP_S, RunCheckpoint, recover_run};

use super::*;

/// The data that the page saves of a run, every five seconds until `cut_s`.
fn run_saving_checkpoints_until(
    cut_s: f64,
    plan: Plan,
    cluster: &FakeCluster,
) -> (RunCheckpoint, Vec<String>, RunFile) {
    let clock = cluster.clock.clone();
    let run = TestRun::new(plan, cluster.clone(), clock, "r1".into(), None, StopHandle::default());
    let last = RefCell::new(None);
    let parts = RefCell::new(Vec::new());
    let known = Cell::new(0_usize);
    let ended = cluster.clock.block_on(run.execute(|run| {
        let start = run.shared.recording.windows.get().start;
        let passed = run.shared.clock.now().since(start).as_secs();
        let due = passed >= known.get() as f64 + 5.0 && passed <= cut_s;
        if due && run.phase.get() != fwit_analysis::run::view::LiveRunPhase::Starting {
            let file = run.to_recovery_file(
                &RunMetadata::default(),
                known.get().saturating_sub(CHECKPOINT_OVERLAP_S),
            );
            known.set(file.series.seconds.last().map_or(0, |s| s.t_s as usize + 1));
            let checkpoint = RunCheckpoint::from_run(file);
            parts.borrow_mut().push(checkpoint.seconds.clone());
            last.replace(Some(checkpoint));
        }
    }));
    let whole = run.to_run_file(ended.unwrap().unwrap(), &RunMetadata::default());
    (last.take().unwrap(), parts.take(), whole)
}

#[test]
fn recovered_run_keeps_measurements_and_aborts_in_flight_requests() {
    let cluster = FakeCluster::new(5.0);
    let (last, parts, whole) = run_saving_checkpoints_until(14.0, quick_plan(), &cluster);
    assert!(parts.len() >= 2, "{}", parts.len());
    let file = recover_run(&last.head, &parts).unwrap();
    assert_eq!(file.ended, RunEndReason::Recovered);
    // It can be opened like any other run, without warnings.
    let json = serde_json::to_vec(&file).unwrap();
    let (again, view) = run::read_run_with_view(&json).unwrap();
    assert_eq!((again, &view.warnings), (file.clone(), &Vec::new()));
    // The outcomes add up. Six requests were in flight to the leader.
    for counts in file.totals.values().chain(file.warmup_totals.values()) {
        assert!(counts.outcomes_sum_to_issued(), "{counts:?}");
    }
    assert!(file.counts.iter().all(|c| c.counts.outcomes_sum_to_issued()));
    let aborted = |file: &RunFile| file.totals.values().map(|c| c.aborted).sum::<u64>();
    assert_eq!((aborted(&file), aborted(&whole)), (6, 0));
    // Seconds that were incomplete in an earlier part are complete.
    let n = file.series.seconds.len();
    assert!(n >= 10 && file.series.seconds.iter().enumerate().all(|(i, s)| s.t_s as usize == i));
    for (ours, theirs) in
        file.series.seconds.iter().zip(&whole.series.seconds).take(n - CHECKPOINT_OVERLAP_S)
    {
        assert_eq!((&ours.ops, ours.in_flight), (&theirs.ops, theirs.in_flight), "{}", ours.t_s);
    }
    // Sums and series include the same requests.
    let ended: u64 =
        file.totals.values().chain(file.warmup_totals.values()).map(|c| c.issued).sum();
    let in_seconds = file.series.seconds.iter().flat_map(|s| s.ops.values());
    assert_eq!(
        ended,
        in_seconds.map(|o| u64::from(o.successes + o.errors + o.aborted)).sum::<u64>()
    );
    assert!((file.window.measured_s + file.window.warmup_s - n as f64).abs() <= 1.0);
    assert!(file.health.hints().iter().any(|h| h.starts_with("It was cut off after")));
}

#[test]
fn recovers_run_interrupted_in_warm_up() {
    let mut plan = quick_plan();
    plan.load.warmup = Micros::from_secs(20.0);
    let (last, parts, _) = run_saving_checkpoints_until(9.0, plan, &FakeCluster::new(5.0));
    let file = recover_run(&last.head, &parts).unwrap();
    assert_eq!(file.window.measured_s, 0.0);
    let (_, view) = run::read_run_with_view(&serde_json::to_vec(&file).unwrap()).unwrap();
    assert_eq!(view.problems, [RunProblem::NothingMeasured]);
}

#[test]
fn error_names_the_damaged_checkpoint_part() {
    let (last, mut parts, _) =
        run_saving_checkpoints_until(14.0, quick_plan(), &FakeCluster::new(5.0));
    parts.push("[{\"t_s\":".into());
    let error = recover_run(&last.head, &parts).unwrap_err().to_string();
    assert!(error.contains(&format!("part {}", parts.len())), "{error}");
    assert!(recover_run("{", &[]).is_err());
}

#[test]
fn live_snapshots_count_only_the_active_clients() {
    let cluster = FakeCluster::new(5.0);
    let plan = quick_plan();
    let clients = plan.load.clients;
    let counted = Cell::new(0);
    let run = TestRun::new(
        plan,
        cluster.clone(),
        cluster.clock.clone(),
        "r1".into(),
        None,
        StopHandle::default(),
    );
    let count = run.execute(|run| {
        counted.set(run.live_snapshot(0).nodes.iter().map(|node| node.clients).sum::<u32>());
    });
    cluster.clock.block_on(count).unwrap().unwrap();
    assert_eq!(counted.get(), clients);
}

#[test]
fn fault_passes_only_if_it_was_undone_before_the_last_checkpoint() {
    use fwit_analysis::checks::{CheckKind, CheckStatus};
    for (line, status, detail) in [
        ("at 1s: pause n2 for 1s", CheckStatus::Passed, "injected 1 time"),
        ("at 4s: pause n2 for 5s", CheckStatus::NotChecked, "was active at the last checkpoint"),
        ("at 9s: pause n2 for 1s", CheckStatus::NotChecked, "may be active"),
    ] {
        let plan = super::chaos::plan_with_fault(line);
        let (last, parts, _) = run_saving_checkpoints_until(8.0, plan, &FakeCluster::new(5.0));
        let json = serde_json::to_vec(&recover_run(&last.head, &parts).unwrap()).unwrap();
        let checks = run::read_run_with_view(&json).unwrap().1.file.checks;
        let check = checks.iter().find(|check| check.kind == CheckKind::Fault).unwrap();
        assert!(check.status == status && check.detail.contains(detail), "{check:?}");
    }
}
