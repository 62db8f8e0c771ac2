//! Ordinary redirects, which lead to another path instead of to the leader.

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::ProtocolRequest;

use super::exchange::{Exchange, MovedRequest};
use super::operation_request::OperationRequest;
use super::redirect_rules::{
    ends_with_path, is_same_request, method_after_redirect, redirected_request,
    split_origin_and_path,
};
use crate::environment::{Clock, Transport, TransportResponse};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The request that follows an ordinary redirect from `node`. Only without a leader, it may go
    /// to another trusted origin.
    pub(super) fn moved_request(
        &self,
        node: u16,
        base: &str,
        request: &ProtocolRequest<'_>,
        reply: &TransportResponse,
    ) -> Option<Box<MovedRequest>> {
        let location = reply.location.as_deref()?;
        let method = method_after_redirect(base, request, reply.status, location)?;
        let (origin, path) = split_origin_and_path(location)?;
        let keeps_body = method == request.method;
        let is_same_origin = split_origin_and_path(base)?.0 == origin;
        let may_name_leader = !is_same_origin || !keeps_body || ends_with_path(location, request);
        if self.protocol.supports_leader_discovery() && may_name_leader {
            return None;
        }
        let node = if is_same_origin { node } else { self.node_at_trusted_origin(origin, node)? };
        let mut http = redirected_request(request, method, path);
        // As in curl, a `Host` header of the plan applies only to its own host.
        let host = |origin| BaseUrl::parse(origin).map(|url| url.host().to_owned());
        if host(origin) != host(base) {
            http.headers.to_mut().list.retain(|(name, _)| !name.eq_ignore_ascii_case("host"));
        }
        Some(Box::new(MovedRequest {
            node,
            origin: origin.into(),
            http,
            headers: if keeps_body { Vec::new() } else { reply.headers.clone() },
        }))
    }

    /// An untrusted origin is no leader here, so it is not reported as one.
    fn node_at_trusted_origin(&self, origin: &str, from: u16) -> Option<u16> {
        let is_trusted = self.routing.trust.borrow().is_allowed(&BaseUrl::parse(origin).ok()?);
        is_trusted.then(|| self.leader_node_from_url(origin, from))?
    }

    /// Whether a response may be passed on to the node that it names, with the operation's own
    /// path. Without a leader, a redirect to any other path must go there, or nowhere.
    pub(super) fn may_name_next_node(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> bool {
        let location = exchange.reply().and_then(|reply| reply.location.as_deref());
        self.protocol.supports_leader_discovery()
            || location.is_none_or(|location| is_same_request(location, &request.http))
    }
}
