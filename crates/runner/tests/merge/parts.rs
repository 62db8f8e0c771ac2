//! Merges whole runs of simulated browsers: with different clocks, with one interrupted and one
//! lost browser.

use std::cell::RefCell;

use futures_util::future::join_all;
use fwit_engine::live_run::{LiveRun, Stop};
use fwit_engine::sim::clock::VirtualClock;
use fwit_engine::sim::transport::SimTransport;
use fwit_model::plan::{Plan, preset, split::split, threshold};
use fwit_quantities::units::Micros;
use fwit_report::run::merge::{ClockOffset, Merge, MergeError, Part};
use fwit_report::run::recovery::{Kept, recovered};
use fwit_report::run::summary::view;
use fwit_report::run::view::{Ended, HealthVerdict};
use fwit_run::wire::RunFile;
use fwit_runner::report::{About, RunReport};

use super::part;
use crate::cluster::{Pretend, store};

pub fn plan() -> Plan {
    let mut plan = preset("three regions").unwrap();
    (plan.load.clients, plan.subscribers, plan.verify) = (24, 3, true);
    (plan.load.warmup, plan.load.duration) = (Micros::from_secs(2.0), Micros::from_secs(10.0));
    let ops = ["get"];
    // The simulated cluster has no counters.
    plan.mix.iter_mut().filter(|(op, _)| op == "bump").for_each(|(_, weight)| *weight = 0);
    plan.thresholds = ["errors < 1%", "abort: rate > 1000000/s"]
        .map(|text| threshold::parse(text, &ops).unwrap())
        .into();
    plan
}

fn about() -> About {
    About {
        started_at: "2026-11-21T10:00:00.250Z".into(),
        finished_at: "2026-11-21T10:00:14.250Z".into(),
        environment: vec![("fwit".into(), "0.1.0".into()), ("Cores".into(), "4".into())],
    }
}

/// One browser's run. If `until` is set, the browser was killed then, and the run is recovered from
/// the saved data.
pub fn run(plan: &Plan, until: Option<u64>) -> RunFile {
    let sim = plan.cluster.sim.as_ref().unwrap();
    let way = SimTransport::new(sim, plan.seed, VirtualClock::default());
    let id = format!("part-{}", plan.seed);
    let run =
        LiveRun::new(plan.clone(), way.clone(), way.clock().clone(), id, None, Stop::default());
    let kept: RefCell<Vec<Kept>> = RefCell::default();
    let keep = |run: &LiveRun<_, _>| {
        if until.is_some_and(|s| kept.borrow().len() < s as usize) {
            kept.borrow_mut().push(Kept::of(RunReport::of(run).so_far(&about(), 0)));
        }
    };
    let ended = way.clock().run(run.carry_out(keep)).unwrap().unwrap();
    match kept.borrow().last() {
        Some(last) => recovered(&last.head, std::slice::from_ref(&last.seconds)).unwrap(),
        None => RunReport::of(&run).file(ended, &about()),
    }
}

fn parts(browsers: u32) -> Vec<Part> {
    let parts = split(&plan(), browsers).unwrap().parts;
    (0..).zip(&parts).map(|(number, plan)| part(number, run(plan, None))).collect()
}

fn merged(parts: Vec<Part>) -> RunFile {
    let mut merge = Merge::new(&plan(), parts.len() as u32).unwrap();
    parts.into_iter().for_each(|part| merge.add(part).unwrap());
    merge.finish("merged").unwrap()
}

#[test]
fn a_merged_run_is_an_ordinary_one_in_any_order() {
    let mut list = parts(3);
    // The browsers' clocks differ, and one began 1.2 s later.
    list[1].run.started_at = "2026-11-21T11:00:00.250Z".into();
    list[1].clock = ClockOffset { ahead_s: 3_600.0, within_s: 0.004 };
    list[2].run.started_at = "2026-11-21T10:00:01.450Z".into();
    let issued: u64 = list.iter().flat_map(|p| p.run.totals.values()).map(|c| c.issued).sum();
    let last = list[2].run.series.seconds.last().unwrap().t_s;
    let published: u64 = list.iter().map(|p| p.run.subscribers.published).sum();
    let file = merged(list.clone());
    let json = serde_json::to_vec(&file).unwrap();
    list.rotate_left(1);
    assert_eq!(serde_json::to_vec(&merged(list.clone())).unwrap(), json);
    list.swap(0, 1);
    assert_eq!(serde_json::to_vec(&merged(list)).unwrap(), json);

    // The merged run can be read like any other.
    let (read, view) = fwit_report::run::open(&json).unwrap();
    assert_eq!(read, file);
    assert!(view.warnings.is_empty() && view.headlines.is_empty(), "{:?}", view.headlines);
    assert_eq!((view.total.issued, view.subscribers.published), (issued, published));
    assert_eq!((view.clients.len(), view.clients[23].name.as_str()), (24, "entity-23"));
    let started: Vec<f64> = view.browsers.iter().map(|b| b.started_s).collect();
    assert_eq!(started, [0.0, 0.0, 1.2]);
    assert_eq!(view.browsers.iter().map(|b| b.first_client).collect::<Vec<_>>(), [0, 8, 16]);
    assert_eq!(view.browsers.iter().map(|b| b.issued).sum::<u64>(), issued);
    assert_eq!(view.seconds.last().unwrap().t_s, last + 1, "a second later than the others");
    assert_eq!(view.subscribers.list.len(), 3);
    assert_eq!(view.subscribers.list[1].node, plan().cluster.nodes[1].name);
    assert!(view.subscribers.delivery.count > 0);
    assert_eq!(file.plan.load.clients, 24);
    assert_eq!(file.started_at, "2026-11-21T10:00:00.250Z");
    assert!(file.health.hints.iter().any(|h| h.contains("1.2 s apart")), "{:?}", file.health.hints);
    let checks = file.verification.unwrap();
    assert!(checks.present > 20 && checks.lost() == 0, "{checks:?}");
    // Thresholds are checked against the merged run.
    let judged: Vec<_> = file.thresholds.iter().map(|t| (t.pass, t.stopped)).collect();
    assert_eq!(judged, [(Some(true), false), (Some(false), false)]);
    assert_eq!(file.environment["Browsers"], "3");
}

