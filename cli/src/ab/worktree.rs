//! Revisions of a git repository, each in its own folder.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, anyhow, ensure};

/// Prefix of the folders' names. The id of the process that made the folder follows.
const PREFIX: &str = "fwit-ab-tree-";

/// What to do in a job whose clone is shallow, as they are by default.
const SHALLOW: &str = " This clone has only a part of the history. In GitHub, add `fetch-depth: 0` to the \
                       checkout step. In GitLab, set `GIT_DEPTH: 0`.";

/// The files of a revision, or the working tree of the user.
#[derive(Debug)]
pub struct Tree {
    pub folder: PathBuf,
    /// The short hash of the commit; `None` for a folder that is not removed at the end.
    pub commit: Option<String>,
}

/// Runs git in the current folder. Returns what it printed, also if it failed.
fn try_git(words: &[&str]) -> Result<Result<String, String>> {
    let mut git = Command::new("git");
    // It must not wait for a password.
    git.args(words).env("GIT_TERMINAL_PROMPT", "0").stdin(Stdio::null());
    let output = git.output().context("cannot run git")?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    Ok(if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) })
}

/// Runs git in the current folder.
fn git(words: &[&str]) -> Result<String> {
    try_git(words)?.map_err(|why| anyhow!("git {}: {why}", words.join(" ")))
}

/// The commit of a revision. `revision` is never read as an option of git. If it is a branch of a
/// remote that this clone does not have, as in most jobs, it is fetched.
pub fn commit(revision: &str) -> Result<String> {
    let wanted = format!("{revision}^{{commit}}");
    let find = || try_git(&["rev-parse", "--verify", "--quiet", "--end-of-options", &wanted]);
    let mut found = find()?;
    // Without a message, git works, but does not know the revision.
    if found.as_ref().is_err_and(String::is_empty) {
        found = match fetch(revision)? {
            Ok(_) => find()?,
            Err(why) => Err(why),
        };
    }
    found.map_err(|why| {
        let why = if why.is_empty() { why } else { format!(": {why}") };
        let remedy = if is_shallow() { SHALLOW } else { "" };
        anyhow!("git finds no revision “{revision}”{why}.{remedy}")
    })
}

/// Fetches a branch that is named as `origin/main`.
fn fetch(revision: &str) -> Result<Result<String, String>> {
    let remotes = git(&["remote"])?;
    let Some((remote, branch)) = revision
        .split_once('/')
        .filter(|(remote, _)| remotes.lines().any(|known| known == *remote))
    else {
        return Ok(Err(String::new()));
    };
    let refs = format!("+refs/heads/{branch}:refs/remotes/{revision}");
    // In a whole clone, a depth would cut off its history.
    let depth = if is_shallow() { "--depth=1" } else { "--no-tags" };
    try_git(&["fetch", "--quiet", "--no-tags", depth, remote, &refs])
}

fn is_shallow() -> bool {
    matches!(try_git(&["rev-parse", "--is-shallow-repository"]), Ok(Ok(answer)) if answer == "true")
}

/// Commits after one revision up to another, the oldest first: hash and subject.
///
/// # Errors
/// When there is no such revision, or nothing between them.
pub fn between(good: &str, bad: &str) -> Result<Vec<(String, String)>> {
    let range = format!("{}..{}", commit(good)?, commit(bad)?);
    ensure!(!is_shallow(), "The commits between {good} and {bad} are missing.{SHALLOW}");
    let list = git(&["log", "--first-parent", "--reverse", "--format=%H %s", &range])?;
    ensure!(!list.is_empty(), "there are no commits after {good} up to {bad}");
    let split = |line: &str| {
        let (hash, subject) = line.split_once(' ').unwrap_or((line, ""));
        (hash.to_owned(), subject.to_owned())
    };
    Ok(list.lines().map(split).collect())
}

impl Tree {
    /// Checks out a commit in a folder that is kept. A folder that exists is used again.
    pub fn kept(commit: &str, folder: PathBuf) -> Result<Tree> {
        if !folder.join(".git").exists() {
            check_out(commit, &folder)?;
        }
        // An earlier attempt may have failed to fetch them.
        fill_submodules(&folder)?;
        Ok(Tree { folder, commit: None })
    }

    /// Checks out a revision in a temporary folder, which is removed at the end.
    ///
    /// # Errors
    /// When there is no such revision, or git can't create the folder.
    pub fn of(revision: &str, letter: char) -> Result<Tree> {
        let commit = commit(revision)?;
        let prefix = format!("{PREFIX}{}-{letter}-", std::process::id());
        let folder =
            tempfile::TempDir::with_prefix(prefix).context("cannot make a temporary folder")?;
        check_out(&commit, folder.path())?;
        let tree = Tree { folder: folder.keep(), commit: Some(commit.chars().take(10).collect()) };
        fill_submodules(&tree.folder)?;
        Ok(tree)
    }

    /// The working tree of the user.
    pub fn as_it_is() -> Result<Tree> {
        Ok(Tree { folder: git(&["rev-parse", "--show-toplevel"])?.into(), commit: None })
    }
}

fn check_out(commit: &str, folder: &Path) -> Result<()> {
    let path = folder.to_string_lossy();
    git(&["worktree", "add", "--quiet", "--detach", "--force", &path, commit]).map(drop)
}

/// Fetches the submodules of a new working tree, if the user's own has any: git leaves them empty.
fn fill_submodules(folder: &Path) -> Result<()> {
    let are_used = try_git(&["config", "--get-regexp", r"^submodule\..*\.url$"])?.is_ok();
    if are_used && folder.join(".gitmodules").exists() {
        let path = folder.to_string_lossy();
        git(&["-C", &path, "submodule", "update", "--quiet", "--init", "--recursive"])
            .context("the submodules can't be fetched")?;
    }
    Ok(())
}

impl Drop for Tree {
    fn drop(&mut self) {
        if self.commit.is_some() {
            remove(&self.folder);
        }
    }
}

fn remove(folder: &Path) {
    // What is left is removed by the next `fwit ab`.
    let _ = git(&["worktree", "remove", "--force", &folder.to_string_lossy()]);
}

/// Removes folders that a killed `fwit ab` left behind.
pub fn remove_left() {
    let list = git(&["worktree", "list", "--porcelain"]).unwrap_or_default();
    for folder in list.lines().filter_map(|line| line.strip_prefix("worktree ")).map(Path::new) {
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let owner = name.strip_prefix(PREFIX).and_then(|rest| rest.split('-').next());
        let owner = owner.and_then(|id| id.parse().ok()).and_then(rustix::process::Pid::from_raw);
        if owner.is_some_and(|owner| rustix::process::test_kill_process(owner).is_err()) {
            remove(folder);
        }
    }
}
