//! Finds the leader from the status of the node that redirected a request, or from the status of
//! all nodes. All clients that need the leader share one search.

use std::pin::pin;

use futures_util::StreamExt;
use futures_util::future::{Either, join_all, select};
use futures_util::stream::FuturesUnordered;
use fwit_plan::plan::{BaseUrl, Plan};
use fwit_plan::protocol::Protocol;
use fwit_plan::secret::ForeignText;
use fwit_quantities::units::Micros;

use super::members::describe_different_clusters;
use super::node_probe::{NodeProbe, StatusConnection};
use crate::environment::{Clock, RedirectMode, Transport, TransportRequest, with_timeout};
use crate::identity::authenticator::Authenticator;
use crate::run_state::{RecordingState, RoutingState, SharedRunState};
use crate::start_error::RunStartError;
use crate::workload::session::WorkloadSession;

/// How long a search waits for further statuses after the first one, or three times the first one's
/// response time if that is longer.
const STATUS_GRACE_PERIOD: Micros = Micros(1_000_000);

/// Interval at which the leader is updated while requests are redirected to it.
const LEADER_REFRESH_INTERVAL: Micros = Micros(1_000_000);

/// For which statuses a search waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StatusWait {
    /// Only until a node reports that it is the leader.
    UntilLeader,
    AllNodes,
}

/// As what a response names an address. Outside the plan's nodes, only the leader gets credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NamedAs {
    Leader,
    RedirectTarget,
}

/// Searches for the leader. One that the plan lacks becomes a node only if requests may go to its
/// origin.
#[derive(Debug)]
pub struct LeaderSearch<'a, T, C> {
    auth: Authenticator<'a, T, C>,
    plan: &'a Plan,
    protocol: &'a Protocol,
    transport: &'a T,
    clock: &'a C,
    session: &'a WorkloadSession,
    routing: &'a RoutingState,
    recording: &'a RecordingState,
    probe: NodeProbe<'a, T, C>,
}

impl<'a, T: Transport, C: Clock> LeaderSearch<'a, T, C> {
    pub fn new(run: &'a SharedRunState<T, C>) -> Self {
        LeaderSearch {
            auth: run.auth(),
            plan: &run.plan,
            protocol: &run.protocol,
            transport: &run.transport,
            clock: &run.clock,
            session: &run.session,
            routing: &run.routing,
            recording: &run.recording,
            probe: NodeProbe::new(run),
        }
    }

    /// Requests the status of all nodes for the first time, and returns the leader, if there is
    /// one.
    ///
    /// # Errors
    /// If the nodes belong to different clusters, or a leader is only known at an origin to which no
    /// requests may go.
    pub async fn find_initial_leader(&self) -> Result<Option<u16>, RunStartError> {
        let mut leader = self.find_leader_from_statuses(StatusWait::AllNodes).await;
        if self.is_only_address_shared().await {
            leader = self.find_leader_from_statuses(StatusWait::AllNodes).await;
        }
        self.require_one_cluster()?;
        let untrusted_leaders = self.routing.trust.borrow().untrusted_leaders().to_vec();
        if leader.is_none() && !untrusted_leaders.is_empty() {
            return Err(RunStartError::Untrusted(untrusted_leaders));
        }
        Ok(leader)
    }

    /// Fails if the statuses so far are from different clusters.
    pub(crate) fn require_one_cluster(&self) -> Result<(), RunStartError> {
        let ids = self.routing.node_reports.cluster_ids().into_iter();
        let nodes = ids.map(|(node, id)| (self.routing.node_name(node), id));
        describe_different_clusters(nodes).map(RunStartError::Preparation).map_or(Ok(()), Err)
    }

    /// A plan's only address is often a load balancer. Simultaneous requests need their own connections,
    /// so they also reveal one that balances connections.
    async fn is_only_address_shared(&self) -> bool {
        const PROBES: usize = 3;
        let cluster = &self.plan.cluster;
        if cluster.nodes.len() > 1 || cluster.sim.is_some() || !self.routing.members.has_id(0) {
            return false;
        }
        let probes = join_all((0..PROBES).map(|_| self.probe.fetch_node_status(0)));
        with_timeout(self.clock, self.plan.load.timeout, probes).await;
        self.routing.members.count_at(0).is_some()
    }

    /// The leader, or else a node that responds and that the routing allows for writes.
    pub(crate) async fn find_node_for_writes(&self) -> u16 {
        let leader = match self.protocol.supports_leader_discovery() {
            true => self.find_leader(self.clock.now()).await,
            false => None,
        };
        match leader {
            Some(leader) => leader,
            None => self.find_writable_nodes().await.first().copied().unwrap_or_default(),
        }
    }

    /// The nodes that the routing allows for writes. If some of them respond, only those.
    pub(crate) async fn find_writable_nodes(&self) -> Vec<u16> {
        let mut nodes = self.plan.nodes_for_writes();
        if nodes.len() > 1 {
            let reachable = self.probe.find_reachable_nodes().await;
            if nodes.iter().any(|node| reachable.contains(node)) {
                nodes.retain(|node| reachable.contains(node));
            }
        }
        nodes
    }

