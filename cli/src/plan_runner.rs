//! Runs plans in the way that the flags of `fwit run` select: simulated, natively or in browsers.

use anyhow::{Result, anyhow};
use fwit_plan::plan::Plan;
use fwit_plan::plan::split::check_rate_per_part;
use fwit_run_file::format::RunFile;
use fwit_run_file::labels::UserLabels;

use crate::browsers::{self, BrowserOutcomes, BrowserStopHandle};
use crate::checkpoint::CheckpointFile;
use crate::faults::ShellFaultInjector;
use crate::flags::RunFlags;
use crate::interrupt::{InterruptFlag, stop_load_on_interrupt};
use crate::native::NativeClientConfig;
use crate::part::ScheduledPart;
use crate::progress::ProgressReporter;
use crate::{native_load, simulate};

pub struct PlanRunner<'a> {
    flags: &'a RunFlags,
    labels: UserLabels,
    faults: ShellFaultInjector,
    stop: BrowserStopHandle,
    pub progress: ProgressReporter,
    pub interrupt: InterruptFlag,
}

impl<'a> PlanRunner<'a> {
    /// Validates the flags for all plans, and begins to handle Ctrl-C.
    pub fn new(flags: &'a RunFlags, plans: &[&Plan]) -> Result<Self> {
        let labels = UserLabels::from_user_input(&flags.sweep.tag.join(","), "")
            .map_err(|problem| anyhow!("--tag: {problem}"))?;
        let faults = ShellFaultInjector::from_sender_flags(&flags.native.sender)?;
        faults.validate_for_plans(plans.iter().copied())?;
        if flags.part.part.is_none() {
            plans.iter().try_for_each(|plan| check_rate_per_part(plan, 1))?;
        }
        let progress = ProgressReporter::with_metrics_server(&flags.metrics)?;
        let stop = BrowserStopHandle::default();
        let interrupt = stop_load_on_interrupt(&progress, &stop, &faults)?;
        Ok(PlanRunner { flags, labels, faults, stop, progress, interrupt })
    }

    /// The outcomes are empty unless browsers have sent the load.
    pub fn run(
        &self,
        plan: Plan,
        checkpoint: &CheckpointFile,
    ) -> Result<(RunFile, BrowserOutcomes)> {
        let PlanRunner { flags, progress, interrupt, .. } = self;
        let part = ScheduledPart::from_flags(flags, &plan)?;
        let (file, outcomes) = if plan.cluster.sim.is_some() {
            (
                simulate::run_simulated_plan(plan, None, interrupt, progress)?,
                BrowserOutcomes::default(),
            )
        } else if flags.native.native {
            let config = NativeClientConfig::new(&flags.native.sender, &flags.browsers)?
                .with_checkpoint(checkpoint)
                .with_part(part)
                .with_request_log(&flags.native.log)?
                .with_faults(self.faults.clone());
            (
                native_load::run_plan_natively(plan, None, &config, interrupt, progress)?,
                BrowserOutcomes::default(),
            )
        } else {
            browsers::run_plan_in_browsers(&plan, &flags.browsers, &self.stop, progress)?
        };
        Ok((RunFile { labels: self.labels.clone(), ..file }, outcomes))
    }
}
