//! Clusters without a leader: three nodes that accept everything, and copy writes to each other.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use fwit_engine::environment::{
    EventStream, EventStreamItem, Transport, TransportError, TransportRequest, TransportResponse,
};
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::protocol::{self, HttpMethod};
use fwit_quantities::sample::NetworkTiming;
use fwit_run_file::checks::{CheckKind, CheckStatus, overall_status};
use fwit_run_file::verification::VerificationResult;

use super::*;

/// The versions of a key at one node: when each became visible there, when it was written, and the
/// value.
type KeyHistoryAtNode = Vec<(Micros, Micros, String)>;

#[derive(Default)]
struct LeaderlessClusterState {
    stores: RefCell<[BTreeMap<String, KeyHistoryAtNode>; 3]>,
    /// Replication lag to the other nodes.
    lag: Cell<Micros>,
    /// Every n-th write is not replicated; 0 for none.
    skip_replication_every: Cell<u64>,
    /// Every n-th write is rejected but still applied; 0 for none.
    reject_every: Cell<u64>,
    writes: Cell<u64>,
    /// A node, and the time range in which it refuses connections.
    down: Cell<Option<(usize, Micros, Micros)>>,
    refused_connections: Cell<u64>,
    /// Responses have no value.
    omits_value: Cell<bool>,
    /// Another program has overwritten the keys that end with 7.
    overwritten: Cell<bool>,
    /// At this time, all nodes lose what was written before.
    lost_before: Cell<Micros>,
    /// A browser sends the requests.
    is_browser: Cell<bool>,
}

#[derive(Clone, Default)]
struct LeaderlessCluster {
    clock: VirtualClock,
    state: Rc<LeaderlessClusterState>,
}

impl LeaderlessCluster {
    fn write_and_replicate(&self, node: usize, key: &str, value: &str) {
        let state = &self.state;
        let now = self.clock.now();
        state.writes.set(state.writes.get() + 1);
        let every = |n: u64| n > 0 && state.writes.get().is_multiple_of(n);
        for (other, store) in state.stores.borrow_mut().iter_mut().enumerate() {
            if other == node || !every(state.skip_replication_every.get()) {
                let since = if other == node { now } else { now + state.lag.get() };
                store.entry(key.into()).or_default().push((since, now, value.into()));
            }
        }
    }

    fn read_visible_value(&self, node: usize, key: &str) -> Option<String> {
        if self.state.overwritten.get() && key.ends_with('7') {
            return Some("another's value".into());
        }
        let stores = self.state.stores.borrow();
        let copies = stores[node].get(key)?.iter().filter(|(since, ..)| *since <= self.clock.now());
        let lost_before = Some(self.state.lost_before.get())
            .filter(|at| *at <= self.clock.now())
            .unwrap_or_default();
        let copies = copies.filter(|(_, written, _)| *written >= lost_before);
        copies.max_by_key(|(_, written, _)| *written).map(|(.., value)| value.clone())
    }
}

impl Transport for LeaderlessCluster {
    type Events = EmptyEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let state = &self.state;
        let node = call.base.rsplit(':').next().unwrap().parse::<usize>().unwrap() - 7101;
        let now = self.clock.now();
        if let Some((dead, from, until)) = state.down.get()
            && dead == node
            && (from..until).contains(&now)
        {
            state.refused_connections.set(state.refused_connections.get() + 1);
            return Err(TransportError::Network("Connection refused".into()));
        }
        self.clock.sleep_until(now + Micros(2_000)).await;
        let respond = |status, text: String| {
            let bytes = text.len() as u64;
            Ok(TransportResponse {
                status,
                bytes,
                text: Some(text.into()),
                ..TransportResponse::default()
            })
        };
        let Some(key) = call.request.path.strip_prefix("/items/") else {
            return respond(404, String::new());
        };
        if call.request.method == HttpMethod::Put {
            self.write_and_replicate(node, key, &call.request.body);
            let n = state.reject_every.get();
            let refused = n > 0 && state.writes.get().is_multiple_of(n);
            return respond(if refused { 400 } else { 200 }, "{}".into());
        }
        match self.read_visible_value(node, key) {
            Some(_) if state.omits_value.get() => respond(200, "{}".into()),
            Some(value) => respond(200, format!(r#"{{"data":{{"n":1,"v":"{value}"}}}}"#)),
            None => respond(404, String::new()),
        }
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, _: &BaseUrl, _: &protocol::EventSubscription) -> EmptyEventStream {
        EmptyEventStream
    }

    fn may_resend_writes(&self) -> bool {
        self.state.is_browser.get()
    }
}

pub(super) struct EmptyEventStream;

impl EventStream for EmptyEventStream {
    async fn next(&mut self) -> Result<EventStreamItem, TransportError> {
        std::future::pending().await
    }
}

/// Like a protocol imported from curl commands, it does not specify where a response has the value.
const ITEMS_PROTOCOL: &str = r#"{ "title": "Items", "operations": [
    { "name": "put", "kind": "write", "key": "any",
      "request": { "method": "PUT", "path": "/items/${key}", "body": "${value}" } },
    { "name": "get", "kind": "read", "key": "known",
      "request": { "method": "GET", "path": "/items/${key}" } } ] }"#;

