//! Where a run's clients sent their requests, and what the nodes did with them.

use fwit_analysis::run::node_costs::NodeCosts;
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_plan::plan::FollowerReadMode;
use fwit_plan::plan::Routing;
use fwit_plan::plan::serialization::PlanFile;

use super::nodes::may_forward;
use super::stickiness::{has_known_leader, is_often_redirected};

/// Whether the plans differ in where clients send their requests.
pub fn differ_in_routing(runs: &[&RunView]) -> bool {
    let has_nodes = |run: &RunView| has_known_leader(run) || !run.file.plan.has_leader();
    runs.iter().all(|run| run.file.source.is_none() && has_nodes(run))
        && runs.windows(2).any(|pair| pair[0].file.plan.routing() != pair[1].file.plan.routing())
}

/// The kinds of requests that followers hand over to the leader.
pub(crate) struct NodeHandOvers {
    /// Clients have measured these.
    pub redirected: Vec<OperationKind>,
    /// Clients can't see these. They follow from the protocol.
    pub forwarded: Vec<OperationKind>,
}

impl NodeHandOvers {
    pub fn find(run: &RunView) -> NodeHandOvers {
        if !has_known_leader(run) {
            return NodeHandOvers { redirected: Vec::new(), forwarded: Vec::new() };
        }
        let mut redirected = vec![OperationKind::Read, OperationKind::Write];
        redirected.retain(|kind| is_often_redirected(run, *kind));
        let mut forwarded = Vec::new();
        if followers_forward_reads(&run.file.plan) && !redirected.contains(&OperationKind::Read) {
            forwarded.extend(run.summary_of_kind(OperationKind::Read).map(|_| OperationKind::Read));
        }
        let forwards_writes = may_forward(run) || followers_accept_writes_so_far(run);
        forwarded.extend(forwards_writes.then_some(OperationKind::Write));
        NodeHandOvers { redirected, forwarded }
    }
}

/// For a run in progress, whose view has no clients. Each of them may have a write in flight that is
/// yet to be redirected.
fn followers_accept_writes_so_far(run: &RunView) -> bool {
    let history = run.file.leadership.as_ref();
    run.clients.is_empty()
        && !run.is_sticky()
        && run.total.redirected == 0
        && run.summary_of_kind(OperationKind::Write).is_some()
        && history.is_some_and(|history| {
            history.writes > history.to_leader + u64::from(run.file.plan.load.total_clients())
        })
}

fn followers_forward_reads(plan: &PlanFile) -> bool {
    match &plan.cluster.sim {
        Some(cluster) => cluster.reads == FollowerReadMode::Forward,
        None => plan.forwarded_reads().iter().any(|read| plan.sends(read.name)),
    }
}

/// The mean number of cores that the leader has reported in the measured time.
pub(crate) fn leader_cpu_cores(run: &RunView) -> Option<f64> {
    let leader = run.file.nodes.iter().find(|node| node.leads == Some(true))?;
    NodeCosts::new(&run.file).cores_of(&leader.name)
}

/// Where each client of a run sends its requests.
#[derive(Clone, Debug)]
pub(crate) enum ClientRouting {
    MissingLeader,
    Targets(Routing),
    Sticky,
    /// Only writes are redirected to the leader.
    RedirectedWrites,
    Home,
}

impl ClientRouting {
    /// `None` if its clients have no choice.
    pub fn find(run: &RunView) -> Option<ClientRouting> {
        let plan = &run.file.plan;
        if run.lacks_leader_to_stick_to() {
            return Some(ClientRouting::MissingLeader);
        }
        if run.file.nodes.len() < 2 || !plan.has_routing() {
            return None;
        }
        Some(match plan.routing() {
            routing if routing.reads().is_leader() && routing.writes().is_leader() => {
                ClientRouting::Sticky
            }
            routing if !routing.stays_home() => ClientRouting::Targets(routing),
            _ if NodeHandOvers::find(run).redirected == [OperationKind::Write] => {
                ClientRouting::RedirectedWrites
            }
            _ => ClientRouting::Home,
        })
    }
}
