//! The key numbers of two runs, before and after.

use fwit_quantities::ratio::format_ratio_short;
use fwit_quantities::units::format_three_significant_digits;

use super::ComparisonInput;
use crate::comparison::change::Certainty;
use crate::comparison::claims::{Claim, ClaimedMetric, LatencyScope, comparison_claims};
use crate::document::traffic::{may_forward, share_served_by_leader};
use crate::document::{Block, MetricTile};
use crate::number_format::format_ms;
use crate::page::view_state::percentile_label;
use crate::tone::ColorTone;

/// They follow the headline's claims, so what is not comparable has no tile.
pub(super) fn before_and_after_tiles(input: ComparisonInput) -> Block {
    let ComparisonInput { comparison, runs, whole_runs, selection, percentile, .. } = input;
    let [before, after] = runs else { return Block::Tiles(Vec::new()) };
    let mark = if runs.iter().any(|run| run.total.latency(comparison.measure).is_approximate) {
        "≈"
    } else {
        ""
    };
    let tile = |claim| {
        let Claim::Change { metric, values, certainty } = claim else { return None };
        let name = match metric {
            ClaimedMetric::Latency(LatencyScope::Kind("reads")) => "Reads",
            ClaimedMetric::Latency(LatencyScope::Kind(_)) => "Writes",
            ClaimedMetric::Latency(LatencyScope::All) => "Latency",
            ClaimedMetric::Throughput => "Throughput",
            _ => return None,
        };
        let (texts, unit, statistic) = if metric.is_latency() {
            (values.map(format_ms), "ms", percentile_label(percentile) + " ")
        } else {
            (values.map(format_three_significant_digits), "/s", String::new())
        };
        let note = format!(
            "{statistic}{mark}{}{}",
            format_ratio_short(values[1] / values[0]),
            if certainty == Certainty::WithinNoise { ", within noise" } else { "" }
        );
        Some(MetricTile { name, value: texts.join(" → "), unit, note, tone: ColorTone::Plain })
    };
    let mut tiles = Vec::from_iter(
        comparison_claims(comparison, runs, whole_runs, percentile).into_iter().filter_map(tile),
    );
    let shares = share_served_by_leader(before)
        .zip(share_served_by_leader(after))
        .filter(|_| selection.seconds.is_none() && selection.nodes.is_empty());
    tiles.extend(shares.map(|(before, after)| MetricTile {
        name: if whole_runs.iter().any(|run| may_forward(run)) {
            "Sent to the leader"
        } else {
            "Served by the leader"
        },
        value: format!("{:.0} → {:.0}", 100.0 * before, 100.0 * after),
        unit: "%",
        note: String::new(),
        tone: ColorTone::Plain,
    }));
    Block::Tiles(tiles)
}
