//! The board of a run's document.

use fwit_analysis::judgement::Subject;
use fwit_analysis::run::client_groups::Requests;
use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::flows::leading_flow;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_chart::line::Level;
use fwit_quantities::statistic::Statistic;
use fwit_quantities::units::Micros;

use super::ShownRun;
use super::tiles::{errors_tile, percentile_tile, tail_tile};
use crate::charts::ChartWithNote;
use crate::charts::distributions::{CurveGrouping, run_percentile_chart};
use crate::charts::over_time::TimeCharts;
use crate::document::block::kind_heading;
use crate::document::{Block, BoardColumn, ChartSync, MetricTile, hint_block};
use crate::filter_names::OPERATION_KINDS;
use crate::latency_format::{format_max, format_mean};
use crate::number_format::{format_count_with_noun, format_integer};
use crate::run::latency_choice::{best_tail, has_reads_and_writes};
use crate::run::nodes::{NodeStatusList, list_node_statuses};
use crate::run::ranking::has_distant_leader;
use crate::run::table_cells::latency_table_cell;
use crate::tone::ColorTone;

pub(super) fn run_board(shown: &ShownRun) -> Vec<BoardColumn> {
    let ShownRun { whole, selected, selection, measure, percentile, style, .. } = shown;
    let charts = TimeCharts::new(
        &[selected],
        &[whole],
        std::slice::from_ref(style),
        selection,
        *measure,
        *percentile,
    );
    let search = whole.file.capacity.as_ref();
    if let Some(board) = search
        .filter(|_| selection.is_whole_run())
        .and_then(|search| super::capacity_board(shown, search, &charts))
    {
        return board;
    }
    if let Some(board) = flow_board(shown, &charts) {
        return board;
    }

    let is_split = has_reads_and_writes(whole, *measure);
    let (mut latency_tiles, mut rate_tiles) = super::faults::phase_tiles(shown)
        .unwrap_or_else(|| (latency_tiles(shown, is_split), rate_tiles(shown)));
    rate_tiles.extend(lost_writes_tile(whole).into_iter().chain(rollback_tile(whole)));
    let rate_column = |tiles| {
        BoardColumn::new(tiles, ChartSync::Time, charts.throughput())
            .with_explorer(charts.explore_throughput())
    };
    if charts.has_data()
        && whole.total.latency(*measure).count_including_censored() == 0
        && whole.total.successes() == 0
    {
        return vec![rate_column(rate_tiles)];
    }
    if !charts.has_data() {
        let curve = ChartWithNote::without_note(run_percentile_chart(
            selected,
            *measure,
            CurveGrouping::Operation,
        ));
        let rate = BoardColumn { tiles: rate_tiles, ..BoardColumn::default() };
        return vec![BoardColumn::new(latency_tiles, ChartSync::None, curve), rate];
    }
    if let Some(tile) = latency_tiles.first_mut().filter(|_| charts.has_only_means()) {
        tile.chart_note = "the chart has the mean";
    }
    let latency = BoardColumn::new(
        latency_tiles,
        ChartSync::Time,
        charts.latency_of_run(is_split, round_trip_band(shown).as_ref()),
    )
    .with_explorer(charts.explore_latency_of_run(is_split));
    vec![BoardColumn { is_wide: search.is_some(), ..latency }, rate_column(rate_tiles)]
}

/// `None` unless passes are the run's main result.
fn flow_board(shown: &ShownRun, charts: &TimeCharts) -> Option<Vec<BoardColumn>> {
    let ShownRun { whole, selected, percentile, .. } = *shown;
    let Subject::Passes(_) = Subject::of(&[whole]) else { return None };
    // The phases of a fault and lost writes have their own tiles.
    let has_other_tiles = !whole.faults.is_empty() || whole.file.verification.is_some();
    let index = leading_flow(&selected.file)
        .or_else(|| leading_flow(&whole.file))
        .filter(|_| has_only_flows(selected) && !has_other_tiles)?;
    let (flow, times) = (selected.file.flows.get(index)?, &selected.flows.get(index)?.response);
    let name = |text: &str| {
        if whole.flows.len() > 1 { format!("{text}, {}", flow.name) } else { text.into() }
    };
    let ended = format_integer(flow.ended());
    let counts = vec![
        MetricTile::from_failures(&name("Failed passes"), flow.failed(), &ended),
        MetricTile::new(
            "Completed passes",
            "",
            format_integer(flow.completed),
            &format!("of {ended}"),
        ),
    ];
    let tail = best_tail(&[times]).filter(|tail| tail.quantile() > percentile.quantile());
    let percentiles = Vec::from_iter([percentile].into_iter().chain(tail));
    let tiles = percentiles
        .iter()
        .map(|percentile| percentile_tile("Time per pass", Some(times), *percentile));
    let mut board = vec![BoardColumn::new(counts, ChartSync::Time, charts.passes_per_second())];
    if whole.file.flows[index].completed > 0 {
        board.push(BoardColumn::new(
            tiles.collect(),
            ChartSync::Time,
            charts.time_per_pass(&percentiles),
        ));
    }
    Some(board)
}

