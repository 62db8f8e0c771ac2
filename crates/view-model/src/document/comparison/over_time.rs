//! Maps a metric of a comparison to its chart over time.

use fwit_analysis::judgement::{Metric, Scope, Statistic};
use fwit_analysis::run::view::{OperationKind, Percentile};

use crate::charts::ChartWithNote;
use crate::charts::explorer::TimeExplorer;
use crate::charts::over_time::TimeCharts;

fn kind_of(metric: &Metric) -> Option<OperationKind> {
    if let Scope::Kind(kind) = metric.scope { Some(kind) } else { None }
}

pub(super) fn time_chart(charts: &TimeCharts, metric: &Metric) -> ChartWithNote {
    match metric.statistic {
        Statistic::Throughput => charts.throughput(),
        Statistic::Share(_) => charts.errors(),
        Statistic::Percentile(quantile) => charts.latency(
            kind_of(metric),
            Percentile::from_quantile(quantile).unwrap_or(Percentile::P50),
        ),
        _ => charts.latency(kind_of(metric), Percentile::P50),
    }
}

pub(super) fn explorer_of(charts: &TimeCharts, metric: &Metric) -> Option<TimeExplorer> {
    match metric.statistic {
        Statistic::Throughput => charts.explore_throughput(),
        Statistic::Share(_) => charts.explore_errors(),
        _ => charts.explore_latency(kind_of(metric)),
    }
}

/// One chart for each of the board's metrics.
pub(super) fn time_charts(charts: &TimeCharts, metrics: &[Metric]) -> Vec<ChartWithNote> {
    metrics.iter().map(|metric| time_chart(charts, metric)).collect()
}
