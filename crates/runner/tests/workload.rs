//! Whole runs against a REST API on a virtual clock: logins, IDs from responses, data files, setup
//! and cleanup.

mod added_requests;
mod begun;
mod captured_urls;
mod cleanup;
mod client_keys;
mod contract;
mod data;
mod defaults;
mod expectations;
mod flow_loads;
mod flows;
mod form_login;
mod ids;
mod interrupted;
mod jobs;
mod login;
mod logouts;
mod node_costs;
mod outcomes;
mod recordings;
mod records;
mod roles;
mod rolling;
mod routing;
mod sessions;
mod setup_ids;
mod shared_system;
mod short_form;
mod sign_up;
mod stages;
mod tenants;
mod unmeasured;
mod verdicts;
mod ycsb;

use std::rc::Rc;

use fwit_engine::diagnostics::trial::{TrialReport, send_trial_requests};
use fwit_engine::environment::Clock;
use fwit_engine::live_run::{RunStartError, StopHandle};
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::{RunInputs, SuppliedFile, SuppliedInputs};
use fwit_plan::plan::split::PartIndex;
use fwit_plan::plan::{Plan, serialization};
use fwit_quantities::units::Micros;
use fwit_request_import::import_selected_operations;
use fwit_run_file::checks::{CheckKind, CheckStatus};
use fwit_run_file::format::RunFile;
use fwit_runner::report::RunMetadata;
use fwit_test_support::erased::{AnyClock, AnyTransport};
use fwit_test_support::rest_api::{CREDENTIALS, RestApi, curl_commands};
use fwit_test_support::test_run::TestRun;
use serde_json::{Value, json};

/// A run of a plan, which tests edit as JSON.
struct Scenario {
    plan: Value,
    key: Option<&'static str>,
    inputs: SuppliedInputs,
    stop_at: Option<Micros>,
    /// The part whose clients and rows it has.
    part: Option<PartIndex>,
    run_id: &'static str,
}

impl Scenario {
    /// The protocol that the importer makes of the usual curl commands, on three nodes.
    fn from_curl() -> Scenario {
        let protocol = import_selected_operations(&curl_commands("http://a:1"), &[]).unwrap().file;
        Scenario { key: Some(CREDENTIALS), ..Scenario::with_protocol(&json!(protocol)) }
    }

    /// A plan in the short form, without its `url`.
    fn from_short_form(yaml: &str) -> Scenario {
        let plan = fwit_plan::yaml::yaml_to_json(&format!("url: http://a:1\n{yaml}")).unwrap();
        Scenario { plan, ..Scenario::with_protocol(&Value::Null) }
    }

    fn with_operations(operations: &Value) -> Scenario {
        Scenario::with_protocol(&json!({ "title": "API", "operations": operations }))
    }

    fn with_protocol(protocol: &Value) -> Scenario {
        let nodes =
            ["a", "b", "c"].map(|name| json!({ "name": name, "url": format!("http://{name}:1") }));
        let plan = json!({
            "cluster": { "dialect": "custom", "custom": protocol, "nodes": nodes },
            "load": { "entities": 6, "warmup_s": 0, "duration_s": 3, "think_ms": 50 },
            "cleanup": true,
        });
        Scenario {
            plan,
            key: None,
            inputs: SuppliedInputs::default(),
            stop_at: None,
            part: None,
            run_id: "r1",
        }
    }

    fn protocol(&mut self) -> &mut Value {
        &mut self.plan["cluster"]["custom"]
    }

    fn add_file(&mut self, name: &str, bytes: &[u8]) {
        self.inputs.files.push(SuppliedFile {
            name: name.into(),
            file_name: format!("{name}.csv"),
            bytes: bytes.into(),
        });
    }

    fn prepare(&self) -> (Plan, Rc<WorkloadSession>) {
        let mut plan = serialization::parse_plan(&self.plan.to_string()).unwrap();
        let mut inputs = RunInputs::load(&[&plan.cluster.protocol], self.inputs.clone()).unwrap();
        if let Some(part) = self.part {
            inputs.restrict_to_part(&plan, part, &[]).unwrap();
            plan.load.clients /= part.count;
        }
        inputs.describe_files(&plan.cluster.protocol, &mut plan.data);
        (plan, WorkloadSession::new(self.run_id, self.key.map(Into::into), inputs.into()))
    }

    fn trial(&self, api: &RestApi) -> TrialReport {
        let (plan, session) = self.prepare();
        let transport = AnyTransport::new(api.clone());
        let is_stopped = || self.stop_at.is_some_and(|at| api.clock.now() >= at);
        let trial = send_trial_requests(
            plan,
            session,
            transport,
            AnyClock::new(api.clock.clone()),
            &is_stopped,
        );
        api.clock.block_on(trial).unwrap().unwrap()
    }

    /// The run, as it is read from its saved file.
    fn run(&self, api: &RestApi) -> Result<RunFile, RunStartError> {
        let (plan, session) = self.prepare();
        let run = TestRun::in_session(
            session,
            plan,
            AnyTransport::new(api.clone()),
            AnyClock::new(api.clock.clone()),
            self.run_id.into(),
            StopHandle::default(),
        );
        let stop_if_due = |run: &TestRun| {
            if self.stop_at.is_some_and(|at| api.clock.now() >= at) {
                run.request_stop();
            }
        };
        let ended = api.clock.block_on(run.execute(stop_if_due)).unwrap()?;
        let file = run.to_run_file(ended, &RunMetadata::default());
        Ok(fwit_run_file::read_run_file(json!(file).to_string().as_bytes()).unwrap())
    }
}

/// An operation. `request` is `METHOD PATH`, and `more` has its other fields, and `body` and
/// `headers` of its request.
fn operation(name: &str, key: &str, request: &str, more: &Value) -> Value {
    let (method, path) = request.split_once(' ').unwrap();
    let kind = if method == "GET" { "read" } else { "write" };
    let mut operation = json!({ "name": name, "kind": kind, "key": key, "request": { "method": method, "path": path } });
    for (field, value) in more.as_object().unwrap() {
        let is_of_request = ["body", "headers", "type", "multipart"].contains(&field.as_str());
        (if is_of_request { &mut operation["request"] } else { &mut operation })[field] =
            value.clone();
    }
    operation
}

/// A request of a setup or a teardown, with the same arguments as [`operation`].
fn step(request: &str, more: &Value) -> Value {
    let mut step = operation("", "", request, more);
    step.as_object_mut()
        .unwrap()
        .retain(|field, _| !["name", "kind", "key"].contains(&field.as_str()));
    step
}

/// Asserts the status of a check, and a part of its detail.
#[track_caller]
fn assert_check(file: &RunFile, kind: CheckKind, status: CheckStatus, detail: &str) {
    let check = file.checks.iter().find(|check| check.kind == kind).unwrap();
    assert!(check.status == status && check.detail.contains(detail), "{check:?}");
}
