//! Rolling faults, overlapping faults, and the threshold for outages.

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_plan::plan::threshold::parse_threshold;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::RollingStep;
use fwit_run_file::format::RunFile;

use super::chaos::plan_with_fault;
use super::cluster::FakeCluster;
use super::run_on_fake_cluster;

/// Runs for this many seconds. n1 is the leader.
fn run(line: &str, seconds: f64, cluster: &FakeCluster, stop_at: Option<f64>) -> RunFile {
    let mut plan = plan_with_fault(line);
    plan.load.duration = Micros::from_secs(seconds);
    plan.thresholds =
        ["outage < 2s", "outage < 4s"].map(|text| parse_threshold(text, &[]).unwrap()).into();
    run_on_fake_cluster(plan, cluster, stop_at.map(Micros::from_secs)).0
}

fn steps(file: &RunFile) -> &[RollingStep] {
    &file.faults[0].rolling.as_ref().unwrap().steps
}

#[track_caller]
fn assert_fault_check(file: &RunFile, status: CheckStatus, detail: &str) {
    let check = file.checks.iter().find(|check| check.kind == CheckKind::Fault).unwrap();
    assert!(check.status == status && check.detail.contains(detail), "{check:?}");
}

#[test]
fn followers_go_first_and_each_step_waits_for_five_healthy_seconds() {
    let file = run("at 1s: rolling pause for 3s", 35.0, &FakeCluster::new(5.0), None);
    assert_fault_check(&file, CheckStatus::Passed, "3 nodes went down and returned");
    let order: Vec<_> = steps(&file).iter().map(|step| (&*step.node, step.was_leader)).collect();
    assert_eq!(order, [("n2", false), ("n3", false), ("n1", true)]);
    assert!(file.timeline[0].at_s >= 6.0);
    assert!(
        file.timeline.windows(2).all(|pair| pair[1].at_s >= pair[0].until_s + 5.0),
        "{:?}",
        file.timeline
    );
    for step in steps(&file) {
        assert!(
            step.downtime_us.abs_diff(3_000_000) < 250_000 && step.also_down.is_empty(),
            "{step:?}"
        );
        assert_eq!(step.outage_us.unwrap() > 2_000_000, step.was_leader, "{step:?}");
        assert!(step.p50_before_us.is_some() && step.p50_after_us.is_some());
    }
    let passed: Vec<_> = file.thresholds.iter().map(|result| result.pass).collect();
    assert_eq!((passed, &file.faults[0].overlapped), (vec![Some(false), Some(true)], &None));
}

#[test]
fn a_node_that_does_not_return_fails_the_run_and_ends_the_steps() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.dies_at.set(Some(Micros::from_secs(10.0)));
    let file = run("at 1s: rolling pause for 3s within 4s", 35.0, &cluster, None);
    assert_fault_check(&file, CheckStatus::Failed, "n1 did not return within 4.00 s");
    assert_eq!((steps(&file).len(), &steps(&file)[0].also_down[..]), (1, &["n1".to_string()][..]));
}

#[test]
fn no_node_of_an_unhealthy_cluster_is_touched() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.dies_at.set(Some(Micros::from_secs(3.0)));
    let file = run("at 1s: rolling pause for 3s within 4s", 15.0, &cluster, None);
    assert_fault_check(&file, CheckStatus::NotChecked, "no node was touched");
    assert!(file.timeline.is_empty());
}

#[test]
fn an_unfinished_rolling_fault_is_not_checked() {
    for (seconds, stop_at) in [(10.0, None), (35.0, Some(12.0))] {
        let cluster = FakeCluster::new(5.0);
        let file = run("at 1s: rolling pause for 3s", seconds, &cluster, stop_at);
        assert_fault_check(&file, CheckStatus::NotChecked, "during the step at n2");
        assert!(
            file.timeline.len() == 1
                && steps(&file)[0].downtime_us > 0
                && cluster.state.paused.borrow().is_empty()
        );
    }
}

#[test]
fn a_fault_without_downtime_is_inconclusive() {
    let file = run("at 1s: rolling pause", 25.0, &FakeCluster::new(5.0), None);
    assert_fault_check(&file, CheckStatus::Inconclusive, "never stopped responding");
}

#[test]
fn overlapping_faults_are_reported() {
    let mut plan = plan_with_fault("at 3s: pause n2 for 3s");
    for line in ["at 5s: pause n3 for 2s", "at 9s: pause n2 for 1s"] {
        plan.chaos.extend(plan_with_fault(line).chaos);
    }
    let (file, _) = run_on_fake_cluster(plan, &FakeCluster::new(5.0), None);
    let overlaps: Vec<_> = file.faults.iter().map(|fault| fault.overlapped.as_deref()).collect();
    assert_eq!(overlaps, [None, Some("n2"), None]);
}
