//! Recommends for or against leader stickiness, after an experiment that varied only that.

use fwit_analysis::experiment::STICKINESS_PATHS;
use fwit_analysis::experiment::view::{ExperimentView, VariantComparison};

/// Whether a variant's clients stick to the leader. `None` unless that is all that it sets.
fn is_sticky_variant(view: &ExperimentView, variant: usize) -> Option<bool> {
    let changes = &view.variants.get(variant)?.changes;
    if !changes.iter().all(|(path, _)| STICKINESS_PATHS.contains(&path.as_str())) {
        return None;
    }
    let [disabling_path, _] = STICKINESS_PATHS;
    let (_, is_disabled) = changes.iter().find(|(path, _)| path == disabling_path)?;
    Some(is_disabled != "true")
}

/// Whether sticking to the leader has the lower median. `None` without a proven difference.
struct StickinessEffect {
    helps_reads: Option<bool>,
    helps_writes: Option<bool>,
}

/// `None` unless the two variants differ only in whether clients stick to the leader.
fn find_stickiness_effect(
    view: &ExperimentView,
    c: &VariantComparison,
) -> Option<StickinessEffect> {
    let is_candidate_sticky = is_sticky_variant(view, c.variant as usize)?;
    if is_sticky_variant(view, 0)? == is_candidate_sticky {
        return None;
    }
    let helps = |id: &str| {
        let found = c.primaries.iter().find(|m| m.id == id && m.is_relevant_difference());
        found.map(|m| m.improves == is_candidate_sticky)
    };
    Some(StickinessEffect { helps_reads: helps("read.p50"), helps_writes: helps("write.p50") })
}

/// It says nothing about a kind of operations without a proven difference.
pub(super) fn stickiness_recommendation(
    view: &ExperimentView,
    c: &VariantComparison,
) -> Option<&'static str> {
    let effect = find_stickiness_effect(view, c)?;
    Some(match (effect.helps_reads, effect.helps_writes) {
        (Some(true), Some(true)) => "Let clients stick to the leader.",
        (Some(false), Some(false)) => "Don't let clients stick to the leader.",
        (Some(false), Some(true)) => "Stick to the leader for writes, but not for reads.",
        (Some(true), Some(false)) => "Stick to the leader for reads, but not for writes.",
        (Some(true), None) => "Stick to the leader for reads.",
        (Some(false), None) => "Don't stick to the leader for reads.",
        (None, Some(true)) => "Stick to the leader for writes.",
        (None, Some(false)) => "Don't stick to the leader for writes.",
        (None, None) => return None,
    })
}
