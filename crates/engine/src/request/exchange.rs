//! Sends one request through its hops, and interprets the last response.

use std::pin::pin;
use std::rc::Rc;

use futures_util::future::{Either, select};
use fwit_plan::protocol::{
    CapturedValues, DynamicValues as _, Operation, OperationArgs, OperationKind, ProtocolRequest,
    SET_COOKIE, is_login_or_logout_path,
};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;
use fwit_run_file::traffic::RedirectChain;

use super::error_message::{failing_rule_message, failure_message, protocol_mismatch_message};
use super::redirect_rules::{ReachedPage, redirect_target_label, split_origin_and_path};
use super::write_effect::may_have_taken_effect;
use crate::environment::{
    Clock, RedirectMode, TimingAvailability, Transport, TransportError, TransportRequest,
    TransportResponse,
};
use crate::identity::authenticator::Authenticator;
use crate::identity::state::{CredentialReaction, Identity};
use crate::load::permits::ConnectionPermit;
use crate::records::SharedPoolItem;
use crate::run_state::SharedRunState;
use crate::workload::request_values::RequestValues;

/// Maximum number of hops after a request's first one. Each follows a redirect or a rejection.
pub(crate) const MAX_REDIRECTS: u32 = 5;

/// The request that follows an ordinary redirect.
#[derive(Debug)]
pub(super) struct MovedRequest {
    pub node: u16,
    pub origin: String,
    pub http: ProtocolRequest<'static>,
    /// The captured headers of the redirect. Its `Location` often has a new item's ID.
    pub headers: Vec<(String, String)>,
}

/// The transmission of a request to one node.
#[derive(Debug)]
pub(crate) struct Hop {
    pub node: u16,
    pub permit: ConnectionPermit,
    pub sent: Micros,
}

/// What differs between measured and unmeasured requests on their way through the nodes.
pub(crate) trait HopObserver {
    fn record_hop(&mut self, _request: &ProtocolRequest<'_>, _reply: Option<&TransportResponse>) {}

    /// The node has not executed the request, and the search for the next node begins.
    fn record_redirect(&mut self, _timing: TimingAvailability) {}

    /// Waits for a connection to the next node. `None` abandons the request.
    async fn begin_next_hop(&mut self, node: u16) -> Option<Hop>;
}

/// The result of a request's last hop.
#[derive(Debug)]
pub(crate) struct Exchange {
    pub outcome: RequestOutcome,
    /// `Ok(None)` is a timeout.
    pub response: Result<Option<TransportResponse>, TransportError>,
    pub node: u16,
    pub sent: Micros,
    /// The reason for an error, if the response does not state it.
    pub problem: Option<String>,
    /// The error names the value that a successful response lacks.
    pub captured: Result<CapturedValues, String>,
    /// Whether the node asked for a new login.
    pub is_token_rejected: bool,
    /// Whether an earlier attempt may also have taken effect.
    pub has_pending_attempt: bool,
    /// Whether the first node named another one, instead of only rejecting the request.
    pub was_redirected: bool,
    pub(super) followed: Option<Box<FollowedRedirects>>,
    /// Whether its response is from another page, and so no evidence about the requested record. A
    /// write may redirect to its result, unless reads end on that page too, or it is an
    /// interstitial.
    pub is_unproven: bool,
    /// Whether it refuses the credentials of a client that a fault has revoked.
    pub is_expected_refusal: bool,
}

#[derive(Debug)]
pub(super) struct FollowedRedirects {
    /// 0 if the browser hides it.
    first_status: u16,
    /// Where the last one led.
    target: String,
    page: ReachedPage,
}

impl Exchange {
    /// A request that has no response yet.
    pub fn new(node: u16, sent: Micros) -> Exchange {
        Exchange {
            outcome: RequestOutcome::Timeout,
            response: Ok(None),
            node,
            sent,
            problem: None,
            captured: Ok(CapturedValues::default()),
            is_token_rejected: false,
            has_pending_attempt: false,
            was_redirected: false,
            followed: None,
            is_unproven: false,
            is_expected_refusal: false,
        }
    }

