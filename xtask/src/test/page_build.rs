//! Builds the page in the background while other steps run.

use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, bail};
use fwit_builder::PageBuildProfile;

use crate::{build, process};

/// The page's build. It runs concurrently with the steps that do not need it, because its last
/// phase, linking, uses only one core.
pub(super) enum BackgroundPageBuild {
    Running(JoinHandle<Result<Duration>>),
    Built,
    Failed,
}

impl BackgroundPageBuild {
    pub(super) fn spawn() -> Self {
        Self::Running(thread::spawn(move || {
            let step_started = Instant::now();
            let ended = process::run_command(&mut build::test_page_compile_command()?, |_| ())?;
            if !ended.success {
                let tail = &ended.tail;
                bail!("the page does not build: {}\n{tail}", ended.failure_reason());
            }
            // `assemble_compiled_page` reports a failure of this build.
            let mut bindgen = build::bindgen_build_command(PageBuildProfile::Page)?;
            process::run_command(&mut bindgen, |_| ())?;
            build::assemble_compiled_page(PageBuildProfile::Page)?;
            Ok(step_started.elapsed())
        }))
    }

    /// Waits for the build, and returns an error if it failed, also in later calls.
    pub(super) fn wait_until_built(page: &mut Option<Self>) -> Result<()> {
        match page.replace(Self::Failed) {
            Some(Self::Running(build)) => {
                let took = build.join().map_err(|_| anyhow!("the page's build panicked"))??;
                eprintln!("The page was built in {} s beside other steps", took.as_secs());
            }
            Some(Self::Built) => {}
            _ => bail!("not run: the page does not build"),
        }
        *page = Some(Self::Built);
        Ok(())
    }
}
