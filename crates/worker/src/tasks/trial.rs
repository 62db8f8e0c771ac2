//! Sends one request of each operation, to see whether a protocol fits its system.

use super::PagePort;
use crate::browser::clock::BrowserClock;
use crate::browser::transport::FetchTransport;
use fwit_engine::diagnostics::trial::{TrialRequestResult, send_trial_requests};

/// Sends the requests, and returns the responses.
pub(super) async fn run_protocol_trial(
    port: PagePort,
    plan_json: String,
    api_key: Option<String>,
) -> Result<Vec<TrialRequestResult>, String> {
    let plan = super::parse_plan(&plan_json)?;
    if plan.cluster.sim.is_some() {
        return Err("A simulated cluster is always there: nothing to try.".into());
    }
    let performance = port.scope.performance().ok_or("This browser gives workers no clock.")?;
    // Each trial uses its own keys.
    let id = format!("trial-{}", performance.now() as u64);
    let clock = BrowserClock::new(performance.clone());
    let transport = FetchTransport::new(performance, &plan.cluster, api_key.as_deref());
    Ok(send_trial_requests(&plan, api_key.is_some(), &transport, &clock, &id).await)
}
