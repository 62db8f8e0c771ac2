//! Validates an experiment whose results are only viewed.

use fwit_plan::plan::ValidationProblem;

use crate::experiment::format::ExperimentFile;
use crate::experiment::model::Experiment;

/// Like `Experiment::from_file`, but accepts an experiment that was already run even if sending
/// load to its nodes' addresses is no longer allowed.
pub(super) fn experiment_for_viewing(
    file: &ExperimentFile,
) -> Result<Experiment, Vec<ValidationProblem>> {
    let read = Experiment::from_file(file);
    match read {
        Err(problems) if !file.periods.is_empty() && problems.iter().all(is_about_nodes) => {
            let mut with_placeholder_nodes = file.clone();
            for (i, node) in with_placeholder_nodes.base.cluster.nodes.iter_mut().enumerate() {
                node.url = format!("http://node-{i}.invalid");
                node.extra_addresses.clear();
            }
            Experiment::from_file(&with_placeholder_nodes).map_err(|_| problems)
        }
        read => read,
    }
}

/// A problem states its place only as a path in the file.
fn is_about_nodes(problem: &ValidationProblem) -> bool {
    problem.field.starts_with("base.cluster.nodes")
}