/// If the distance to the leader explains the latency.
fn round_trip_band(shown: &ShownRun) -> Option<Level> {
    let leader = shown.whole.file.nodes.iter().find(|node| node.leads == Some(true))?;
    let rtt_us = leader.rtt_us.filter(|_| has_distant_leader(shown.selected))?;
    Some(Level {
        value: rtt_us as f64,
        label: format!("round trip to the leader, {}", Micros(rtt_us)),
        is_band: true,
    })
}

/// The whole run decides which tiles there are, so that a filter moves none.
fn latency_tiles(shown: &ShownRun, is_split: bool) -> Vec<MetricTile> {
    let all = shown.whole.total.latency(shown.measure);
    let selected = shown.selected.total.latency(shown.measure);
    if is_split {
        let tiles = OPERATION_KINDS.map(|(kind, _)| {
            let tile = percentile_tile(
                kind_heading(kind),
                shown.selected.summary_of_kind(kind),
                shown.percentile,
            );
            with_group_medians(tile, shown, Requests::Kind(kind))
        });
        return tiles.into_iter().chain([tail_tile("All", all, selected)]).collect();
    }

    let first = match all.has_percentile(shown.percentile) {
        false if all.has_mean() => MetricTile::new("Latency", "mean", format_mean(selected), "ms"),
        _ => with_group_medians(
            percentile_tile("Latency", Some(selected), shown.percentile),
            shown,
            Requests::All,
        ),
    };
    let has_higher_tail =
        best_tail(&[all]).is_some_and(|tail| tail.quantile() > shown.percentile.quantile());
    let second = if has_higher_tail {
        Some(tail_tile("Latency", all, selected))
    } else {
        all.has_max().then(|| MetricTile::new("Latency", "max", format_max(selected), "ms"))
    };
    [first].into_iter().chain(second).collect()
}

fn with_group_medians(tile: MetricTile, shown: &ShownRun, requests: Requests) -> MetricTile {
    let medians = shown.selected.client_groups.medians_us(requests);
    if medians.len() < 2 || shown.percentile != Percentile::P50 || shown.measure != Measure::Cluster
    {
        return tile;
    }
    MetricTile { value: shown.selected.client_groups.format_medians_ms(&medians), ..tile }
}

fn rate_tiles(shown: &ShownRun) -> Vec<MetricTile> {
    let rate = latency_table_cell(Statistic::Throughput, &shown.selected.total, shown.measure).text;
    vec![MetricTile::new("Throughput", "", rate, "/s"), errors_tile(shown.selected)]
}

/// The keys whose last acknowledged write was not found after the run, if correctness was checked.
fn lost_writes_tile(run: &RunView) -> Option<MetricTile> {
    let results = run.file.verification.as_ref()?;
    let lost = results.missing + results.outdated;
    if results.present + lost == 0 {
        return Some(MetricTile {
            tone: ColorTone::Warn,
            ..MetricTile::new("Lost writes", "", "?".into(), "not checked")
        });
    }
    Some(MetricTile::from_failures(
        "Lost writes",
        lost,
        &format_count_with_noun(results.present + lost, "key"),
    ))
}

fn rollback_tile(run: &RunView) -> Option<MetricTile> {
    let found = run.file.verification.as_ref()?.linearizable.as_ref()?;
    let keys = format_count_with_noun(found.keys, "key");
    (found.broken > 0).then(|| MetricTile::from_failures("Rolled back", found.broken, &keys))
}

/// One line per node; nothing for a run with one node.
pub(in crate::document) fn node_status_blocks(run: &RunView, is_starting: bool) -> Vec<Block> {
    let NodeStatusList { rows, omitted } = list_node_statuses(run, is_starting);
    if rows.len() < 2 {
        return Vec::new();
    }
    let mut blocks = vec![Block::Nodes(rows)];
    blocks.extend((omitted > 0).then(|| hint_block(format!("and {omitted} more nodes"))));
    blocks
}
