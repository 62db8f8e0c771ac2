//! Maps the leaders that statuses and redirects name to nodes of the run. An unknown leader becomes
//! a node only if requests may go to its origin.

use fwit_plan::plan::BaseUrl;
use fwit_quantities::units::Micros;

use super::SharedRunState;
use crate::environment::{Clock, Transport};

impl<T: Transport, C: Clock> SharedRunState<T, C> {
    /// The leader that the status of `reporting_node` names by its base URL. If the plan does not
    /// have it, it is added, provided that requests may go there.
    pub fn leader_node_from_url(&self, url: &str, reporting_node: u16) -> Option<u16> {
        self.find_or_add_leader_node(&BaseUrl::parse(url).ok()?, None, reporting_node)
    }

    /// The node at the URL to which `redirecting_node` redirected a request. If the plan does not
    /// have it, it is added, provided that requests may go there.
    pub fn node_from_redirect_url(
        &self,
        url: &str,
        path: &str,
        served_by: Option<&str>,
        redirecting_node: u16,
    ) -> Option<u16> {
        let base = self.routing.topology.borrow().base_url_from_response_url(url, path).ok()?;
        self.find_or_add_leader_node(&base, served_by, redirecting_node)
    }

    fn find_or_add_leader_node(
        &self,
        base: &BaseUrl,
        served_by: Option<&str>,
        reporting_node: u16,
    ) -> Option<u16> {
        let mut planned = self.plan.cluster.nodes.iter();
        if let Some(node) = planned.position(|node| node.admin.as_ref() == Some(base)) {
            return Some(node as u16);
        }
        // Requests to a known node use the node's own address, and not the one that was found.
        if let Some(known) = self.routing.topology.borrow().find_node(base, served_by) {
            return self.routing.topology.borrow().can_be_leader(known).then_some(known);
        }
        if !self.routing.trust.borrow().is_allowed(base) {
            self.routing.trust.borrow_mut().record_untrusted_leader(
                self.session.mask(&base.origin()),
                &self.node_name(reporting_node),
            );
            return None;
        }
        let name =
            served_by.filter(|name| !name.is_empty()).map_or_else(|| base.to_string(), Into::into);
        let (node, new) = self
            .routing
            .topology
            .borrow_mut()
            .find_or_add_node(base, Some(&self.session.mask(&name)))?;
        if new {
            self.routing.permits.add_address(self.transport.concurrency_limits().per_address);
            self.recording.recorder.borrow_mut().add_node(self.node_name(node));
        }
        Some(node)
    }

    /// If the last search only found a leader that is not trusted, counts a request that fails for
    /// this reason, and returns the reason.
    pub fn record_untrusted_leader_failure(&self, issued: Micros) -> Option<String> {
        let mut trust = self.routing.trust.borrow_mut();
        // Only the CLI has this flag.
        let remedy = if self.transport.allows_only_plan_origins() { " (--trust)" } else { "" };
        let message = format!("{}{remedy}", trust.last_untrusted_leader()?);
        trust.failed_requests += u64::from(self.recording.is_measured(issued));
        Some(message)
    }
}
