//! Describes what leader stickiness did in a run, and offers the opposite plan.

use fwit_analysis::run::client_groups::{ClientGroups, Requests};
use fwit_analysis::run::latency_groups::view::LatencyGroup;
use fwit_analysis::run::view::{OperationKind, RunView, VirtualClientView};
use fwit_plan::plan::{Plan, Routing, Target};
use fwit_quantities::units::Micros;

use crate::filter_names::OPERATION_KINDS;
use crate::number_format::{format_count_with_noun, join_with_and};

pub(super) fn has_known_leader(run: &RunView) -> bool {
    run.file.nodes.iter().any(|node| node.leads == Some(true))
}

/// Whether no node made a client move, so that followers kept their clients.
pub(crate) fn nothing_redirects(run: &RunView) -> bool {
    /// Sticky clients send a smaller share of their writes to followers, even around an election.
    const MIN_SHARE_AT_FOLLOWERS: f64 = 0.25;
    let file = &run.file;
    let has_no_redirects = file.plan.has_leader()
        && file.source.is_none()
        && run.total.redirected == 0
        && !run.clients.is_empty()
        && run.by_node.iter().filter(|row| row.successes() > 0).count() > 1;
    let has_sent_to_leader =
        *file.plan.routing().writes() == Target::Leader && has_known_leader(run);
    if !has_no_redirects || has_sent_to_leader {
        return false;
    }
    let is_at_home = |client: &VirtualClientView| {
        client.sticky_node.as_ref().is_none_or(|node| *node == client.home)
    };
    // After a failure, clients move to other nodes for that reason.
    let has_written_to_followers = file.leadership.as_ref().is_some_and(|history| {
        history.writes.saturating_sub(history.to_leader) as f64
            > MIN_SHARE_AT_FOLLOWERS * history.writes as f64
    });
    has_written_to_followers || run.total.errors() == 0 && run.clients.iter().all(is_at_home)
}

/// Why a run's routing did not have its usual effect.
#[derive(Clone, Copy, Debug)]
pub(crate) enum StickinessProblem {
    MissingLeader,
    RedirectedReads,
    ForwardedRead,
    NothingRedirected { has_known_leader: bool },
}

impl StickinessProblem {
    pub fn find(run: &RunView) -> Option<StickinessProblem> {
        let plan = &run.file.plan;
        if run.lacks_leader_to_stick_to() {
            Some(StickinessProblem::MissingLeader)
        } else if plan.routing().routes_reads() && is_often_redirected(run, OperationKind::Read) {
            Some(StickinessProblem::RedirectedReads)
        } else if !plan.routing().is_stickiness() {
            plan.routed_forwarded_read().map(|_| StickinessProblem::ForwardedRead)
        } else {
            (run.is_sticky() && nothing_redirects(run)).then(|| {
                StickinessProblem::NothingRedirected { has_known_leader: has_known_leader(run) }
            })
        }
    }
}

/// The latency of each group of clients, if groups differ clearly.
#[derive(Clone, Debug)]
pub struct GroupFigures {
    groups: Vec<GroupFigure>,
    kind: OperationKind,
    /// Otherwise they are means.
    are_medians: bool,
    /// If only this operation divides the clients.
    op: Option<String>,
}

impl GroupFigures {
    pub(crate) fn from_run(run: &RunView) -> Option<GroupFigures> {
        if let Some(figures) = GroupFigures::from_homes(&run.client_groups, clients_leave_home(run))
        {
            return Some(figures);
        }
        // A few slow requests raise the means of the clients that happen to get them.
        if run.file.explanations.slow.is_some() {
            return None;
        }
        let kind = dividing_kind(run)
            .filter(|_| run.latency_groups.of_client.iter().all(Option::is_some))?;
        let groups = run.latency_groups.groups.iter().map(|group| {
            Some(GroupFigure {
                clients: group.clients.len() as u64,
                place: Place::find(run, group).map(|place| place.describe()).unwrap_or_default(),
                latency_us: mean_of_kind_us(group, kind)?,
            })
        });
        Some(GroupFigures {
            groups: groups.collect::<Option<_>>()?,
            kind,
            are_medians: false,
            op: None,
        })
    }

    /// `None` unless the home nodes explain the groups. Clients that `have_left` only began there.
    pub(crate) fn from_homes(clients: &ClientGroups, have_left: bool) -> Option<GroupFigures> {
        let preposition = if have_left { "from" } else { "on" };
        let kind = clients.dividing_kind()?;
        let requests = clients.dividing_requests()?;
        let groups = clients.groups_of(requests).iter().map(|group| {
            Some(GroupFigure {
                clients: clients.clients_in(group),
                place: format!(" {preposition} {}", group.place),
                latency_us: clients.sample_of(group, requests).quantile_us(0.5)?,
            })
        });
        let op = if let Requests::Operation(op) = requests { Some(op.into()) } else { None };
        Some(GroupFigures { groups: groups.collect::<Option<_>>()?, kind, are_medians: true, op })
    }

    /// `9 clients on followers read in 66.0 ms, and 6 on the leader in 206 ms (medians)`.
    pub(crate) fn describe(&self) -> String {
        let statistic = if self.are_medians { "medians" } else { "means" };
        let op = self.op.as_ref().map(|op| format!(", with “{op}”")).unwrap_or_default();
        format!("{} ({statistic}){op}", list_figures(&self.groups, self.kind))
    }
}