    /// Whether the response is one with which servers refuse a duplicate.
    pub fn is_refusal(&self) -> bool {
        let is_invalid = [400, 422].contains(&self.status()) && !self.is_token_rejected;
        self.outcome == RequestOutcome::Conflict || is_invalid
    }

    /// Call it while the redirect is the latest response.
    fn record_followed_redirect(&mut self, target: String, page: ReachedPage) {
        let first_status =
            self.followed.as_ref().map_or(self.status(), |followed| followed.first_status);
        self.followed = Some(Box::new(FollowedRedirects { first_status, target, page }));
    }

    /// A browser reveals only the URL at which its redirects have ended.
    fn record_redirect_followed_by_browser(&mut self, requested_path: &str, base: &str) {
        let final_url = self.reply().and_then(|reply| reply.final_url.as_deref());
        self.followed = final_url.map(|url| {
            let path = split_origin_and_path(url).map_or("", |(_, path)| path);
            Box::new(FollowedRedirects {
                first_status: 0,
                target: redirect_target_label(url, base),
                page: ReachedPage::classify(requested_path, path),
            })
        });
    }

    /// The page that a successful response is from, unless that is the requested one. Not masked.
    pub fn other_page(&self) -> Option<&str> {
        let followed = self.followed.as_deref()?;
        let is_other = followed.page != ReachedPage::Requested;
        (is_other && self.outcome.is_success()).then_some(&followed.target)
    }

    /// Where its last redirect led, without the query. Not masked.
    pub fn redirect_target(&self) -> Option<&str> {
        Some(&self.followed.as_deref()?.target)
    }

    /// Whether a request for `path` has ended at a login page, although it is no login or logout.
    pub fn is_sent_to_login(&self, path: &str) -> bool {
        let is_login_page = self.other_page().is_some_and(is_login_or_logout_path);
        self.has_reached_interstitial() || is_login_page && !is_login_or_logout_path(path)
    }

    /// Whether it was sent to a page that comes before the requested one, such as a login form.
    pub fn has_reached_interstitial(&self) -> bool {
        self.followed.as_ref().is_some_and(|followed| followed.page == ReachedPage::Interstitial)
    }

    /// The outcome for the requested record, for the verification and the cleanup.
    pub fn proven_outcome(&self) -> RequestOutcome {
        if self.is_unproven { RequestOutcome::WrongAnswer } else { self.outcome }
    }

    /// The same for a write. An earlier attempt without a response may still overwrite a later
    /// value.
    pub fn write_outcome(&self) -> RequestOutcome {
        if self.has_pending_attempt { RequestOutcome::Timeout } else { self.proven_outcome() }
    }

    /// `label` removes secrets and keys from the target.
    pub fn redirect_chain(&self, label: impl Fn(&str) -> String) -> Option<RedirectChain> {
        let FollowedRedirects { first_status, target, .. } = self.followed.as_deref()?;
        Some(RedirectChain {
            first_status: *first_status,
            target: label(target),
            last_status: self.status(),
            count: 1,
        })
    }

    pub fn reply(&self) -> Option<&TransportResponse> {
        self.response.as_ref().ok()?.as_ref()
    }

    /// The HTTP status, or 0 without one.
    pub fn status(&self) -> u16 {
        self.reply().map_or(0, |reply| reply.status)
    }

    pub fn retry_after(&self) -> Option<Micros> {
        self.reply()?.retry_after
    }

    /// The text of a response with the outcome `Ok`.
    pub fn success_text(&self) -> Option<&str> {
        self.reply()?.text.as_deref().filter(|_| self.outcome == RequestOutcome::Ok)
    }

