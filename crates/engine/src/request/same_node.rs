//! Ordinary redirects, which lead to another path instead of to the leader.

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{HttpMethod, ProtocolRequest};

use super::exchange::{Exchange, MovedRequest, OperationRequest};
use super::redirect_rules::{
    ends_with_path, is_same_request, method_after_redirect, redirected_request,
    split_origin_and_path, without_query,
};
use crate::environment::{Clock, Transport, TransportResponse};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The request that follows an ordinary redirect from `node`. Only without a leader, it may go
    /// to another trusted origin.
    pub(super) fn moved_request(
        &self,
        (node, base): (u16, &str),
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

    /// A browser hides a redirect unless it follows it, wherever it leads. So it may follow only
    /// reads without credentials, and only until one has left the node.
    pub(super) fn try_following_in_browser(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> bool {
        let is_hidden = exchange.reply().is_some_and(|reply| reply.redirect && reply.status == 0);
        let is_harmless = matches!(request.http.method, HttpMethod::Get | HttpMethod::Head)
            && request.http.headers.simple
            && !self.session.has_credentials(&self.protocol);
        is_hidden
            && is_harmless
            && !self.protocol.supports_leader_discovery()
            && *self
                .session
                .followed_in_browser
                .borrow_mut()
                .entry(request.operation.name.clone())
                .or_insert(true)
    }

    /// Checks where the browser has followed a redirect to.
    pub(super) fn check_followed_redirect(
        &self,
        request: &OperationRequest<'_>,
        base: &str,
        exchange: &mut Exchange,
    ) {
        let origin = |url| Some(split_origin_and_path(url)?.0);
        let target = exchange.reply().and_then(|reply| reply.final_url.as_deref());
        let has_left = target.is_some_and(|url| origin(url) != origin(base));
        if has_left {
            exchange.reject_response("a redirect leads away from the node".into());
        }
        // Most other servers fail the CORS check.
        if has_left || exchange.response.is_err() && exchange.was_redirected {
            self.session
                .followed_in_browser
                .borrow_mut()
                .insert(request.operation.name.clone(), false);
        }
    }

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_harmless_redirects_are_followed() {
        use HttpMethod::{Delete, Get, Post, Put};
        for (method, status, to, expected) in [
            (Post, 308, "a:1/n1/items/k/", Some(Post)),
            (Put, 301, "a:1/n1/items/k/", Some(Put)),
            (Delete, 301, "a:1/n1/items/k/", Some(Delete)),
            (Post, 301, "a:1/n1/items/k/", None),
            (Post, 302, "a:1/n1/items/k", Some(Get)),
            (Put, 303, "a:1/n1/done", Some(Get)),
            (Put, 302, "a:1/n1/items", Some(Get)),
            (Delete, 302, "a:1/n1/items", None),
            (Delete, 307, "a:1/signin?next=/items/k", None),
            (Get, 308, "b:1/n1/items/k", None),
            (Get, 307, "b:1/items/k?signature=1", Some(Get)),
            (Put, 307, "b:1/landing", Some(Put)),
            (Delete, 307, "b:1/landing", None),
            (Get, 307, "a:1/n2/items/k", None),
            (Get, 302, "a:1/n1/items/k", None),
        ] {
            let request = ProtocolRequest { method, ..ProtocolRequest::get("/items/k") };
            assert_eq!(
                method_after_redirect("http://a:1/n1", &request, status, &format!("http://{to}")),
                expected,
                "{method:?} {status} {to}"
            );
        }
    }
}
