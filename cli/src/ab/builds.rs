//! Prepares the two builds that the command line names.

use std::env;

use anyhow::{Result, bail};
use fwit_quantities::sides::Sides;

use super::variant_build::VariantBuild;
use super::worktree::{self, Worktree};
use crate::flags::ComparedBuildsFlags;
use crate::progress::ProgressReporter;

/// The two builds, with the Git worktrees that they run in.
pub struct BuildPair {
    pub builds: Sides<VariantBuild>,
    /// Must outlive the builds: dropping a worktree removes its folder.
    pub worktrees: Vec<Worktree>,
}

/// The builds that the command line names, ready to start.
pub fn prepare_builds(
    flags: &ComparedBuildsFlags,
    progress: &ProgressReporter,
) -> Result<BuildPair> {
    if !flags.a_nodes.is_empty() {
        let builds = Sides {
            baseline: VariantBuild::from_running_cluster('a', &flags.a_nodes)?,
            candidate: VariantBuild::from_running_cluster('b', &flags.b_nodes)?,
        };
        return Ok(BuildPair { builds, worktrees: Vec::new() });
    }
    if let (Some(a), Some(b)) = (&flags.a, &flags.b) {
        let current_dir = env::current_dir()?;
        let a = VariantBuild::new('a', "A".into(), a.clone(), current_dir.clone(), None)?;
        let b = VariantBuild::new('b', "B".into(), b.clone(), current_dir, Some(&a))?;
        return Ok(BuildPair { builds: Sides::new(a, b), worktrees: Vec::new() });
    }
    let (Some(revisions), Some(run)) = (&flags.git, &flags.run) else {
        bail!("say which builds: --a and --b, or --git and --run");
    };
    build_revisions(revisions, flags.build.as_deref(), run, progress)
}

/// Checks out and builds `A..B`, or `A` and the working copy.
fn build_revisions(
    revisions: &str,
    build_command: Option<&str>,
    run_command: &str,
    progress: &ProgressReporter,
) -> Result<BuildPair> {
    worktree::remove_stale_worktrees();
    let trees = match revisions.split_once("..") {
        Some((a, b)) => Sides::new(
            Worktree::check_out_temporary(a, 'a')?,
            Worktree::check_out_temporary(b, 'b')?,
        ),
        None => {
            Sides::new(Worktree::check_out_temporary(revisions, 'a')?, Worktree::working_copy()?)
        }
    };

    let new_build = |letter: char, tree: &Worktree, other: Option<&VariantBuild>| {
        let commit = tree.temporary_commit().unwrap_or("working tree");
        let name = format!("{} ({commit})", letter.to_ascii_uppercase());
        VariantBuild::new(letter, name, run_command.to_owned(), tree.folder().to_owned(), other)
    };
    let baseline = new_build('a', &trees.baseline, None)?;
    let candidate = new_build('b', &trees.candidate, Some(&baseline))?;
    let builds = Sides { baseline, candidate };

    if let Some(command) = build_command {
        for build in &builds {
            build.run_build_command(command, progress)?;
        }
    }
    Ok(BuildPair { builds, worktrees: trees.into_iter().collect() })
}