fn items_protocol_plan() -> Plan {
    let mut plan = quick_plan();
    plan.cluster.protocol = protocol::parse_protocol("custom", ITEMS_PROTOCOL).unwrap().into();
    plan.routing = fwit_plan::plan::Routing::HOME;
    plan.mix = vec![("put".into(), 1), ("get".into(), 1)];
    plan.switches.verify = true;
    plan.subscribers = 0;
    plan.load.clients = 12;
    plan.keys.space = 50;
    plan.load.duration = Micros::from_secs(20.0);
    plan
}

fn run_and_verify(plan: Plan, cluster: &LeaderlessCluster) -> (RunView, VerificationResult) {
    let clock = cluster.clock.clone();
    let run = TestRun::new(plan, cluster.clone(), clock, "r1".into(), None, StopHandle::default());
    let ended = cluster.clock.block_on(run.execute(|_| ())).unwrap().unwrap();
    let json = serde_json::to_vec(&run.to_run_file(ended, &RunMetadata::default())).unwrap();
    let (_, view) = run::read_run_with_view(&json).unwrap();
    let checks = view.file.verification.clone().unwrap();
    (view, checks)
}

#[test]
fn compares_values_without_a_configured_value_location() {
    let cluster = LeaderlessCluster::default();
    let (view, found) = run_and_verify(items_protocol_plan(), &cluster);
    assert_eq!((found.present, found.not_compared, found.unchecked), (50, 0, 0), "{found:?}");
    assert_eq!(overall_status(&view.file.checks), CheckStatus::Passed, "{:?}", view.file.checks);
    let cluster = LeaderlessCluster::default();
    cluster.state.overwritten.set(true);
    let (_, found) = run_and_verify(items_protocol_plan(), &cluster);
    assert_eq!((found.present, found.foreign), (45, 5), "{found:?}");
    let cluster = LeaderlessCluster::default();
    cluster.state.omits_value.set(true);
    let (view, found) = run_and_verify(items_protocol_plan(), &cluster);
    assert_eq!((found.present, found.not_compared), (50, 50), "{found:?}");
    let check = |kind| view.file.checks.iter().find(|check| check.kind == kind).unwrap();
    let writes_kept_check = check(CheckKind::WritesKept);
    assert!(
        writes_kept_check.status == CheckStatus::Passed
            && writes_kept_check.detail.contains("only checked for existence")
    );
    assert_eq!(check(CheckKind::ValuesMatch).status, CheckStatus::Inconclusive);
}

#[test]
fn lagging_nodes_pass_and_diverged_nodes_fail() {
    let cluster = LeaderlessCluster::default();
    cluster.state.lag.set(Micros::from_secs(8.0));
    let (view, found) = run_and_verify(items_protocol_plan(), &cluster);
    assert_eq!((found.present, found.unchecked), (50, 0), "{found:?}");
    assert!(
        found.late > 0 && overall_status(&view.file.checks) == CheckStatus::Passed,
        "{:?}",
        view.file.checks
    );

    let cluster = LeaderlessCluster::default();
    cluster.state.skip_replication_every.set(20);
    let (view, found) = run_and_verify(items_protocol_plan(), &cluster);
    let stores = cluster.state.stores.borrow();
    let last = |node: usize, key: &String| {
        stores[node]
            .get(key)
            .map(|c| c.iter().max_by_key(|(_, written, _)| *written).unwrap().2.clone())
    };
    let differ = |key: &&String| (1..3).any(|node| last(node, key) != last(0, key));
    let truth = stores[0].keys().filter(differ).count() as u64;
    assert_eq!((found.differs, found.outdated + found.missing), (truth, 0), "{found:?}");
    assert_eq!(status_of(&view, CheckKind::NodesAgree), CheckStatus::Failed);
    assert_eq!(
        status_of(&view, CheckKind::WritesKept),
        CheckStatus::Passed,
        "one node has each write"
    );
}

