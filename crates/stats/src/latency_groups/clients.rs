//! Divides clients into latency groups by their mean latencies.
//!
//! The clients must first differ by more than sampling noise. The groups are then the exact 2- or
//! 3-means of the ln means, if they fit well or the dip test confirms them, and if they are large
//! enough and far enough apart.

use super::dip::dip_test;
use super::kmeans::{KMeansClustering, optimal_kmeans_1d};
use crate::distributions::chi2_upper_tail;
use crate::error::{StatsError, require_enough_finite_values};

/// The latency groups of clients.
#[derive(Debug, Clone, PartialEq)]
pub struct ClientClustering {
    /// The groups, fastest first, as indices into the input of [`cluster_clients`]. Clients without
    /// a mean are omitted. A single group if there are no latency groups.
    pub latency_groups: Vec<Vec<usize>>,
    /// Noise test. `None` if a standard deviation is missing.
    pub heterogeneity: Option<HeterogeneityTestResult>,
    /// Goodness of variance fit of two groups.
    pub gvf2: f64,
    /// Goodness of variance fit of three groups.
    pub gvf3: f64,
    /// p-value of the dip test on the ln means. NaN for fewer than 4 clients.
    pub dip_p: f64,
}

/// The least goodness of variance fit. Two clusters of a uniform sample already reach 0.75.
const MIN_GVF_TWO_GROUPS: f64 = 0.90;
const MIN_GVF_THREE_GROUPS: f64 = 0.95;
/// A third group always improves the fit, so it must leave at most this fraction of the variation
/// that two groups leave.
const MAX_THREE_TO_TWO_RESIDUAL_RATIO: f64 = 0.2;
/// Below this p, the dip test confirms two groups despite a poor fit.
const DIP_SIGNIFICANCE_LEVEL: f64 = 0.01;
/// The least ratio of the geometric means of neighbouring groups.
const MIN_GROUP_RATIO: f64 = 1.25;
const MIN_GROUP_CLIENTS: usize = 3;
/// A group has at least one in this many of all clients.
const MAX_CLIENTS_PER_MEMBER: usize = 20;

/// Finds groups by the clients' means. Clients with `None` are in no group.
pub fn cluster_clients(
    means: &[Option<PooledMeanLatency>],
) -> Result<ClientClustering, StatsError> {
    let mut valid_clients = Vec::new();
    let mut valid_means = Vec::new();
    for (client, mean) in means.iter().enumerate() {
        if let Some(mean) = mean.filter(|mean| mean.mean_us.is_finite() && mean.mean_us > 0.0) {
            valid_clients.push(client);
            valid_means.push(mean);
        }
    }
    let ln: Vec<f64> = valid_means.iter().map(|mean| libm::log(mean.mean_us)).collect();
    require_enough_finite_values("groups among clients", &ln, 2)?;

    let errors: Option<Vec<f64>> = valid_means.iter().map(standard_error_of_ln_mean).collect();
    let heterogeneity = errors.and_then(|e| heterogeneity_test(&ln, &e).ok());
    let two = optimal_kmeans_1d(&ln, &[], 2)?;
    let three = optimal_kmeans_1d(&ln, &[], 3)?;
    let dip_p = dip_test(&ln)?.p;

    let clients_differ = heterogeneity.is_none_or(|test| test.is_significant_and_large());
    let chosen =
        if clients_differ { choose_clustering(&two, &three, dip_p, ln.len()) } else { None };
    let latency_groups: Vec<Vec<usize>> = match chosen {
        Some(clustering) => clustering
            .clusters
            .iter()
            .map(|cluster| cluster.members.iter().map(|&member| valid_clients[member]).collect())
            .collect(),
        None => vec![valid_clients],
    };
    Ok(ClientClustering { latency_groups, heterogeneity, gvf2: two.gvf, gvf3: three.gvf, dip_p })
}

/// It equals the relative error of the mean. `None` without a positive standard deviation.
fn standard_error_of_ln_mean(mean: &PooledMeanLatency) -> Option<f64> {
    let sd_us = mean.sd_us.filter(|sd_us| *sd_us > 0.0)?;
    Some(sd_us / (mean.count as f64).sqrt() / mean.mean_us)
}

/// Three groups, or else two, if the evidence for them is sufficient.
fn choose_clustering<'a>(
    two: &'a KMeansClustering,
    three: &'a KMeansClustering,
    dip_p: f64,
    client_count: usize,
) -> Option<&'a KMeansClustering> {
    let residual = |clustering: &KMeansClustering| {
        clustering.clusters.iter().map(|cluster| cluster.within_sum_of_squares).sum::<f64>()
    };
    let three_fit = three.gvf >= MIN_GVF_THREE_GROUPS
        && residual(three) <= MAX_THREE_TO_TWO_RESIDUAL_RATIO * residual(two);
    let two_fit = two.gvf >= MIN_GVF_TWO_GROUPS || dip_p < DIP_SIGNIFICANCE_LEVEL;
    if three_fit && are_well_separated(three, client_count) {
        Some(three)
    } else if two_fit && are_well_separated(two, client_count) {
        Some(two)
    } else {
        None
    }
}

