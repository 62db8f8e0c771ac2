//! Decides to which node a client sends its next request: stickiness, routing and failover.
//!
//! A client starts at its home node. With stickiness, it stays where a redirect ends, and searches
//! for the leader after a failure there. Without a leader, it leaves a node that does not respond
//! until that node is back. Other targets choose a node for each request.

mod node_choice;

use std::cell::RefCell;
use std::collections::BTreeMap;

use fwit_plan::plan::{Plan, Target};
use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::Micros;

use self::node_choice::NodeChoice;
use super::node_loads::NodeLoads;
use crate::cluster::node_health::NodeHealth;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RoutePolicy {
    /// Every request begins at the home node.
    Home,
    /// The client moves to where its requests are redirected.
    Sticky,
    /// Like `Sticky`, but it also moves to the leader that the nodes report.
    ReportedLeader,
    /// The protocol has no leader. The client uses another node while its own does not respond.
    Failover,
}

impl RoutePolicy {
    fn from_plan(plan: &Plan) -> RoutePolicy {
        let protocol = &plan.cluster.protocol;
        if !protocol.supports_leader_discovery() {
            // Only a status request can show that an abandoned node is back.
            let can_fail_over =
                plan.load.failover && protocol.sends_status_requests() && plan.routing.stays_home();
            return if can_fail_over { RoutePolicy::Failover } else { RoutePolicy::Home };
        }
        match [plan.routing.reads(), plan.routing.writes()] {
            [Target::StickyNode, _] => RoutePolicy::Sticky,
            [Target::Leader, _] | [_, Target::Leader] => RoutePolicy::ReportedLeader,
            _ => RoutePolicy::Home,
        }
    }
}

/// What all clients know about the cluster.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClusterView<'a> {
    /// The leader that the nodes report.
    pub leader: Option<u16>,
    /// Whether a node has ever reported that it is the leader.
    pub was_leader_ever_reported: bool,
    /// Whether a search that finds no leader says nothing about the cluster.
    pub is_leader_hidden: bool,
    pub unreachable_nodes: &'a UnreachableNodes,
    pub node_health: &'a NodeHealth,
    pub node_loads: &'a NodeLoads,
}

/// How the last hop of a request has ended.
#[derive(Clone, Copy, Debug)]
pub(super) struct HopEnd {
    pub node: u16,
    pub outcome: RequestOutcome,
    pub has_response: bool,
    /// Whether a redirect has led to this hop.
    pub was_redirected: bool,
    pub is_write: bool,
    /// Of the whole request.
    pub latency: Micros,
    pub at: Micros,
}

impl HopEnd {
    pub fn is_node_failure(&self) -> bool {
        self.is_unreachable() || self.outcome == RequestOutcome::Unavailable
    }

    fn is_unreachable(&self) -> bool {
        matches!(self.outcome, RequestOutcome::Network | RequestOutcome::Timeout)
    }
}

/// A failure after which a client looks for the leader.
#[derive(Clone, Copy, Debug)]
pub(super) struct LeaderLoss {
    /// Only a search that ends after this time counts.
    pub at: Micros,
    had_response: bool,
    /// The leader that was known at the failure.
    leader: Option<u16>,
}

impl LeaderLoss {
    /// Whether the result of a search shows that the cluster had its leader all the time.
    pub fn is_false_alarm(&self, found: Option<u16>, cluster: ClusterView<'_>) -> bool {
        let is_leader_well = match found {
            Some(_) => found == self.leader,
            None => cluster.is_leader_hidden,
        };
        self.had_response && is_leader_well
    }
}

/// Where one client sends its requests.
#[derive(Debug)]
pub struct Route {
    policy: RoutePolicy,
    /// For reads and for writes. `None` if they go to [`Route::target`].
    choices: [Option<NodeChoice>; 2],
    /// Whether a chosen node that does not respond is avoided.
    avoids_failed_nodes: bool,
    last_read_node: Option<u16>,
    client: u32,
    /// The number of the plan's nodes.
    node_count: u16,
    home: u16,
    sticky_node: Option<u16>,
    /// Set if the target has failed, and no leader has been found since.
    loss: Option<LeaderLoss>,
    /// The nodes that the client has failed over from, and when.
    abandoned: BTreeMap<u16, Micros>,
}

