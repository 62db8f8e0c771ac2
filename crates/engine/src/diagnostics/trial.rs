//! Sends one request of each operation, to check whether a protocol fits a system. Shows the
//! request, the response, and how the protocol interprets it.
//!
//! This writes to the cluster like a run, with the same keys.

use futures_util::future::join_all;
use serde::{Deserialize, Serialize};

use crate::cluster::topology::ClusterTopology;
use crate::environment::{Clock, Transport, TransportRequest, with_timeout};
use crate::load::request_generator::{GeneratedRequest, RequestGenerator};
use fwit_plan::plan::Plan;
use fwit_plan::protocol::{NodeStatus, ProtocolRequest};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

/// Maximum number of characters shown of a text.
const MAX_EXCERPT_CHARS: usize = 600;
const STATUS_TIMEOUT: Micros = Micros(2_000_000);

/// One trial request and its response.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrialRequestResult {
    pub op: String,
    /// Method and address.
    pub request: String,
    /// The beginning of its body.
    pub body: String,
    /// HTTP status, or 0 without a response.
    pub status: u16,
    /// The beginning of the response's text.
    #[serde(rename = "answer")]
    pub response: String,
    /// How long it took, µs.
    pub took_us: u64,
    /// The outcome: `ok`, `not found`, …
    pub class: String,
    /// Whether that outcome is an error.
    pub is_error: bool,
    /// The value that the protocol finds in the response.
    pub value: Option<String>,
    /// The key's version that the protocol finds in the response.
    pub version: Option<String>,
    /// The browser's error message, if there is no response.
    pub failure: Option<String>,
    /// The parts of the request that need a CORS preflight.
    #[serde(rename = "asks_leave_for")]
    pub preflight_reasons: Vec<String>,
}

/// Sends one request for every operation with a weight, in sequence. They go to the node that
/// reports that it leads, or else to the first one.
pub async fn send_trial_requests<T: Transport, C: Clock>(
    plan: &Plan,
    has_api_key: bool,
    transport: &T,
    clock: &C,
    run_id: &str,
) -> Vec<TrialRequestResult> {
    let protocol = &*plan.cluster.protocol;
    let operations = protocol.operations();
    let topology = ClusterTopology::new(&plan.cluster);
    let node = find_trial_leader(plan, &topology, transport, clock).await.unwrap_or(0);
    let Some((address, base)) = topology.first_address(node) else { return Vec::new() };
    let mut generator = RequestGenerator::new(plan, 0, run_id);
    let topic = format!("fwit-{run_id}");
    let mut steps = Vec::new();
    for (op, operation) in operations.iter().enumerate() {
        if plan.mix.get(op).is_none_or(|(_, weight)| *weight == 0) {
            continue;
        }
        let mut chosen = GeneratedRequest::default();
        chosen.op = op;
        generator.fill_key_and_value(operations, &topic, clock.now(), &mut chosen);
        let request = protocol.build_request(op, &chosen.as_operation_args());
        let mut step = TrialRequestResult {
            op: operation.name.clone(),
            request: format!("{} {base}{}", request.method.name(), request.path),
            body: text_excerpt(&request.body),
            preflight_reasons: preflight_reasons(&request, has_api_key, protocol.auth_header(""))
                .into_iter()
                .chain(plan.cluster.traceparent.then(|| "the header traceparent".to_string()))
                .collect(),
            ..TrialRequestResult::default()
        };
        let sent = clock.now();
        let call = TransportRequest {
            address,
            base: &base,
            request: &request,
            wants_text: &|_| true,
            follow_redirects: false,
        };
        let reply = with_timeout(clock, plan.load.timeout, transport.send(&call)).await;
        step.took_us = clock.now().since(sent).0;
        let outcome = match reply {
            None => RequestOutcome::Timeout,
            Some(Err(error)) => {
                step.failure = Some(error.0);
                RequestOutcome::Network
            }
            Some(Ok(reply)) => {
                let text = reply.text.as_deref();
                let outcome = reply.outcome(protocol, op);
                step.status = reply.status;
                step.response = text_excerpt(text.unwrap_or_default());
                if outcome == RequestOutcome::Ok {
                    step.value =
                        text.and_then(|t| protocol.extract_value(op, t)).map(|v| text_excerpt(&v));
                    step.version = protocol.extract_version(op, text);
                    generator.remember_key_after_success(operations, &chosen, step.version.clone());
                }
                outcome
            }
        };
        step.class = outcome.label().into();
        step.is_error = outcome.is_error();
        steps.push(step);
    }
    steps
}

