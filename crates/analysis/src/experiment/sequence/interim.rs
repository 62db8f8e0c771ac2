//! Judges an experiment between its pairs, so that it can end early.

use crate::experiment::compare;
use crate::experiment::format::ExperimentFile;
use crate::experiment::model::Experiment;
use crate::experiment::view::{InterimVerdict, ReportedVerdict, VariantComparison};

/// Verdicts on the pairs so far. They are based only on e-values, so they are valid at any time.
pub(super) fn interim_verdicts(file: &ExperimentFile) -> Vec<InterimVerdict> {
    let Ok(compared) = compare::interim_primary_comparisons(file) else { return Vec::new() };
    let verdicts_of = |c: &VariantComparison| -> Vec<InterimVerdict> {
        c.primaries
            .iter()
            .map(|m| InterimVerdict {
                metric: m.name.clone(),
                variant: c.variant,
                verdict: m.verdict,
                description: m.text.clone(),
            })
            .collect()
    };
    compared.iter().flat_map(verdicts_of).collect()
}

/// Whether the metric in `stop_when_decided` is decided in every comparison.
pub(super) fn is_stop_metric_decided(experiment: &Experiment, verdicts: &[InterimVerdict]) -> bool {
    let Some(metric) = &experiment.file.design.stop_when_decided else { return false };
    let mut matching = verdicts.iter().filter(|c| c.metric == *metric).peekable();
    matching.peek().is_some() && matching.all(|c| c.verdict != ReportedVerdict::Inconclusive)
}
