//! Describes how the requests of one operation fall into groups.

use fwit_stats::latency_groups::bimodal::MIN_REQUESTS_FOR_MODES;

use super::numbers::{format_ms_without_unit, format_percent};
use crate::run::latency_groups::view::{
    LatencyByRequestLabel, OperationGrouping, REDIRECT_LABEL, ROLE_LABEL,
};

/// `the node asked explains 93 % (n2 1.20 ms, n1 2.50 ms)`.
fn describe_label_effect(label: &LatencyByRequestLabel) -> String {
    let groups: Vec<String> = label
        .groups
        .iter()
        .map(|g| format!("{} {} ms", g.name, format_ms_without_unit(g.p50_us)))
        .collect();
    let cause = match label.name.as_str() {
        ROLE_LABEL => "the role of the node asked",
        REDIRECT_LABEL => "whether it was redirected",
        _ => "the node asked",
    };
    format!(
        "{cause} explains {} of the variation ({})",
        format_percent(label.eta_squared),
        groups.join(", ")
    )
}

/// A sentence on the results for an operation's requests.
pub(in crate::run::latency_groups) fn describe_operation_grouping(
    grouping: &OperationGrouping,
) -> String {
    let mut out = match &grouping.bimodal_split {
        Some(h) => format!(
            "Two groups: {} around {} ms, {} around {} ms",
            format_percent(h.below),
            format_ms_without_unit(h.medians_us[0]),
            format_percent(1.0 - h.below),
            format_ms_without_unit(h.medians_us[1])
        ),
        None if grouping.count < MIN_REQUESTS_FOR_MODES => {
            format!(
                "Too few successful requests to evaluate their histogram ({}; \
                 {MIN_REQUESTS_FOR_MODES} are needed)",
                grouping.count
            )
        }
        None => "One group".into(),
    };
    match grouping.labels.first() {
        Some(best) if best.explains_latency_groups() => {
            out += &format!("; {}", describe_label_effect(best));
        }
        Some(_) if grouping.bimodal_split.is_some() => {
            out += "; neither node nor role nor redirect explains them";
        }
        _ => {}
    }
    out.push('.');
    out
}
