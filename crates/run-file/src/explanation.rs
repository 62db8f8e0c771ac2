//! What the slow and the failed requests of a run have in common. It is computed from the sample
//! whenever a run is opened. Only a link stores it, because a link has no room for the sample.

use fwit_stats::slow_group::SlowGroup;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Explanations {
    /// Of the operation whose slow requests take the most time.
    pub slow: Option<(SlowGroup, Explanation)>,
    /// Of the operation with the most errors.
    pub failed: Option<Explanation>,
    /// In the link of a comparison, whose split may be that of another run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compared: Option<MeasuredSplit>,
}

impl Explanations {
    pub fn is_empty(&self) -> bool {
        self.slow.is_none() && self.failed.is_none() && self.compared.is_none()
    }

    /// For a part of a run whose own times count from `start_s`. It has no start of its own, and
    /// other times of the stages.
    pub fn start_at(&mut self, start_s: f64) {
        for explanation in self.slow.iter_mut().map(|(_, it)| it).chain(&mut self.failed) {
            match &mut explanation.when {
                Some(TimePattern::Stalls { times_s, .. }) => {
                    times_s.iter_mut().flatten().for_each(|s| *s += start_s);
                }
                when => *when = None,
            }
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Explanation {
    pub op: String,
    /// All terms hold. Empty if nothing sets the requests apart.
    pub condition: Vec<Term>,
    /// Of the explained requests, those that meet the condition.
    pub share: f64,
    pub when: Option<TimePattern>,
    /// The part of `Server-Timing` that has most of their time, and its median in µs.
    pub server_us: Option<(String, u64)>,
    /// The operation's successful requests, split by the attributes of the condition.
    pub groups: Vec<RequestGroup>,
    /// Whether the sample has too few of them to confirm most conditions.
    pub are_few: bool,
    /// Whether the sample lacks some requests.
    pub is_approximate: bool,
}

impl Explanation {
    pub fn is_empty(&self) -> bool {
        self.condition.is_empty() && self.when.is_none()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Attribute {
    Operation,
    Outcome,
    Node,
    RespondingNode,
    Role,
    Redirected,
    NewConnection,
    Status,
    Client,
    Key,
    DataLines,
    SentBytes,
    ReceivedBytes,
    /// See [`crate::sampled_requests::LabelSource`].
    Label(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Term {
    pub attribute: Attribute,
    pub test: Test,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Test {
    /// An empty text stands for absence.
    OneOf(Vec<String>),
    AtLeast(u64),
    Below(u64),
}

/// It says when requests were slow, and not why.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TimePattern {
    AtStart {
        length_s: f64,
    },
    Fault(String),
    /// Its number, from 1.
    Stage(usize),
    /// Each has its start and its end, s since the start of the run.
    Stalls {
        times_s: Vec<[f64; 2]>,
        period_s: Option<f64>,
    },
}

/// The groups of an operation's successful requests. A request is in the first whose condition it meets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Split {
    pub op: String,
    pub conditions: Vec<Vec<Term>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MeasuredSplit {
    /// One for each condition, and a last one for the other requests.
    pub groups: Vec<RequestGroup>,
    pub is_approximate: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RequestGroup {
    /// Empty for the requests that are in no earlier group.
    pub condition: Vec<Term>,
    /// How many of the sample are in it.
    pub sampled: u32,
    pub share: f64,
    pub p50_us: u64,
    pub p99_us: u64,
    pub share_of_time: f64,
}
