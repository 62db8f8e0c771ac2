//! Plans a sweep: one run for each combination of values, in several rounds.

use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, apply_settings, describe_settings};
use fwit_quantities::units::Micros;
use fwit_run_file::membership::SweepMembership;
use fwit_stats::random::RandomStream;

use crate::full_store::describe_full_store;
use crate::generated_names::states_setting;
use crate::run::view::{RunEndReason, RunFile};

pub const MAX_SWEEP_RUNS: usize = 2_000;

fn too_many_runs() -> String {
    format!("a sweep has at most {MAX_SWEEP_RUNS} runs: use fewer values or repeats")
}

#[derive(Clone, Debug)]
pub struct SweepRun {
    pub plan: Plan,
    pub settings: Vec<Setting>,
    /// The index of its settings among the [`combinations`].
    pub combination: usize,
}

/// What the planned run with this index records of its sweep.
pub fn sweep_membership(sweep_id: &str, planned: &[SweepRun], index: usize) -> SweepMembership {
    let combination = planned[index].combination;
    let combinations = planned.iter().map(|run| run.combination + 1).max().unwrap_or_default();
    SweepMembership { id: sweep_id.into(), combination, combinations, runs: planned.len() }
}

/// Sorts the results of the first planned runs as their values were typed. Repeats keep their order.
pub fn in_typed_order<T>(planned: &[SweepRun], results: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut runs = Vec::from_iter(planned.iter().zip(results));
    runs.sort_by_key(|(run, _)| run.combination);
    runs.into_iter().map(|(_, result)| result).collect()
}

/// The runs in order. Each round has all combinations in a new random order, so that a drifting
/// system favours none, and the next seed of the plan. `duration` is the one that the user has
/// given, which a varied number of requests keeps.
pub fn plan_sweep(
    plan: &Plan,
    duration: Option<&Setting>,
    varied: &[Setting],
    repeats: u32,
    order_seed: u64,
) -> Result<Vec<SweepRun>, String> {
    repeat_round(plan_round(plan, duration, varied)?, repeats, order_seed)
}

/// One run for each combination of the values.
pub fn plan_round(
    plan: &Plan,
    duration: Option<&Setting>,
    varied: &[Setting],
) -> Result<Vec<SweepRun>, String> {
    let mut round = Vec::new();
    for (combination, settings) in combinations(varied)?.into_iter().enumerate() {
        let mut changed =
            apply_settings(plan, &Vec::from_iter(duration.into_iter().chain(&settings).cloned()))?;
        changed.name = name_with_settings(&changed, &settings);
        round.push(SweepRun { plan: changed, settings, combination });
    }
    Ok(round)
}

/// See [`plan_sweep`].
pub fn repeat_round(
    mut round: Vec<SweepRun>,
    repeats: u32,
    order_seed: u64,
) -> Result<Vec<SweepRun>, String> {
    let mut runs = Vec::new();
    if round.len().saturating_mul(repeats as usize) > MAX_SWEEP_RUNS {
        return Err(too_many_runs());
    }
    for index in 0..repeats {
        RandomStream::new(order_seed, "sweep", index.into()).shuffle(&mut round);
        runs.extend(round.iter().cloned());
        round.iter_mut().for_each(|run| run.plan.seed = run.plan.seed.wrapping_add(1));
    }
    Ok(runs)
}

/// Without preloading, verification and cleanup.
pub fn total_duration(runs: &[SweepRun]) -> Micros {
    Micros(runs.iter().map(|run| run.plan.load.total_duration().0).sum())
}

/// Each of `varied` has a list of values.
pub fn combinations(varied: &[Setting]) -> Result<Vec<Vec<Setting>>, String> {
    let mut all: Vec<Vec<Setting>> = vec![Vec::new()];
    for (index, list) in varied.iter().enumerate() {
        let values = list.split_values();
        if all.len() * values.len() > MAX_SWEEP_RUNS {
            return Err(too_many_runs());
        }
        if varied[..index].iter().any(|other| other.is_for(&list.name)) {
            return Err(format!("{} is varied twice: put its values in one list", list.name));
        }
        let is_invalid = |(index, value): (usize, &Setting)| {
            value.value.is_empty() || values[..index].contains(value)
        };
        if values.iter().enumerate().any(is_invalid) {
            return Err(format!("{list}: a value is empty or comes twice"));
        }
        let mut longer = Vec::new();
        for settings in &all {
            longer.extend(
                values.iter().map(|value| [&settings[..], std::slice::from_ref(value)].concat()),
            );
        }
        all = longer;
    }
    Ok(all)
}

/// A longer value is left out of a run's name.
const MAX_NAMED_VALUE_BYTES: usize = 19;
/// The fields of a custom protocol have long paths, so they are left out too.
const CUSTOM_PROTOCOL_PATH: &str = "cluster.custom";
const MAX_NAME_CHARS: usize = 100;

/// Appends the short settings that the name does not state yet.
fn name_with_settings(plan: &Plan, settings: &[Setting]) -> String {
    let is_needed = |setting: &&Setting| is_short(setting) && !states_setting(plan, &setting.name);
    let added = Vec::from_iter(settings.iter().filter(is_needed).cloned());
    if added.is_empty() {
        return plan.name.clone();
    }
    // The settings tell the runs apart, so a long name gives way to them.
    let suffix = format!(", {}", describe_settings(&added));
    let room = MAX_NAME_CHARS.saturating_sub(suffix.chars().count());
    plan.name.chars().take(room).chain(suffix.chars()).take(MAX_NAME_CHARS).collect()
}