#[derive(Clone, Debug)]
struct GroupFigure {
    clients: u64,
    /// Empty, or with a leading space.
    place: String,
    latency_us: f64,
}

fn list_figures(groups: &[GroupFigure], kind: OperationKind) -> String {
    let mut text = String::new();
    for (index, GroupFigure { clients, place, latency_us }) in groups.iter().enumerate() {
        let time = Micros(*latency_us as u64);
        if index == 0 {
            let verb = if kind == OperationKind::Read { "read" } else { "write" };
            let ending = if *clients == 1 { "s" } else { "" };
            text += &format!(
                "{}{place} {verb}{ending} in {time}",
                format_count_with_noun(*clients, "client")
            );
        } else {
            let separator = if index + 1 == groups.len() { ", and " } else { ", " };
            text += &format!("{separator}{clients}{place} in {time}");
        }
    }
    text
}

const MAX_NAMED_NODES: usize = 4;

/// The analysis exports a group's role only as its label.
pub(super) fn is_on_leader(group: &LatencyGroup) -> bool {
    group.role.as_deref() == Some("leader")
}

/// The nodes that only one group's clients use.
pub(super) enum Place<'a> {
    Leader,
    /// All other groups are on the leader.
    Followers,
    /// Sorted by name.
    Nodes(Vec<&'a str>),
}

impl<'a> Place<'a> {
    /// `None` if the group's nodes have clients of other groups too, and so explain nothing.
    pub(super) fn find(run: &RunView, group: &'a LatencyGroup) -> Option<Place<'a>> {
        let names = group.nodes.iter().map(|(name, _)| name.as_str());
        let mut names = Vec::from_iter(names.filter(|name| !name.is_empty()));
        let others = || run.latency_groups.groups.iter().filter(|other| *other != group);
        let is_shared =
            others().flat_map(|other| &other.nodes).any(|(name, _)| names.contains(&name.as_str()));
        if names.is_empty() || is_shared {
            return None;
        }

        if is_on_leader(group) {
            return Some(Place::Leader);
        }
        if group.role.is_some() && others().all(is_on_leader) {
            return Some(Place::Followers);
        }
        names.sort_unstable();
        Some(Place::Nodes(names))
    }

    /// ` on the leader`.
    fn describe(&self) -> String {
        match self {
            Place::Leader => " on the leader".into(),
            Place::Followers => " on followers".into(),
            Place::Nodes(names) if names.len() > MAX_NAMED_NODES => {
                format!(" on {} nodes", names.len())
            }
            Place::Nodes(names) => format!(" on {}", join_with_and(names)),
        }
    }
}

/// Whether a redirect takes all further requests of a client to the leader.
pub(crate) fn clients_leave_home(run: &RunView) -> bool {
    run.is_sticky() && run.file.plan.routing().is_stickiness()
}

pub(crate) fn is_often_redirected(run: &RunView, kind: OperationKind) -> bool {
    run.by_op.iter().any(|row| run.kind_of(row) == Some(kind) && row.is_often_redirected())
}

/// Groups that differ by less are left to the tab Clients.
const MIN_GROUP_RATIO: f64 = 1.5;
const MAX_DESCRIBED_GROUPS: usize = 3;

pub(crate) fn mean_of_kind_us(group: &LatencyGroup, kind: OperationKind) -> Option<f64> {
    if kind == OperationKind::Read { group.read_us } else { group.write_us }
}

/// The kind of operations in which groups of clients differ clearly.
pub(crate) fn dividing_kind(run: &RunView) -> Option<OperationKind> {
    let by = run.latency_groups.by.as_deref()?;
    let (kind, _) = OPERATION_KINDS.into_iter().find(|(_, name)| *name == by)?;
    let groups = &run.latency_groups.groups;
    if !run.is_steady() || groups.len() > MAX_DESCRIBED_GROUPS {
        return None;
    }
    let fastest_us = mean_of_kind_us(groups.first()?, kind)?;
    let slowest_us = mean_of_kind_us(groups.last()?, kind)?;
    (slowest_us >= MIN_GROUP_RATIO * fastest_us).then_some(kind)
}

/// A longer name is cut, so that it stays valid with a suffix.
const MAX_KEPT_NAME_CHARS: usize = 80;

/// A button's label, and the plan that differs from the run in where the clients go. `None` if
/// there is no such plan.
pub fn opposite_stickiness(run: &RunView, plan: Plan) -> Option<(&'static str, Plan)> {
    let toggle_label = if run.is_sticky() {
        "Run again with stickiness off"
    } else {
        "Run again with stickiness on"
    };
    if !nothing_redirects(run) {
        return Some((toggle_label, plan.with_stickiness_toggled()));
    }

    // Without redirects, clients reach the leader only if fwit sends them there.
    if !has_known_leader(run) {
        return None;
    }
    if !run.is_sticky() {
        return Some((toggle_label, plan.with_routing(Routing::LEADER)));
    }
    let name =
        String::from_iter(plan.name.chars().take(MAX_KEPT_NAME_CHARS)) + ", all on the leader";
    Some((
        "Run again with all clients on the leader",
        Plan { name, routing: Routing::LEADER, ..plan },
    ))
}
