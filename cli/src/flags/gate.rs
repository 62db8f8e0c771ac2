//! The flags for CI: which checks decide the exit code, and where they are reported.

use std::path::{Path, PathBuf};

use clap::Args;

/// The files of `--junit` and `--markdown`.
#[derive(Clone, Copy, Debug, Default)]
pub struct ReportPaths<'a> {
    pub junit: Option<&'a Path>,
    pub markdown: Option<&'a Path>,
}

/// How the results of checks count for the exit code.
#[derive(Clone, Copy, Debug, Default, Args)]
pub struct ExitPolicyFlags {
    /// Succeed even if `verify` found lost writes, wrong values, stale reads or lost events
    #[arg(long)]
    pub allow_findings: bool,
    /// Exit with code 4 if a check is inconclusive
    #[arg(long)]
    pub strict: bool,
}

/// Checks of a run, and the files to write them to.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "For CI")]
pub struct RunGateFlags {
    /// Fail if the run is worse than the baseline by more than this, and not just by noise:
    /// "get.cluster.p95 +5 %", "rate -10 %"
    #[arg(long, value_name = "RULE", requires = "baseline")]
    pub fail_on: Vec<String>,
    /// An earlier run of the same plan. May be repeated: the run fails only if it is worse than all
    /// of them
    #[arg(long, value_name = "FILE", requires = "fail_on")]
    pub baseline: Vec<PathBuf>,
    #[command(flatten)]
    pub policy: ExitPolicyFlags,
    /// Print the figures and checks as JSON. Everything else goes to standard error
    #[arg(long)]
    pub json: bool,
    /// Write the checks as JUnit XML
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write the result as Markdown, for a pull request
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
}

/// Checks of an experiment, and the files to write them to.
#[derive(Clone, Debug, Default, Args)]
#[command(next_help_heading = "For CI")]
pub struct ExperimentGateFlags {
    /// Fail if a variant is worse than the first one in a metric, or fails a check of the plan
    #[arg(long)]
    pub fail_if_worse: bool,
    #[command(flatten)]
    pub policy: ExitPolicyFlags,
    /// Write the checks as JUnit XML
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Write the result as Markdown, for a pull request
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
}

impl RunGateFlags {
    pub fn report_paths(&self) -> ReportPaths<'_> {
        ReportPaths { junit: self.junit.as_deref(), markdown: self.markdown.as_deref() }
    }
}

impl ExperimentGateFlags {
    pub fn report_paths(&self) -> ReportPaths<'_> {
        ReportPaths { junit: self.junit.as_deref(), markdown: self.markdown.as_deref() }
    }
}
