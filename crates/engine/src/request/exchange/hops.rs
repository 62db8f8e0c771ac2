//! Takes a request from node to node, until it has a final response.

use std::pin::pin;
use std::rc::Rc;

use futures_util::future::{Either, select};
use fwit_plan::protocol::Operation;
use fwit_quantities::sample::RequestOutcome;

use super::{Exchange, Hop, HopObserver, MAX_REDIRECTS, MovedRequest};
use crate::environment::{Clock, RedirectMode, Transport, TransportRequest};
use crate::identity::authenticator::Authenticator;
use crate::request::operation_request::OperationRequest;
use crate::request::other_page::ReachedPage;
use crate::request::redirect_rules::redirect_target_label;
use crate::run_state::SharedRunState;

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
