//! Joins the files of the parts of runs.

use fwit_analysis::run::merge::PartJoiner;
use fwit_run_file::read_run_file;
use fwit_tasks::to_opened_run;
use fwit_worker_protocol::OpenedRun;

/// Returns each run with the index of its first file. Files that are no part are left out.
pub(super) fn join_parts(files: Vec<String>) -> Result<Vec<(usize, OpenedRun)>, String> {
    let mut joiner = PartJoiner::default();
    let mut first_files = Vec::new();
    for (index, json) in files.into_iter().enumerate() {
        let mut file = read_run_file(json.as_bytes()).map_err(|error| error.to_string())?;
        let Some(part) = file.part_of.take() else { continue };
        joiner.add(&part, file)?;
        first_files.resize(joiner.run_count(), index);
    }
    let runs = first_files.into_iter().zip(joiner.into_runs());
    runs.map(|(first_file, run)| Ok((first_file, to_opened_run(&run?)))).collect()
}