impl Route {
    pub(super) fn new(plan: &Plan, client: u32, home: u16) -> Route {
        Route {
            policy: RoutePolicy::from_plan(plan),
            choices: [plan.routing.reads(), plan.routing.writes()]
                .map(|target| NodeChoice::new(plan, target, client)),
            avoids_failed_nodes: plan.load.failover
                || plan.cluster.protocol.supports_leader_discovery(),
            last_read_node: None,
            client,
            node_count: plan.cluster.nodes.len() as u16,
            home,
            sticky_node: None,
            loss: None,
            abandoned: BTreeMap::new(),
        }
    }

    /// It never changes.
    pub fn home(&self) -> u16 {
        self.home
    }

    /// The leader that the client sticks to. If the protocol has no leader, the node that it uses
    /// instead of its home node. `None` if it keeps reading from its home node.
    pub fn sticky_node(&self) -> Option<u16> {
        self.sticky_node.filter(|_| !self.reads_from(&Target::Home))
    }

    /// The node for the next request, unless one is chosen for it.
    pub fn target(&self) -> u16 {
        self.sticky_node.unwrap_or(self.home)
    }

    /// The one node at which live views count the client.
    pub fn current_node(&self) -> u16 {
        self.last_read_node.unwrap_or(self.target())
    }

    fn reads_from(&self, target: &Target) -> bool {
        matches!(&self.choices, [Some(reads), _] if reads.target == *target)
    }

    /// Whether its requests must be counted in [`NodeLoads`].
    pub(super) fn seeks_least_busy(&self) -> bool {
        self.choices.iter().flatten().any(|choice| matches!(choice.target, Target::LeastBusy))
    }

    /// The node for a request, which then waits for no search. `None` if it goes to the target.
    pub(super) fn choose_node(
        &mut self,
        is_write: bool,
        cluster: ClusterView<'_>,
        now: Micros,
    ) -> Option<u16> {
        let choice = self.choices[usize::from(is_write)].as_mut()?;
        let chosen = match choice.target {
            Target::RoundRobin | Target::LeastBusy | Target::Nodes(_) => {
                choice.choose_listed(is_write, cluster, now)
            }
            _ => {
                let nodes = cluster.node_health.available_nodes(now);
                choice.choose_preferred(self.home, cluster.leader.or(self.sticky_node), nodes)
            }
        };
        let node = chosen.unwrap_or(self.home);
        if !is_write {
            self.last_read_node = Some(node);
        }
        Some(node)
    }

    /// Whether a read at this node is not known to be at its target.
    pub(super) fn misses(&self, target: &Target, node: u16, cluster: ClusterView<'_>) -> bool {
        let leader = cluster.leader.or(self.sticky_node);
        let health = cluster.node_health;
        match target {
            Target::Leader => leader != Some(node),
            Target::Home => node != self.home,
            Target::Followers => leader.is_none_or(|leader| leader == node) || !health.is_up(node),
            Target::Nearest => health.is_polled() && !health.is_up(node),
            Target::StickyNode | Target::RoundRobin | Target::LeastBusy | Target::Nodes(_) => false,
        }
    }

    /// Updates the target. If it returns a loss, the client must search for the leader first, and
    /// pass the result to [`Route::after_search`].
    pub(super) fn before_request(&mut self, cluster: ClusterView<'_>) -> Option<LeaderLoss> {
        if !self.abandoned.is_empty() {
            self.abandoned.retain(|node, since| {
                !cluster.unreachable_nodes.has_recovered_since(*node, *since)
            });
            self.sticky_node = self.failover_node();
        }
        if self.policy == RoutePolicy::ReportedLeader && self.loss.is_none() {
            self.sticky_node = cluster.leader.or(self.sticky_node);
        }
        self.loss
    }

    pub(super) fn after_search(&mut self, loss: LeaderLoss, found: Option<u16>, now: Micros) {
        if found.is_some() {
            self.sticky_node = found;
            self.loss = None;
        } else {
            // The leader has really been lost, even if the same node is elected again.
            self.loss = Some(LeaderLoss { at: now, leader: None, ..loss });
        }
    }