    /// The next node for a request that `from` redirected, or rejected because it is not the
    /// leader. After the first hop, this is the last known leader, unless that is `from`. Otherwise
    /// it is the result of a search that ended after the hop was `sent`, or of a new search. `None`
    /// if there is no leader.
    pub(crate) async fn find_leader_after_redirect(
        &self,
        from: u16,
        first_hop: bool,
        sent: Micros,
    ) -> Option<u16> {
        if first_hop
            && let Some(known) =
                self.routing.leader_cache.cached_leader().filter(|known| *known != from)
        {
            self.routing.leader_cache.record_redirect_from(from);
            return Some(known);
        }
        self.run_or_join_leader_search(sent, Some(from)).await
    }

    /// The leader, from a search that ended after `since`. `None` if no leader is found.
    pub(crate) async fn find_leader(&self, since: Micros) -> Option<u16> {
        self.run_or_join_leader_search(since, None).await
    }

    /// Keeps the leader up to date while requests are redirected to it, because the targets of
    /// redirects are hidden. Never returns.
    pub(crate) async fn refresh_leader_periodically(&self) {
        loop {
            self.clock.sleep_until(self.clock.now() + LEADER_REFRESH_INTERVAL).await;
            if let Some(node) = self.routing.leader_cache.take_redirecting_node() {
                self.run_or_join_leader_search(self.clock.now(), Some(node)).await;
            }
        }
    }

    /// Searches for the leader, or waits for the search in progress. A node that redirected is
    /// asked first.
    async fn run_or_join_leader_search(
        &self,
        since: Micros,
        redirected: Option<u16>,
    ) -> Option<u16> {
        let cache = &self.routing.leader_cache;
        while !cache.has_result_since(since) {
            if let Some(_search) = cache.begin_search() {
                return self.search_for_leader(redirected).await;
            }
            cache.wait_for_search().await;
        }
        cache.cached_leader()
    }

    async fn search_for_leader(&self, redirected: Option<u16>) -> Option<u16> {
        let trust = &self.routing.trust;
        trust.borrow_mut().begin_leader_search();
        let mut found = None;
        if let Some(node) = redirected {
            found = self.fetch_leader_from_node(node).await;
        }
        if found.is_none() {
            found = self.find_leader_from_statuses(StatusWait::UntilLeader).await;
        }
        // If a status names an untrusted leader, a redirect would lead there too.
        let saw_untrusted_leader = trust.borrow().current_search_found_untrusted();
        if found.is_none()
            && !saw_untrusted_leader
            && let Some(node) = redirected
        {
            found = self.find_leader_by_following_redirect(node).await;
        }
        self.routing.leader_cache.record_result(self.clock.now(), found);
        trust.borrow_mut().end_leader_search(found.is_some() || redirected.is_some());
        found
    }

    /// The leader that a node's status names, if the run knows that leader.
    async fn fetch_leader_from_node(&self, node: u16) -> Option<u16> {
        let response =
            with_timeout(self.clock, self.plan.load.timeout, self.probe.fetch_node_status(node))
                .await;
        let status = response.flatten()?;
        if status.is_leader == Some(true) {
            return Some(node);
        }
        self.routing
            .topology
            .borrow()
            .leader_named_in_status(&status)
            .filter(|leader| *leader != node)
    }

    /// Finds the leader that a node redirects to. It sends a harmless request that follows
    /// redirects.
    async fn find_leader_by_following_redirect(&self, node: u16) -> Option<u16> {
        let request = self.protocol.leader_probe_request()?;
        let StatusConnection { address, base, permit: _permit } =
            self.probe.connect_for_status(node).await?;
        let call =
            TransportRequest::new(address, &base, &request).with_redirects(RedirectMode::Any);
        let sent = self.auth.send(&call);
        let reply = with_timeout(self.clock, self.plan.load.timeout, sent).await?.ok()?;
        let served_by = reply.served_by.as_ref().map(ForeignText::unmasked);
        let leader = self.node_from_redirect_url(
            reply.final_url?.unmasked(),
            &request.path,
            served_by,
            node,
        )?;
        Some(leader).filter(|leader| *leader != node)
    }