#[test]
fn a_browser_that_died_is_told_and_its_part_is_kept() {
    let plans = split(&plan(), 3).unwrap().parts;
    let broken = run(&plans[1], Some(7));
    assert_eq!(broken.ended, Ended::Recovered);
    let measured = broken.window.measured_s;
    assert!((3.0..7.0).contains(&measured), "{measured}");
    let broken_issued: u64 = broken.totals.values().map(|c| c.issued).sum();
    let mut merge = Merge::new(&plan(), 3).unwrap();
    merge.lost(2, "browser 3", "the grid had no place for it").unwrap();
    let trouble = Some("the browser was killed".into());
    merge.add(Part { trouble, ..part(1, broken) }).unwrap();
    let whole = run(&plans[0], None);
    let first: u64 = whole.totals.values().map(|c| c.issued).sum();
    merge.add(part(0, whole)).unwrap();
    let file = merge.finish("merged").unwrap();
    let view = view(&file);
    assert_eq!(file.ended, Ended::Completed);
    assert_eq!((view.total.issued, view.window.measured_s), (first + broken_issued, 10.0));
    assert!(file.totals.values().chain(file.warmup_totals.values()).all(|c| c.is_conserved()));
    assert_eq!(
        view.headlines,
        ["2 of 3 browsers broke off or gave no result: browser 2 and 1 more. Rates are lower by \
          what is missing."]
    );
    let hints = &file.health.hints;
    assert!(hints.iter().any(|h| h.contains("What browser 2 and 1 more wrote was not read back")));
    assert_eq!((view.browsers[2].ended, view.browsers[2].issued), (None, 0));
}

/// The numbers of wrong and of correct keys that each browser's checks find, on a common cluster
/// without defects.
fn checked(plans: &[Plan]) -> Vec<(u64, u64)> {
    let cluster = Pretend::new(5.0);
    cluster.state.kept.replace(Some(store::Kept::default()));
    let start = |(i, plan): (usize, &Plan)| {
        let (clock, id) = (cluster.clock.clone(), format!("part-{i}"));
        LiveRun::new(plan.clone(), cluster.clone(), clock, id, None, Stop::default())
    };
    let runs: Vec<_> = plans.iter().enumerate().map(start).collect();
    cluster.clock.run(join_all(runs.iter().map(|run| run.carry_out(|_| ())))).unwrap();
    let found = |run| {
        let checks = RunReport::of(run).file(Ended::Completed, &about()).verification.unwrap();
        let wrong = checks.foreign + checks.lost() + checks.counters.extra;
        (wrong, checks.present + checks.counters.right)
    };
    runs.iter().map(found).collect()
}

#[test]
fn browsers_do_not_take_each_others_writes_for_wrong_ones() {
    let mut plan = preset("quick").unwrap();
    (plan.verify, plan.keys.space) = (true, 120);
    let weight = |op: &str| u32::from(["set", "get", "delete", "bump"].contains(&op));
    plan.mix.iter_mut().for_each(|(op, w)| *w = weight(op));
    let mut plans = split(&plan, 3).unwrap().parts;
    let found = checked(&plans);
    assert!(found.iter().all(|(wrong, right)| *wrong == 0 && *right > 50), "{found:?}");
    // With common keys, the checks do find errors.
    plans.iter_mut().for_each(|plan| plan.keys.first = 0);
    assert!(checked(&plans).iter().all(|(wrong, _)| *wrong > 0));
}

#[test]
fn parts_that_are_missing_are_asked_for() {
    let mut merge = Merge::new(&plan(), 2).unwrap();
    assert_eq!(merge.lost(0, "a", "no"), Ok(()));
    assert!(merge.lost(0, "a", "no").is_err() && merge.lost(2, "a", "no").is_err());
    assert_eq!(merge.finish("x").unwrap_err(), MergeError::Missing(2));
    let mut merge = Merge::new(&plan(), 1).unwrap();
    merge.lost(0, "a", "no").unwrap();
    assert_eq!(merge.finish("x").unwrap_err(), MergeError::Nothing);
}

#[test]
fn one_browser_merged_is_its_own_run() {
    let whole = run(&plan(), None);
    let file = merged(vec![part(0, whole.clone())]);
    assert_eq!((&file.totals, &file.series), (&whole.totals, &whole.series));
    assert_eq!((&file.leadership, &file.vitals), (&whole.leadership, &whole.vitals));
    assert_eq!(file.timeline, whole.timeline);
    assert_eq!(file.subscribers, whole.subscribers);
    assert_ne!(file.health.verdict, HealthVerdict::NotJudged);
}
