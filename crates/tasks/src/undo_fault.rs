//! Undoes a fault that an interrupted run has left in effect.

use fwit_engine::environment::{Transport, TransportRequest, with_timeout};
use fwit_engine::identity::authenticator::with_api_key;
use fwit_plan::secret::Redactor;
use fwit_quantities::units::Micros;
use fwit_worker_protocol::UndoFault;

use crate::TaskHost;

const TIMEOUT: Micros = Micros(10_000_000);

/// # Errors
/// Why the node has not confirmed it, as a sentence.
pub async fn undo_fault(host: impl TaskHost, query: UndoFault) -> Result<(), String> {
    let UndoFault { plan_json, mut api_key, active } = query;
    let mut plan = crate::parse_plan(&plan_json)?;
    let transport = host.connect_plan(&mut plan, &mut api_key)?;
    let protocol = &plan.cluster.protocol;
    let index = protocol.faults().iter().position(|fault| fault.name == active.fault);
    let node = plan.cluster.nodes.iter().find(|node| node.name == active.node);
    let (request, node) = index
        .and_then(|index| protocol.undo_fault_request(index))
        .zip(node)
        .ok_or("The run's plan has no such fault or node.")?;

    let headers = api_key.as_deref().and_then(|key| with_api_key(protocol, &request.headers, key));
    let with_key = request.with_headers(headers.as_ref().unwrap_or(&request.headers));
    let base = node.url.to_string();
    let call = TransportRequest::with_text(0, &base, &with_key);
    let failure = match with_timeout(&host.clock(), TIMEOUT, transport.send(&call)).await {
        Some(Ok(reply)) if (200..300).contains(&reply.status) => return Ok(()),
        Some(Ok(reply)) if matches!(reply.status, 401 | 403) => {
            format!("HTTP {}. Enter the API key under New run, and try again", reply.status)
        }
        Some(Ok(reply)) => format!("HTTP {}", reply.status),
        Some(Err(error)) => Redactor::for_api_key(api_key.as_deref()).redact(&error.message()),
        None => "no response in time".into(),
    };
    Err(format!("{} has not undone “{}”: {failure}.", active.node, active.fault))
}
