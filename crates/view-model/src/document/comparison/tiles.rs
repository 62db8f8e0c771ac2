//! The key numbers of two runs or levels, before and after.

use fwit_analysis::judgement::{JudgedMetric, Scope};
use fwit_analysis::run::view::OperationKind;

use super::ComparisonInput;
use crate::comparison::change::{ChangeDescription, format_number, unit_label};
use crate::document::MetricTile;
use crate::document::traffic::{may_forward, share_served_by_leader};
use crate::tone::ColorTone;

pub(in crate::document) fn change_tile(judged: &JudgedMetric) -> MetricTile {
    let metric = &judged.estimate.metric;
    let (name, statistic) = match metric.scope {
        _ if metric.counts_failures() => ("Responses", metric.name.as_str()),
        _ if !metric.is_latency() => ("Throughput", ""),
        Scope::Kind(OperationKind::Read) => ("Reads", metric.name.trim_start_matches("read ")),
        Scope::Kind(_) => ("Writes", metric.name.trim_start_matches("write ")),
        _ => ("Latency", metric.name.as_str()),
    };
    let change = ChangeDescription::new(judged);
    let [before, after] = judged.estimate.values;
    let describe = |value: f64| {
        let is_bound = judged.estimate.is_lower_bound && value == before.max(after);
        format!("{}{}", if is_bound { ">" } else { "" }, format_number(metric, value))
    };
    MetricTile {
        name,
        value: format!("{} → {}", describe(before), describe(after)),
        unit: unit_label(metric),
        note: format!("{statistic} {}", change.text).trim_start().into(),
        tone: ColorTone::Plain,
    }
}

/// Whether a metric has a tile even if the headline does not name it.
pub(super) fn is_key_metric(judged: &JudgedMetric, chosen_quantile: f64) -> bool {
    use fwit_analysis::judgement::Statistic::Percentile;
    let metric = &judged.estimate.metric;
    let is_other_tail = metric.is_tail() && metric.statistic != Percentile(chosen_quantile);
    judged.verdict.is_comparable()
        && metric.operation().is_none()
        && !metric.counts_failures()
        && !is_other_tail
}

pub(super) fn leader_share_tile(input: ComparisonInput) -> Option<MetricTile> {
    let ComparisonInput { runs, whole_runs, selection, .. } = input;
    let [before, after] = runs else { return None };
    let [before, after] = [share_served_by_leader(before)?, share_served_by_leader(after)?];
    (selection.seconds.is_none() && selection.nodes.is_empty()).then(|| MetricTile {
        name: if whole_runs.iter().any(|run| may_forward(run)) {
            "Sent to the leader"
        } else {
            "Served by the leader"
        },
        value: format!("{:.0} → {:.0}", 100.0 * before, 100.0 * after),
        unit: "%",
        note: String::new(),
        tone: ColorTone::Plain,
    })
}
