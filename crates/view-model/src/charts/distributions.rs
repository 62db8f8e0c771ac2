//! The chart of how mean latencies are distributed over the clients.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{OperationKind, RunView, VirtualClientView};
use fwit_chart::axis::ChartAxis;
use fwit_chart::figure::ChartError;
use fwit_chart::number::AxisQuantity;
use fwit_chart::strip::{StripChart, StripClient, StripClientGroup, StripRow};

use super::{OptionalChart, some_chart};
use crate::comparison::compared_runs::RunStyle;
use crate::filter_names::OPERATION_KINDS;

struct ChartedClient<'a> {
    /// The index of its run's style among the distinct styles.
    group: usize,
    run: &'a RunView,
    client: &'a VirtualClientView,
}

impl ChartedClient<'_> {
    /// Over its selected operations of this kind. NaN if it has no successful request.
    fn mean_us(&self, kind: OperationKind, selection: &RunSelection) -> f64 {
        let mut sum_us = 0.0;
        let mut count = 0.0;
        for ((name, op_kind), op) in self.run.ops.iter().zip(&self.client.ops) {
            if *op_kind == kind && selection.includes_operation(name, kind) {
                sum_us += op.mean_us * op.count as f64;
                count += op.count as f64;
            }
        }
        if count > 0.0 { sum_us / count } else { f64::NAN }
    }
}

/// One dot per client at its mean latency, with a row for each run's reads and one for its writes.
/// Groups of fast and slow clients appear as separate clusters. Returns the number of rows too.
pub fn comparison_client_chart(
    runs: &[&RunView],
    styles: &[RunStyle],
    selection: &RunSelection,
) -> (Result<OptionalChart, ChartError>, usize) {
    let groups = distinct_styles(styles);
    let mut clients = Vec::new();
    for (&run, style) in runs.iter().zip(styles) {
        let Some(group) = groups.iter().position(|known| *known == style) else { continue };
        for client in &run.clients {
            if selection.includes_node(client.sticky_or_home_node()) {
                clients.push(ChartedClient { group, run, client });
            }
        }
    }
    let rows = client_rows(&clients, &groups, selection);
    let row_count = rows.len();
    if rows.is_empty() {
        return (Ok(None), 0);
    }

    let groups = groups.iter().map(|style| StripClientGroup {
        label: style.name.clone(),
        color: style.color(),
        marker: style.marker(),
    });
    let dots = clients.iter().map(|ChartedClient { group, client, .. }| StripClient {
        label: format!("{} on {}", client.name, client.sticky_or_home_node()),
        group: *group,
    });
    let title = "Fast and slow clients (one dot each)";
    let axis = ChartAxis::log("mean latency", AxisQuantity::Micros);
    let chart = StripChart::new(title, axis, groups.collect(), dots.collect(), rows);
    (chart.map(some_chart), row_count)
}

/// A row has a mean for every client, which is NaN for those of other groups.
fn client_rows(
    clients: &[ChartedClient],
    groups: &[&RunStyle],
    selection: &RunSelection,
) -> Vec<StripRow> {
    let mut rows = Vec::new();
    for (kind, kind_name) in OPERATION_KINDS {
        for (group, style) in groups.iter().enumerate() {
            let mean_us = |client: &ChartedClient| {
                if client.group == group { client.mean_us(kind, selection) } else { f64::NAN }
            };
            let means: Vec<f64> = clients.iter().map(mean_us).collect();
            if !means.iter().any(|mean| mean.is_finite()) {
                continue;
            }
            let label = if groups.len() > 1 {
                format!("{kind_name}, {}", style.name)
            } else {
                kind_name.into()
            };
            rows.push(StripRow { label, means });
        }
    }
    rows
}

/// Repeats have the same style, and follow each other.
pub(super) fn distinct_styles(styles: &[RunStyle]) -> Vec<&RunStyle> {
    let mut distinct = Vec::from_iter(styles);
    distinct.dedup();
    distinct
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::summary::build_run_view;
    use fwit_chart::readout::LegendSymbol;
    use fwit_chart::scene::MarkerShape;
    use fwit_run_file::fixtures::sample_run_with_slowdown;

    use super::*;

    #[test]
    fn the_dots_of_a_run_have_its_marker_in_any_order() {
        let run = build_run_view(&sample_run_with_slowdown("a", 1.0));
        let styles = RunStyle::for_names(&["not sticky".into(), "sticky".into()]);
        let (chart, _) = comparison_client_chart(&[&run, &run], &styles, &RunSelection::default());
        let symbols =
            Vec::from_iter(chart.unwrap().unwrap().legend().iter().map(|entry| entry.symbol));
        assert_eq!(symbols, [MarkerShape::Square, MarkerShape::Circle].map(LegendSymbol::Marker));
    }
}
