//! Runs builds concurrently, and shows their progress in one line.

use std::io::{IsTerminal as _, Write as _};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail};

use crate::process;

/// Interval between progress updates: on a terminal, where each replaces the last, and elsewhere.
const UPDATE_INTERVALS: [Duration; 2] = [Duration::from_millis(200), Duration::from_secs(15)];

/// A cargo build whose progress is shown.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct CargoBuild {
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

/// Runs the builds concurrently and shows their progress. Their output is shown only on failure.
pub fn run_builds_with_progress(
    builds: Vec<(CargoBuild, Command, Option<PostBuildStep>)>,
) -> Result<()> {
    let parts = builds
        .iter()
        .map(|(part, ..)| SingleBuildProgress {
            build: *part,
            compiled_crates: 0,
            is_finished: false,
        })
        .collect();
    let progress = Mutex::new(CombinedBuildProgress {
        builds: parts,
        started: Instant::now(),
        last_printed: None,
    });
    let change = |change: &dyn Fn(&mut CombinedBuildProgress)| {
        let mut progress = progress.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut progress);
        progress.print_if_due();
    };
    let run = |index: usize, command: &mut Command, post_build: Option<PostBuildStep>| {
        let ended = process::run_command(command, |line| {
            let line = line.unwrap_or_default().trim_start();
            let compiled = u32::from(line.starts_with("Compiling "));
            change(&|progress: &mut CombinedBuildProgress| {
                progress.builds[index].compiled_crates += compiled;
            });
        });
        let ended = ended?;
        if !ended.success {
            let tail = Vec::from(ended.tail.clone()).join("\n");
            bail!(
                "`{}` failed: {}\n{tail}",
                process::format_command(command),
                ended.failure_reason()
            );
        }
        post_build.map_or(Ok(()), |post_build| post_build())?;
        change(&|progress: &mut CombinedBuildProgress| progress.builds[index].is_finished = true);
        Ok(())
    };
    let outcome = thread::scope(|scope| {
        let run = &run;
        let threads: Vec<_> = builds
            .into_iter()
            .enumerate()
            .map(|(index, (_, mut command, post_build))| {
                scope.spawn(move || run(index, &mut command, post_build))
            })
            .collect();
        threads.into_iter().try_for_each(|build| {
            build.join().unwrap_or_else(|_| Err(anyhow!("a build's thread panicked")))
        })
    });
    if std::io::stderr().is_terminal() {
        // Clears the line.
        eprint!("\r\x1b[2K");
    }
    outcome
}

impl CombinedBuildProgress {
    fn print_if_due(&mut self) {
        let terminal = std::io::stderr().is_terminal();
        if self
            .last_printed
            .is_some_and(|last| last.elapsed() < UPDATE_INTERVALS[usize::from(!terminal)])
        {
            return;
        }
        self.last_printed = Some(Instant::now());
        let line = self.format_progress_line(self.started.elapsed());
        if terminal {
            eprint!("\r\x1b[2K{line}");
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
            (PAGE_BUILD, command("exit 0"), None),
            (CLUSTER_BUILD, failing, None),
        ])
        .unwrap_err();
        let error = error.to_string();
        assert!(error.contains("error: two (exit status: 1)") && error.contains("one"), "{error}");
    }
}
