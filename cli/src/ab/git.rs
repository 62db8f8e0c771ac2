//! The commits that `fwit ab` and `fwit bisect` compare, and their git worktrees.

use std::fmt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, anyhow, ensure};

/// The standard output of git or, if it failed, its standard error.
type GitOutput = Result<String, String>;

/// Runs git in the current folder. It is an error only if git can't be started.
fn try_run_git(args: &[&str]) -> Result<GitOutput> {
    let mut git = Command::new("git");
    // It must not wait for a password.
    git.args(args).env("GIT_TERMINAL_PROMPT", "0").stdin(Stdio::null());
    let output = git.output().context("cannot run git")?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    Ok(if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) })
}

/// Runs git in the current folder, and expects it to succeed.
pub fn run_git(args: &[&str]) -> Result<String> {
    try_run_git(args)?.map_err(|message| anyhow!("git {}: {message}", args.join(" ")))
}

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

const SHORT_HASH_CHARS: usize = 10;

/// Advice for shallow clones, which are the default in CI jobs.
const SHALLOW_CLONE_HINT: &str = " This clone has only a part of the history. In GitHub, add `fetch-depth: 0` to the \
                       checkout step. In GitLab, set `GIT_DEPTH: 0`.";

/// Resolves a revision to a commit hash. `revision` is never interpreted as a git option. A remote
/// branch that is missing from this clone, as in most CI jobs, is fetched.
pub fn resolve_commit(revision: &str) -> Result<String> {
    let commit_spec = format!("{revision}^{{commit}}");
    let find =
        || try_run_git(&["rev-parse", "--verify", "--quiet", "--end-of-options", &commit_spec]);
    let mut found = find()?;
    // An empty error message means that git works but does not know the revision.
    if found.as_ref().is_err_and(String::is_empty) {
        found = match fetch_remote_branch(revision)? {
            Ok(_) => find()?,
            Err(message) => Err(message),
        };
    }
    found.map_err(|message| {
        let message = if message.is_empty() { message } else { format!(": {message}") };
        let hint = if is_shallow_clone() { SHALLOW_CLONE_HINT } else { "" };
        anyhow!("git finds no revision “{revision}”{message}.{hint}")
    })
}

/// Fetches a branch given in the form `origin/main`.
fn fetch_remote_branch(revision: &str) -> Result<GitOutput> {
    let remotes = run_git(&["remote"])?;
    let Some((remote, branch)) = revision
        .split_once('/')
        .filter(|(remote, _)| remotes.lines().any(|known| known == *remote))
    else {
        return Ok(Err(String::new()));
    };
    let refs = format!("+refs/heads/{branch}:refs/remotes/{revision}");
    let mut args = vec!["fetch", "--quiet", "--no-tags"];
    // In a full clone, `--depth` would truncate the history.
    args.extend(is_shallow_clone().then_some("--depth=1"));
    args.extend([remote, refs.as_str()]);
    try_run_git(&args)
}

fn is_shallow_clone() -> bool {
    matches!(try_run_git(&["rev-parse", "--is-shallow-repository"]), Ok(Ok(output)) if output == "true")
}

/// Commits after one revision up to another, the oldest first.
///
/// # Errors
/// When there is no such revision, or nothing between them.
pub fn commits_between(good: &str, bad: &str) -> Result<Vec<GitCommit>> {
    let range = format!("{}..{}", resolve_commit(good)?, resolve_commit(bad)?);
    ensure!(
        !is_shallow_clone(),
        "The commits between {good} and {bad} are missing.{SHALLOW_CLONE_HINT}"
    );
    let list = run_git(&["log", "--first-parent", "--reverse", "--format=%H %s", &range])?;
    ensure!(!list.is_empty(), "there are no commits after {good} up to {bad}");
    let split = |line: &str| {
        let (hash, subject) = line.split_once(' ').unwrap_or((line, ""));
        GitCommit { hash: hash.to_owned(), subject: subject.to_owned() }
    };
    Ok(list.lines().map(split).collect())
}

#[derive(Clone, Debug)]
pub struct GitCommit {
    pub hash: String,
    pub subject: String,
}

impl fmt::Display for GitCommit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} “{}”", short_hash(&self.hash), self.subject)
    }
}

pub fn short_hash(hash: &str) -> &str {
    hash.get(..SHORT_HASH_CHARS).unwrap_or(hash)
}
