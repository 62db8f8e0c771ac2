//! Finds the latency groups, in a fixed order: known labels, the histogram of requests, the means
//! of clients, and then the profile of the groups.
//!
//! If each request goes to a random node, the histogram can have two modes, but all clients are
//! alike. If each client keeps its node, there are two modes and two groups of clients. So both are
//! always checked.

use super::super::buckets::Buckets;
use super::super::error::StatsError;
use super::clients::{ClientGroups, ClientMeans, OpMean, client_groups};
use super::dip::{Dip, dip_test};
use super::labels::{EXPLAINS, Explained, Labelling, best};
use super::profile::{Profile, profile};
use super::valley::{Valley, valley};

/// Fewest requests for which the histogram is checked.
pub const FEWEST_REQUESTS: u64 = 500;
/// Most values in a dip test.
pub const DIP_VALUES: usize = 5000;
/// If the smaller group has a lower share than this, the dip test is too weak to confirm it.
const DIP_CONFIRMS_FROM: f64 = 0.30;

/// Two modes of a request histogram.
#[derive(Debug, Clone, PartialEq)]
pub struct RequestGroups {
    /// The valley between them.
    pub valley: Valley,
    /// The dip test on the ln latencies, if the smaller side has at least 30 %. Its p-value must
    /// then be below 0.01. Its modal interval is in ln of the sample's unit.
    pub dip: Option<Dip>,
    /// Median of the requests below and above the cut.
    pub medians: (f64, f64),
}

/// Looks for groups in one operation's request latencies; `tick` is the clock's step in their unit.
/// `None` for fewer than 500 requests, without a valley, or if the dip test does not confirm a
/// valley that it should.
pub fn request_groups(sample: &Buckets, tick: f64) -> Option<RequestGroups> {
    if sample.total() < FEWEST_REQUESTS {
        return None;
    }
    let valley = valley(sample, tick)?;
    let minority = valley.below.min(1.0 - valley.below);
    // Use logarithms, as for the valley, so that a long tail weakens the test less.
    let ln = || {
        sample
            .spread(DIP_VALUES)
            .iter()
            .map(|v| libm::log(v.max(f64::MIN_POSITIVE)))
            .collect::<Vec<_>>()
    };
    let dip = if minority >= DIP_CONFIRMS_FROM { dip_test(&ln()).ok() } else { None };
    if dip.is_some_and(|d| d.p >= 0.01) {
        return None;
    }
    let medians =
        (sample.quantile(valley.below / 2.0)?, sample.quantile(f64::midpoint(valley.below, 1.0))?);
    Some(RequestGroups { valley, dip, medians })
}

/// The result for the latency groups of one run and one set of operations.
#[derive(Debug, Clone, PartialEq)]
pub struct GroupReport {
    /// The label that explains most. If its eta squared is at least 0.5, its groups are the latency
    /// groups.
    pub label: Option<Explained>,
    /// Two modes of the requests.
    pub requests: Option<RequestGroups>,
    /// Groups of clients. `None` with fewer than 2 clients.
    pub clients: Option<ClientGroups>,
    /// Their profile.
    pub profile: Option<Profile>,
    /// The findings as sentences, most important first.
    pub sentences: Vec<String>,
}

/// The whole pipeline. `sample` and `labels` must only contain the operations for which `selected`
/// is true. The clients' means are computed from these operations.
///
/// # Errors
/// Errors of its parts, except for those that only mean too little data.
pub fn latency_groups(
    sample: &Buckets,
    tick: f64,
    labels: &[Labelling],
    clients: &[ClientMeans],
    selected: impl Fn(&OpMean) -> bool,
) -> Result<GroupReport, StatsError> {
    let label = best(labels);
    let requests = request_groups(sample, tick);
    let means: Vec<_> = clients.iter().map(|e| e.mean(&selected)).collect();
    let found = client_groups(&means).ok();
    let profile = found.as_ref().map(|f| profile(clients, &f.latency_groups)).transpose()?;
    let mut sentences = Vec::new();
    if let Some(l) = label.as_ref().filter(|l| l.eta_squared >= EXPLAINS) {
        let groups: Vec<String> =
            l.groups.iter().map(|g| format!("{} p50 {:.2} ms", g.name, g.p50 / 1000.0)).collect();
        sentences.push(format!(
            "The groups are the {}s: it explains {:.0} % of the variation ({}).",
            l.label,
            l.eta_squared * 100.0,
            groups.join(", ")
        ));
    }
    if let Some(r) = &requests {
        sentences.push(format!(
            "The requests fall into two groups: {:.0} % around {:.2} ms and {:.0} % around {:.2} \
             ms.",
            r.valley.below * 100.0,
            r.medians.0 / 1000.0,
            (1.0 - r.valley.below) * 100.0,
            r.medians.1 / 1000.0
        ));
    }
    if let Some(p) = profile.as_ref().filter(|p| p.latency_groups.len() > 1) {
        sentences.extend(p.sentences.iter().cloned());
    }
    Ok(GroupReport { label, requests, clients: found, profile, sentences })
}
