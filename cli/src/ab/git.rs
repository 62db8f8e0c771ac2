//! Runs git in the current folder.

use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, anyhow};

/// The standard output of git or, if it failed, its standard error.
pub type GitOutput = Result<String, String>;

/// Runs git in the current folder. It is an error only if git can't be started.
pub fn try_run_git(args: &[&str]) -> Result<GitOutput> {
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
