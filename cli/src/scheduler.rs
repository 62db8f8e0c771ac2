//! Finds out from a scheduler's environment variables which part of a run this process is.

use anyhow::{Context as _, Result, bail, ensure};
use fwit_plan::plan::split::PartIndex;

use crate::flags::PartChoice;

/// Returns the value of an environment variable.
type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

struct ScheduledTask {
    scheduler: &'static str,
    /// From 0.
    index: u32,
    count: Option<u32>,
}

pub fn resolve_part(choice: PartChoice, variables: Variables) -> Result<PartIndex> {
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
