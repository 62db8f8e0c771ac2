//! The values of a plan's `read_from`.

use serde::{Deserialize, Serialize};

pub const READ_FROM_FIELD: &str = "read_from";

/// Where reads go, while writes go to the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum ReadRouting {
    Leader,
    /// The client's home node.
    Home,
    /// The followers in turn, and the leader only if none responds.
    Followers,
    /// In turn, the nodes within 15 ms of the lowest round-trip time.
    Nearest,
}

impl ReadRouting {
    pub const ALL: [ReadRouting; 4] = [Self::Leader, Self::Home, Self::Followers, Self::Nearest];

    /// From its name in a plan.
    pub fn from_name(name: &str) -> Option<ReadRouting> {
        crate::json::from_value(&name.into()).ok()
    }

    /// It takes the place of “sticky” in names and descriptions.
    pub fn label(self) -> &'static str {
        match self {
            Self::Leader => "reads from the leader",
            Self::Home => "reads from home nodes",
            Self::Followers => "reads from followers",
            Self::Nearest => "reads from the nearest nodes",
        }
    }

    /// If the leader may serve the reads, the label claims only where they are sent.
    pub fn label_for(self, has_forwarded_reads: bool) -> &'static str {
        match self {
            Self::Home if has_forwarded_reads => "reads sent to home nodes",
            Self::Followers if has_forwarded_reads => "reads sent to followers",
            Self::Nearest if has_forwarded_reads => "reads sent to the nearest nodes",
            _ => self.label(),
        }
    }

    pub fn all_labels() -> impl Iterator<Item = &'static str> {
        Self::ALL.into_iter().flat_map(|routing| [routing.label(), routing.label_for(true)])
    }

    /// Whether each client reads from several nodes.
    pub fn spreads_reads(self) -> bool {
        matches!(self, Self::Followers | Self::Nearest)
    }
}
