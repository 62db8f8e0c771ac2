//! `fwit compare --pair`: matches operations that have different names in the runs.

use anyhow::{Result, ensure};
use fwit_analysis::run::operation_aliases::{
    OperationAliases, rename_operations, unmatched_operations,
};
use fwit_analysis::run::summary;

use crate::files::LoadedRun;

/// Renames operations of the later runs. `names` has two names per pair.
pub fn rename_paired_operations(runs: &mut [LoadedRun], names: &[String]) -> Result<()> {
    let candidates =
        unmatched_operations(&runs.iter().map(|run| run.view.op_names()).collect::<Vec<_>>());
    let mut pairs = OperationAliases::new();
    for [other, first] in names.as_chunks().0 {
        let describe_candidate = |(op, partners): (&&str, &Vec<&str>)| {
            format!("“{op}” with “{}”", partners.join("” or “"))
        };
        ensure!(
            candidates
                .get(other.as_str())
                .is_some_and(|partners| partners.contains(&first.as_str())),
            "--pair: “{other}” can't be paired with “{first}”. Possible pairs: {}",
            if candidates.is_empty() {
                "none".into()
            } else {
                candidates.iter().map(describe_candidate).collect::<Vec<_>>().join("; ")
            }
        );
        pairs.insert(other.clone(), first.clone());
    }
    if pairs.is_empty() {
        return Ok(());
    }

    for run in runs.iter_mut().skip(1) {
        rename_operations(&mut run.file, &pairs);
        run.view = summary::build_run_view(&run.file);
    }
    Ok(())
}