    /// Turns a success into an error, because its response lacks something.
    pub fn reject_response(&mut self, problem: String) {
        self.outcome = RequestOutcome::WrongAnswer;
        self.problem = Some(problem);
    }
}

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// Sets the outcome and the captured values, and requests a login if the response asks for one.
    fn interpret_response(&self, request: &OperationRequest<'_>, exchange: &mut Exchange) {
        let OperationRequest { operation, identity, .. } = *request;
        exchange.outcome = match &exchange.response {
            Ok(Some(reply)) => reply.outcome(&self.protocol, operation),
            Ok(None) => RequestOutcome::Timeout,
            Err(error) if error.is_client_side() => RequestOutcome::Aborted,
            Err(_) => RequestOutcome::Network,
        };
        let Ok(Some(reply)) = &mut exchange.response else { return };
        if exchange.outcome == RequestOutcome::Ok && operation.has_captures() {
            // A cookie may be from an earlier response.
            if operation.captures_cookie() {
                let cookies = identity.cookies().list().into_iter();
                reply.headers.extend(cookies.map(|cookie| (SET_COOKIE.into(), cookie)));
            }
            let random = || request.values.as_ref().map_or(0, |values| values.random_number());
            exchange.captured = operation.capture(reply.text.as_deref(), &reply.headers, random);
        } else if exchange.outcome.is_error()
            && let Some(login) = self.auth_for(identity).login()
            && login.is_token_rejection(&reply.as_protocol_response())
        {
            exchange.is_token_rejected = true;
            if !identity.is_revoked() {
                identity.token.record_unauthorized(exchange.sent, self.clock.now());
            }
        }
    }

    /// What only the end of a request's hops shows.
    fn interpret_last_response(
        &self,
        request: &OperationRequest<'_>,
        has_changed_method: bool,
        exchange: &mut Exchange,
    ) {
        let operation = request.operation;
        if has_changed_method {
            self.interpret_response_after_write(request, exchange);
        }
        self.check_other_page(operation, exchange);
        if !operation.is_client_step && request.identity.is_revoked() {
            let reaction = credential_reaction(request, exchange);
            request.identity.record_reaction(operation, exchange.sent, reaction);
            exchange.is_expected_refusal = reaction == CredentialReaction::Refused;
        }
    }

    /// A write that redirects to a GET has been executed, whatever the response to that GET says.
    fn interpret_response_after_write(
        &self,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
    ) {
        if exchange.outcome != RequestOutcome::Ok && !may_have_taken_effect(exchange.outcome) {
            exchange.is_token_rejected = false;
            let message = self.error_message(request, exchange);
            exchange.reject_response(format!("after a redirect: {message}"));
        }
    }

    /// Decides whether a response from another page [is unproven](Exchange::is_unproven).
    fn check_other_page(&self, operation: &Operation, exchange: &mut Exchange) {
        let Some(page) = exchange.other_page() else { return };
        let mut pages = self.session.pages_of_reads.borrow_mut();
        if operation.kind == OperationKind::Read {
            pages.add(page);
        }
        exchange.is_unproven = pages.contains(page) || exchange.has_reached_interstitial();
    }