    pub(super) fn after_request(&mut self, end: HopEnd, cluster: ClusterView<'_>) {
        if self.choices.iter().any(Option::is_some) {
            self.inform_choices(end, cluster);
            // A request with a chosen node says nothing about the leader.
            if self.choices[usize::from(end.is_write)].is_some() {
                return;
            }
        }
        match self.policy {
            RoutePolicy::Sticky | RoutePolicy::ReportedLeader => self.follow_leader(end, cluster),
            RoutePolicy::Failover if end.is_unreachable() => {
                self.abandoned.insert(end.node, end.at);
                cluster.unreachable_nodes.mark_unreachable(end.node);
            }
            RoutePolicy::Failover | RoutePolicy::Home => {}
        }
    }

    /// Records what the choices of all clients depend on.
    fn inform_choices(&self, end: HopEnd, cluster: ClusterView<'_>) {
        let health = cluster.node_health;
        // During an election, writes time out at nodes that still serve reads.
        let may_be_election =
            health.is_polled() && end.is_write && end.outcome == RequestOutcome::Timeout;
        if end.is_unreachable() && !may_be_election && self.avoids_failed_nodes {
            health.record_failure(end.node, end.at);
        }
        let is_round_trip = end.has_response && !end.was_redirected;
        if is_round_trip && !health.is_polled() && self.reads_from(&Target::Nearest) {
            health.record_status(end.node, end.latency);
        }
        if self.seeks_least_busy() && end.outcome.is_success() {
            cluster.node_loads.record_success(end.latency);
        } else if self.seeks_least_busy() && end.outcome.is_error() {
            cluster.node_loads.record_failure(end.node, end.at);
        }
    }

    fn follow_leader(&mut self, end: HopEnd, cluster: ClusterView<'_>) {
        // A node that accepts writes is as good as the leader. If no node has ever reported that it
        // is the leader, so is any node that responds.
        if end.outcome.is_success() && (end.is_write || !cluster.was_leader_ever_reported) {
            self.loss = None;
        }
        // Many requests can fail at the same node. A client that has switched to another node in
        // the meantime stays there.
        let is_at_target = self.target() == end.node;
        if is_at_target && (end.is_node_failure() || end.outcome == RequestOutcome::NotLeader) {
            self.sticky_node = None;
            self.loss = Some(LeaderLoss {
                at: end.at,
                had_response: end.has_response,
                leader: cluster.leader,
            });
        } else if !is_at_target && end.was_redirected && end.has_response {
            self.sticky_node = Some(end.node);
        }
    }

    /// The node that replaces an abandoned home node, if one is left. The client's number spreads
    /// the clients of a node over the others.
    fn failover_node(&self) -> Option<u16> {
        if !self.abandoned.contains_key(&self.home) {
            return None;
        }
        let other_count = u32::from(self.node_count.saturating_sub(1));
        let mut others = (0..other_count).map(|offset| {
            let index = ((self.client + offset) % other_count) as u16;
            if index < self.home { index } else { index + 1 }
        });
        others.find(|node| !self.abandoned.contains_key(node))
    }
}

/// Nodes that clients have abandoned, each with the time since which it responds again.
#[derive(Debug, Default)]
pub struct UnreachableNodes(RefCell<BTreeMap<u16, Option<Micros>>>);

impl UnreachableNodes {
    /// Records that a client has abandoned a node.
    fn mark_unreachable(&self, node: u16) {
        self.0.borrow_mut().insert(node, None);
    }

    /// Records that an abandoned node responds again.
    pub(crate) fn mark_recovered(&self, node: u16, now: Micros) {
        self.0.borrow_mut().insert(node, Some(now));
    }

    /// The abandoned nodes that have not responded since.
    pub(crate) fn unresponsive_nodes(&self) -> Vec<u16> {
        let nodes = self.0.borrow();
        nodes.iter().filter(|(_, back)| back.is_none()).map(|(node, _)| *node).collect()
    }

    /// Whether a node has responded since this time.
    fn has_recovered_since(&self, node: u16, since: Micros) -> bool {
        self.0.borrow().get(&node).is_some_and(|back| back.is_some_and(|back| back > since))
    }
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::{Routing, preset_plan};
    use fwit_quantities::sample::RequestOutcome::{
        Network, NotLeader, RateLimited, Timeout, Unavailable,
    };

    use self::Event::{Fails, Found, Read, Recovers, Redirected, Reported, Wrote};
    use self::Next::{Node, Search};
    use super::RoutePolicy::{Failover, Home, ReportedLeader, Sticky};
    use super::*;

