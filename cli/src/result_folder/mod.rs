//! The folder in which a sweep saves its results.

mod earlier_results;

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use fwit_view_model::library::run_file_name;

use self::earlier_results::announce_earlier_results;
use crate::checkpoint::CheckpointFile;
use crate::files::STDIO_PATH;
use crate::flags::{ReportPaths, SaveFlags};
use crate::{run_metadata, save};

/// `path` is `None` with `--no-save`. File names have unique IDs, so an existing folder keeps its files.
pub struct ResultFolder {
    pub path: Option<PathBuf>,
    flags: SaveFlags,
}

impl ResultFolder {
    pub fn create(flags: &SaveFlags, reports: ReportPaths<'_>) -> Result<ResultFolder> {
        let path =
            flags.output.clone().unwrap_or(format!("sweep-{}", run_metadata::new_run_id()?).into());
        let names_file = path == Path::new(STDIO_PATH)
            || path.is_file()
            || path.extension().is_some_and(|extension| extension == "json");
        ensure!(!names_file, "a sweep saves several files: name a folder for --output");
        if !flags.no_save {
            announce_earlier_results(&path);
            std::fs::create_dir_all(&path)
                .with_context(|| format!("cannot create {}", path.display()))?;
        }
        let folder = ResultFolder { path: (!flags.no_save).then_some(path), flags: flags.clone() };
        save::check_outputs_writable(&folder.flags_for("fwit"), reports)?;
        Ok(folder)
    }

    fn flags_for(&self, name: &str) -> SaveFlags {
        SaveFlags {
            output: self.path.as_ref().map(|folder| folder.join(name)),
            ..self.flags.clone()
        }
    }

    pub fn checkpoint(&self) -> CheckpointFile {
        CheckpointFile::new(&self.flags_for("fwit"))
    }

    /// The files sort by `index`.
    pub fn save(
        &self,
        checkpoint: &CheckpointFile,
        index: usize,
        name: &str,
        id: &str,
        text: &str,
    ) -> Result<Option<PathBuf>> {
        let name = run_file_name(&format!("{:02} {name}", index + 1), id);
        save::save_result(&self.flags_for(&name), checkpoint, &name, text)
    }
}