fn is_short(setting: &Setting) -> bool {
    setting.value.len() <= MAX_NAMED_VALUE_BYTES && !setting.name.starts_with(CUSTOM_PROTOCOL_PATH)
}

/// Why a sweep sends no more load.
#[derive(Clone, Debug, PartialEq, Eq)]
enum EarlyEnd {
    /// The user has stopped it, or a run failed or was cut off.
    Stopped,
    /// With the store's report, and what to do about it.
    StoreFull(String),
}

/// The course of a sweep: which run is next, which runs count, and when it ends.
///
/// The page, the native engine and the CLI only execute the run that [`SweepProgress`] names.
///
/// Invariant: the finished runs are the first of the planned ones, since a sweep skips no run.
#[derive(Clone, Debug)]
pub struct SweepProgress {
    planned: usize,
    finished: usize,
    early_end: Option<EarlyEnd>,
    counts_recovered_runs: bool,
}

impl SweepProgress {
    pub fn new(planned: usize) -> SweepProgress {
        SweepProgress { planned, finished: 0, early_end: None, counts_recovered_runs: false }
    }

    /// For a host that starts new browsers for each run, and reports a crashed one in a check.
    pub fn counting_recovered_runs(self) -> SweepProgress {
        SweepProgress { counts_recovered_runs: true, ..self }
    }

    /// The index of the run to execute, or `None` if the sweep is over.
    pub fn next_run(&self) -> Option<usize> {
        (self.early_end.is_none() && !self.is_complete()).then_some(self.finished)
    }

    /// Takes the result of [`SweepProgress::next_run`], and returns whether it is compared with the
    /// others. A run that is not ends the sweep.
    pub fn record_run(&mut self, run: &RunFile) -> bool {
        if let Some(report) = describe_full_store(run) {
            self.early_end = Some(EarlyEnd::StoreFull(report));
            return false;
        }
        let counts = match run.ended {
            RunEndReason::Completed => true,
            // That a threshold was exceeded is a result.
            RunEndReason::Stopped => run.thresholds.iter().any(|threshold| threshold.stopped),
            RunEndReason::Recovered => self.counts_recovered_runs,
        };
        if counts {
            self.finished += 1;
        } else {
            self.stop();
        }
        counts
    }

    /// Ends the sweep after the runs so far. An earlier reason stays.
    pub fn stop(&mut self) {
        self.early_end.get_or_insert(EarlyEnd::Stopped);
    }

    pub fn is_complete(&self) -> bool {
        self.finished >= self.planned
    }

    /// The store's report, if a full store has ended the sweep.
    pub fn full_store_report(&self) -> Option<&str> {
        match &self.early_end {
            Some(EarlyEnd::StoreFull(report)) => Some(report),
            Some(EarlyEnd::Stopped) | None => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use fwit_run_file::fixtures::sample_run;

    use super::*;

    #[test]
    fn the_runs_have_different_names_whatever_the_plan_is_called() {
        let varied = [Setting::new("clients", "2,4"), Setting::new("sticky", "true,false")];
        for name in ["Mobile client", "sticky sessions", "Shop, 4 clients", &"x".repeat(100)] {
            let plan = Plan { name: name.into(), ..fwit_plan::plan::preset_plan("quick").unwrap() };
            let runs = plan_sweep(&plan, None, &varied, 1, 1).unwrap();
            let names =
                std::collections::BTreeSet::from_iter(runs.iter().map(|run| &run.plan.name));
            assert_eq!(names.len(), 4, "{names:?}");
        }
    }

    fn run_that_ended(ended: RunEndReason) -> RunFile {
        RunFile { ended, ..sample_run() }
    }

    #[test]
    fn completed_runs_follow_each_other_to_the_end() {
        let mut sweep = SweepProgress::new(3);
        let mut executed = Vec::new();
        while let Some(index) = sweep.next_run() {
            executed.push(index);
            assert!(sweep.record_run(&run_that_ended(RunEndReason::Completed)));
        }
        assert_eq!(executed, [0, 1, 2]);
        assert!(sweep.is_complete());
    }

    #[test]
    fn a_run_that_was_cut_off_ends_the_sweep() {
        for ended in [RunEndReason::Stopped, RunEndReason::Recovered] {
            let mut sweep = SweepProgress::new(2);
            assert!(!sweep.record_run(&run_that_ended(ended)));
            assert_eq!(sweep.next_run(), None);
            assert!(!sweep.is_complete());
        }
        let mut sweep = SweepProgress::new(2).counting_recovered_runs();
        assert!(sweep.record_run(&run_that_ended(RunEndReason::Recovered)));
        assert_eq!(sweep.next_run(), Some(1));
    }

    #[test]
    fn a_full_store_stays_the_reason_after_a_stop() {
        let mut run = run_that_ended(RunEndReason::Completed);
        run.statuses.insert(507, 1);
        let mut sweep = SweepProgress::new(2);
        assert!(!sweep.record_run(&run));
        sweep.stop();
        assert_eq!(sweep.next_run(), None);
        assert!(sweep.full_store_report().unwrap().contains("HTTP 507"));
    }
}
