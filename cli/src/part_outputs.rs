//! Keeps the parts of a run from writing to the same file.
//!
//! The first part that wants a name claims it with a hidden file beside it, which has the part's
//! number. The claim stays until another run uses the name, because a part may begin late.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use fwit_plan::digest::sha256_hex;
use fwit_run_file::import_source::file_stem;

use crate::flags::{PartFlags, RunFlags};
use crate::part::resolve_part_of_process;
use crate::{files, terminal};

/// Of the hash that stands for a run in the name of a claim.
const HASH_DIGITS: usize = 12;

/// Adds the part's number to each output whose name another part of the run has claimed.
pub fn claim_output_names(flags: &mut RunFlags) -> Result<()> {
    let PartFlags { part: Some(choice), start_at: Some(start_at), run_id: Some(run_id) } =
        &flags.part
    else {
        return Ok(());
    };
    let claimant = Claimant {
        run: sha256_hex(format!("{start_at} {run_id}").as_bytes())[..HASH_DIGITS].into(),
        number: (resolve_part_of_process(*choice)?.index + 1).to_string(),
    };
    let outputs = [
        flags.gate.junit.as_mut(),
        flags.gate.markdown.as_mut(),
        flags.sim_and_save.save.output.as_mut(),
        flags.native.log.log.as_mut().map(|log| &mut log.path),
    ];
    for path in
        outputs.into_iter().flatten().filter(|path| !files::is_stream(path) && !path.is_dir())
    {
        *path = claimant
            .claim_free_name(path)
            .with_context(|| format!("nothing can be written to {}", path.display()))?;
    }
    Ok(())
}

struct Claimant {
    run: String,
    number: String,
}

impl Claimant {
    fn claim_free_name(&self, path: &Path) -> Result<PathBuf> {
        let name = path.file_name().context("name a file")?.to_string_lossy();
        files::create_parent_folder(path)?;
        let folder = std::path::absolute(path)?.with_file_name("");
        if self.try_claim(&folder, &name)? {
            return Ok(path.into());
        }
        let (stem, extensions) = name
            .split_at(name.floor_char_boundary(file_stem(&name).trim_end_matches(".fwit").len()));
        let numbered = format!("{stem}-part{}{extensions}", self.number);
        ensure!(
            self.try_claim(&folder, &numbered)?,
            "other parts write it and {numbered}: name another file"
        );
        terminal::print_stderr_line(&format!(
            "Another part writes {name}, so this one writes {numbered}."
        ));
        Ok(path.with_file_name(numbered))
    }

    /// `false` if another part has the name.
    fn try_claim(&self, folder: &Path, name: &str) -> io::Result<bool> {
        let prefix = format!(".{name}.fwit-claim-");
        let claim = folder.join(format!("{prefix}{}", self.run));
        match File::create_new(&claim) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                return Ok(fs::read_to_string(&claim)? == self.number);
            }
            created => created?.write_all(self.number.as_bytes())?,
        }
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let is_of_earlier_run = entry
                .file_name()
                .to_string_lossy()
                .strip_prefix(&prefix)
                .is_some_and(|run| run != self.run && run.len() == HASH_DIGITS);
            if is_of_earlier_run {
                // One that remains does no harm.
                let _ = fs::remove_file(entry.path());
            }
        }
        Ok(true)
    }
}
