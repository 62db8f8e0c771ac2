//! Refuses a command line whose outputs would replace each other, or an input of another kind.

mod named_files;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};

use self::named_files::{FileKind, NamedFiles, OutputFile};
use crate::files;
use crate::flags::CliCommand;

fn kind_of_content(path: &Path) -> FileKind {
    let bytes = fs::read(path).unwrap_or_default();
    if fwit_run_file::read_run_file(&bytes).is_ok() {
        FileKind::Run
    } else if fwit_analysis::experiment::read_and_analyze_experiment(&bytes).is_ok() {
        FileKind::Experiment
    } else if path.extension().is_some_and(|extension| extension == "html") {
        FileKind::Report
    } else {
        FileKind::Other
    }
}

/// One spelling for all paths of a file, which need not exist yet. `None` for a stream.
fn canonical_path(path: &Path) -> Option<PathBuf> {
    if files::is_stream(path) {
        return None;
    }
    let absolute = std::path::absolute(path).ok()?;
    let in_canonical_folder =
        || Some(absolute.parent()?.canonicalize().ok()?.join(path.file_name()?));
    Some(absolute.canonicalize().ok().or_else(in_canonical_folder).unwrap_or(absolute))
}

pub fn check_path_conflicts(command: &CliCommand) -> Result<()> {
    let NamedFiles { inputs, outputs } = NamedFiles::from_command(command);
    for (index, OutputFile { flag, path, kind }) in outputs.iter().enumerate() {
        let Some(canonical) = canonical_path(path) else { continue };
        let is_same = |other: &Path| canonical_path(other).as_ref() == Some(&canonical);
        let name = path.display();
        for OutputFile { flag: other_flag, path: other, .. } in &outputs[..index] {
            ensure!(!is_same(other), "{flag} and {other_flag} both write {name}: name two files");
        }
        for input in inputs.iter().filter(|input| input.path.is_file() && is_same(&input.path)) {
            let input_kind = input.kind.unwrap_or_else(|| kind_of_content(&input.path));
            ensure!(
                input_kind == *kind && *kind != FileKind::Other,
                "{flag} would replace {name}, which this command reads: name another file"
            );
        }
    }
    Ok(())
}
