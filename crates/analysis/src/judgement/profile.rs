//! What the evidence builder needs to know of a run or a period, besides the compared values.

use std::collections::BTreeMap;

use fwit_run_file::latency_breakdown::LatencyBreakdownSums;
use serde::{Deserialize, Serialize};

use super::generator_error::{GeneratorProfile, LoadGenerator};
use super::metric::latency_step_us;
use super::statistic::Scope;
use super::work::{MIN_ERROR_RISE, RunResponses};
use crate::run::api::is_api;
use crate::run::client_groups::ClientGroups;
use crate::run::view::{LatencyBreakdown, Measure, OperationKind, Percentile, RunFile, RunView};

/// Libraries store it with the figures of a series.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RunProfile {
    pub(super) responses: RunResponses,
    pub generator: GeneratorProfile,
    /// A capacity search overloads the cluster on purpose, so its work is not compared.
    pub(super) capacity_limit: Option<String>,
    pub(super) has_unsent_load: bool,
    #[serde(default)]
    pub(super) has_incomplete_parts: bool,
    pub(super) latencies_include_failures: bool,
    #[serde(default)]
    pub(super) is_api: bool,
    /// If a count ends the run: the share of its duration that its slowest request took. Otherwise 0.
    #[serde(default)]
    pub(super) slowest_request_share: f64,
    /// The rate and the stages of an open load, as JSON.
    pub(super) requested_rate: Option<String>,
    /// To which a tool has rounded its latencies, µs.
    pub(super) latency_step_us: Option<f64>,
    /// At [`Percentile::ALL`], µs. Periods and stored profiles have none.
    #[serde(skip)]
    pub(super) percentiles_by_op: BTreeMap<String, [Option<u64>; Percentile::ALL.len()]>,
    #[serde(default)]
    pub(super) steps_by_flow: BTreeMap<String, usize>,
    /// Only if it routes its reads. Stored profiles have none.
    #[serde(skip)]
    pub(super) routed_clients: Option<ClientGroups>,
    /// If its routing has replaced any: each forwarded read, with the local one that takes its place.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) replaced_reads: Vec<(String, String)>,
}

impl RunProfile {
    pub(crate) fn from_run(run: &RunView, measure: Measure) -> RunProfile {
        let kind = if run.file.source.is_some() {
            LoadGenerator::OtherTool
        } else if run.is_browser_run() {
            LoadGenerator::Browser
        } else {
            LoadGenerator::Native
        };
        let rows = || run.by_op.iter().filter_map(|row| Some((row.op.as_deref()?, row)));
        let counts = rows().map(|(op, row)| RedirectCounts {
            op,
            issued: row.issued,
            redirected: row.redirected,
        });
        let redirected = redirected_shares(counts, &run.ops);
        let percentiles = rows().map(|(op, row)| {
            let latency = row.latency(measure);
            (
                op.to_owned(),
                Percentile::ALL
                    .map(|percentile| latency.percentile_us_if_enough_samples(percentile)),
            )
        });
        RunProfile {
            responses: RunResponses::of_run(run),
            generator: GeneratorProfile::new(
                &run.file,
                kind,
                run.total.parts,
                run.total.rate_per_s,
                redirected,
            ),
            latencies_include_failures: run.latencies_include_failures()
                && run.total.error_share() > MIN_ERROR_RISE,
            is_api: is_api(run),
            slowest_request_share: match run.file.plan.load.has_count_limit() {
                true => {
                    run.total.cluster.max_us as f64 / (1e6 * run.file.window.measured_s).max(1.0)
                }
                false => 0.0,
            },
            steps_by_flow: run
                .file
                .flows
                .iter()
                .map(|flow| (flow.name.clone(), flow.steps.len()))
                .collect(),
            percentiles_by_op: percentiles.collect(),
            routed_clients: (run.file.plan.routing().routes_reads() && measure == Measure::Cluster)
                .then(|| run.client_groups.clone()),
            ..RunProfile::from_metadata(&run.file)
        }
    }

    /// Only its experiment knows whether a period was sent natively.
    pub(crate) fn from_period(run: &RunFile, rate_per_s: f64, is_native: bool) -> RunProfile {
        let is_simulated = run.plan.is_simulated();
        let kind =
            if is_native || is_simulated { LoadGenerator::Native } else { LoadGenerator::Browser };
        let counts = run.counts.iter().map(|record| RedirectCounts {
            op: &record.op,
            issued: record.counts.issued,
            redirected: record.redirected,
        });
        let kinds = Vec::from_iter(run.operations.iter().map(|op| (op.name.clone(), op.kind)));
        let mut sums = LatencyBreakdownSums::default();
        run.parts.iter().for_each(|record| sums.merge(&record.sums));
        let parts = LatencyBreakdown::from_sums(&sums);
        RunProfile {
            responses: RunResponses::of_period(run),
            routed_clients: run
                .plan
                .routing()
                .routes_reads()
                .then(|| ClientGroups::from_period(run)),
            generator: GeneratorProfile::new(
                run,
                kind,
                parts,
                rate_per_s,
                redirected_shares(counts, &kinds),
            ),
            ..RunProfile::from_metadata(run)
        }
    }

    fn from_metadata(file: &RunFile) -> RunProfile {
        let load = &file.plan.load;
        let requested_rate =
            || fwit_plan::json::to_compact_string(&(load.rate_per_s, &load.stages, &load.flows));
        let has_incomplete_parts = file.describe_incomplete_parts().is_some();
        let replaced_reads = file.plan.replaced_reads().into_iter();
        RunProfile {
            replaced_reads: replaced_reads
                .map(|(planned, sent)| (planned.into(), sent.into()))
                .collect(),
            capacity_limit: file.capacity.as_ref().map(|search| search.limit.clone()),
            has_unsent_load: file.unsent_load().is_some() || has_incomplete_parts,
            has_incomplete_parts,
            requested_rate: load.is_open().then(requested_rate),
            latency_step_us: latency_step_us(file),
            ..RunProfile::default()
        }
    }

    pub(super) fn has_load(&self) -> bool {
        self.responses.total.issued > 0 && self.capacity_limit.is_none()
    }
}

struct RedirectCounts<'a> {
    op: &'a str,
    issued: u64,
    redirected: u64,
}

fn redirected_shares<'a>(
    counts: impl Iterator<Item = RedirectCounts<'a>>,
    kinds: &[(String, OperationKind)],
) -> Vec<(Scope, f64)> {
    let counts = Vec::from_iter(counts);
    let kind_of = |op: &str| kinds.iter().find(|(name, _)| name == op).map(|(_, kind)| *kind);
    let mut scopes = Vec::new();
    for RedirectCounts { op, .. } in counts.iter().filter(|counts| counts.redirected > 0) {
        let affected =
            [Some(Scope::All), kind_of(op).map(Scope::Kind), Some(Scope::Operation((*op).into()))];
        for scope in affected.into_iter().flatten() {
            if !scopes.contains(&scope) {
                scopes.push(scope);
            }
        }
    }
    let with_share = |scope: Scope| {
        let (mut issued, mut redirected) = (0.0, 0.0);
        for counts in &counts {
            let is_included = match &scope {
                Scope::All => true,
                Scope::Kind(kind) => kind_of(counts.op) == Some(*kind),
                Scope::Operation(op) => counts.op == op,
            };
            if is_included {
                issued += counts.issued as f64;
                redirected += counts.redirected as f64;
            }
        }
        (scope, redirected / f64::max(issued, 1.0))
    };
    scopes.into_iter().map(with_share).collect()
}
