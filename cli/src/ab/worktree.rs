//! Checks out revisions of a Git repository, each in its own worktree.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};

use super::commits::{resolve_commit, short_hash};
use super::git::{run_git, try_run_git};

/// Prefix of the worktree folders' names. The id of the process that created the folder follows.
const FOLDER_PREFIX: &str = "fwit-ab-tree-";

/// A checkout of a revision, or the user's working copy.
#[derive(Debug)]
pub struct Worktree {
    folder: PathBuf,
    lifetime: Lifetime,
}

#[derive(Debug)]
enum Lifetime {
    Kept,
    /// Removed when the worktree is dropped.
    Temporary {
        commit: String,
    },
}

impl Worktree {
    /// Checks out a commit in a folder that is kept. A folder that exists is used again.
    pub fn check_out_persistent(commit: &str, folder: PathBuf) -> Result<Worktree> {
        if !folder.join(".git").exists() {
            add_worktree(commit, &folder)?;
        }
        // An earlier attempt may have failed to fetch them.
        init_submodules(&folder)?;
        Ok(Worktree { folder, lifetime: Lifetime::Kept })
    }

    /// Checks out a revision in a temporary folder, which is removed at the end.
    ///
    /// # Errors
    /// When there is no such revision, or git can't create the folder.
    pub fn check_out_temporary(revision: &str, variant_letter: char) -> Result<Worktree> {
        let commit = resolve_commit(revision)?;
        let prefix = format!("{FOLDER_PREFIX}{}-{variant_letter}-", std::process::id());
        let folder =
            tempfile::TempDir::with_prefix(prefix).context("cannot make a temporary folder")?;
        add_worktree(&commit, folder.path())?;
        let tree = Worktree { folder: folder.keep(), lifetime: Lifetime::Temporary { commit } };
        init_submodules(&tree.folder)?;
        Ok(tree)
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// The short hash of a temporary checkout's commit.
    pub fn temporary_commit(&self) -> Option<&str> {
        match &self.lifetime {
            Lifetime::Kept => None,
            Lifetime::Temporary { commit } => Some(short_hash(commit)),
        }
    }

    pub fn working_copy() -> Result<Worktree> {
        Ok(Worktree {
            folder: run_git(&["rev-parse", "--show-toplevel"])?.into(),
            lifetime: Lifetime::Kept,
        })
    }
}

fn add_worktree(commit: &str, folder: &Path) -> Result<()> {
    let path = folder.to_string_lossy();
    run_git(&["worktree", "add", "--quiet", "--detach", "--force", &path, commit]).map(drop)
}

/// Fetches the submodules of a new worktree if the user's working copy uses any, because git leaves
/// them empty.
fn init_submodules(folder: &Path) -> Result<()> {
    let are_used = try_run_git(&["config", "--get-regexp", r"^submodule\..*\.url$"])?.is_ok();
    if are_used && folder.join(".gitmodules").exists() {
        let path = folder.to_string_lossy();
        run_git(&["-C", &path, "submodule", "update", "--quiet", "--init", "--recursive"])
            .context("the submodules can't be fetched")?;
    }
    Ok(())
}

impl Drop for Worktree {
    fn drop(&mut self) {
        if matches!(self.lifetime, Lifetime::Temporary { .. }) {
            remove_worktree(&self.folder);
        }
    }
}

fn remove_worktree(folder: &Path) {
    // If this fails, the next `fwit ab` removes the worktree.
    let _ = run_git(&["worktree", "remove", "--force", &folder.to_string_lossy()]);
}

/// Removes folders that a killed `fwit ab` left behind.
pub fn remove_stale_worktrees() {
    let list = run_git(&["worktree", "list", "--porcelain"]).unwrap_or_default();
    for folder in list.lines().filter_map(|line| line.strip_prefix("worktree ")).map(Path::new) {
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let owner = name.strip_prefix(FOLDER_PREFIX).and_then(|rest| rest.split('-').next());
        let owner = owner.and_then(|id| id.parse().ok()).and_then(rustix::process::Pid::from_raw);
        if owner.is_some_and(|owner| rustix::process::test_kill_process(owner).is_err()) {
            remove_worktree(folder);
        }
    }
}
