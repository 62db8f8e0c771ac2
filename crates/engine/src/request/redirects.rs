//! Finds the next node for a request that was redirected, or rejected by a follower.

use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::Micros;

use super::exchange::{Exchange, MAX_REDIRECTS};
use crate::environment::{Clock, Transport, TransportError, TransportResponse};
use crate::run_state::SharedRunState;

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The next node for a request that a node redirected, or rejected because it is not the
    /// leader.
    ///
    /// # Errors
    /// If there is no next node. Contains the reason, if the node's response does not state it.
    pub(super) async fn find_next_hop_node(
        &self,
        exchange: &mut Exchange,
        hop: u32,
        issued: Micros,
    ) -> Result<u16, Option<String>> {
        let node = exchange.node;
        let reply = &exchange.response;
        let redirected = matches!(reply, Ok(Some(reply)) if reply.redirect);
        let name = self.node_name(node);
        if hop >= MAX_REDIRECTS {
            return Err(Some(format!(
                "redirected {MAX_REDIRECTS} times, and then again by {name}"
            )));
        }
        let hinted = self.hinted_leader(node, reply);
        exchange.was_redirected |= hop == 0 && (redirected || hinted.is_some());
        if let Some(leader) = hinted {
            return Ok(leader);
        }
        if !self.protocol.supports_leader_discovery() {
            let suffix = ", and its protocol names no leader";
            return Err(redirected.then(|| self.unknown_redirect_message(&name, reply, suffix)));
        }
        match self.find_leader_after_redirect(node, hop == 0, exchange.sent).await {
            Some(leader) if leader != node => Ok(leader),
            Some(_) if redirected => {
                let leads = self.routing.topology.borrow().node_leads(node);
                Err(Some(if leads == Some(false) {
                    self.unknown_redirect_message(&name, reply, "")
                } else {
                    format!("{name} redirects, although it reports being the leader")
                }))
            }
            None => Err(self.record_untrusted_leader_failure(issued).or_else(|| {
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
        let base = BaseUrl::parse(to);
        let to = self.session.mask(to);
        if base.is_ok_and(|base| self.routing.trust.borrow().is_allowed(&base)) {
            return format!("{node_name} redirects to {to}{suffix}");
        }
        format!(
            "{node_name} redirects to {to}, which the plan does not name: add the node, or trust its \
             origin (--trust)"
        )
    }

    /// The leader that a node names in its rejection.
    fn hinted_leader(
        &self,
        node: u16,
        reply: &Result<Option<TransportResponse>, TransportError>,
    ) -> Option<u16> {
        let Ok(Some(reply)) = reply else { return None };
        let named = reply.leader.clone().or_else(|| reply.leader_hint.clone());
        let hint = named.or_else(|| self.protocol.extract_leader_hint(reply.text.as_deref()))?;
        self.leader_node_from_url(&hint, node).filter(|leader| *leader != node)
    }
}
