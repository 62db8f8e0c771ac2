//! Saves a native run or experiment while it is in progress, so that it survives SIGKILL. A
//! checkpoint is an ordinary result file next to the output.

mod writer;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use fwit_plan::data::SecretHeaders;
use fwit_run_file::parts::PartOfRun;

pub use self::writer::RunCheckpointWriter;
use crate::flags::SaveFlags;
use crate::{files, terminal};

pub const INTERRUPTION_CAUSE: &str = "fwit was killed";

/// The default writes nothing. Clones share the file.
#[derive(Clone, Debug, Default)]
pub struct CheckpointFile {
    /// The beginning of its path.
    prefix: Option<PathBuf>,
    path: Arc<OnceLock<PathBuf>>,
    has_failed: Arc<AtomicBool>,
    secret_templates: SecretHeaders,
    /// Lets a part that was killed join the others.
    part_of: Option<Box<PartOfRun>>,
}

impl CheckpointFile {
    pub fn new(flags: &SaveFlags) -> CheckpointFile {
        let is_file = |path: &&Path| !files::is_stream(path) && !path.is_dir();
        let prefix =
            flags.output.as_deref().filter(is_file).unwrap_or(Path::new("fwit")).with_extension("");
        CheckpointFile {
            prefix: (!flags.no_save).then_some(prefix),
            secret_templates: flags.secret_templates.clone(),
            ..CheckpointFile::default()
        }
    }

    pub fn for_part(self, part_of: Option<Box<PartOfRun>>) -> CheckpointFile {
        CheckpointFile { part_of, ..self }
    }

    pub fn is_enabled(&self) -> bool {
        self.prefix.is_some()
    }

    /// The name has the result's ID, so that the next run does not replace the file.
    pub fn write(&self, id: &str, text: &str) {
        let Some(prefix) = &self.prefix else { return };
        let path =
            self.path.get_or_init(|| prefix.with_added_extension(format!("{id}.checkpoint.json")));
        if let Err(error) = files::write_output(path, &self.secret_templates.redact_in(text))
            && !self.has_failed.swap(true, Ordering::Relaxed)
        {
            terminal::print_stderr_line(&format!("A checkpoint was not saved: {error:#}"));
        }
    }

    pub fn remove(&self) {
        // A file that remains does no harm.
        if let Some(path) = self.path.get() {
            let _ = std::fs::remove_file(path);
        }
    }
}
