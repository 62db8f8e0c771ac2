//! Runs builds concurrently, and shows their progress in one line.

use std::io::{IsTerminal as _, Write as _};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail};

use crate::process;

/// Interval between progress updates on a terminal, where each replaces the last.
const TERMINAL_UPDATE_INTERVAL: Duration = Duration::from_millis(200);
/// Elsewhere, each update adds a line.
const LOG_UPDATE_INTERVAL: Duration = Duration::from_secs(15);
/// Returns to the start of the line, and erases it.
const CLEAR_LINE: &str = "\r\x1b[2K";

/// A cargo build whose progress is shown.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct CargoBuild {
    pub name: &'static str,
    /// Approximate number of crates that a clean build compiles.
    pub expected_crates: u32,
}

#[derive(Debug)]
struct SingleBuildProgress {
    build: CargoBuild,
    compiled_crates: u32,
    is_finished: bool,
}

#[derive(Debug)]
struct CombinedBuildProgress {
    builds: Vec<SingleBuildProgress>,
    started: Instant,
    last_printed: Option<Instant>,
}

/// Work to do after a build command has succeeded.
type PostBuildStep = Box<dyn FnOnce() -> Result<()> + Send>;

/// A build and the command that runs it.
pub(crate) struct BuildJob {
    build: CargoBuild,
    command: Command,
    post_build: Option<PostBuildStep>,
}

impl std::fmt::Debug for BuildJob {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BuildJob").field("build", &self.build).finish_non_exhaustive()
    }
}

impl BuildJob {
    pub fn new(build: CargoBuild, command: Command) -> Self {
        Self { build, command, post_build: None }
    }

    /// The build counts as finished only after this step.
    pub fn followed_by(self, step: impl FnOnce() -> Result<()> + Send + 'static) -> Self {
        Self { post_build: Some(Box::new(step)), ..self }
    }

    /// `index` is this job's place in `progress`.
    fn run(mut self, index: usize, progress: &Mutex<CombinedBuildProgress>) -> Result<()> {
        let lock_progress = || progress.lock().unwrap_or_else(PoisonError::into_inner);
        let ended = process::run_command(&mut self.command, |line| {
            let mut progress = lock_progress();
            if line.is_some_and(announces_crate) {
                progress.builds[index].compiled_crates += 1;
            }
            progress.print_if_due();
        })?;
        if !ended.success {
            let name = process::format_command(&self.command);
            let tail = &ended.tail;
            bail!("`{name}` failed: {}\n{tail}", ended.failure_reason());
        }
        if let Some(step) = self.post_build {
            step()?;
        }

        let mut progress = lock_progress();
        progress.builds[index].is_finished = true;
        progress.print_if_due();
        Ok(())
    }
}

/// Whether this is the line that cargo prints when it starts to compile a crate.
fn announces_crate(line: &str) -> bool {
    line.trim_start().starts_with("Compiling ")
}

/// Runs the builds concurrently and shows their progress. Their output is shown only on failure.
pub(crate) fn run_builds_with_progress(jobs: Vec<BuildJob>) -> Result<()> {
    let builds = jobs.iter().map(|job| SingleBuildProgress {
        build: job.build,
        compiled_crates: 0,
        is_finished: false,
    });
    let progress = Mutex::new(CombinedBuildProgress {
        builds: builds.collect(),
        started: Instant::now(),
        last_printed: None,
    });
    let outcome = thread::scope(|scope| {
        let progress = &progress;
        let mut threads = Vec::new();
        for (index, job) in jobs.into_iter().enumerate() {
            threads.push(scope.spawn(move || job.run(index, progress)));
        }
        threads.into_iter().try_for_each(|build| {
            build.join().unwrap_or_else(|_| Err(anyhow!("a build's thread panicked")))
        })
    });
    if std::io::stderr().is_terminal() {
        eprint!("{CLEAR_LINE}");
    }
    outcome
}

impl CombinedBuildProgress {
    fn print_if_due(&mut self) {
        let terminal = std::io::stderr().is_terminal();
        let interval = if terminal { TERMINAL_UPDATE_INTERVAL } else { LOG_UPDATE_INTERVAL };
        if self.last_printed.is_some_and(|last| last.elapsed() < interval) {
            return;
        }
        self.last_printed = Some(Instant::now());
        let line = self.format_progress_line(self.started.elapsed());
        if terminal {
            eprint!("{CLEAR_LINE}{line}");
            // If the terminal is gone, only a line of progress is lost.
            let _ = std::io::stderr().flush();
        } else {
            eprintln!("{line}");
        }
    }

    /// `page: 120 of about 280 crates, cluster: done, 3:10 min so far`
    fn format_progress_line(&self, elapsed: Duration) -> String {
        let mut text = String::new();
        for SingleBuildProgress { build, compiled_crates: compiled, is_finished } in &self.builds {
            let all = build.expected_crates.max(*compiled);
            let state = if *is_finished {
                "done".into()
            } else {
                format!("{compiled} of about {all} crates")
            };
            text += &format!("{}: {state}, ", build.name);
        }
        format!("{text}{} so far", process::format_minutes(elapsed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE_BUILD: CargoBuild = CargoBuild { name: "page", expected_crates: 200 };
    const CLUSTER_BUILD: CargoBuild = CargoBuild { name: "cluster", expected_crates: 100 };

    #[test]
    fn progress_line_summarizes_all_builds() {
        let parts = vec![
            SingleBuildProgress { build: PAGE_BUILD, compiled_crates: 100, is_finished: false },
            SingleBuildProgress { build: CLUSTER_BUILD, compiled_crates: 90, is_finished: true },
        ];
        let progress =
            CombinedBuildProgress { builds: parts, started: Instant::now(), last_printed: None };
        assert_eq!(
            progress.format_progress_line(Duration::from_secs(75)),
            "page: 100 of about 200 crates, cluster: done, 1:15 min so far"
        );
    }

    #[cfg(unix)]
    #[test]
    fn failed_build_reports_its_output() {
        let command = |script: &str| {
            let mut command = Command::new("sh");
            command.args(["-c", script]);
            command
        };
        let failing = command("echo one; echo error: two; exit 1");
        let error = run_builds_with_progress(vec![
            BuildJob::new(PAGE_BUILD, command("exit 0")),
            BuildJob::new(CLUSTER_BUILD, failing),
        ])
        .unwrap_err();
        let error = error.to_string();
        assert!(error.contains("error: two (exit status: 1)") && error.contains("one"), "{error}");
    }
}