    #[derive(Clone, Copy, Debug)]
    enum Event {
        Read(u16),
        Wrote(u16),
        /// A request was redirected to this node, and ended like this.
        Redirected(u16, RequestOutcome),
        Fails(u16, RequestOutcome),
        /// The nodes report this leader.
        Reported(u16),
        /// The result of the client's search.
        Found(Option<u16>),
        Recovers(u16),
    }

    #[derive(Debug, PartialEq)]
    enum Next {
        Node(u16),
        Search,
    }

    const OK: RequestOutcome = RequestOutcome::Ok;

    /// The home node is node 1 of three.
    const CASES: &[(RoutePolicy, &[Event], Next)] = &[
        (Home, &[Reported(0), Redirected(0, OK)], Node(1)),
        (Home, &[Fails(1, Network)], Node(1)),
        (Sticky, &[Reported(0)], Node(1)),
        (Sticky, &[Redirected(0, OK)], Node(0)),
        (Sticky, &[Redirected(0, Timeout)], Node(1)),
        (Sticky, &[Redirected(0, OK), Redirected(2, OK)], Node(2)),
        (Sticky, &[Redirected(0, OK), Fails(0, RateLimited)], Node(0)),
        (Sticky, &[Redirected(0, OK), Fails(0, Unavailable)], Search),
        (Sticky, &[Redirected(0, OK), Fails(0, NotLeader)], Search),
        (Sticky, &[Redirected(0, OK), Fails(0, Timeout), Found(None)], Search),
        (Sticky, &[Redirected(0, OK), Fails(0, Network), Found(Some(2))], Node(2)),
        // A late failure at the former target.
        (Sticky, &[Fails(1, Network), Found(Some(2)), Fails(1, Timeout)], Node(2)),
        (Sticky, &[Reported(0), Fails(1, Network), Wrote(1)], Node(1)),
        (Sticky, &[Reported(0), Fails(1, Network), Read(1)], Search),
        (Sticky, &[Fails(1, Network), Read(1)], Node(1)),
        (ReportedLeader, &[], Node(1)),
        (ReportedLeader, &[Reported(0), Reported(2)], Node(2)),
        (ReportedLeader, &[Reported(0), Fails(0, Network), Reported(2)], Search),
        (Failover, &[Redirected(0, OK)], Node(1)),
        (Failover, &[Fails(1, Unavailable)], Node(1)),
        (Failover, &[Fails(1, Timeout)], Node(0)),
        (Failover, &[Fails(1, Network), Fails(0, Network)], Node(2)),
        (Failover, &[Fails(1, Network), Fails(0, Network), Fails(2, Network)], Node(1)),
        (Failover, &[Fails(1, Network), Recovers(1)], Node(1)),
        (Failover, &[Fails(1, Network), Recovers(1), Fails(1, Network)], Node(0)),
    ];

    fn route(policy: RoutePolicy, client: u32) -> Route {
        Route { policy, node_count: 3, ..Route::new(&preset_plan("quick").unwrap(), client, 1) }
    }

    type SharedState = (UnreachableNodes, NodeHealth, NodeLoads);

    fn shared_state() -> SharedState {
        let plan = preset_plan("quick").unwrap();
        (UnreachableNodes::default(), NodeHealth::new(&plan), NodeLoads::new(&plan))
    }

    fn route_with_reads(target: Target) -> Route {
        let plan = preset_plan("quick").unwrap().with_routing(Routing::from_reads(target));
        Route::new(&plan, 0, 1)
    }