/// Whether every group is large enough among `n` clients, and far enough from its neighbours.
fn are_well_separated(c: &KMeansClustering, n: usize) -> bool {
    let min_members = MIN_GROUP_CLIENTS.max(n.div_ceil(MAX_CLIENTS_PER_MEMBER));
    c.clusters.len() > 1
        && c.clusters.iter().all(|c| c.members.len() >= min_members)
        && c.clusters.windows(2).all(|w| w[1].centre - w[0].centre >= libm::log(MIN_GROUP_RATIO))
}

const SIGNIFICANCE_LEVEL: f64 = 0.001;
/// The least fraction of the variation that is not noise, for a large difference.
const MIN_LARGE_I_SQUARED: f64 = 0.75;

/// A test of whether means differ by more than their sampling noise.
///
/// Sources: Cochran's Q (Biometrics 10, 1954) and I^2 (Higgins and Thompson, Statistics in Medicine
/// 21, 2002).
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct HeterogeneityTestResult {
    /// Cochran's Q.
    pub q: f64,
    /// Its p-value (chi-square, n - 1 degrees of freedom).
    pub p: f64,
    /// Fraction of the variation that is not noise, 0 to 1.
    pub i_squared: f64,
}

impl HeterogeneityTestResult {
    pub fn is_significant_and_large(&self) -> bool {
        self.p < SIGNIFICANCE_LEVEL && self.i_squared >= MIN_LARGE_I_SQUARED
    }
}

/// Cochran's Q and I^2 for means with their standard errors (any unit).
///
/// # Errors
/// Fewer than 2 means, different lengths, a value that is not finite, a standard error that is not
/// positive.
pub(super) fn heterogeneity_test(
    means: &[f64],
    standard_errors: &[f64],
) -> Result<HeterogeneityTestResult, StatsError> {
    let subject = "Cochran's Q";
    require_enough_finite_values(subject, means, 2)?;
    if means.len() != standard_errors.len() {
        return Err(StatsError::LengthMismatch {
            subject,
            left: means.len(),
            right: standard_errors.len(),
        });
    }
    if let Some(index) = standard_errors.iter().position(|e| !(e.is_finite() && *e > 0.0)) {
        return Err(StatsError::InvalidValue {
            subject,
            index,
            value: standard_errors[index],
            expected: "a positive error",
        });
    }
    let weights: Vec<f64> = standard_errors.iter().map(|e| 1.0 / (e * e)).collect();
    let pooled =
        means.iter().zip(&weights).map(|(m, w)| m * w).sum::<f64>() / weights.iter().sum::<f64>();
    let q: f64 = means.iter().zip(&weights).map(|(m, w)| w * (m - pooled) * (m - pooled)).sum();
    let df = means.len() as f64 - 1.0;
    Ok(HeterogeneityTestResult {
        q,
        p: chi2_upper_tail(q, df),
        i_squared: if q > 0.0 { ((q - df) / q).max(0.0) } else { 0.0 },
    })
}

/// What an operation does to the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum DataAccessKind {
    /// Only reads.
    Read,
    Write,
    /// Neither (publish, ping).
    Other,
}

/// The mean latency of one operation of one client.
#[derive(Debug, Clone, PartialEq)]
pub struct OperationMeanLatency {
    /// Its name.
    pub op: String,
    /// What it does.
    pub kind: DataAccessKind,
    /// Finished requests.
    pub count: u64,
    /// Mean latency in microseconds.
    pub mean_us: f64,
    /// Standard deviation of single requests in microseconds; imported files often have none.
    pub sd_us: Option<f64>,
}

/// A client with its means, from a run or an imported file.
#[derive(Debug, Clone, PartialEq)]
pub struct ClientMeanLatencies {
    pub name: String,
    /// Its node, if known.
    pub node: Option<String>,
    /// Its operations. Those without finished requests may be missing.
    pub ops: Vec<OperationMeanLatency>,
}

/// A client's mean latency over some operations.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PooledMeanLatency {
    /// Requests.
    pub count: u64,
    /// Mean in microseconds, with operations weighted by their requests.
    pub mean_us: f64,
    /// Standard deviation of single requests, within and between the operations. `None` if an
    /// operation has none.
    pub sd_us: Option<f64>,
}

impl ClientMeanLatencies {
    /// Mean over the operations for which `includes_operation` is true. `None` without finished
    /// requests, or if no mean is a valid number.
    pub fn pooled_mean(
        &self,
        includes_operation: impl Fn(&OperationMeanLatency) -> bool,
    ) -> Option<PooledMeanLatency> {
        let is_usable = |o: &&OperationMeanLatency| {
            includes_operation(o) && o.count > 0 && o.mean_us.is_finite() && o.mean_us >= 0.0
        };
        let ops: Vec<&OperationMeanLatency> = self.ops.iter().filter(is_usable).collect();
        let count: u64 = ops.iter().fold(0, |n, o| n.saturating_add(o.count));
        if count == 0 {
            return None;
        }
        let share = |o: &OperationMeanLatency| o.count as f64 / count as f64;
        let mean_us: f64 = ops.iter().map(|o| share(o) * o.mean_us).sum();
        let variance: Option<f64> = ops
            .iter()
            .map(|o| {
                let sd = o.sd_us.filter(|s| s.is_finite() && *s >= 0.0)?;
                let deviation = o.mean_us - mean_us;
                Some(share(o) * (sd * sd + deviation * deviation))
            })
            .sum();
        Some(PooledMeanLatency { count, mean_us, sd_us: variance.map(f64::sqrt) })
    }
}
