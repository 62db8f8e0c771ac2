//! Finds groups among the requests of one operation.

use fwit_stats::latency_groups::bimodal::find_bimodal_split;
use fwit_stats::latency_groups::labels::{LabelEffect, label_effect};

use super::OperationLatencies;
use super::descriptions::describe_operation_grouping;
use super::view::{BimodalSplit, LabelValueLatency, LatencyByRequestLabel, OperationGrouping};

/// A label with fewer groups is preferred if it explains at most this much less of the variation.
const SIMPLER_LABEL_TOLERANCE: f64 = 0.03;

pub(super) fn find_groups_within_operation(
    requests: &OperationLatencies,
    clock_resolution_us: f64,
) -> OperationGrouping {
    let bimodal_split =
        find_bimodal_split(&requests.sample, clock_resolution_us).map(|found| BimodalSplit {
            cut_us: found.valley.boundary,
            below: found.valley.fraction_below,
            medians_us: [found.fast_median, found.slow_median],
            dip_p: found.dip.map(|dip| dip.p),
        });
    let mut labels =
        Vec::from_iter(requests.labels.iter().filter_map(label_effect).map(to_label_view));
    sort_best_label_first(&mut labels);
    let mut grouping = OperationGrouping {
        op: requests.op.clone(),
        count: requests.sample.sample_count(),
        bimodal_split,
        labels,
        description: String::new(),
    };
    grouping.description = describe_operation_grouping(&grouping);
    grouping
}

fn to_label_view(effect: LabelEffect) -> LatencyByRequestLabel {
    let groups = effect.groups.into_iter().map(|group| LabelValueLatency {
        name: group.name,
        count: group.count,
        p50_us: group.p50,
        p99_us: group.p99,
    });
    LatencyByRequestLabel {
        name: effect.label,
        eta_squared: effect.eta_squared,
        groups: groups.collect(),
    }
}

/// By how much they explain. If a label with fewer groups, such as the role, explains nearly as
/// much as the nodes do, it comes first.
fn sort_best_label_first(labels: &mut [LatencyByRequestLabel]) {
    labels.sort_by(|a, b| b.eta_squared.total_cmp(&a.eta_squared));
    let enough = labels.first().map_or(0.0, |best| best.eta_squared - SIMPLER_LABEL_TOLERANCE);
    let candidates = (0..labels.len()).filter(|index| labels[*index].eta_squared >= enough);
    if let Some(simplest) = candidates.min_by_key(|index| labels[*index].groups.len()) {
        labels[..=simplest].rotate_right(1);
    }
}
