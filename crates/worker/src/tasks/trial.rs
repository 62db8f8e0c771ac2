//! Sends one request of each operation, to see whether a protocol fits its system.

use super::PagePort;
use super::environment::{WorkerClock, WorkerTransport};
use crate::browser::clock::BrowserClock;
use crate::browser::transport::FetchTransport;
use fwit_engine::diagnostics::trial::{TrialRequestResult, send_trial_requests};
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::{RunInputs, SuppliedInputs};

/// Sends the requests, and returns the responses.
pub(super) async fn run_protocol_trial(
    port: PagePort,
    plan_json: String,
    api_key: Option<String>,
    inputs: SuppliedInputs,
) -> Result<Vec<TrialRequestResult>, String> {
    let plan = super::parse_plan(&plan_json)?;
    if plan.cluster.sim.is_some() {
        return Err("A simulated cluster is always there: nothing to try.".into());
    }
    let performance = port.scope.performance().ok_or("This browser gives workers no clock.")?;
    // Each trial uses its own keys.
    let id = format!("trial-{}", js_sys::Date::now() as u64);
    let clock = BrowserClock::new(performance.clone());
    let transport = FetchTransport::new(performance, &plan.cluster, api_key.as_deref());
    let inputs = RunInputs::load(&[&plan.cluster.protocol], inputs)?;
    let session = WorkloadSession::new(&id, api_key, inputs.into());
    let results = send_trial_requests(
        plan,
        session,
        WorkerTransport::Fetch(transport),
        WorkerClock::Real(clock),
    )
    .await;
    results.map_err(|error| error.to_string())
}
