//! Faults from the plan and from the user, and how runs report them.

use std::pin::pin;

use futures_util::future::{Either, select};
use fwit_analysis::run::summary;
use fwit_analysis::run::view::{RunView, TimelineEventKind};
use fwit_engine::environment::Clock;
use fwit_engine::live_run::StopHandle;
use fwit_engine::load::controls::RunControl;
use fwit_plan::plan::{ArrivalDistribution, LoadModel, Plan, chaos};
use fwit_quantities::units::Micros;
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunMetadata;
use fwit_test_support::test_run::TestRun;

use super::cluster::FakeCluster;
use super::{quick_plan, run_on_fake_cluster};

pub(super) fn plan_with_fault(line: &str) -> Plan {
    let mut plan = quick_plan();
    let names: Vec<String> = plan.cluster.nodes.iter().map(|n| n.name.clone()).collect();
    plan.chaos = vec![chaos::parse_chaos_rule(line, &plan.cluster.protocol, &names).unwrap()];
    plan
}

/// A run in which the user performs these actions, each at its time in seconds.
fn run_with_user_actions(
    plan: Plan,
    cluster: &FakeCluster,
    actions: &[(f64, RunControl)],
) -> (RunFile, RunView) {
    let clock = cluster.clock.clone();
    let run = TestRun::new(plan, cluster.clone(), clock, "r1".into(), None, StopHandle::default());
    let (mut sender, controls) = futures_channel::mpsc::channel(8);
    run.set_controls(Some(controls));
    let work = run.execute(|_| ());
    let acting = async {
        for (at, control) in actions {
            cluster.clock.sleep_until(Micros::from_secs(*at)).await;
            sender.try_send(control.clone()).unwrap();
        }
        std::future::pending::<()>().await;
    };
    let both = async {
        match select(pin!(work), pin!(acting)).await {
            Either::Left((ended, _)) => ended,
            Either::Right(_) => unreachable!("the hand never leaves"),
        }
    };
    let ended = cluster.clock.block_on(both).unwrap().unwrap();
    let file = run.to_run_file(ended, &RunMetadata::default());
    let view = summary::build_run_view(&file);
    (file, view)
}

fn rounded_timeline(view: &RunView) -> Vec<(f64, f64, TimelineEventKind, &str)> {
    let round = |s: f64| (s * 10.0).round() / 10.0;
    let event = |e| {
        let e: &fwit_analysis::run::view::TimelineEvent = e;
        (round(e.at_s), round(e.until_s), e.kind, e.description.as_str())
    };
    view.file.timeline.iter().map(event).collect()
}

#[test]
fn paused_leader_resumes_and_write_outage_is_reported() {
    let cluster = FakeCluster::new(5.0);
    let (_, view) =
        run_on_fake_cluster(plan_with_fault("at 8s: pause leader for 3s"), &cluster, None);
    assert_eq!(
        rounded_timeline(&view),
        [(8.0, 11.0, TimelineEventKind::Fault, "pause n1 for 3.00 s")]
    );
    assert!(cluster.state.paused.borrow().is_empty());
    let leadership = view.file.leadership.unwrap();
    let spans: Vec<_> = leadership.spans.iter().map(|s| s.node.as_deref()).collect();
    assert_eq!(spans, [Some("n1"), None, Some("n1")], "{leadership:?}");
    assert_eq!(leadership.gaps.len(), 1);
    let gap = leadership.gaps[0];
    assert!((gap.from_s - 8.0).abs() < 0.1 && (gap.until_s - 11.0).abs() < 0.1, "{gap:?}");
    let election = &leadership.elections()[0];
    assert!(
        election.write_gap.is_some_and(|gap| (gap.length_s() - 3.0).abs() < 0.1),
        "{election:?}"
    );
    // Sticky clients send their requests to the leader.
    assert!(leadership.writes > 100 && leadership.to_leader * 10 > leadership.writes * 8);
}

#[test]
fn a_fault_at_the_leader_waits_for_the_end_of_an_election() {
    let cluster = FakeCluster::new(5.0);
    // Node 3 leads a second later.
    cluster.state.dies_at.set(Some(Micros::from_secs(8.0)));
    let (_, view) =
        run_on_fake_cluster(plan_with_fault("at 8.5s: pause leader for 1s"), &cluster, None);
    let events = rounded_timeline(&view);
    assert_eq!(events.len(), 1, "{events:?}");
    assert_eq!(events[0].3, "pause n3 for 1.00 s");
    assert!(events[0].0 >= 9.0, "{events:?}");
}

#[test]
fn overlapping_pauses_resume_at_later_end() {
    let cluster = FakeCluster::new(5.0);
    let mut plan = plan_with_fault("at 8s: pause n2 for 4s");
    plan.chaos.extend(plan_with_fault("at 10s: pause n2 for 5s").chaos);
    let (_, view) = run_on_fake_cluster(plan, &cluster, None);
    let resumed = cluster.state.resumed.take();
    assert_eq!(resumed.len(), 1, "{resumed:?}");
    assert!(resumed[0] >= Micros::from_secs(15.0), "{resumed:?}");
    let until: Vec<f64> = rounded_timeline(&view).iter().map(|e| e.1).collect();
    assert_eq!(until, [12.0, 15.0]);
}

