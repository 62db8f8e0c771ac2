//! Explains why a redirect was not followed.

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::HttpMethod;

use super::exchange::Exchange;
use super::operation_request::OperationRequest;
use super::redirect_rules::{split_origin_and_path, without_query};
use crate::environment::{Clock, Transport, TransportResponse};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Why an API without a leader has failed with a redirect. `None` if the redirect names another
    /// node for the same request.
    pub(super) fn describe_unfollowed_redirect(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> Option<String> {
        let reply = exchange.reply().filter(|_| !self.protocol.supports_leader_discovery())?;
        let (problem, statuses) = match reply.status {
            0 if reply.redirect => {
                let node = self.node_name(exchange.node);
                (
                    format!(
                        "{node} redirects to a location that this browser can't see. Use --native to follow it"
                    ),
                    "301-303",
                )
            }
            300..=303 => (self.describe_unfollowed_location(request, reply), "301-303"),
            307 | 308 if !self.may_name_next_node(request, exchange) => {
                (self.describe_unfollowed_location(request, reply), "307-308")
            }
            _ => return None,
        };
        // A rule would let a DELETE that a login page has refused count as done.
        if request.http.method == HttpMethod::Delete && reply.status != 0 && reply.status != 303 {
            return Some(problem);
        }
        Some(format!(
            r#"{problem}. If it means success, add the rule {{"status": "{statuses}", "class": "ok"}} to the protocol's “answers”"#
        ))
    }

    fn describe_unfollowed_location(
        &self,
        request: &OperationRequest<'_>,
        reply: &TransportResponse,
    ) -> String {
        let location = reply.location.as_deref().map_or("an unknown location", without_query);
        let origin =
            split_origin_and_path(location).and_then(|(origin, _)| BaseUrl::parse(origin).ok());
        let is_untrusted =
            origin.is_some_and(|origin| !self.routing.trust.borrow().is_allowed(&origin));
        let advice = if is_untrusted { ". To follow it, trust its origin (--trust)" } else { "" };
        let location = self.mask_for_request(request, location);
        format!("HTTP {} to {location} was not followed{advice}", reply.status)
    }
}
