//! What follows from the nodes' statuses, on Consul nodes that share one store.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::rc::Rc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use fwit_engine::environment::{
    FaultInjector, Transport, TransportError, TransportRequest, TransportResponse,
};
use fwit_engine::sim::clock::VirtualClock;
use fwit_plan::plan::NodeConfig;
use fwit_plan::plan::serialization::parse_plan;
use fwit_plan::protocol::{EventSubscription, HttpMethod};
use fwit_quantities::sample::NetworkTiming;
use fwit_run_file::checks::{CheckKind, CheckStatus};
use serde_json::{Value, json};

use super::replicas::{EmptyEventStream, status_of};
use super::*;

const SERVICE_TIME: Micros = Micros(2_000);
const STATUS_TIME: Micros = Micros(40_000);

#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Role {
    #[default]
    Servers,
    ClientAgents,
    /// Followers of a leader that the plan does not have.
    Followers,
    /// Servers that reject every other status request with 429.
    RateLimited,
}

#[derive(Clone, Debug, Default)]
struct ConsulNodes {
    clock: VirtualClock,
    role: Role,
    /// Every n-th write fails with 500, and every n-th is lost; 0 for none.
    fail_every: u64,
    lose_every: u64,
    store: Rc<RefCell<BTreeMap<String, String>>>,
    writes: Rc<Cell<u64>>,
    statuses: Rc<[Cell<u64>; 3]>,
}

impl ConsulNodes {
    fn status(&self, node: usize) -> (u16, String) {
        self.statuses[node].update(|count| count + 1);
        let stats = match self.role {
            Role::RateLimited if self.statuses[node].get().is_multiple_of(2) => {
                return (429, "slow down".into());
            }
            Role::ClientAgents => json!({ "consul": { "server": "false" } }),
            Role::Followers => json!({ "consul": { "leader": "false" }, "raft": { "term": "2" } }),
            Role::Servers | Role::RateLimited => {
                json!({ "consul": { "leader": (node == 0).to_string() }, "raft": { "term": "2" } })
            }
        };
        (200, json!({ "Stats": stats }).to_string())
    }

    fn write(&self, key: &str, value: &str) -> (u16, String) {
        self.writes.update(|count| count + 1);
        if self.writes.get().is_multiple_of(self.fail_every) {
            return (500, "failed".into());
        }
        if !self.writes.get().is_multiple_of(self.lose_every) {
            self.store
                .borrow_mut()
                .insert(key.into(), json!([{ "Value": STANDARD.encode(value) }]).to_string());
        }
        (200, "true".into())
    }

    /// The run, and the warning of the snapshots before its load.
    fn run(&self, changes: &Value) -> (RunView, Option<String>) {
        let nodes = [1, 2, 3].map(|node| format!("http://127.0.0.1:710{node}"));
        let mut plan = json!({
            "cluster": { "protocol": "consul", "nodes": nodes },
            "load": { "clients": 6, "think": "20ms", "warmup": "0s", "duration": "20s" },
            "mix": { "set": 1 },
            "keys": { "space": 1_000_000 },
        });
        plan.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let plan = parse_plan(&plan.to_string()).unwrap();
        let run = TestRun::new(
            plan,
            self.clone(),
            self.clock.clone(),
            "r1".into(),
            None,
            StopHandle::default(),
        );
        let warning = RefCell::new(None);
        let on_snapshot = |run: &TestRun| {
            if self.writes.get() == 0 {
                warning.replace(run.live_snapshot(0).start_warning);
            }
        };
        let ended = self.clock.block_on(run.execute(on_snapshot)).unwrap().unwrap();
        let json = serde_json::to_vec(&run.to_run_file(ended, &RunMetadata::default())).unwrap();
        (run::read_run_with_view(&json).unwrap().1, warning.into_inner())
    }
}

impl Transport for ConsulNodes {
    type Events = EmptyEventStream;