#[test]
fn busy_leader_is_not_considered_unresponsive() {
    // All connections wait for responses that take 2.5 s, so there are gaps between responses.
    let cluster = FakeCluster::new(2_500.0);
    let mut plan = quick_plan();
    plan.load.timeout = Micros::from_secs(30.0);
    plan.load.duration = Micros::from_secs(60.0);
    let (_, view) = run_on_fake_cluster(plan, &cluster, None);
    let leadership = view.file.leadership.unwrap();
    let spans: Vec<_> = leadership.spans.iter().map(|s| s.node.as_deref()).collect();
    assert_eq!(spans, [Some("n1")], "{leadership:?}");
}

#[test]
fn open_ended_fault_is_reverted_at_end_and_on_stop() {
    for stop_at in [None, Some(Micros::from_secs(12.0))] {
        let cluster = FakeCluster::new(5.0);
        let (_, view) = run_on_fake_cluster(plan_with_fault("at 8s: pause n2"), &cluster, stop_at);
        assert!(cluster.state.paused.borrow().is_empty(), "{stop_at:?}");
        let until = rounded_timeline(&view)[0].1;
        assert!((until - stop_at.map_or(22.0, Micros::as_secs)).abs() < 0.3, "{until}");
    }
}

#[test]
fn reports_instantaneous_and_rejected_faults() {
    let (_, view) =
        run_on_fake_cluster(plan_with_fault("at 5s: step-down"), &FakeCluster::new(5.0), None);
    assert_eq!(rounded_timeline(&view), [(5.0, 5.0, TimelineEventKind::Fault, "step-down n1")]);
    assert_eq!(view.file.leadership.unwrap().elections()[0].to.as_deref(), Some("n2"));
    let (_, view) =
        run_on_fake_cluster(plan_with_fault("at 5s: crash n3"), &FakeCluster::new(5.0), None);
    assert_eq!(rounded_timeline(&view)[0].3, "crash n3: refused with HTTP 404: no");
}

#[test]
fn random_faults_are_reproducible_by_seed() {
    let run = || {
        run_on_fake_cluster(
            plan_with_fault("every 1s with 50%: remove a client for 2s"),
            &FakeCluster::new(5.0),
            None,
        )
    };
    let first = run().1;
    let second = run().1;
    assert_eq!(rounded_timeline(&first), rounded_timeline(&second));
    let times = first.file.timeline.len();
    assert!((4..=18).contains(&times), "{times}");
}

#[test]
fn user_can_change_load_during_run() {
    let mut closed = quick_plan();
    closed.load.clients = 5;
    let actions = [(12.0, RunControl::SetLoad(15.0)), (13.0, RunControl::Note(" looked ".into()))];
    let (file, view) = run_with_user_actions(closed, &FakeCluster::new(5.0), &actions);
    let rate = |from: u32, to: u32| -> u32 {
        view.seconds.iter().filter(|s| (from..to).contains(&s.t_s)).map(|s| s.successes).sum()
    };
    let before = rate(6, 11);
    let after = rate(15, 20);
    assert!(after > 2 * before && after < 4 * before, "{before} {after}");
    assert_eq!(file.clients.len(), 15);
    let events: Vec<_> = rounded_timeline(&view).iter().map(|e| (e.2, e.3)).collect();
    assert_eq!(
        events,
        [(TimelineEventKind::Level, "15 clients"), (TimelineEventKind::Note, "looked")]
    );

    let mut open = quick_plan();
    open.load.model = LoadModel::Open { rate_per_s: 50.0, arrivals: ArrivalDistribution::Constant };
    let (file, view) =
        run_with_user_actions(open, &FakeCluster::new(5.0), &[(12.0, RunControl::SetLoad(100.0))]);
    let due = file.concurrency.due.unwrap();
    assert!((due as f64 - (12.0 * 50.0 + 10.0 * 100.0)).abs() < 40.0, "{due}");
    assert_eq!(rounded_timeline(&view)[0].3, "100 requests/s");
}

#[test]
fn manual_fault_is_recorded_when_user_confirms_it() {
    let actions = [
        (3.0, RunControl::ConfirmManualAction(0)),
        (9.0, RunControl::ConfirmManualAction(0)),
        (10.0, RunControl::ConfirmManualAction(0)),
        (11.0, RunControl::InjectFault("pause n3 for 1s".into())),
        (12.0, RunControl::InjectFault("fly n3".into())),
    ];
    let (_, view) = run_with_user_actions(
        plan_with_fault("at 5s: say Pull the plug of n2"),
        &FakeCluster::new(5.0),
        &actions,
    );
    let events = rounded_timeline(&view);
    assert_eq!(events[0], (9.0, 9.0, TimelineEventKind::Fault, "Pull the plug of n2"));
    assert_eq!(events[1], (11.0, 12.0, TimelineEventKind::Fault, "pause n3 for 1.00 s"));
    assert!(events[2].3.starts_with("fly n3: “fly” is not a fault"), "{events:?}");
}

#[test]
fn plan_with_uninjectable_fault_does_not_start() {
    let cluster = FakeCluster::new(5.0);
    let clock = cluster.clock.clone();
    let plan = plan_with_fault("at 5s: kill n1");
    let run = TestRun::new(plan, cluster, clock.clone(), "r1".into(), None, StopHandle::default());
    let error = clock.block_on(run.execute(|_| ())).unwrap().unwrap_err();
    assert!(error.to_string().contains("--fault 'kill=COMMAND ${node}'"), "{error}");
    assert!(error.untrusted_origins().is_empty());
}
