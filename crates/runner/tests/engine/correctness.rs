//! Correctness checks: lost writes, stale reads, counters that do not add up. The fake cluster
//! records what must be found.

use fwit_analysis::run::view::{VerificationResult, ViolationKind};
use fwit_plan::plan::{LoadModel, Plan};
use fwit_quantities::units::Micros;
use fwit_test_support::lost_write_count;

use super::cluster::FakeCluster;
use super::cluster::store::FakeStore;
use super::{quick_plan, run_on_fake_cluster};

/// Sets, gets, deletes and increments on few keys.
fn verifying_plan(clients: u32) -> Plan {
    let mut plan = quick_plan();
    plan.switches.verify = true;
    // The tests count what the store has afterwards.
    plan.switches.cleanup = Some(false);
    plan.load.clients = clients;
    plan.keys.space = 40;
    let weight = |op: &str| match op {
        "set" | "get" => 4,
        "delete" | "bump" => 1,
        _ => 0,
    };
    plan.mix.iter_mut().for_each(|(op, w)| *w = weight(op));
    plan
}

fn verify_against_store(plan: Plan, store: FakeStore) -> (VerificationResult, FakeStore) {
    let cluster = FakeCluster::new(5.0);
    cluster.state.store.replace(Some(store));
    let found = run_on_fake_cluster(plan, &cluster, None).1.file.verification.unwrap();
    (found, cluster.state.store.take().unwrap())
}

#[test]
fn correct_cluster_passes_verification() {
    for clients in [1, 30] {
        let (found, store) = verify_against_store(verifying_plan(clients), FakeStore::default());
        assert_eq!(store.count_missing_and_outdated(), (0, 0));
        assert_eq!(
            (lost_write_count(&found), found.stale_read_count(), found.foreign, found.unchecked),
            (0, 0, 0, 0)
        );
        assert!(found.present >= 38 && found.counters.right > 30, "{found:?}");
        assert!(found.reads.iter().map(|r| r.checked).sum::<u64>() > 200, "{found:?}");
        assert!(found.findings.is_empty());
    }
}

#[test]
fn lost_writes_are_counted_exactly() {
    // A single client sends one request after another, so it must read what it wrote last.
    let (found, store) = verify_against_store(
        verifying_plan(1),
        FakeStore { lose_every: 5, ..FakeStore::default() },
    );
    assert_eq!((found.missing, found.outdated), store.count_missing_and_outdated());
    assert!(found.missing > 0 && found.outdated > 0, "{found:?}");
    // The read-back reads each incorrect key three times, and then once at each of three nodes.
    let under_load = store.incorrect_reads - 6 * (found.missing + found.outdated);
    assert_eq!(
        (found.stale_read_count(), found.counters.lost),
        (under_load, store.lost_increments)
    );
    assert!(found.stale_read_count() > 0 && found.counters.lost > 0 && found.counters.extra == 0);
    let samples = |violation| found.findings.iter().filter(move |f| f.kind == violation);
    assert!(samples(ViolationKind::StaleRead).all(|f| f.client == Some(0) && f.stale_us.is_some()));
    assert!(
        samples(ViolationKind::Missing).count() > 0
            && samples(ViolationKind::CounterLow).count() > 0
    );
}

#[test]
fn one_lost_write_in_a_thousand_is_found() {
    let mut plan = verifying_plan(1);
    plan.load.duration = Micros::from_secs(120.0);
    plan.load.model = LoadModel::Closed { think: Micros::ZERO, jitter: Micros::ZERO };
    let (found, store) =
        verify_against_store(plan.clone(), FakeStore { lose_every: 1_000, ..FakeStore::default() });
    let lost = (found.missing, found.outdated, found.counters.lost);
    let under_load = store.incorrect_reads - 6 * (found.missing + found.outdated);
    println!("{} stale reads, {lost:?} of {} writes", found.stale_read_count(), store.writes);
    assert!(store.writes > 10_000 && found.stale_read_count() > 0);
    assert_eq!((found.missing, found.outdated), store.count_missing_and_outdated());
    assert_eq!(
        (found.stale_read_count(), found.counters.lost),
        (under_load, store.lost_increments)
    );
    let (found, _) = verify_against_store(plan, FakeStore::default());
    assert_eq!(
        (lost_write_count(&found), found.stale_read_count(), found.counters.lost),
        (0, 0, 0),
        "{found:?}"
    );
}

#[test]
fn stale_reads_are_counted_exactly_and_are_no_loss() {
    let behind = Micros::from_millis(200.0);
    let until = Micros::from_secs(20.0);
    let (found, store) = verify_against_store(
        verifying_plan(1),
        FakeStore { read_lag: behind, lag_until: until, ..FakeStore::default() },
    );
    assert_eq!((lost_write_count(&found), found.foreign), (0, 0), "{found:?}");
    assert_eq!(found.stale_read_count(), store.incorrect_reads);
    let max_staleness_us = found.reads.iter().map(|r| r.stale_max_us).max().unwrap();
    assert!(
        found.stale_read_count() > 10 && max_staleness_us < 200_000 && max_staleness_us > 50_000,
        "{found:?}"
    );
}

#[test]
fn duplicated_increments_are_counted() {
    let (found, store) = verify_against_store(
        verifying_plan(30),
        FakeStore { double_every: 10, ..FakeStore::default() },
    );
    assert_eq!(found.counters.extra, store.doubled_increments);
    assert!(found.counters.extra > 0 && found.counters.lost == 0 && found.stale_read_count() == 0);
}

#[test]
fn timed_out_write_may_or_may_not_be_applied() {
    let cluster = FakeCluster::new(5.0);
    cluster.state.store.replace(Some(FakeStore::default()));
    cluster.state.hang_every.set(15);
    let mut plan = verifying_plan(10);
    plan.load.timeout = Micros::from_millis(100.0);
    let (file, view) = run_on_fake_cluster(plan, &cluster, None);
    let found = view.file.verification.unwrap();
    assert!(view.total.errors() > 20 && file.totals["set"].timeout > 5);
    assert_eq!(
        (lost_write_count(&found), found.stale_read_count(), found.counters.extra),
        (0, 0, 0),
        "{found:?}"
    );
}
