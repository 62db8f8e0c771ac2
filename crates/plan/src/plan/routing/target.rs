//! The nodes that one kind of requests goes to.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::plan::NodeConfig;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(from = "WrittenTarget", into = "WrittenTarget")]
pub enum Target {
    /// The one that the nodes report.
    Leader,
    /// The client's home node.
    Home,
    /// The home node until a redirect, then the leader. Either both targets are this, or none is.
    StickyNode,
    /// The followers in turn, and the leader only if none responds.
    Followers,
    /// In turn, the nodes within 15 ms of the lowest round-trip time.
    Nearest,
    /// All available nodes in turn.
    RoundRobin,
    /// Of two random nodes, the one with fewer requests in flight.
    LeastBusy,
    /// The nodes with these names in turn.
    Nodes(Vec<String>),
}

/// leader, home, followers, nearest, round_robin, least_busy, or the names of nodes.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(untagged, expecting = "expected a target such as leader, or a list of node names")]
enum WrittenTarget {
    /// A keyword, or names with commas between them.
    Text(String),
    Names(Vec<String>),
}

/// Each target with its keyword in a plan, and its words in a label.
static KEYWORDS: [(Target, &str, &str); 7] = [
    (Target::Leader, "leader", "the leader"),
    (Target::Home, "home", "home nodes"),
    (Target::Followers, "followers", "followers"),
    (Target::Nearest, "nearest", "the nearest nodes"),
    (Target::RoundRobin, "round_robin", "all nodes in turn"),
    (Target::LeastBusy, "least_busy", "the least busy node"),
    (Target::StickyNode, "sticky", "the sticky node"),
];

/// It stands for names that don't fit into a label.
const SELECTED_NODES: &str = "selected nodes";

impl Target {
    /// Whether a client ends up at the leader.
    pub fn is_leader(&self) -> bool {
        matches!(self, Target::Leader | Target::StickyNode)
    }

    /// Whether each client uses several nodes.
    pub fn spreads_requests(&self) -> bool {
        match self {
            Target::Leader | Target::Home | Target::StickyNode => false,
            Target::Followers | Target::Nearest | Target::RoundRobin | Target::LeastBusy => true,
            Target::Nodes(names) => names.len() > 1,
        }
    }

    /// The positions in `nodes` of those that it names, or else of all.
    pub fn node_indexes(&self, nodes: &[NodeConfig]) -> Vec<u16> {
        let Target::Nodes(names) = self else { return (0..nodes.len() as u16).collect() };
        let index_of =
            |name: &String| Some(nodes.iter().position(|node| node.name == *name)? as u16);
        names.iter().filter_map(index_of).collect()
    }

    pub(super) fn needs_leader(&self) -> bool {
        self.is_leader() || *self == Target::Followers
    }

    pub(super) fn is_only_for_reads(&self) -> bool {
        matches!(self, Target::Followers | Target::Nearest)
    }

    /// The keywords that a plan may have for this kind of requests.
    pub(super) fn keywords(is_for_writes: bool) -> Vec<&'static str> {
        let allowed = KEYWORDS.iter().filter(|(target, ..)| {
            *target != Target::StickyNode && !(is_for_writes && target.is_only_for_reads())
        });
        allowed.map(|(_, keyword, _)| *keyword).collect()
    }

    /// `the leader`, `nodes n1+n2`. It has no comma.
    pub fn describe(&self) -> String {
        const MAX_NAMES_BYTES: usize = 24;
        let Target::Nodes(names) = self else {
            return KEYWORDS.iter().find(|it| it.0 == *self).map_or("", |it| it.2).into();
        };
        match names.join("+") {
            text if text.len() > MAX_NAMES_BYTES || text.contains([',', ' ']) => {
                SELECTED_NODES.into()
            }
            text if names.len() == 1 => format!("node {text}"),
            text => format!("nodes {text}"),
        }
    }

    /// Whether [`Target::describe`] may return this.
    pub(super) fn is_description(text: &str) -> bool {
        let names = text.strip_prefix("node ").or(text.strip_prefix("nodes "));
        text == SELECTED_NODES
            || names.is_some_and(|names| !names.contains(' '))
            || KEYWORDS.iter().any(|(.., words)| *words == text)
    }
}

/// As a flag has it.
impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Target::Nodes(names) => f.write_str(&names.join(",")),
            _ => f.write_str(KEYWORDS.iter().find(|it| it.0 == *self).map_or("", |it| it.1)),
        }
    }
}

impl From<WrittenTarget> for Target {
    fn from(written: WrittenTarget) -> Target {
        let text = match written {
            WrittenTarget::Names(names) => return Target::Nodes(names),
            WrittenTarget::Text(text) => text,
        };
        let names = text.split(',').map(str::trim).filter(|name| !name.is_empty());
        let keyword = KEYWORDS.iter().find(|(_, keyword, _)| *keyword == text.trim());
        keyword.map_or_else(|| Target::Nodes(names.map(Into::into).collect()), |it| it.0.clone())
    }
}

/// A text if that reads back the same, so that two plans differ in one field.
impl From<Target> for WrittenTarget {
    fn from(target: Target) -> WrittenTarget {
        let text = target.to_string();
        let reads_back = Target::from(WrittenTarget::Text(text.clone())) == target;
        match target {
            Target::Nodes(names) if !reads_back => WrittenTarget::Names(names),
            _ => WrittenTarget::Text(text),
        }
    }
}
