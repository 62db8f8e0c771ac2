//! The board of a run in progress.

use fwit_analysis::run::view::{LiveRunPhase, RunFile};

use super::LiveInput;
use crate::charts::ChartWithNote;
use crate::charts::live::LiveCharts;
use crate::charts::timeline_marks::TimelineMarks;
use crate::document::board::LIVE_CHART_HEIGHT;
use crate::document::run::tiles::{errors_tile, tail_tile};
use crate::document::tile::kind_heading;
use crate::document::{BoardColumn, ChartSync, MetricTile};
use crate::filter_names::OPERATION_KINDS;
use crate::number_format::{format_integer, format_ms};

/// Medians and the rate are those of the last second, which has too few requests for a p99.
pub(super) fn live_board(input: LiveInput) -> Vec<BoardColumn> {
    let total = &input.live.view.total;
    let is_split = sends_reads_and_writes(&input.live.view.file);
    let now = input.seconds.last().filter(|_| input.live.phase != LiveRunPhase::Draining);
    let median_tile = |name, us: Option<u32>| {
        MetricTile::new(name, "p50", us.map_or("–".into(), |us| format_ms(us.into())), "ms")
    };
    let (mut latency_tiles, tail_name) = if is_split {
        let medians = OPERATION_KINDS.iter().zip(now.map_or([None; 2], |now| now.kind_medians_us));
        (Vec::from_iter(medians.map(|((kind, _), us)| median_tile(kind_heading(*kind), us))), "All")
    } else {
        (
            vec![median_tile("Latency", now.and_then(|now| now.cluster_us).map(|[p50, _]| p50))],
            "Latency",
        )
    };
    latency_tiles.push(tail_tile(tail_name, &total.cluster, &total.cluster).qualified("so far"));
    let rate = now.map_or("–".into(), |now| format_integer(now.successes.into()));
    let rate_tiles =
        vec![MetricTile::new("Throughput", "", rate, "/s"), errors_tile(&input.live.view)];
    let marks = TimelineMarks::from_live_run(&input.live.view);
    let charts =
        LiveCharts { seconds: input.seconds, marks, total_s: input.total_s, style: input.style };
    let column = |tiles, chart| {
        BoardColumn::new(tiles, ChartSync::Time, ChartWithNote::without_note(chart))
            .with_height(LIVE_CHART_HEIGHT)
    };
    let latency = column(latency_tiles, charts.latency(is_split));
    vec![
        BoardColumn { is_wide: input.live.view.file.capacity.is_some(), ..latency },
        column(rate_tiles, charts.throughput()),
    ]
}

/// Whether the plan sends both reads and writes. Early in a run, its figures may lack either.
fn sends_reads_and_writes(file: &RunFile) -> bool {
    let is_sent = |name: &String| {
        let mut steps = file.flows.iter().flat_map(|flow| &flow.steps);
        file.plan.mix.get(name).is_some_and(|weight| *weight > 0)
            || steps.any(|step| step.op == *name)
    };
    OPERATION_KINDS
        .iter()
        .all(|(kind, _)| file.operations.iter().any(|op| op.kind == *kind && is_sent(&op.name)))
}