    /// Why a request failed, without secrets.
    pub(crate) fn error_message(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> String {
        let mask = |text: &str| self.mask_for_request(request, text);
        match (&exchange.problem, exchange.reply()) {
            (Some(problem), _) => problem.clone(),
            _ if let Some(page) = exchange.other_page() => {
                format!("redirected to {}, which says nothing about the record", mask(page))
            }
            (_, Some(reply)) if exchange.outcome == RequestOutcome::WrongAnswer => {
                protocol_mismatch_message(reply, &mask)
            }
            (_, Some(reply)) if let Some(rule) = self.failing_rule(request, exchange) => {
                failing_rule_message(reply, rule, &mask)
            }
            _ if matches!(exchange.response, Ok(None)) => {
                format!("no response within the timeout of {} (--timeout)", self.plan.load.timeout)
            }
            _ => failure_message(&exchange.response, &mask),
        }
    }

    /// The rule by which a request has failed, unless its status already shows an error.
    pub(crate) fn failing_rule<'a>(
        &self,
        request: &OperationRequest<'a>,
        exchange: &Exchange,
    ) -> Option<&'a str> {
        let reply = exchange.reply().filter(|_| exchange.outcome.is_error())?;
        self.protocol.failing_rule(request.operation, &reply.as_protocol_response())
    }

    /// Removes the session's secrets and the request's own data from a text of its response.
    pub(crate) fn mask_for_request(&self, request: &OperationRequest<'_>, text: &str) -> String {
        request.values.as_ref().map_or_else(|| self.session.mask(text), |values| values.mask(text))
    }

    /// Sends a request, and follows it from node to node within the plan's timeout. `None` if the
    /// observer has abandoned it.
    pub(crate) async fn exchange(
        &self,
        request: &OperationRequest<'_>,
        mut hop: Hop,
        observer: &mut impl HopObserver,
    ) -> Option<Exchange> {
        let issued = hop.sent;
        let first_node = hop.node;
        let operation = request.operation;
        let mut deadline = issued + self.plan.load.timeout;
        let wants_text =
            |status| request.needs_text || self.protocol.needs_body_text(operation, status);
        let mut exchange = Exchange::new(hop.node, issued);
        let mut moved: Option<Box<MovedRequest>> = None;
        for redirects in 0.. {
            let address = hop.permit.address_index();
            let base = self.base_url_for_hop(operation, exchange.node, address);
            let auth = Authenticator {
                is_client_step: operation.is_client_step,
                ..self.auth_for(request.identity)
            };
            let (base, http) = moved
                .as_ref()
                .map_or((&*base, &request.http), |moved| (&moved.origin, &moved.http));
            let is_followed = self.session.followed_in_browser.is_followed(&operation.name);
            let call = TransportRequest {
                address,
                base,
                request: http,
                wants_text: &wants_text,
                redirects: if is_followed { RedirectMode::Any } else { RedirectMode::Manual },
            };
            exchange.response = match select(
                pin!(auth.send(&call)),
                pin!(self.clock.sleep_until(deadline)),
            )
            .await
            {
                Either::Left((reply, _)) => reply.map(Some),
                Either::Right(_) => Ok(None),
            };

            observer.record_hop(http, exchange.reply());
            if let (Some(moved), Ok(Some(reply))) = (&moved, &mut exchange.response) {
                reply.headers.extend_from_slice(&moved.headers);
            }
            self.interpret_response(request, &mut exchange);
            if is_followed {
                self.check_followed_redirect(request, base, &mut exchange);
                exchange.record_redirect_followed_by_browser(&request.http.path, base);
            }
            if exchange.outcome != RequestOutcome::NotLeader {
                break;
            }

            // The node has responded, so another request can use the permit during the search.
            observer.record_redirect(
                exchange.reply().map(|reply| reply.network_timing).unwrap_or_default(),
            );
            drop(hop.permit);
            let next = exchange
                .reply()
                .filter(|_| redirects < MAX_REDIRECTS)
                .and_then(|reply| self.moved_request(exchange.node, base, http, reply));
            let can_follow = next.is_some()
                || (!is_followed && self.try_following_in_browser(request, &exchange));
            let next_node = if can_follow {
                let node = next.as_ref().map_or(exchange.node, |next| next.node);
                moved = next;
                exchange.was_redirected = true;
                Ok(node)
            } else if http.method == request.http.method
                && self.may_name_next_node(request, &exchange)
            {
                moved = None;
                // Rare paths are boxed, so that their state is not copied for every request.
                Box::pin(self.find_next_hop_node(&mut exchange, redirects, issued)).await
            } else {
                Err(None)
            };
            let node = match next_node {
                Ok(node) if self.clock.now() < deadline => node,
                Ok(_) => {
                    exchange.outcome = RequestOutcome::Timeout;
                    exchange.problem = Some("the leader was not found within the timeout".into());
                    break;
                }
                Err(problem) => {
                    self.record_missing_next_node(request, &mut exchange, redirects, problem);
                    break;
                }
            };
            self.record_redirect_to(node, first_node, moved.as_deref(), request, &mut exchange);

            let queued = self.clock.now();
            hop = observer.begin_next_hop(node).await?;
            // The plan's timeout applies to the cluster, not to the wait for a permit.
            deadline += hop.sent.since(queued);
            exchange.node = node;
            exchange.sent = hop.sent;
        }

        let has_changed_method =
            moved.is_some_and(|moved| moved.http.method != request.http.method);
        self.interpret_last_response(request, has_changed_method, &mut exchange);
        Some(exchange)
    }

    /// Ends a request that can't be passed on. `problem` is what the search for the next node
    /// found.
    fn record_missing_next_node(
        &self,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
        redirects: u32,
        problem: Option<String>,
    ) {
        match self.describe_unfollowed_redirect(request, exchange) {
            Some(_) if redirects >= MAX_REDIRECTS => {
                exchange.reject_response(format!("redirected more than {MAX_REDIRECTS} times"));
            }
            Some(unfollowed) => exchange.reject_response(unfollowed),
            None => exchange.problem = problem,
        }
    }

    /// Records where the next hop goes, if the latest response is a redirect and not a rejection.
    fn record_redirect_to(
        &self,
        node: u16,
        first_node: u16,
        moved: Option<&MovedRequest>,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
    ) {
        if exchange.reply().is_some_and(|reply| reply.redirect || reply.location.is_some()) {
            let page = moved.map_or(ReachedPage::Requested, |moved| {
                ReachedPage::classify(&request.http.path, &moved.http.path)
            });
            exchange.record_followed_redirect(self.redirect_target(first_node, moved, node), page);
        }
    }

    fn base_url_for_hop(&self, operation: &Operation, node: u16, address: usize) -> Rc<str> {
        self.admin_base_url(operation, node)
            .unwrap_or_else(|| self.routing.topology.borrow().addresses[address].base.clone())
    }

    /// `None` unless the operation goes to an admin address, and the node has one.
    pub(crate) fn admin_base_url(&self, operation: &Operation, node: u16) -> Option<Rc<str>> {
        let node = self
            .plan
            .cluster
            .nodes
            .get(usize::from(node))
            .filter(|_| operation.is_sent_to_admin)?;
        Some(node.admin.as_ref()?.to_string().into())
    }

    /// The path that a redirect names, or else the node that gets the same request.
    fn redirect_target(&self, first_node: u16, moved: Option<&MovedRequest>, node: u16) -> String {
        let Some(moved) = moved else { return self.node_name(node) };
        let own_origin = if node == first_node { moved.origin.as_str() } else { "" };
        redirect_target_label(&format!("{}{}", moved.origin, moved.http.path), own_origin)
    }
}