    async fn send(&self, call: &TransportRequest<'_>) -> Result<TransportResponse, TransportError> {
        let node = call.base.rsplit(':').next().unwrap().parse::<usize>().unwrap() - 7101;
        let key = call.request.path.strip_prefix("/v1/kv/").and_then(|rest| rest.split('?').next());
        self.clock
            .sleep_until(self.clock.now() + if key.is_some() { SERVICE_TIME } else { STATUS_TIME })
            .await;
        let (status, text) = match key {
            None if call.request.path == "/v1/agent/self" => self.status(node),
            None => (404, String::new()),
            Some(key) if call.request.method == HttpMethod::Put => {
                self.write(key, &call.request.body)
            }
            Some(key) => self
                .store
                .borrow()
                .get(key)
                .map_or((404, String::new()), |text| (200, text.clone())),
        };
        Ok(TransportResponse {
            status,
            bytes: text.len() as u64,
            text: Some(text.into()),
            ..TransportResponse::default()
        })
    }

    fn drain_resource_timings(&self) -> Vec<(u64, Option<NetworkTiming>)> {
        Vec::new()
    }

    fn subscribe(&self, _: &BaseUrl, _: &EventSubscription) -> EmptyEventStream {
        EmptyEventStream
    }

    fn fault_injector(&self) -> Option<&dyn FaultInjector> {
        Some(self)
    }
}

/// Its faults have no effect.
impl FaultInjector for ConsulNodes {
    fn can_undo(&self, _: &str) -> Option<bool> {
        Some(true)
    }

    fn inject_or_undo<'a>(
        &'a self,
        _: &'a str,
        _: &'a NodeConfig,
        _: bool,
    ) -> Pin<Box<dyn Future<Output = Result<(), String>> + 'a>> {
        Box::pin(std::future::ready(Ok(())))
    }
}

#[test]
fn a_pause_after_an_error_is_latency_only_without_a_leader() {
    for (role, is_latency) in
        [(Role::Servers, false), (Role::ClientAgents, false), (Role::Followers, true)]
    {
        let (run, _) =
            ConsulNodes { role, fail_every: 5, ..ConsulNodes::default() }.run(&json!({}));
        let cluster = run.total.cluster.max_us;
        let wait = run.total.wait.max_us;
        assert_eq!(cluster > 2 * SERVICE_TIME.0, is_latency, "{role:?}: {cluster}");
        assert!(is_latency || wait >= STATUS_TIME.0, "{role:?}: {wait}");
    }
}

#[test]
fn client_agents_show_lost_writes_but_no_replicas() {
    for (lose_every, expected) in [(0, CheckStatus::Passed), (50, CheckStatus::Failed)] {
        let (run, _) =
            ConsulNodes { role: Role::ClientAgents, lose_every, ..ConsulNodes::default() }
                .run(&json!({ "verify": true }));
        assert_eq!(status_of(&run, CheckKind::WritesKept), expected, "{:?}", run.file.checks);
        assert_eq!(status_of(&run, CheckKind::NodesAgree), CheckStatus::Inconclusive);
    }
}

#[test]
fn a_fault_without_a_target_is_reported_before_the_load() {
    let plan = json!({ "chaos": ["at 5s: kill leader"] });
    assert_eq!(ConsulNodes::default().run(&plan).1, None);
    let warning = ConsulNodes { role: Role::ClientAgents, ..ConsulNodes::default() }.run(&plan).1;
    assert!(warning.unwrap().starts_with("“at 5s: kill leader” can't be injected"));
    let late = ConsulNodes::default().run(&json!({ "chaos": ["at 30s: kill any"] })).1;
    assert!(late.unwrap().ends_with("The load ends before it."));
}

#[test]
fn a_node_that_limits_probes_is_alive() {
    let plan = json!({ "chaos": ["at 1s: rolling kill"], "load": { "clients": 6, "think": "20ms", "warmup": "0s", "duration": "90s" } });
    let [limited, control] = [Role::RateLimited, Role::Servers].map(|role| {
        let nodes = ConsulNodes { role, ..ConsulNodes::default() };
        let (run, _) = nodes.run(&plan);
        let check =
            run.file.checks.into_iter().find(|check| check.kind == CheckKind::Fault).unwrap();
        ((check.status, check.detail), nodes.statuses[0].get())
    });
    assert_eq!(limited.0, control.0);
    assert!(limited.1 < control.1, "it is probed less often");
}