    fn unknown_cluster(
        (unreachable_nodes, node_health, node_loads): &SharedState,
    ) -> ClusterView<'_> {
        ClusterView {
            leader: None,
            was_leader_ever_reported: false,
            is_leader_hidden: false,
            unreachable_nodes,
            node_health,
            node_loads,
        }
    }

    fn next_after(mut route: Route, events: &[Event]) -> Next {
        let nodes = shared_state();
        let mut cluster = unknown_cluster(&nodes);
        for (at, event) in (1..).map(Micros).zip(events) {
            let loss = route.before_request(cluster);
            let end = |node, outcome| HopEnd {
                node,
                outcome,
                has_response: !matches!(outcome, Network | Timeout),
                was_redirected: matches!(event, Redirected(..)),
                is_write: !matches!(event, Read(_)),
                latency: Micros::ZERO,
                at,
            };
            match *event {
                Read(node) | Wrote(node) => route.after_request(end(node, OK), cluster),
                Redirected(node, outcome) | Fails(node, outcome) => {
                    route.after_request(end(node, outcome), cluster);
                }
                Reported(leader) => {
                    cluster.leader = Some(leader);
                    cluster.was_leader_ever_reported = true;
                }
                Found(leader) => route.after_search(loss.unwrap(), leader, at),
                Recovers(node) => cluster.unreachable_nodes.mark_recovered(node, at),
            }
        }
        if route.before_request(cluster).is_some() { Search } else { Node(route.target()) }
    }

    #[test]
    fn the_next_node_follows_from_the_policy_and_the_events() {
        for (policy, events, expected) in CASES {
            assert_eq!(next_after(route(*policy, 0), events), *expected, "{policy:?}: {events:?}");
        }
    }

    #[test]
    fn reads_take_the_preferred_nodes_in_turn_and_avoid_failed_ones() {
        use Target::{Followers, Nearest};
        for (routing, leader, failed, expected) in [
            (Followers, 0, &[][..], [1, 2, 1, 2]),
            (Followers, 1, &[], [0, 2, 0, 2]),
            (Followers, 0, &[1], [2; 4]),
            (Followers, 0, &[1, 2], [0; 4]),
            (Nearest, 0, &[], [0, 1, 0, 1]),
            (Nearest, 0, &[0], [1, 2, 1, 2]),
            (Nearest, 0, &[0, 1, 2], [1; 4]),
            (Target::Home, 0, &[], [1; 4]),
            (Target::Home, 0, &[1], [0, 2, 0, 2]),
        ] {
            let nodes = shared_state();
            let cluster = ClusterView { leader: Some(leader), ..unknown_cluster(&nodes) };
            for (node, rtt_us) in [(0, 5_000), (1, 20_000), (2, 20_001), (0, 90_000)] {
                cluster.node_health.record_status(node, Micros(rtt_us));
            }
            let mut route = route_with_reads(routing.clone());
            for &node in failed {
                let end = HopEnd {
                    node,
                    outcome: Timeout,
                    has_response: false,
                    was_redirected: false,
                    is_write: false,
                    latency: Micros::ZERO,
                    at: Micros(1),
                };
                route.after_request(end, cluster);
            }
            assert_eq!(
                [(); 4].map(|()| route.choose_node(false, cluster, Micros(2))),
                expected.map(Some),
                "{routing:?}, {failed:?}"
            );
            assert!(route.before_request(cluster).is_none() && route.target() == leader);
        }
    }

    #[test]
    fn a_follower_keeps_its_reads_when_a_write_times_out_there() {
        let nodes = shared_state();
        let cluster = ClusterView { leader: Some(0), ..unknown_cluster(&nodes) };
        (0..2).for_each(|node| cluster.node_health.record_status(node, Micros(1)));
        let mut route = route_with_reads(Target::Followers);
        let end = HopEnd {
            node: 1,
            outcome: Timeout,
            has_response: false,
            was_redirected: false,
            is_write: true,
            latency: Micros::ZERO,
            at: Micros(1),
        };
        route.after_request(end, cluster);
        assert_eq!(route.choose_node(false, cluster, Micros(2)), Some(1));
    }

    #[test]
    fn clients_of_a_dead_node_spread_over_the_others() {
        let next = |client| next_after(route(Failover, client), &[Fails(1, Network)]);
        assert_eq!([0, 1, 2, 3].map(next), [0, 2, 0, 2].map(Node));
        let alone = Route { node_count: 1, home: 0, ..route(Failover, 7) };
        assert_eq!(next_after(alone, &[Fails(0, Network)]), Node(0));
    }

    #[test]
    fn a_loss_is_a_false_alarm_only_after_a_response_and_without_an_election() {
        let nodes = shared_state();
        let cluster = unknown_cluster(&nodes);
        let loss = LeaderLoss { at: Micros(1), had_response: true, leader: Some(0) };
        assert!(loss.is_false_alarm(Some(0), cluster));
        assert!(loss.is_false_alarm(None, ClusterView { is_leader_hidden: true, ..cluster }));
        assert!(!loss.is_false_alarm(None, cluster));
        assert!(!loss.is_false_alarm(Some(2), cluster));
        assert!(!LeaderLoss { had_response: false, ..loss }.is_false_alarm(Some(0), cluster));
    }
}
