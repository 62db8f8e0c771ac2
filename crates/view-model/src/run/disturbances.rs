//! The disturbances of the load generator that a run's charts mark.

use fwit_analysis::run::view::{DisturbanceKind, DisturbanceSpan};

const MAX_LISTED_DISTURBANCES: usize = 8;
/// A shorter disturbance gets one time instead of two, because times have one decimal.
const MIN_DISTURBANCE_SPAN_S: f64 = 0.05;

/// Whether charts mark a disturbance. CPU pressure is not marked, because it usually lasts for most
/// of a run.
pub fn is_marked_in_charts(annotation: &DisturbanceSpan) -> bool {
    annotation.kind != DisturbanceKind::Pressure
}

/// The disturbances that charts over time mark, in a sentence. `None` if there are none.
pub fn describe_marked_disturbances(
    annotations: &[DisturbanceSpan],
    origin_s: u32,
) -> Option<String> {
    let marked = Vec::from_iter(annotations.iter().filter(|span| is_marked_in_charts(span)));
    if marked.is_empty() {
        return None;
    }
    let listed = marked.iter().take(MAX_LISTED_DISTURBANCES);
    let mut phrases = Vec::from_iter(listed.map(|span| describe_disturbance(span, origin_s)));
    if marked.len() > MAX_LISTED_DISTURBANCES {
        phrases.push(format!("{} more", marked.len() - MAX_LISTED_DISTURBANCES));
    }
    Some(format!("Marked in the charts: {}.", phrases.join("; ")))
}

fn describe_disturbance(span: &DisturbanceSpan, origin_s: u32) -> String {
    let from_s = span.at_s - f64::from(origin_s);
    let to_s = span.until_s - f64::from(origin_s);
    if span.until_s - span.at_s < MIN_DISTURBANCE_SPAN_S {
        format!("{} at {from_s:.1} s", span.description)
    } else {
        format!("{} {from_s:.1} to {to_s:.1} s", span.description)
    }
}
