//! The folder in which a sweep saves its results.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use fwit_view_model::library::run_file_name;
use fwit_view_model::number_format::format_count_with_noun;

use crate::checkpoint::CheckpointFile;
use crate::files::STDIO_PATH;
use crate::flags::{ReportPaths, SaveFlags};
use crate::{run_metadata, save, terminal};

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

/// A result names its format within this many bytes.
const HEAD_BYTES: u64 = 100;

/// Warns that the sweep's results will be read together with those that its folder has.
fn announce_earlier_results(folder: &Path) {
    let paths = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let count = paths.filter(|path| path.is_file() && is_result_file(path)).count();
    if count > 0 {
        terminal::print_stderr_line(&format!(
            "{} already has {}. `fwit compare` and `fwit open` take earlier runs with the same settings for repeats. To keep them apart, use another folder or a --tag.",
            folder.display(),
            format_count_with_noun(count as u64, "result")
        ));
    }
}

/// A guess from the name or the first bytes, because parsing every file would delay the start.
fn is_result_file(path: &Path) -> bool {
    if path.to_string_lossy().ends_with(".fwit.json.gz") {
        return true;
    }
    let mut head = Vec::new();
    if File::open(path).and_then(|file| file.take(HEAD_BYTES).read_to_end(&mut head)).is_err() {
        return false;
    }
    let head = String::from_utf8_lossy(&head);
    ["\"fwit-run\"", "\"fwit-experiment\""].iter().any(|format| head.contains(format))
}
