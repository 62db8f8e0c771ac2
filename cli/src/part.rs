//! `fwit run --part`: turns a run into one of several parts that start at the same time.

use anyhow::{Context as _, Result, anyhow, ensure};
use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::split::{PartIndex, PartKind, plan_for_part, validate_native_split};
use fwit_run_file::format::RunFile;
use fwit_run_file::parts::PartOfRun;
use fwit_tasks::load::RunTask;
use jiff::{SignedDuration, Timestamp};

use crate::flags::{PartFlags, RunFlags};
use crate::scheduler;

/// A start that is further from now is probably mistyped.
const MAX_START_DISTANCE: SignedDuration = SignedDuration::from_hours(7 * 24);

#[derive(Debug)]
pub struct ScheduledPart {
    share: PartIndex,
    start_at: Timestamp,
    run_id: String,
    /// The data files that the command line implies, such as a list of URLs. Every part needs all rows.
    shared_files: Vec<String>,
}

impl ScheduledPart {
    /// `None` without `--part`.
    pub fn from_flags(flags: &RunFlags, plan: &Plan) -> Result<Option<ScheduledPart>> {
        let PartFlags { part: Some(choice), start_at: Some(start_at), run_id: Some(run_id) } =
            &flags.part
        else {
            return Ok(None);
        };
        let share =
            scheduler::resolve_part(*choice, &|name| std::env::var(name).ok()).context("--part")?;
        validate_native_split(plan, share.count).context("--part")?;
        let now = Timestamp::now();
        ensure!(
            start_at.duration_since(now).abs() <= MAX_START_DISTANCE,
            "--start-at: {start_at} is more than a week from now, which is {now:.0}. Unix time is in seconds"
        );
        let implied = &flags.browsers.data.from_target.files;
        let shared_files = implied.iter().map(|file| file.name.clone()).collect();
        Ok(Some(ScheduledPart { share, shared_files, start_at: *start_at, run_id: run_id.clone() }))
    }

    /// Reduces the task of the whole run to this part. Returns what its file must say about that run.
    pub fn apply_to(&self, task: &mut RunTask) -> Result<PartOfRun> {
        let whole = task.plan.clone().with_generated_name_if_unnamed();
        task.inputs
            .restrict_to_part(&whole, self.share, &self.shared_files)
            .map_err(|message| anyhow!("--part: {message}"))?;
        task.plan = plan_for_part(&whole, PartKind::Native, self.share);
        task.start.begin_at_ms = Some(self.start_at.as_millisecond() as f64);
        Ok(PartOfRun {
            run_id: self.run_id.clone(),
            start_at: format!("{:.3}", self.start_at),
            number: self.share.index + 1,
            count: self.share.count,
            plan: to_plan_file(&whole),
        })
    }

    pub fn describe_start(&self) -> String {
        let PartIndex { index, count } = self.share;
        let wait_s = self.start_at.duration_since(Timestamp::now()).as_secs_f64();
        let start = match wait_s > 0.0 {
            true => format!("begins at {}, in {wait_s:.0} s", self.start_at),
            false => format!("was to begin at {}, and begins at once", self.start_at),
        };
        format!("Part {} of {count} of “{}”. Its load {start}.", index + 1, self.run_id)
    }
}

/// What the result of a part says about the whole run.
pub fn describe_result(file: &RunFile) -> Vec<String> {
    let Some(part) = &file.part_of else { return Vec::new() };
    let late = part.start_delay_s(&file.started_at).map(|delay_s| {
        format!("This part began {delay_s:.1} s late. Choose a later --start-at, and check that the clocks are synchronized.")
    });
    let scope = "The verdict below is only about this part. `fwit check` on the files of all parts decides the thresholds.";
    late.into_iter().chain([scope.into()]).collect()
}
