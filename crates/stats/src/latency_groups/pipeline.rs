//! Finds the latency groups, in a fixed order: known labels, the histogram of requests, the means
//! of clients, and then the profile of the groups.
//!
//! If each request goes to a random node, the histogram can have two modes, but all clients are
//! alike. If each client keeps its node, there are two modes and two groups of clients. So both are
//! always checked.

use super::super::buckets::BucketedSample;
use super::super::error::StatsError;
use super::clients::{
    ClientClustering, ClientMeanLatencies, OperationMeanLatency, cluster_clients,
};
use super::dip::{DipTestResult, dip_test};
use super::labels::{LabelEffect, LatenciesByLabel, MIN_ETA_SQUARED, strongest_label_effect};
use super::profile::{LatencyGroupProfiles, profile_latency_groups};
use super::valley::{HistogramValley, find_clearest_valley};

/// Minimum number of requests for the bimodality check.
pub const MIN_REQUESTS_FOR_MODES: u64 = 500;
/// Maximum sample size of a dip test.
pub const MAX_DIP_SAMPLE_SIZE: usize = 5000;
/// If the smaller group is a lower fraction than this, the dip test is too weak to confirm it.
const MIN_MINORITY_FOR_DIP_TEST: f64 = 0.30;
/// The dip test confirms a valley if its p is below this.
const DIP_SIGNIFICANCE_LEVEL: f64 = 0.01;
const US_PER_MS: f64 = 1000.0;

/// Two modes of a request histogram.
#[derive(Debug, Clone, PartialEq)]
pub struct BimodalLatencySplit {
    /// The valley between them.
    pub valley: HistogramValley,
    /// The dip test on the ln latencies, if the smaller side has at least 30 %. Its p-value must
    /// then be below 0.01. Its modal interval is in ln of the sample's unit.
    pub dip: Option<DipTestResult>,
    /// Median of the requests below and above the cut.
    pub medians: (f64, f64),
}

/// Looks for groups in one operation's request latencies; `clock_resolution` is the clock's step in
/// their unit. `None` for fewer than 500 requests, without a valley, or if the dip test does not
/// confirm a valley that it should.
pub fn find_bimodal_split(
    sample: &BucketedSample,
    clock_resolution: f64,
) -> Option<BimodalLatencySplit> {
    if sample.sample_count() < MIN_REQUESTS_FOR_MODES {
        return None;
    }
    let valley = find_clearest_valley(sample, clock_resolution)?;
    let minority = valley.fraction_below.min(1.0 - valley.fraction_below);
    // Use logarithms, as for the valley, so that a long tail weakens the test less.
    let ln = || {
        sample
            .evenly_spaced_quantiles(MAX_DIP_SAMPLE_SIZE)
            .iter()
            .map(|v| libm::log(v.max(f64::MIN_POSITIVE)))
            .collect::<Vec<_>>()
    };
    let dip = if minority >= MIN_MINORITY_FOR_DIP_TEST { dip_test(&ln()).ok() } else { None };
    if dip.is_some_and(|d| d.p >= DIP_SIGNIFICANCE_LEVEL) {
        return None;
    }
    let medians = (
        sample.quantile(valley.fraction_below / 2.0)?,
        sample.quantile(f64::midpoint(valley.fraction_below, 1.0))?,
    );
    Some(BimodalLatencySplit { valley, dip, medians })
}

/// The result for the latency groups of one run and one set of operations.
#[derive(Debug, Clone, PartialEq)]
pub struct LatencyGroupReport {
    /// The label that explains most. If its eta squared is at least 0.5, its groups are the latency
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
        findings.extend(profile.findings.iter().cloned());
    }
    Ok(LatencyGroupReport { label, requests, clients: clustering, profile, findings })
}

fn describe_label_effect(effect: &LabelEffect) -> String {
    let groups = effect
        .groups
        .iter()
        .map(|group| format!("{} p50 {:.2} ms", group.name, group.p50 / US_PER_MS));
    format!(
        "The groups are the {}s: it explains {:.0} % of the variation ({}).",
        effect.label,
        effect.eta_squared * 100.0,
        Vec::from_iter(groups).join(", ")
    )
}

fn describe_split(split: &BimodalLatencySplit) -> String {
    let (fast_median_us, slow_median_us) = split.medians;
    format!(
        "The requests fall into two groups: {:.0} % around {:.2} ms and {:.0} % around {:.2} ms.",
        split.valley.fraction_below * 100.0,
        fast_median_us / US_PER_MS,
        (1.0 - split.valley.fraction_below) * 100.0,
        slow_median_us / US_PER_MS
    )
}
