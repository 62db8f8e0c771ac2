//! Builds the responses of a simulated node.

use fwit_plan::plan::sim_node_url;

use super::SimTransport;
use crate::environment::{TransportRequest, TransportResponse};
use crate::sim::cluster::SimResponseBody;

impl SimTransport {
    pub(super) fn build_response(
        &self,
        call: &TransportRequest<'_>,
        node: usize,
        first_node: usize,
        status: u16,
        body: SimResponseBody,
    ) -> TransportResponse {
        let mut reply = TransportResponse { status, ..TransportResponse::default() };
        let text = match body {
            SimResponseBody::Bytes(n) => {
                reply.bytes = u64::from(n);
                None
            }
            SimResponseBody::Value(value) => {
                reply.bytes = u64::from(value.bytes);
                if (call.wants_text)(status)
                    && let Some(text) = value.stored_text()
                {
                    let is_blob = call.request.path.starts_with("/db/api/v1/blob/");
                    reply.text = Some(match is_blob {
                        true => text.to_string(),
                        false => format!("{{\"data\":\"{text}\"}}"),
                    });
                }
                None
            }
            SimResponseBody::Count(count) => Some(format!("{{\"data\":\"{count}\"}}")),
            SimResponseBody::Text(text) => Some(text.to_string()),
            SimResponseBody::RateLimited(wait) => {
                reply.retry_after = Some(wait);
                Some("Too Many Requests".to_string())
            }
            SimResponseBody::Role => Some(self.status_json(node)),
        };
        if let Some(text) = text {
            reply.bytes = text.len() as u64;
            reply.text = (call.wants_text)(status).then_some(text);
        }
        if node != first_node {
            reply.final_url = Some(format!("{}{}", sim_node_url(node), call.request.path));
            reply.served_by = Some(self.inner.borrow().cluster.node_name(node).to_string());
        }
        reply
    }

    fn status_json(&self, node: usize) -> String {
        let leader = self.current_leader();
        let role = if leader == Some(node) { "leader" } else { "follower" };
        let url =
            leader.map(|l| format!(",\"leader_url\":\"{}\"", sim_node_url(l))).unwrap_or_default();
        format!("{{\"status\":\"ok\",\"role\":\"{role}\"{url}}}")
    }
}
