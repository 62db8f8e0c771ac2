//! `fwit run --part`: turns a run into one of several parts that start at the same time.

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_plan::data::SharedDraw;
use fwit_plan::plan::Plan;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::split::{PartIndex, PartKind, plan_for_part, validate_native_split};
use fwit_run_file::checks::{Check, CheckKind};
use fwit_run_file::format::RunFile;
use fwit_run_file::parts::PartOfRun;
use fwit_tasks::load::RunTask;
use jiff::{SignedDuration, Timestamp};

use crate::flags::{PartChoice, PartFlags, RunFlags};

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
        let share = resolve_part_of_process(*choice)?;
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
    pub fn apply_to(&self, task: &mut RunTask, api_key: Option<&str>) -> Result<PartOfRun> {
        let whole = task.plan.clone().with_generated_name_if_unnamed();
        task.inputs
            .restrict_to_part(&whole, self.share, &self.shared_files)
            .map_err(|message| anyhow!("--part: {message}"))?;
        let id = format!("{} {}", self.run_id, self.start_at);
        task.inputs.shared_draw = Some(SharedDraw { id, period: 0, part: self.share });
        task.plan = plan_for_part(&whole, PartKind::Native, self.share);
        task.start.begin_at_ms = Some(self.start_at.as_millisecond() as f64);
        Ok(PartOfRun {
            run_id: self.run_id.clone(),
            start_at: format!("{:.3}", self.start_at),
            number: self.share.index + 1,
            count: self.share.count,
            plan: task.inputs.mask_secrets_in(to_plan_file(&whole), api_key),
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

/// Marks a run as a part. A threshold counts in it only if it has aborted it, because the joined run
/// decides the others.
pub fn into_part_file(mut file: RunFile, part_of: Box<PartOfRun>) -> RunFile {
    file.thresholds.retain(|threshold| threshold.stopped);
    let has_aborted = |check: &Check| file.thresholds.iter().any(|it| it.text == check.name);
    file.checks.retain(|check| check.kind != CheckKind::Threshold || has_aborted(check));
    RunFile { part_of: Some(part_of), ..file }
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

/// Returns the value of an environment variable.
type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

struct ScheduledTask {
    scheduler: &'static str,
    /// From 0.
    index: u32,
    count: Option<u32>,
}

pub fn resolve_part_of_process(choice: PartChoice) -> Result<PartIndex> {
    resolve_part(choice, &|name| std::env::var(name).ok()).context("--part")
}

/// Finds out from a scheduler's environment variables which part of a run this process is.
fn resolve_part(choice: PartChoice, variables: Variables) -> Result<PartIndex> {
    if let PartChoice { number: Some(number), count: Some(count) } = choice {
        return Ok(PartIndex { index: number - 1, count });
    }
    let ScheduledTask { scheduler, index, count } = find_task(variables)?.context(
        "no scheduler has set JOB_COMPLETION_INDEX (Kubernetes), SLURM_PROCID in srun, \
         SLURM_ARRAY_TASK_ID or CI_NODE_INDEX (GitLab). Write the part's number, as in 2/8",
    )?;
    let count = match (count, choice.count) {
        (Some(own), Some(given)) if own != given => {
            bail!("{scheduler} has {own} tasks, not {given}")
        }
        (Some(count), _) | (_, Some(count)) => count,
        (None, None) => {
            bail!("{scheduler} does not tell the number of parts. Add it, as in auto/8")
        }
    };
    ensure!(
        index < count,
        "this is task {} of {scheduler}, but there are {count} parts",
        u64::from(index) + 1
    );
    Ok(PartIndex { index, count })
}

/// A CI job may start one of the others, and passes its variables on. So it comes last.
fn find_task(variables: Variables) -> Result<Option<ScheduledTask>> {
    if let Some(index) = number(variables, "JOB_COMPLETION_INDEX")? {
        return Ok(Some(ScheduledTask { scheduler: "Kubernetes", index, count: None }));
    }
    if let Some(task) = find_slurm_task(variables)? {
        return Ok(Some(task));
    }
    let Some(node) = number(variables, "CI_NODE_INDEX")? else { return Ok(None) };
    let index = node.checked_sub(1).context("CI_NODE_INDEX counts from 1")?;
    Ok(Some(ScheduledTask {
        scheduler: "GitLab",
        index,
        count: number(variables, "CI_NODE_TOTAL")?,
    }))
}

/// A task of `srun`, a job of an array, or a task of `srun` in such a job.
fn find_slurm_task(variables: Variables) -> Result<Option<ScheduledTask>> {
    // The batch script itself has a SLURM_PROCID too, but no step.
    let step = number(variables, "SLURM_PROCID")?.zip(number(variables, "SLURM_STEP_NUM_TASKS")?);
    let job = number(variables, "SLURM_ARRAY_TASK_ID")?;
    if step.is_none() && job.is_none() {
        return Ok(None);
    }

    // Without `srun`, a job has one task. Without an array, there is one job.
    let (task, tasks) = step.unwrap_or((0, 1));
    let first_job = number(variables, "SLURM_ARRAY_TASK_MIN")?.unwrap_or(0);
    let stride = number(variables, "SLURM_ARRAY_TASK_STEP")?.unwrap_or(1).max(1);
    let job_index = job.map_or(0, |job| job.saturating_sub(first_job) / stride);
    let jobs = if job.is_some() { number(variables, "SLURM_ARRAY_TASK_COUNT")? } else { Some(1) };
    if let Some((last_job, jobs)) = number(variables, "SLURM_ARRAY_TASK_MAX")?.zip(jobs) {
        let span = last_job.saturating_sub(first_job) / stride;
        ensure!(
            job.is_none() || span < jobs,
            "the job array has gaps. Use a range, such as --array=1-8"
        );
    }
    Ok(Some(ScheduledTask {
        scheduler: "Slurm",
        index: job_index.saturating_mul(tasks).saturating_add(task),
        count: jobs.map(|jobs| jobs.saturating_mul(tasks)),
    }))
}

fn number(variables: Variables, name: &str) -> Result<Option<u32>> {
    let text = variables(name).filter(|text| !text.is_empty());
    text.map(|text| text.parse().with_context(|| format!("{name} is not a whole number")))
        .transpose()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve(count: Option<u32>, environment: &str) -> String {
        let variables = |name: &str| {
            let mut pairs = environment.split(' ').filter_map(|pair| pair.split_once('='));
            pairs.find(|(known, _)| *known == name).map(|(_, value)| value.to_owned())
        };
        match resolve_part(PartChoice { number: None, count }, &variables) {
            Ok(part) => format!("{}/{}", part.index + 1, part.count),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn each_scheduler_counts_in_its_own_way() {
        let array = "SLURM_ARRAY_TASK_ID=30 SLURM_ARRAY_TASK_MIN=10 SLURM_ARRAY_TASK_STEP=10 SLURM_ARRAY_TASK_COUNT=4";
        for (count, environment, expected) in [
            (Some(8), "JOB_COMPLETION_INDEX=0 CI_NODE_INDEX=2 CI_NODE_TOTAL=2", "1/8"),
            (None, "CI_NODE_INDEX=3 CI_NODE_TOTAL=3", "3/3"),
            (None, "SLURM_PROCID=2 SLURM_STEP_NUM_TASKS=4", "3/4"),
            (None, &format!("{array} SLURM_PROCID=0 SLURM_NTASKS=2"), "3/4"),
            (None, &format!("{array} SLURM_PROCID=1 SLURM_STEP_NUM_TASKS=2"), "6/8"),
            (None, &format!("{array} SLURM_ARRAY_TASK_MAX=70"), "the job array has gaps"),
            (None, "JOB_COMPLETION_INDEX=1", "Kubernetes does not tell"),
            (Some(8), "JOB_COMPLETION_INDEX=8", "this is task 9"),
            (Some(8), "CI_NODE_INDEX=3 CI_NODE_TOTAL=3", "GitLab has 3 tasks"),
            (None, "SLURM_PROCID=0 SLURM_NTASKS=4", "no scheduler"),
            (None, "CI_NODE_INDEX=x", "CI_NODE_INDEX is not"),
        ] {
            let found = resolve(count, environment);
            assert!(found.starts_with(expected), "{environment}: {found}");
        }
    }
}