fn credential_reaction(request: &OperationRequest<'_>, exchange: &Exchange) -> CredentialReaction {
    // A web application redirects to its login page.
    let is_sent_away = matches!(exchange.status(), 301..=303) && exchange.outcome.is_error()
        || exchange.is_sent_to_login(&request.http.path);
    let is_unauthorized = matches!(exchange.status(), 401 | 403) || exchange.is_token_rejected;
    if is_unauthorized || is_sent_away || exchange.is_unproven {
        CredentialReaction::Refused
    } else if exchange.outcome.is_success() {
        CredentialReaction::Accepted
    } else {
        CredentialReaction::Unclear
    }
}

/// The request of an operation, with its placeholders filled.
#[derive(Debug)]
pub(crate) struct OperationRequest<'a> {
    pub operation: &'a Operation,
    pub identity: &'a Identity,
    pub http: ProtocolRequest<'a>,
    /// The load omits them if the protocol is not dynamic.
    pub values: Option<Box<RequestValues<'a>>>,
    /// Whether the response's text is read even if classifying and capturing don't need it.
    pub needs_text: bool,
    /// The item whose create it repeats, to detect an upsert.
    pub repeats: Option<SharedPoolItem>,
}

impl<'a> OperationRequest<'a> {
    pub fn new(
        operation: &'a Operation,
        identity: &'a Identity,
        args: &OperationArgs,
        values: Option<Box<RequestValues<'a>>>,
    ) -> Self {
        values.iter().for_each(|values| values.select_rows_of_key(operation, args.key));
        let http = operation.build_request(args, values.as_deref().map(|values| values as _));
        OperationRequest { operation, identity, http, values, needs_text: false, repeats: None }
    }

    /// Makes the transport return another header of the response.
    pub fn capture_header(&mut self, name: &str) {
        let headers = self.http.headers.to_mut();
        headers.index = None;
        headers.captured.push(name.into());
    }

    /// A value that only an earlier step of a flow could have supplied.
    pub fn missing_pass_value(&self) -> Option<&str> {
        let is_missing = |name: &&String| {
            self.values.as_ref().is_none_or(|values| values.named_value(name).is_none())
        };
        self.operation.pass_names.iter().find(is_missing).map(String::as_str)
    }

    /// The item of a named pool that it addresses.
    pub fn item(&self) -> Option<&SharedPoolItem> {
        self.values.as_ref()?.item.as_ref()
    }
}
