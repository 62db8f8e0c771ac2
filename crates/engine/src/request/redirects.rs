//! Finds the next node for a request that was redirected, or rejected by a follower.

use fwit_plan::plan::BaseUrl;
use fwit_plan::protocol::{HttpMethod, ProtocolRequest};
use fwit_plan::secret::{ForeignHeaders, ForeignText};
use fwit_plan::url_parts::{split_origin_and_path, without_query};
use fwit_quantities::units::Micros;

use super::exchange::{Exchange, MAX_REDIRECTS, MovedRequest, OperationRequest};
use super::redirect_rules::{
    ends_with_path, is_same_request, method_after_redirect, redirected_request,
};
use crate::cluster::leader_search::{LeaderSearch, NamedAs};
use crate::environment::{Clock, Transport, TransportError, TransportResponse};
use crate::run_state::SharedRunState;

#[derive(Debug)]
pub(super) struct RedirectResolver<'a, T, C> {
    run: &'a SharedRunState<T, C>,
    leader_search: LeaderSearch<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> RedirectResolver<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        RedirectResolver { run, leader_search: LeaderSearch::new(run) }
    }

    /// The next node for a request that a node redirected, or rejected because it is not the
    /// leader.
    ///
    /// # Errors
    /// If there is no next node. Contains the reason, if the node's response does not state it.
    pub async fn find_next_hop_node(
        &self,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
        hop: u32,
        issued: Micros,
    ) -> Result<u16, Option<String>> {
        let node = exchange.node;
        let reply = &exchange.response;
        let redirected = matches!(reply, Ok(Some(reply)) if reply.redirect);
        let name = self.run.routing.node_name(node);
        if hop >= MAX_REDIRECTS {
            return Err(Some(format!(
                "redirected {MAX_REDIRECTS} times, and then again by {name}"
            )));
        }
        let hinted = exchange.reply().and_then(|reply| self.named_node(node, &request.http, reply));
        exchange.was_redirected |= hop == 0 && (redirected || hinted.is_some());
        if let Some(leader) = hinted {
            return Ok(leader);
        }
        if !self.run.protocol.supports_leader_discovery() {
            let suffix = ", and its protocol names no leader";
            return Err(redirected.then(|| self.unknown_redirect_message(&name, reply, suffix)));
        }
        match self.leader_search.find_leader_after_redirect(node, hop == 0, exchange.sent).await {
            Some(leader) if leader != node => Ok(leader),
            Some(_) if redirected => {
                let leads = self.run.routing.topology.borrow().node_leads(node);
                Err(Some(if leads == Some(false) {
                    self.unknown_redirect_message(&name, reply, "")
                } else {
                    format!("{name} redirects, although it reports being the leader")
                }))
            }
            None => Err(self.leader_search.record_untrusted_leader_failure(issued).or_else(|| {
                let suffix = ", and no node of the plan reports being the leader";
                redirected.then(|| self.unknown_redirect_message(&name, reply, suffix))
            })),
            Some(_) => Err(None),
        }
    }

    /// Error message for a redirect whose target is not a node of the plan. `suffix` explains why
    /// the target can't be found.
    fn unknown_redirect_message(
        &self,
        node_name: &str,
        reply: &Result<Option<TransportResponse>, TransportError>,
        suffix: &str,
    ) -> String {
        let Ok(Some(TransportResponse { leader: Some(to), .. })) = reply else {
            return format!(
                "{node_name} redirects to a location that this browser can't see{suffix}"
            );
        };
        let base = BaseUrl::parse(to.unmasked());
        let to = self.run.session.redactor().redact(to);
        if base.is_ok_and(|base| self.run.routing.trust.borrow().is_allowed(&base)) {
            return format!("{node_name} redirects to {to}{suffix}");
        }
        format!(
            "{node_name} redirects to {to}, which the plan does not name: add the node, or trust its \
             origin (--trust)"
        )
    }

    /// The other node that a redirect or a rejection names for the same request.
    fn named_node(
        &self,
        node: u16,
        request: &ProtocolRequest<'_>,
        reply: &TransportResponse,
    ) -> Option<u16> {
        let is_for_request =
            reply.location.as_ref().is_none_or(|to| is_same_request(to.unmasked(), request));
        let redirected = reply.leader.as_ref().and_then(|url| BaseUrl::parse(url.unmasked()).ok());
        let base = redirected
            .filter(|base| is_for_request || self.run.plan.cluster.is_at_node(base))
            .or_else(|| self.hinted_leader(reply))?;
        let role = match self.run.protocol.supports_leader_discovery() {
            true => NamedAs::Leader,
            false => self.role_by_hint(&base, reply),
        };
        self.leader_search.named_node(&base, role, node).filter(|next| *next != node)
    }

    /// The address in the protocol's `hint`.
    fn hinted_leader(&self, reply: &TransportResponse) -> Option<BaseUrl> {
        let in_header = reply.leader_hint.as_ref().map(|url| url.unmasked().to_owned());
        let in_body = || self.run.protocol.extract_leader_hint(reply.unmasked_text());
        BaseUrl::parse(&in_header.or_else(in_body)?).ok()
    }

    fn role_by_hint(&self, base: &BaseUrl, reply: &TransportResponse) -> NamedAs {
        match self.hinted_leader(reply) {
            Some(leader) if leader.without_path() == base.without_path() => NamedAs::Leader,
            _ => NamedAs::RedirectTarget,
        }
    }

    /// Why an API without a leader has failed with a redirect. `None` if the redirect names another
    /// node for the same request.
    pub fn describe_unfollowed_redirect(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> Option<String> {
        let reply = exchange.reply().filter(|_| !self.run.protocol.supports_leader_discovery())?;
        let (problem, statuses) = match reply.status {
            0 if reply.redirect => {
                let node = self.run.routing.node_name(exchange.node);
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
            r#"{problem}. If it means success, add the rule {{"status": "{statuses}", "class": "ok"}} to the protocol's “answers”, or give the step an “expect” with that status"#
        ))
    }

    fn describe_unfollowed_location(
        &self,
        request: &OperationRequest<'_>,
        reply: &TransportResponse,
    ) -> String {
        let location = reply
            .location
            .as_ref()
            .map_or("an unknown location", |url| without_query(url.unmasked()));
        let origin =
            split_origin_and_path(location).and_then(|(origin, _)| BaseUrl::parse(origin).ok());
        let is_untrusted =
            origin.is_some_and(|origin| !self.run.routing.trust.borrow().is_allowed(&origin));
        let advice = if is_untrusted { ". To follow it, trust its origin (--trust)" } else { "" };
        let location = self.run.redactor_for(request).redact(&location.into());
        format!("HTTP {} to {location} was not followed{advice}", reply.status)
    }

    /// The request that follows an ordinary redirect from `node`. Only without a leader, it may go
    /// to another trusted origin. `was_anonymous` says whether `request` went without credentials.
    pub fn moved_request(
        &self,
        first: &OperationRequest<'_>,
        node: u16,
        base: &str,
        request: &ProtocolRequest<'_>,
        was_anonymous: bool,
        reply: &TransportResponse,
    ) -> Option<Box<MovedRequest>> {
        let operation = first.operation;
        let location = reply.location.as_ref()?.unmasked();
        let (origin, path) = split_origin_and_path(location)?;
        let keeps_cookies = first.keeps_cookies(&self.run.protocol);
        let other_origin = match split_origin_and_path(base)?.0 == origin {
            true => None,
            false => {
                let other = BaseUrl::parse(origin).ok()?;
                Some((self.role_by_hint(&other, reply), other))
            }
        };
        let is_anonymous = other_origin.as_ref().map_or(was_anonymous, |(role, other)| {
            *role != NamedAs::Leader && !self.run.plan.cluster.is_at_node(other)
        });
        // Another node gets the request with its own query, but that may have a key.
        let leaves_query_behind = || {
            is_anonymous
                && request.path.contains('?')
                && !path.contains('?')
                && is_same_request(location, request)
        };
        let method = method_after_redirect(base, request, reply.status, location, keeps_cookies)
            .or_else(|| leaves_query_behind().then_some(request.method))?;
        let keeps_body = method == request.method;
        let may_name_leader =
            other_origin.is_some() || !keeps_body || ends_with_path(location, request);
        if self.run.protocol.supports_leader_discovery() && may_name_leader {
            return None;
        }
        let node = match other_origin {
            Some((role, other)) => self.node_at_trusted_origin(&other, role, node)?,
            None => node,
        };
        let mut http = redirected_request(request, method, path);
        // As in curl, a `Host` header of the plan applies only to its own host.
        let host = |origin| BaseUrl::parse(origin).map(|url| url.host().to_owned());
        if host(origin) != host(base) {
            http.headers.to_mut().list.retain(|(name, _)| !name.eq_ignore_ascii_case("host"));
        }
        let keeps_headers = !keeps_body || !method.has_body() && operation.needs_location_of_read();
        Some(Box::new(MovedRequest {
            node,
            origin: origin.into(),
            is_anonymous,
            http,
            headers: if keeps_headers { reply.headers.clone() } else { ForeignHeaders::default() },
        }))
    }

    /// An untrusted origin is no leader here, so it is not reported as one.
    fn node_at_trusted_origin(&self, origin: &BaseUrl, role: NamedAs, from: u16) -> Option<u16> {
        let is_trusted = self.run.routing.trust.borrow().is_allowed(origin);
        is_trusted.then(|| self.leader_search.named_node(origin, role, from))?
    }

    /// Whether a response may be passed on to the node that it names, with the operation's own
    /// path. Without a leader, a redirect to any other path must go there, or nowhere.
    pub fn may_name_next_node(&self, request: &OperationRequest<'_>, exchange: &Exchange) -> bool {
        let location =
            exchange.reply().and_then(|reply| reply.location.as_ref().map(ForeignText::unmasked));
        self.run.protocol.supports_leader_discovery()
            || location.is_none_or(|location| is_same_request(location, &request.http))
    }

    /// A browser hides a redirect unless it follows it, wherever it leads. So it may follow only
    /// reads without credentials, and only until one has left the node.
    pub fn try_following_in_browser(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> bool {
        let is_hidden = exchange.reply().is_some_and(|reply| reply.redirect && reply.status == 0);
        let is_harmless = matches!(request.http.method, HttpMethod::Get | HttpMethod::Head)
            && request.http.headers.simple
            && !self.run.session.has_credentials(&self.run.protocol);
        is_hidden
            && is_harmless
            && !self.run.protocol.supports_leader_discovery()
            && self.run.session.followed_in_browser.try_follow(&request.operation.name)
    }

    /// Checks where the browser has followed a redirect to.
    pub fn check_followed_redirect(
        &self,
        request: &OperationRequest<'_>,
        base: &str,
        exchange: &mut Exchange,
    ) {
        let origin = |url| Some(split_origin_and_path(url)?.0);
        let target =
            exchange.reply().and_then(|reply| reply.final_url.as_ref().map(ForeignText::unmasked));
        let has_left = target.is_some_and(|url| origin(url) != origin(base));
        if has_left {
            exchange.reject_response("a redirect leads away from the node".into());
        }
        // Most other servers fail the CORS check.
        let has_failed_elsewhere = exchange.response.is_err() && exchange.was_redirected;
        if has_left || has_failed_elsewhere {
            self.run.session.followed_in_browser.forbid(&request.operation.name);
        }
    }
}
