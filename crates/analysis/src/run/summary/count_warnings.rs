//! Reports contradictions in a run's totals.

use std::collections::BTreeSet;

use fwit_run_file::format::RunFile;

/// One sentence for each contradiction in the totals.
pub(super) fn list_count_warnings(file: &RunFile) -> Vec<String> {
    let known = BTreeSet::from_iter(file.operations.iter().map(|op| &op.name));
    let mut warnings = Vec::new();
    for (op, counts) in file.totals.iter().chain(&file.warmup_totals) {
        if !counts.outcomes_sum_to_issued() {
            warnings.push(format!(
                "The counts of “{op}” do not add up: {} issued, {} ended.",
                counts.issued,
                counts.counts_by_outcome().iter().sum::<u64>()
            ));
        }
        if !known.contains(op) {
            warnings.push(format!("“{op}” has counts, but this run has no such operation."));
        }
    }
    warnings
}
