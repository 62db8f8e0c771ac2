//! The chart with a dot for each client, in the groups of their home nodes.

use fwit_analysis::run::client_groups::{ClientGroups, Requests};
use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{OperationKind, Percentile, RunView, VirtualClientView};
use fwit_chart::dots::{DotChart, DotColumn, DotGroup};

use super::value_axis::{extent_of, latency_axis};
use super::{ChartWithNote, some_chart};
use crate::comparison::compared_runs::{MAX_NAMED_GROUPS, RunStyle};
use crate::number_format::{format_count_with_noun, format_integer};

/// What a tile says of the chart below it.
pub(crate) const DOTS_NOTE: &str = "one dot per client's mean";

/// A run, or its repeats.
pub(crate) struct DottedRuns<'a> {
    pub style: &'a RunStyle,
    pub groups: &'a ClientGroups,
    pub whole_runs: Vec<&'a RunView>,
}

/// `None` without groups, for many runs, and if a link lacks its clients.
pub(crate) fn client_groups_chart(
    sides: &[DottedRuns],
    requests: Requests,
    selection: &RunSelection,
) -> Option<ChartWithNote> {
    if sides.len() > MAX_NAMED_GROUPS
        || !sides.iter().any(|side| side.has_groups(requests) || side.has_only_client_means())
    {
        return None;
    }
    let columns = Vec::from_iter(sides.iter().map(|side| side.to_column(requests, selection)));
    if columns.iter().any(|column| column.groups.is_empty()) {
        return None;
    }
    let values = columns.iter().flat_map(|column| &column.groups).flat_map(|group| &group.values);
    let title = match requests {
        Requests::Kind(OperationKind::Read) => "Reads, one dot per client's mean",
        Requests::Kind(_) => "Writes, one dot per client's mean",
        _ => "Latency, one dot per client's mean",
    };
    let chart =
        DotChart { title: title.into(), y_axis: latency_axis(extent_of(values.copied())), columns };
    Some(ChartWithNote::without_note(Ok(some_chart(chart))))
}

impl DottedRuns<'_> {
    fn has_groups(&self, requests: Requests) -> bool {
        !self.groups.groups_of(requests).is_empty()
    }

    fn has_only_client_means(&self) -> bool {
        self.whole_runs.iter().all(|run| {
            let latency = &run.total.cluster;
            run.file.source.is_some()
                && !run.clients.is_empty()
                && !latency.has_percentile(Percentile::P50)
        })
    }

    fn to_column(&self, requests: Requests, selection: &RunSelection) -> DotColumn {
        let means_where = |has_home: &dyn Fn(&String) -> bool| {
            let mut means = Vec::new();
            for run in &self.whole_runs {
                let clients = run.clients.iter().filter(|client| has_home(&client.home));
                means.extend(clients.filter_map(|client| {
                    Some(client_mean_us(run, client, requests, selection)?.max(1.0))
                }));
            }
            means
        };
        let named = self.groups.groups_of(requests);
        let mut groups = Vec::from_iter(named.iter().map(|group| DotGroup {
            label: format!("{} on {}", format_integer(self.groups.clients_in(group)), group.place),
            values: means_where(&|home| group.homes.contains(home)),
        }));
        let values = means_where(&|home| named.iter().all(|group| !group.homes.contains(home)));
        let label =
            if named.is_empty() { self.label_of_all(requests) } else { "few requests".into() };
        groups.push(DotGroup { label, values });
        groups.retain(|group| !group.values.is_empty());
        DotColumn {
            name: self.style.name.clone(),
            color: self.style.color(),
            marker: self.style.marker(),
            groups,
        }
    }

    fn label_of_all(&self, requests: Requests) -> String {
        /// A sticky client may read from its home node until its first write.
        const MIN_SHARE: f64 = 0.95;
        let count = self.whole_runs.first().map_or(0, |run| run.file.concurrency.clients.into());
        let reads =
            || self.whole_runs.iter().flat_map(|run| run.file.nodes.iter().zip(&run.reads_by_node));
        let all: f64 = reads().map(|(_, reads)| reads.count as f64).sum();
        for (leads, place) in [(true, "the leader"), (false, "followers")] {
            let at_role = reads().filter(|(node, _)| node.leads == Some(leads));
            if requests == Requests::READS
                && at_role.map(|(_, reads)| reads.count as f64).sum::<f64>() > MIN_SHARE * all
            {
                return format!("{} on {place}", format_integer(count));
            }
        }
        format_count_with_noun(count, "client")
    }
}

/// Over its selected operations. `None` if it has no successful request.
pub(super) fn client_mean_us(
    run: &RunView,
    client: &VirtualClientView,
    requests: Requests,
    selection: &RunSelection,
) -> Option<f64> {
    let mut sum_us = 0.0;
    let mut count = 0.0;
    for ((name, kind), op) in run.ops.iter().zip(&client.ops) {
        if requests.includes(name, *kind) && selection.includes_operation(name, *kind) {
            sum_us += op.mean_us * op.count as f64;
            count += op.count as f64;
        }
    }
    (count > 0.0).then(|| sum_us / count)
}