/// The leader, according to the nodes' statuses that arrive in time.
async fn find_trial_leader<T: Transport, C: Clock>(
    plan: &Plan,
    topology: &ClusterTopology,
    transport: &T,
    clock: &C,
) -> Option<u16> {
    let protocol = &*plan.cluster.protocol;
    if !protocol.supports_leader_discovery() {
        return None;
    }
    let statuses = join_all((0..topology.nodes.len() as u16).map(|node| async move {
        let (address, base) = topology.first_address(node)?;
        let request = protocol.status_request();
        let call = TransportRequest {
            address,
            base: &base,
            request: &request,
            wants_text: &|_| true,
            follow_redirects: false,
        };
        let timeout = plan.load.timeout.min(STATUS_TIMEOUT);
        let reply = with_timeout(clock, timeout, transport.send(&call)).await?.ok()?;
        protocol.parse_node_status(reply.text.as_deref()?)
    }))
    .await;
    let leads = |status: &Option<NodeStatus>| {
        status.as_ref().is_some_and(|status| status.is_leader == Some(true))
    };
    if let Some(leader) = statuses.iter().position(leads) {
        return Some(leader as u16);
    }
    statuses.iter().flatten().find_map(|status| topology.leader_named_in_status(status))
}

/// The beginning of a text, with an ellipsis if it is truncated.
fn text_excerpt(text: &str) -> String {
    let mut short: String = text.chars().take(MAX_EXCERPT_CHARS).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}

/// The parts of a request that make a browser send a preflight (Fetch standard).
fn preflight_reasons(
    request: &ProtocolRequest,
    has_api_key: bool,
    auth: Option<(&str, String)>,
) -> Vec<String> {
    let mut list = Vec::new();
    let plain = ProtocolRequest { headers: ProtocolRequest::get("/").headers, ..request.clone() };
    if !plain.is_cors_simple() {
        list.push(format!("the method {}", request.method.name()));
    }
    if !request.headers.simple {
        let headers = request.headers.list.iter();
        list.extend(headers.map(|(name, value)| format!("the header {name}: {value}")));
    }
    if let (true, Some((name, _))) = (has_api_key, auth) {
        list.push(format!("the header {name}"));
    }
    list
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sim::clock::VirtualClock;
    use crate::sim::transport::SimTransport;
    use fwit_plan::plan::{SIM_PRESETS, preset_plan};

    #[test]
    fn sends_each_operation_once_and_reads_its_response() {
        let plan = preset_plan(SIM_PRESETS[0].name).unwrap();
        let clock = VirtualClock::default();
        let sim = plan.cluster.sim.as_ref().unwrap();
        let transport = SimTransport::new(sim, plan.seed, clock.clone());
        let steps = clock
            .block_on(send_trial_requests(&plan, false, &transport, &clock, "t"))
            .expect("it comes to an end");
        let names: Vec<&str> = steps.iter().map(|s| s.op.as_str()).collect();
        let all: Vec<&str> = plan.mix.iter().map(|(op, _)| op.as_str()).collect();
        assert_eq!(names, all);
        assert!(steps.iter().all(|s| !s.is_error && s.took_us > 0), "{steps:#?}");
        assert!(steps[1].request.contains("/db/api/v1/get?key=stress-key-"), "{:?}", steps[1]);
    }

    #[test]
    fn lists_the_reasons_for_a_preflight() {
        let couch = fwit_plan::protocol::built_in_protocol("couchdb").unwrap();
        let request = couch.build_request(0, &GeneratedRequest::default().as_operation_args());
        let list = preflight_reasons(&request, true, couch.auth_header("a:b"));
        let expected = [
            "the method PUT",
            "the header Content-Type: application/json",
            "the header Authorization",
        ];
        assert_eq!(list, expected);
        assert_eq!(text_excerpt("é".repeat(700).as_str()).chars().count(), MAX_EXCERPT_CHARS + 1);
    }
}
