//! Sends one request from node to node, and interprets its last response.

use std::pin::pin;
use std::rc::Rc;

use futures_util::future::{Either, select};
use fwit_plan::protocol::{CapturedValues, HttpStatusSet, LoginStage, Operation, OperationKind};
use fwit_plan::secret::{ForeignText, Redactor};
use fwit_plan::url_parts::split_origin_and_path;
use fwit_quantities::sample::{NetworkTiming, RequestOutcome, RequestSample};
use fwit_quantities::units::Micros;

use super::captured_url::{UrlTarget, is_relative_path_or_query};
use super::error_message::{failing_rule_message, failure_message, protocol_mismatch_message};
use super::exchange::{Exchange, Hop, HopObserver, MAX_REDIRECTS, MovedRequest, OperationRequest};
use super::last_response::{LastResponse, Mismatch};
use super::redirect_rules::{ReachedPage, redirect_target_label};
use super::redirects::RedirectResolver;
use super::write_effect::may_have_taken_effect;
use crate::environment::{Clock, RedirectMode, ResponseProgress, Transport, TransportRequest};
use crate::identity::authenticator::Authenticator;
use crate::identity::cookies::append_cookies;
use crate::identity::state::CredentialReaction;
use crate::load::request_log::{LoggedRequest, RequestOrigin, ResponseDetails};
use crate::run_state::SharedRunState;
use crate::workload::pass_cursor::Readiness;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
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
        let may_show_login_form =
            operation.sends_password || request.login_stage() == LoginStage::BeforeLogin;
        let mut exchange = Exchange::new(hop.node, issued);
        let mut moved: Option<Box<MovedRequest>> = None;
        let deleted = &self.session.deleted;
        let delete = deleted.borrow_mut().begin_request(operation, &request.http, request.item());
        for redirects in 0.. {
            let address = hop.permit.address_index();
            let base = self.base_url_for_hop(operation, exchange.node, address);
            let is_anonymous = moved.as_ref().is_some_and(|moved| moved.is_anonymous);
            let auth = Authenticator { is_anonymous, ..self.auth_for_request(request) };
            let (base, http) = match (&moved, &request.url_target) {
                (Some(moved), _) => (&*moved.origin, &moved.http),
                (None, None) => (&*base, &request.http),
                (None, Some(target)) => {
                    let Some(origin) = target.origin(&base) else {
                        // The request's own redactor would mask every part of a captured value.
                        let problem = target.describe_refusal(operation, &self.session.redactor());
                        exchange = Exchange::withheld(exchange.node, issued, problem);
                        break;
                    };
                    (origin, &request.http)
                }
            };
            let is_followed = self.session.followed_in_browser.is_followed(&operation.name);
            let needs_text = request.needs_text
                || may_show_login_form
                || moved.is_some() && self.session.login_pages.needs_text(&http.path);
            let text_statuses = if needs_text {
                HttpStatusSet::ALL
            } else {
                self.protocol.statuses_needing_text(operation)
            };
            let progress = ResponseProgress::default();
            let call = TransportRequest {
                progress: Some(&progress),
                header_demand: observer.header_demand(),
                address,
                base,
                request: http,
                text_statuses: &text_statuses,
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

            exchange.partial = progress.get().filter(|_| exchange.reply().is_none());
            observer.record_hop(http, exchange.reply());
            if let (Some(moved), Ok(Some(reply))) = (&moved, &mut exchange.response) {
                reply.headers.append(&moved.headers);
            }
            self.interpret_response(request, &mut exchange);
            if is_followed {
                self.redirects().check_followed_redirect(request, base, &mut exchange);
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
            let next = exchange.reply().filter(|_| redirects < MAX_REDIRECTS).and_then(|reply| {
                self.redirects().moved_request(
                    request,
                    exchange.node,
                    base,
                    http,
                    is_anonymous,
                    reply,
                )
            });
            let can_follow = next.is_some()
                || (!is_followed && self.redirects().try_following_in_browser(request, &exchange));
            let next_node = if can_follow {
                let node = next.as_ref().map_or(exchange.node, |next| next.node);
                moved = next;
                exchange.was_redirected = true;
                Ok(node)
            } else if http.method == request.http.method
                && !request.leaves_cluster()
                && self.redirects().may_name_next_node(request, &exchange)
            {
                moved = None;
                // Rare paths are boxed, so that their state is not copied for every request.
                let search = async {
                    self.redirects()
                        .find_next_hop_node(request, &mut exchange, redirects, issued)
                        .await
                };
                Box::pin(search).await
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
                Err(_) if redirects == 0 && expects_redirect(operation, exchange.status()) => {
                    self.accept_unfollowed_redirect(request, &mut exchange);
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

        self.add_base_urls(request, moved.as_deref(), &mut exchange);
        let has_changed_method =
            moved.is_some_and(|moved| moved.http.method != request.http.method);
        self.interpret_last_response(request, has_changed_method, &mut exchange);
        self.session.missing_routes.record_response(operation, exchange.status(), exchange.outcome);
        if let Some(delete) = &delete {
            deleted.borrow_mut().end_delete(delete, exchange.proven_outcome());
        }
        Some(exchange)
    }

    /// Whether a response is “not found” or “conflict” without a reason that makes it no error: a
    /// rule of the plan, a key that fwit has generated and can write, or a record that the run has deleted.
    pub(crate) fn is_unexpected_miss(
        &self,
        request: &OperationRequest<'_>,
        exchange: &Exchange,
    ) -> bool {
        let operation = request.operation;
        matches!(exchange.outcome, RequestOutcome::NotFound | RequestOutcome::Conflict)
            && (!operation.has_generated_key || self.session.missing_routes.affects(operation))
            && !exchange
                .reply()
                .is_some_and(|reply| operation.has_rule_for(&reply.as_protocol_response()))
            && !self.session.deleted.borrow().contains(&request.http.path, request.item())
    }

    /// An expected redirect is a success even if it can't be followed.
    fn accept_unfollowed_redirect(&self, request: &OperationRequest<'_>, exchange: &mut Exchange) {
        exchange.outcome = RequestOutcome::Ok;
        capture_values(request, exchange);
        let Some(location) =
            exchange.reply().and_then(|reply| reply.location.as_ref()).map(ForeignText::unmasked)
        else {
            return;
        };
        let page = ReachedPage::classify(
            &request.http.path,
            split_origin_and_path(location).map_or("", |(_, path)| path),
        );
        let target = redirect_target_label(location, &self.node_url(exchange.node));
        exchange.record_followed_redirect(target.into(), page);
    }

    /// Gives each captured relative URL the URL of its response. `moved` is the last hop, if a
    /// redirect was followed.
    fn add_base_urls(
        &self,
        request: &OperationRequest<'_>,
        moved: Option<&MovedRequest>,
        exchange: &mut Exchange,
    ) {
        let (Ok(captured), Ok(Some(reply))) = (&mut exchange.captured, &exchange.response) else {
            return;
        };
        for (name, value) in &mut captured.values {
            let is_url = || self.protocol.operations().iter().any(|it| it.url_name() == Some(name));
            if !is_relative_path_or_query(&value.text) || !is_url() {
                continue;
            }
            let is_of_redirect = |moved: &&MovedRequest| {
                moved.headers.unmasked().iter().any(|(_, text)| *text == value.text)
            };
            let last_path = match moved {
                Some(moved) => {
                    Some(moved).filter(|it| !is_of_redirect(it)).map(|it| &*it.http.path)
                }
                None => reply
                    .final_url
                    .as_ref()
                    .and_then(|url| Some(split_origin_and_path(url.unmasked())?.1)),
            };
            let node = self.plan.cluster.nodes.get(usize::from(exchange.node));
            let (origin, prefix) = match request.url_target.as_deref() {
                Some(UrlTarget::Trusted(origin)) => (origin.as_str(), ""),
                Some(_) => ("", ""),
                None => ("", node.map_or("", |node| node.url.path())),
            };
            let base = match last_path {
                Some(path) => [origin, path].concat(),
                None => [origin, prefix, &request.http.path].concat(),
            };
            value.base_url = Some(base.into());
        }
    }

    fn node_url(&self, node: u16) -> String {
        self.plan
            .cluster
            .nodes
            .get(usize::from(node))
            .map(|node| node.url.to_string())
            .unwrap_or_default()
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
        match self.redirects().describe_unfollowed_redirect(request, exchange) {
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
            exchange.record_followed_redirect(
                self.redirect_target(first_node, moved, node).into(),
                page,
            );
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
    pub(crate) fn redirect_target(
        &self,
        first_node: u16,
        moved: Option<&MovedRequest>,
        node: u16,
    ) -> String {
        let Some(moved) = moved else { return self.routing.node_name(node) };
        let own_origin = if node == first_node { moved.origin.as_str() } else { "" };
        redirect_target_label(&format!("{}{}", moved.origin, moved.http.path), own_origin)
    }

    /// Sets the outcome and the captured values, and requests a login if the response asks for one.
    fn interpret_response(&self, request: &OperationRequest<'_>, exchange: &mut Exchange) {
        let OperationRequest { operation, identity, .. } = *request;
        exchange.outcome = match &exchange.response {
            Ok(Some(reply)) => reply.outcome(&self.protocol, operation),
            Ok(None) => RequestOutcome::Timeout,
            Err(error) if error.is_client_side() => RequestOutcome::Aborted,
            Err(_) => RequestOutcome::Network,
        };
        let Ok(Some(reply)) = &exchange.response else { return };
        if operation.expectation.is_some()
            && !exchange.was_redirected
            && matches!(exchange.outcome, RequestOutcome::NotFound | RequestOutcome::Conflict)
        {
            exchange.record_outcome = Some(exchange.outcome);
        }
        if reply.status >= 400 && operation.expects_status(reply.status) {
            exchange.outcome = RequestOutcome::Ok;
        }
        if exchange.outcome == RequestOutcome::Ok {
            capture_values(request, exchange);
        } else if exchange.outcome.is_error()
            && !request.leaves_cluster()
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
        exchange.is_page_after_write = has_changed_method;
        if has_changed_method {
            self.interpret_response_after_write(request, exchange);
        }
        self.check_other_page(operation, exchange);
        let problem = self.check_last_response(request, exchange);
        if !operation.is_client_step && request.identity.is_revoked() && !request.leaves_cluster() {
            let reaction = credential_reaction(request, exchange);
            let node = &self.plan.cluster.nodes[usize::from(exchange.node)].name;
            request.identity.record_reaction(operation, node, exchange.sent, reaction);
            exchange.is_expected_refusal = reaction == CredentialReaction::Refused;
        }
        if let Some(problem) = problem {
            exchange.reject_unexpected_response(problem);
        }
    }

    /// Returns what is wrong with the response. A login page is also [unproven](Exchange::is_unproven).
    fn check_last_response(
        &self,
        request: &OperationRequest<'_>,
        exchange: &mut Exchange,
    ) -> Option<String> {
        let is_plain = request.operation.expectation.is_none()
            && !request.operation.sends_password
            && request.login_stage() == LoginStage::LoggedIn
            && exchange.redirect_target().is_none();
        if is_plain || exchange.problem.is_some() || exchange.outcome == RequestOutcome::Aborted {
            return None;
        }
        let url = self.node_url(exchange.node);
        let prefix = split_origin_and_path(&url).filter(|_| request.url_target.is_none());
        let prefix = prefix.map_or("", |(_, prefix)| prefix.trim_end_matches('/'));
        let path = &format!("{prefix}{}", request.http.path);
        let last = LastResponse {
            request,
            exchange,
            reply: exchange.reply()?,
            protocol: &self.protocol,
            login_pages: &self.session.login_pages,
            path,
        };
        let mismatch = last.find_mismatch()?;
        let readiness = last.readiness(&mismatch, self.clock.now());
        if readiness == Readiness::NotYet {
            exchange.readiness = readiness;
            exchange.captured = Ok(CapturedValues::default());
            return None;
        }
        let is_login_page = matches!(mismatch, Mismatch::SentToLogin);
        let is_refused_login = matches!(mismatch, Mismatch::RefusedLogin);
        let mut problem = last.describe(mismatch, &self.redactor_for(request));
        if readiness == Readiness::TooLate {
            problem.insert_str(0, "at the deadline of “retry”, still ");
        }
        exchange.readiness = readiness;
        exchange.is_unproven |= is_login_page;
        exchange.is_refused_login = is_refused_login;
        Some(problem)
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
        let Some(page) = exchange.other_page().map(ForeignText::unmasked) else { return };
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
        let redactor = self.redactor_for(request);
        match (&exchange.problem, exchange.reply()) {
            (Some(problem), _) => problem.clone(),
            _ if let Some(page) = exchange.other_page() => {
                format!(
                    "redirected to {}, which does not confirm the request",
                    redactor.redact(page)
                )
            }
            (_, Some(reply)) if exchange.outcome == RequestOutcome::WrongAnswer => {
                protocol_mismatch_message(reply, &redactor)
            }
            (_, Some(reply)) if let Some(rule) = self.failing_rule(request, exchange) => {
                failing_rule_message(reply, rule, &redactor)
            }
            _ if let Some(partial) = exchange.partial => {
                let cause = match &exchange.response {
                    Err(error) => {
                        format!("was not read to its end: {}", redactor.redact(&error.message()))
                    }
                    Ok(_) => format!(
                        "did not end within the timeout of {} (--timeout)",
                        self.plan.load.timeout
                    ),
                };
                format!("HTTP {}, but the body {cause}", partial.status)
            }
            _ if matches!(exchange.response, Ok(None)) => {
                format!("no response within the timeout of {} (--timeout)", self.plan.load.timeout)
            }
            _ => failure_message(&exchange.response, &redactor),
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

    /// It has the session's secrets and the request's own data.
    pub(crate) fn redactor_for(&self, request: &OperationRequest<'_>) -> Redactor {
        let values = request.values.as_ref();
        let redactor = values.map_or_else(|| self.session.redactor(), |values| values.redactor());
        let redactor = redactor.with_secrets(&request.encoded_credentials());
        redactor.with_public_texts(self.planned_origins.clone())
    }

    /// Passes each request of the load to the transport's log, if it has one.
    pub(crate) fn log_request(
        &self,
        sample: &RequestSample,
        timing: Option<&NetworkTiming>,
        response: ResponseDetails<'_>,
    ) {
        let Some(log) = self.transport.request_log() else { return };
        // The log has a row for each try.
        let sample = &RequestSample { earlier_tries: Micros::ZERO, ..*sample };
        let topology = self.routing.topology.borrow();
        let name_of =
            |node: u16| topology.nodes.get(usize::from(node)).map(|node| node.name.as_str());
        log.record(&LoggedRequest {
            run_id: &self.run_id,
            variant: self.logged_variant(),
            issued: sample.issued,
            origin: RequestOrigin::Load {
                client: self.session.inputs.client_in_whole_run(sample.client),
                is_warmup: sample.issued < self.recording.windows.get().measured_from,
            },
            operation: &self.protocol.operations()[usize::from(sample.op)].name,
            node: name_of(sample.first_node).unwrap_or_default(),
            responding_node: sample.responding_node.and_then(name_of),
            outcome: sample.outcome,
            latency: sample.latency_breakdown(timing).redirect_plus_service_time(),
            response_time: sample.response_time(),
            transferred_bytes: sample.bytes.transferred,
            response,
        });
    }

    pub(crate) fn logged_variant(&self) -> &str {
        self.variant.get_or_init(|| self.session.redactor().redact(&self.plan.name.as_str().into()))
    }

    fn redirects(&self) -> RedirectResolver<'_, T, C> {
        RedirectResolver::new(self)
    }
}

/// A 307 or 308 asks for the same request again, so its location alone shows no success.
fn expects_redirect(operation: &Operation, status: u16) -> bool {
    operation.expects_status(status) || operation.expects_location() && matches!(status, 301..=303)
}

fn capture_values(request: &OperationRequest<'_>, exchange: &mut Exchange) {
    let operation = request.operation;
    let (true, Ok(Some(reply))) = (operation.has_captures(), &mut exchange.response) else {
        return;
    };
    // A cookie may be from an earlier response.
    if operation.captures_cookie() {
        append_cookies(request.cookies(), &mut reply.headers);
    }
    let random = || request.values.as_ref().map_or(0, |values| values.random_number());
    let uuid_in = |name: &str| request.values.as_ref()?.uuid_in(name);
    exchange.captured =
        operation.capture(reply.unmasked_text(), reply.headers.unmasked(), random, uuid_in);
}

fn credential_reaction(request: &OperationRequest<'_>, exchange: &Exchange) -> CredentialReaction {
    // A web application redirects to its login page.
    let is_sent_away = matches!(exchange.status(), 301..=303) && exchange.outcome.is_error()
        || exchange.has_reached_login_path(&request.http.path);
    let is_unauthorized = matches!(exchange.status(), 401 | 403) || exchange.is_token_rejected;
    if is_unauthorized || is_sent_away || exchange.is_unproven {
        CredentialReaction::Refused
    } else if exchange.outcome.is_success() {
        CredentialReaction::Accepted
    } else {
        CredentialReaction::Unclear
    }
}
