//! Sends one request of each operation, to see whether a protocol fits its system.

use fwit_engine::diagnostics::trial::{TrialReport, send_trial_requests};
use fwit_engine::environment::Clock as _;
use fwit_engine::workload::session::WorkloadSession;
use fwit_plan::data::RunInputs;
use fwit_worker_protocol::TryProtocol;

use crate::TaskHost;

pub async fn run_trial(host: impl TaskHost, request: TryProtocol) -> Result<TrialReport, String> {
    let TryProtocol { plan_json, mut api_key, inputs } = request;
    let mut plan = crate::parse_plan(&plan_json)?;
    if plan.cluster.sim.is_some() {
        return Err("A simulated cluster is always there: nothing to try.".into());
    }
    let transport = host.connect_plan(&mut plan, &mut api_key)?;
    let clock = host.clock();
    // Each trial uses its own keys.
    let id = format!("trial-{}", clock.unix_time_ms());
    let inputs = RunInputs::load(&[&plan.cluster.protocol], inputs)?;
    let session = WorkloadSession::new(&id, api_key, inputs.into());
    let mut report = send_trial_requests(plan, session, transport, clock, &|| false)
        .await
        .map_err(|error| error.to_string())?;
    if host.page_origin().is_none() {
        report.steps.iter_mut().for_each(|result| result.preflight_reasons.clear());
    }
    Ok(report)
}
