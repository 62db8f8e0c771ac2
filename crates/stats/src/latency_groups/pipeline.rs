//! Finds the latency groups, in a fixed order: known labels, the histogram of requests, the means
//! of clients, and then the profile of the groups.
//!
//! If each request goes to a random node, the histogram can have two modes, but all clients are
//! alike. If each client keeps its node, there are two modes and two groups of clients. So both are
//! always checked.

pub use super::bimodal::{MIN_REQUESTS_FOR_MODES, find_bimodal_split};

use super::bimodal::BimodalLatencySplit;
use super::client_means::{ClientMeanLatencies, OperationMeanLatency};
use super::clients::{ClientClustering, cluster_clients};
use super::findings::{
    describe_groups, describe_label_effect, describe_read_write_correlation, describe_split,
};
use super::labels::{LabelEffect, LatenciesByLabel, MIN_ETA_SQUARED, strongest_label_effect};
use super::profile::{LatencyGroupProfiles, profile_latency_groups};
use crate::buckets::BucketedSample;
use crate::error::StatsError;

/// A weaker rank correlation of reads and writes, of either sign, is not mentioned.
const MIN_REPORTED_CORRELATION: f64 = 0.5;

/// The result for the latency groups of one run and one set of operations.
#[derive(Debug, Clone, PartialEq)]
pub struct LatencyGroupReport {
    /// The label that explains most. From [`MIN_ETA_SQUARED`] on, its groups are the latency
    /// groups.
    pub label: Option<LabelEffect>,
    /// Two modes of the requests.
    pub requests: Option<BimodalLatencySplit>,
    /// Groups of clients. `None` with fewer than 2 clients.
    pub clients: Option<ClientClustering>,
    /// Their profile.
    pub profile: Option<LatencyGroupProfiles>,
    /// The findings as text, most important first.
    pub findings: Vec<String>,
}

/// The whole pipeline. `sample` and `labels` must only contain the operations for which
/// `includes_operation` is true. The clients' means are computed from these operations.
///
/// # Errors
/// Errors of its parts, except for those that only mean too little data.
pub fn find_latency_groups(
    sample: &BucketedSample,
    clock_resolution: f64,
    labels: &[LatenciesByLabel],
    clients: &[ClientMeanLatencies],
    includes_operation: impl Fn(&OperationMeanLatency) -> bool,
) -> Result<LatencyGroupReport, StatsError> {
    let label = strongest_label_effect(labels);
    let requests = find_bimodal_split(sample, clock_resolution);
    let means: Vec<_> = clients.iter().map(|e| e.pooled_mean(&includes_operation)).collect();
    // With too few or too many clients, there is no clustering.
    let clustering = cluster_clients(&means).ok();
    let profile = clustering
        .as_ref()
        .map(|f| profile_latency_groups(clients, &f.latency_groups))
        .transpose()?;

    let mut findings = Vec::new();
    if let Some(effect) = &label
        && effect.eta_squared >= MIN_ETA_SQUARED
    {
        findings.push(describe_label_effect(effect));
    }
    if let Some(split) = &requests {
        findings.push(describe_split(split));
    }
    if let Some(profile) = &profile
        && profile.latency_groups.len() > 1
    {
        findings.extend(describe_groups(profile));
        let strong = profile.spearman.filter(|rho| rho.abs() >= MIN_REPORTED_CORRELATION);
        findings.extend(strong.map(describe_read_write_correlation));
    }
    Ok(LatencyGroupReport { label, requests, clients: clustering, profile, findings })
}
