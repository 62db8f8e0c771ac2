//! Finds the commits that revisions name.

use std::fmt;

use anyhow::{Result, anyhow, ensure};

use super::git::{GitOutput, run_git, try_run_git};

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
