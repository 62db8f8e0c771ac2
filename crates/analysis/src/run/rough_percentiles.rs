//! The bounds of the percentiles that rest on few samples. A view has no histograms to find them
//! later.

use std::borrow::Borrow;

use fwit_plan::protocol::OperationKind;
use fwit_quantities::sample::Measure;
use fwit_run_file::flows::FlowResult;
use fwit_run_file::measurements::Measurements;
use fwit_run_file::percentiles::{
    LatencySummary, Percentile, PercentileVisibility, percentile_visibility,
};
use fwit_stats::bounds::Bounds;
use fwit_stats::survival::censored_quantiles;
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};

use crate::judgement::Scope;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RoughPercentiles(Vec<RoughPercentile>);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct RoughPercentile {
    scope: Scope,
    measure: Measure,
    percentile: Percentile,
    bounds_us: Bounds,
}

impl RoughPercentiles {
    /// `summary` is of the requests in `scope`, and `ops` has the kind of each operation.
    pub(super) fn add_requests(
        &mut self,
        (scope, measure): (&Scope, Measure),
        summary: &LatencySummary,
        measured: &Measurements,
        ops: &[(String, OperationKind)],
    ) {
        let is_selected = |op: &str, _node: &str| match scope {
            Scope::All => true,
            Scope::Kind(kind) => ops.iter().any(|(name, own)| name == op && own == kind),
            Scope::Operation(name) => name == op,
        };
        self.add((scope, measure), summary, || {
            let successes = measured.success_latency_histogram(measure, &is_selected);
            [successes, measured.censored_histogram(measure, &is_selected)]
        });
    }

    /// The duration of a pass is both its cluster latency and its response time.
    pub(super) fn add_passes(&mut self, flow: &FlowResult, summary: &LatencySummary) {
        for measure in [Measure::Cluster, Measure::Response] {
            self.add((&Scope::Operation(flow.name.clone()), measure), summary, || {
                [flow.durations.to_histogram(), flow.censored_histogram()]
            });
        }
    }

    /// `histograms` returns the latencies of the successes, and the censored ones.
    fn add<H: Borrow<Histogram<u64>>>(
        &mut self,
        (scope, measure): (&Scope, Measure),
        summary: &LatencySummary,
        histograms: impl FnOnce() -> [H; 2],
    ) {
        let count = summary.count_including_censored();
        let is_rough = |percentile: &Percentile| {
            percentile_visibility(percentile.quantile(), count) == PercentileVisibility::Greyed
        };
        let mut rough = Percentile::ALL.into_iter().filter(is_rough).peekable();
        if rough.peek().is_none() {
            return;
        }
        let [successes, censored] = histograms();
        let value_at = |p| {
            Some(censored_quantiles(successes.borrow(), censored.borrow(), &[p])?.first()?.value())
        };
        self.0.extend(rough.filter_map(|percentile| {
            let bounds_us = Bounds::from_quantile(percentile.quantile(), count, value_at)?;
            Some(RoughPercentile { scope: scope.clone(), measure, percentile, bounds_us })
        }));
    }

    /// `None` unless the percentile is rough, and the file has its distribution.
    pub fn bounds_us(
        &self,
        scope: &Scope,
        measure: Measure,
        percentile: Percentile,
    ) -> Option<Bounds> {
        let is_wanted = |it: &&RoughPercentile| {
            it.percentile == percentile && it.measure == measure && it.scope == *scope
        };
        self.0.iter().find(is_wanted).map(|it| it.bounds_us)
    }
}