    /// Requests the status of every node, and records the responses. Returns the node that reports
    /// that it is the leader, or else a leader that a status names. Waits at most for the plan's
    /// timeout, and less once some nodes have responded.
    pub(crate) async fn find_leader_from_statuses(&self, wait: StatusWait) -> Option<u16> {
        if !self.protocol.sends_status_requests() {
            return None;
        }
        let nodes = self.routing.topology.borrow().nodes.len() as u16;
        let mut requests: FuturesUnordered<_> = (0..nodes)
            .map(|node| async move { (node, self.probe.fetch_node_status(node).await) })
            .collect();
        let mut leader = None;
        let mut leader_urls = Vec::new();
        let mut hosts = Vec::new();
        let start = self.clock.now();
        let mut timeout = self.plan.load.timeout;
        loop {
            let limit = self.clock.sleep_until(start + timeout);
            let (node, status) = match select(requests.next(), pin!(limit)).await {
                Either::Left((Some(response), _)) => response,
                Either::Left((None, _)) | Either::Right(_) => break,
            };
            let leads = status.as_ref().and_then(|s| s.is_leader);
            self.routing.topology.borrow_mut().record_role(node, leads);
            let Some(status) = status else { continue };
            let elapsed = self.clock.now().since(start);
            timeout = timeout.min(elapsed + STATUS_GRACE_PERIOD.max(Micros(3 * elapsed.0)));
            if leads == Some(true) {
                leader = leader.or(Some(node));
                if wait == StatusWait::UntilLeader {
                    break;
                }
            }
            match status.leader_url {
                Some(url) => leader_urls.push((url, node)),
                None => hosts.extend(status.leader_host),
            }
        }
        leader.or_else(|| self.adopt_most_named_leader(&hosts)).or_else(|| {
            leader_urls.iter().find_map(|(url, from)| self.leader_node_from_url(url, *from))
        })
    }

    /// The node whose Raft address most statuses name, because a restarted node may still name an
    /// earlier leader. It determines the roles of the nodes that report none.
    fn adopt_most_named_leader(&self, hosts: &[String]) -> Option<u16> {
        let most_named =
            hosts.iter().max_by_key(|host| hosts.iter().filter(|other| other == host).count())?;
        let leader = self.routing.topology.borrow().node_with_raft_address(most_named)?;
        self.routing.topology.borrow_mut().infer_missing_roles(leader);
        Some(leader)
    }

    /// The leader that the status of `reporting_node` names by its base URL.
    fn leader_node_from_url(&self, url: &str, reporting_node: u16) -> Option<u16> {
        self.named_node(&BaseUrl::parse(url).ok()?, NamedAs::Leader, reporting_node)
    }

    /// The node at a base URL that a response of `reporting_node` names. If the plan does not have
    /// it, it is added, provided that requests may go there.
    pub(crate) fn named_node(
        &self,
        base: &BaseUrl,
        role: NamedAs,
        reporting_node: u16,
    ) -> Option<u16> {
        self.find_or_add_node(base, None, role, reporting_node)
    }

    /// The node at the URL to which `redirecting_node` redirected a request. If the plan does not
    /// have it, it is added, provided that requests may go there.
    fn node_from_redirect_url(
        &self,
        url: &str,
        path: &str,
        served_by: Option<&str>,
        redirecting_node: u16,
    ) -> Option<u16> {
        let base = self.routing.topology.borrow().base_url_from_response_url(url, path).ok()?;
        self.find_or_add_node(&base, served_by, NamedAs::Leader, redirecting_node)
    }

    fn find_or_add_node(
        &self,
        base: &BaseUrl,
        served_by: Option<&str>,
        role: NamedAs,
        reporting_node: u16,
    ) -> Option<u16> {
        let mut planned = self.plan.cluster.nodes.iter();
        if let Some(node) = planned.position(|node| node.admin.as_ref() == Some(base)) {
            return Some(node as u16);
        }
        let topology = &self.routing.topology;
        // A server without credentials can't obtain them by naming a leader.
        let is_leader =
            role == NamedAs::Leader && !topology.borrow().is_anonymous_node(reporting_node);
        // Requests to a known node use the node's own address, and not the one that was found.
        let known = topology.borrow().find_node(base, served_by);
        if let Some(known) = known {
            if is_leader {
                topology.borrow_mut().set_anonymous(known, false);
            }
            return topology.borrow().can_be_leader(known).then_some(known);
        }
        if !self.routing.trust.borrow().is_allowed(base) {
            self.routing.trust.borrow_mut().record_untrusted_leader(
                self.session.redactor().redact(&base.origin().into()),
                &self.routing.node_name(reporting_node),
            );
            return None;
        }
        let name =
            served_by.filter(|name| !name.is_empty()).map_or_else(|| base.to_string(), Into::into);
        let (node, new) = topology
            .borrow_mut()
            .find_or_add_node(base, Some(&self.session.redactor().redact(&name.into())))?;
        if new {
            let is_anonymous = !is_leader && !self.plan.cluster.is_at_node(base);
            topology.borrow_mut().set_anonymous(node, is_anonymous);
            self.routing.permits.add_address(self.transport.concurrency_limits().per_address);
            self.recording.recorder.borrow_mut().add_node(self.routing.node_name(node));
        }
        Some(node)
    }

    /// If the last search only found a leader that is not trusted, counts a request that fails for
    /// this reason, and returns the reason.
    pub(crate) fn record_untrusted_leader_failure(&self, issued: Micros) -> Option<String> {
        let mut trust = self.routing.trust.borrow_mut();
        // Only the CLI has this flag.
        let remedy = if self.transport.allows_only_plan_origins() { " (--trust)" } else { "" };
        let message = format!("{}{remedy}", trust.last_untrusted_leader()?);
        trust.failed_requests += u64::from(self.recording.is_measured(issued));
        Some(message)
    }
}