pub(super) fn status_of(view: &RunView, kind: CheckKind) -> CheckStatus {
    view.file.checks.iter().find(|check| check.kind == kind).unwrap().status
}

#[test]
fn a_read_of_any_key_finds_lost_writes_if_it_returns_written_values() {
    let run = |read_path: &str, key_space, lost_at: Option<Micros>| {
        let text = ITEMS_PROTOCOL.replace("known", "any").replace(
            r#""GET", "path": "/items/${key}""#,
            &format!(r#""GET", "path": "{read_path}""#),
        );
        let mut plan = items_protocol_plan();
        let cluster = LeaderlessCluster::default();
        plan.cluster.protocol = protocol::parse_protocol("custom", &text).unwrap().into();
        plan.keys.space = key_space;
        cluster.state.lost_before.set(lost_at.unwrap_or_default());
        let (view, found) = run_and_verify(plan, &cluster);
        let stores = cluster.state.stores.borrow();
        let lost =
            stores[0].keys().filter(|key| cluster.read_visible_value(0, key).is_none()).count()
                as u64;
        (status_of(&view, CheckKind::WritesKept), found.missing, lost)
    };
    let half_time = Some(Micros::from_secs(10.0));
    let (status, missing, lost) = run("/items/${key}", 1_000, half_time);
    assert!(status == CheckStatus::Failed && missing == lost && lost > 0, "{missing} of {lost}");
    // In the large key space, no read of the load finds a written key.
    for key_space in [1_000, 1_000_000_000] {
        assert_eq!(run("/items/${key}", key_space, None), (CheckStatus::Passed, 0, 0));
        assert_ne!(run("/items/${key}", key_space, half_time).0, CheckStatus::Passed);
    }
    for other_data in ["/items/other-${key}", "/items/one"] {
        assert_eq!(run(other_data, 50, None), (CheckStatus::NotChecked, 0, 0));
    }
}

#[test]
fn clients_leave_a_dead_node_and_return_to_it() {
    let from = Micros::from_secs(8.0);
    let until = Micros::from_secs(14.0);
    let run = |failover: bool| {
        let cluster = LeaderlessCluster::default();
        cluster.state.down.set(Some((0, from, until)));
        let mut plan = items_protocol_plan();
        plan.load.failover = failover;
        let (view, found) = run_and_verify(plan, &cluster);
        (cluster.state.refused_connections.get(), view, found)
    };
    let (failed, view, found) = run(true);
    let at_home = view.clients.iter().filter(|e| e.home == "n1").count() as u64;
    // Each client notices it once. Then only its status is requested.
    assert_eq!(view.total.errors(), at_home, "{:?}", view.file.errors);
    assert!(failed <= at_home + 7, "{failed}");
    assert!(view.clients.iter().all(|e| e.sticky_node.is_none()), "all are back at their nodes");
    let paused = |(label, _): &(String, String)| label.contains("after failed connections");
    assert!(view.file.health.facts.iter().any(paused), "{:?}", view.file.health);
    assert_eq!((found.present, found.unchecked), (50, 0), "{found:?}");
    let (failed, view, _) = run(false);
    assert!(failed > 100 * at_home && view.total.errors() > 100 * at_home, "{failed}");
}

#[test]
fn read_back_needs_only_one_reachable_node() {
    let cluster = LeaderlessCluster::default();
    cluster.state.down.set(Some((0, Micros::from_secs(8.0), Micros(u64::MAX))));
    let (_, found) = run_and_verify(items_protocol_plan(), &cluster);
    assert_eq!((found.present, found.unchecked), (50, 0), "{found:?}");
}

#[test]
fn refused_writes_that_took_effect_are_found_except_in_browsers() {
    for browser in [false, true] {
        let cluster = LeaderlessCluster::default();
        cluster.state.reject_every.set(20);
        cluster.state.is_browser.set(browser);
        let (view, found) = run_and_verify(items_protocol_plan(), &cluster);
        assert_eq!(
            found.refused == 0 && found.reads.iter().all(|reads| reads.refused == 0),
            browser,
            "{found:?}"
        );
        assert_eq!(
            overall_status(&view.file.checks) != CheckStatus::Failed,
            browser,
            "{:?}",
            view.file.checks
        );
    }
}
