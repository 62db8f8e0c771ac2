//! Saves the results of a page's loads in the folder of `--output`.

use std::path::{Path, PathBuf};

use fwit_view_model::library::run_file_name;
use fwit_worker_protocol::FromWorker;

use crate::checkpoint::CheckpointFile;
use crate::flags::SaveFlags;
use crate::{run_metadata, save, terminal};

pub fn checkpoint_in(folder: &Path) -> CheckpointFile {
    CheckpointFile::new(&flags_for(folder.join("fwit.json")))
}

/// Saves the result in a run's last message, and says on the terminal how the run has ended.
pub fn save_and_announce(
    last_message: &FromWorker,
    folder: &Path,
    checkpoint: &CheckpointFile,
) -> Result<(), String> {
    let (name, id, json) = match last_message {
        FromWorker::Finished(run) => (&run.view.file.name, &run.view.file.id, &run.json),
        FromWorker::ExperimentFinished(experiment) => {
            (&experiment.view.name, &experiment.view.id, &experiment.json)
        }
        FromWorker::Failed(failure) => {
            announce(&format!("A load failed. {}", failure.messages.join(" ")));
            return Ok(());
        }
        // No other message ends a run.
        _ => return Ok(()),
    };
    let saved = save_as_new_file(folder, checkpoint, name, id, json);
    let path = saved.map_err(|error| format!("{error:#}")).inspect_err(|error| announce(error))?;
    announce(&format!("Saved as {}", path.display()));
    Ok(())
}

/// Never replaces a file: the page chooses the ID, and may repeat it.
fn save_as_new_file(
    folder: &Path,
    checkpoint: &CheckpointFile,
    name: &str,
    id: &str,
    json: &str,
) -> anyhow::Result<PathBuf> {
    let unused_name = run_file_name(name, &run_metadata::new_run_id()?);
    let preferred = folder.join(run_file_name(name, id));
    let path = if preferred.exists() { folder.join(&unused_name) } else { preferred };
    save::save_result(&flags_for(path.clone()), checkpoint, &unused_name, json)?;
    Ok(path)
}

fn flags_for(path: PathBuf) -> SaveFlags {
    SaveFlags { output: Some(path), ..SaveFlags::default() }
}

fn announce(line: &str) {
    terminal::print_stderr_line(&terminal::replace_control_chars_with_spaces(line));
}
