//! The choices that the filter bar offers for some runs.

use fwit_analysis::run::api::is_api;
use fwit_analysis::run::time_buckets::{CommonTimeAxis, end_of_complete_seconds};
use fwit_analysis::run::view::{Measure, OperationKind, Percentile, RunView, available_measures};

use crate::filter_names::OPERATION_KINDS;
use crate::run::endpoints::EndpointLabels;
use crate::run::time_origin::time_origin_s;

/// A list is empty if it would offer no choice.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FilterOptions {
    pub kinds: Vec<(OperationKind, &'static str)>,
    pub operations: Vec<String>,
    /// `Some` if the operations are the endpoints of an API.
    pub endpoints: Option<EndpointLabels>,
    pub nodes: Vec<String>,
    pub measures: Vec<Measure>,
    /// The length of the time axis, s. 0 without data over time.
    pub length_s: u32,
    /// Where the charts begin unless a time range is chosen, s.
    pub warmup_s: u32,
    /// The second that the time fields call 0.
    pub origin_s: u32,
    /// The percentiles that have buttons.
    pub percentiles: Vec<Percentile>,
    /// Whether a node can be chosen during a time range, for the dots of the requests.
    pub has_dots: bool,
}

pub const MAIN_PERCENTILES: [Percentile; 3] = [Percentile::P50, Percentile::P95, Percentile::P99];

impl FilterOptions {
    pub fn for_run(run: &RunView) -> FilterOptions {
        let options = FilterOptions::new(&[run], |run| end_of_complete_seconds(&run.file));
        FilterOptions { has_dots: !run.file.sample.is_empty(), ..options }
    }

    /// `common_measure` is not the cluster latency if the runs have only one kind in common.
    pub fn for_comparison(runs: &[&RunView], common_measure: Measure) -> FilterOptions {
        let axis = CommonTimeAxis::new(runs.iter().map(|run| &run.file));
        let mut options = FilterOptions::new(runs, |run| {
            end_of_complete_seconds(&run.file).saturating_sub(axis.origin_s(&run.file))
        });
        if common_measure != Measure::Cluster || runs.iter().any(|run| run.file.source.is_some()) {
            options.measures.clear();
        }
        options
    }

    fn new(runs: &[&RunView], length_s: impl Fn(&RunView) -> u32) -> FilterOptions {
        let kinds = Vec::from_iter(runs.iter().flat_map(|run| &run.by_kind).map(|(kind, _)| *kind));
        let operations = runs.iter().flat_map(|run| &run.by_op).filter(|row| row.issued > 0);
        let nodes = runs.iter().flat_map(|run| &run.by_node).filter(|row| row.issued > 0);
        let totals: Vec<_> = runs.iter().map(|run| &run.total).collect();
        let timed = runs.iter().filter(|run| !run.seconds.is_empty());
        let has_endpoints = runs.iter().all(|run| is_api(run));
        FilterOptions {
            kinds: choices(
                OPERATION_KINDS
                    .into_iter()
                    .filter(|(kind, _)| !has_endpoints && kinds.contains(kind)),
            ),
            operations: choices(operations.filter_map(|row| row.op.clone())),
            nodes: choices(
                nodes.filter_map(|row| row.node.clone()).filter(|name| !name.is_empty()),
            ),
            warmup_s: CommonTimeAxis::new(runs.iter().map(|run| &run.file)).warmup_s,
            origin_s: time_origin_s(runs),
            endpoints: has_endpoints.then(|| EndpointLabels::new(runs)),
            percentiles: choices(
                MAIN_PERCENTILES.into_iter().filter(|percentile| is_selectable(runs, *percentile)),
            ),
            has_dots: false,
            measures: choices(available_measures(&totals).into_iter()),
            length_s: timed.map(|run| length_s(run)).max().unwrap_or_default(),
        }
    }
}

/// The distinct items in their order, or none if there is only one.
fn choices<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut distinct = Vec::new();
    for item in items {
        if !distinct.contains(&item) {
            distinct.push(item);
        }
    }
    if distinct.len() > 1 { distinct } else { Vec::new() }
}

/// The limit of a capacity search decides its percentile.
fn is_selectable(runs: &[&RunView], percentile: Percentile) -> bool {
    let mut ordinary = runs.iter().filter(|run| run.file.capacity.is_none());
    ordinary.any(|run| run.total.successes() > 0 && run.total.cluster.has_percentile(percentile))
}
