//! The view of a run's latency groups: plain data, sent between worker and page. Latencies are in
//! microseconds.

use serde::{Deserialize, Serialize};

// The values of `LatencyByRequestLabel::name`.
pub(super) const NODE_LABEL: &str = "node";
pub(super) const REDIRECT_LABEL: &str = "redirect";
pub(super) const ROLE_LABEL: &str = "role";

// The values of `LatencyGroup::role`.
pub(super) const FOLLOWER_ROLE: &str = "follower";
pub(super) const LEADER_ROLE: &str = "leader";

/// The latency groups of one run, ready to be displayed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyGroupsView {
    /// The result in one sentence: how many groups of clients there are, and which clients are in
    /// them.
    pub headline: String,
    /// What else a reader should know, most important first.
    #[serde(rename = "sentences")]
    pub details: Vec<String>,
    /// The operations whose means separate the clients: `reads`, `writes`, `other operations`;
    /// `None` if there is only one group.
    pub by: Option<String>,
    /// The operations, in the order of [`LatencyGroup::ops`].
    pub ops: Vec<String>,
    /// Groups of clients, the fastest first. A single group if the clients do not differ; empty
    /// without clients.
    #[serde(rename = "camps")]
    pub groups: Vec<LatencyGroup>,
    /// The index of each client's group, in the run's order; `None` if it is in no group.
    #[serde(rename = "of_entity")]
    pub of_client: Vec<Option<u32>>,
    /// Results of the tests on the clients' means: for reads, writes, other operations.
    pub evidence: Vec<GroupingEvidence>,
    /// Results for the requests of each operation.
    pub requests: Vec<OperationGrouping>,
    /// Pearson's correlation of the clients' read and write means.
    pub correlation: Option<f64>,
    /// Spearman's rank correlation of these means.
    pub rank_correlation: Option<f64>,
}

impl LatencyGroupsView {
    /// Whether there are two or more groups of clients.
    pub fn has_multiple_groups(&self) -> bool {
        self.by.is_some()
    }
}

/// One group of clients.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyGroup {
    /// `leader group`, `group on n2, n3`, `group 1`.
    pub name: String,
    /// The nodes of its clients: `n2, n3 (followers)`; empty if they are unknown.
    pub place: String,
    #[serde(rename = "entities")]
    pub clients: Vec<String>,
    /// The nodes that they use, each with its number of clients, the largest first.
    pub nodes: Vec<(String, u32)>,
    /// `leader` or `follower`, if all its nodes have the same role.
    pub role: Option<String>,
    /// Each operation's count and mean; `None` if it has no successful requests.
    pub ops: Vec<Option<GroupMeanLatency>>,
    /// Mean latency of reads, with the same mix of operations for all groups.
    pub read_us: Option<f64>,
    /// Mean latency of writes, with the same mix of operations for all groups.
    pub write_us: Option<f64>,
}

/// A mean over a group.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct GroupMeanLatency {
    /// Successful requests.
    pub count: u64,
    /// Mean service time, µs.
    pub mean_us: f64,
}

/// The tests on the clients' means for one kind of operations.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GroupingEvidence {
    /// `reads`, `writes`, `other operations`.
    #[serde(rename = "of")]
    pub operations: String,
    /// Number of clients with a mean.
    #[serde(rename = "entities")]
    pub clients: u32,
    /// Number of groups found; 1 if the clients do not differ.
    #[serde(rename = "camps")]
    pub groups: u32,
    /// Cochran's Q; `None` if standard deviations are unknown.
    pub q: Option<f64>,
    /// Its p-value.
    pub p: Option<f64>,
    /// Share of the means' variation that is not sampling noise.
    pub i_squared: Option<f64>,
    /// Share of the variation that two groups explain, 0 to 1.
    pub fit2: f64,
    /// Share of the variation that three groups explain, 0 to 1.
    pub fit3: f64,
    /// p of the dip test; `None` below 4 clients.
    pub dip_p: Option<f64>,
    /// The same as text.
    #[serde(rename = "words")]
    pub description: String,
}

/// How the requests of one operation fall into groups.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OperationGrouping {
    pub op: String,
    /// Successful requests.
    pub count: u64,
    /// The two groups in its histogram, if there are two.
    #[serde(rename = "hills")]
    pub bimodal_split: Option<BimodalSplit>,
    /// Known labels, the one that explains most first.
    pub labels: Vec<LatencyByRequestLabel>,
    /// The same as text.
    #[serde(rename = "words")]
    pub description: String,
}

/// Two groups in a histogram of requests.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct BimodalSplit {
    /// The latency that separates them, µs.
    pub cut_us: f64,
    /// Fraction of the samples below the cut.
    pub below: f64,
    /// Median of each group, µs.
    pub medians_us: [f64; 2],
    /// p-value of the dip test that confirmed them; `None` if the smaller group is too small for
    /// that test.
    pub dip_p: Option<f64>,
}

/// How much of the latency variation a known label explains.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LatencyByRequestLabel {
    /// `node`, `role`, `redirect`.
    pub name: String,
    /// The share of the variation of ln(latency) that it explains.
    pub eta_squared: f64,
    /// Its groups, fastest first.
    pub groups: Vec<LabelValueLatency>,
}

impl LatencyByRequestLabel {
    /// Whether the label explains the latency groups: it explains enough of the variation, and has
    /// two large groups whose medians are clearly apart.
    pub fn explains_latency_groups(&self) -> bool {
        /// A large group has at least one in this many samples.
        const MAX_SAMPLES_PER_MEMBER: u64 = 20;
        const MIN_MEDIAN_RATIO: f64 = 1.25;
        let all: u64 = self.groups.iter().map(|g| g.count).sum();
        let large = || {
            self.groups
                .iter()
                .filter(|g| g.count.saturating_mul(MAX_SAMPLES_PER_MEMBER) >= all)
                .map(|g| g.p50_us)
        };
        let (low, high) = large().fold((f64::INFINITY, 0.0_f64), |(a, b), v| (a.min(v), b.max(v)));
        self.eta_squared >= fwit_stats::latency_groups::labels::MIN_ETA_SQUARED
            && high >= MIN_MEDIAN_RATIO * low
            && low > 0.0
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LabelValueLatency {
    /// `n2`, `leader`, `redirected`.
    pub name: String,
    /// Successful requests.
    pub count: u64,
    /// Median, µs.
    pub p50_us: f64,
    /// 99th percentile, µs.
    pub p99_us: f64,
}
