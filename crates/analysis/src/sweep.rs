//! Plans a sweep: one run for each combination of values, in several rounds.

use crate::run::view::{RunEndReason, RunFile};
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, apply_settings, describe_settings, short_name_of_path};
use fwit_plan::plan::spellings::saved_path;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

pub const MAX_SWEEP_RUNS: usize = 2_000;
const INSUFFICIENT_STORAGE: u16 = 507;
/// etcd sends it with the status 429, which otherwise means a rate limit.
const ETCD_FULL_MESSAGE: &str = "database space exceeded";

/// Each of `varied` has a list of values.
pub fn combinations(varied: &[Setting]) -> Result<Vec<Vec<Setting>>, String> {
    let mut all = vec![Vec::new()];
    for (index, list) in varied.iter().enumerate() {
        let values = list.split_values();
        if all.len() * values.len() > MAX_SWEEP_RUNS {
            return Err(too_many_runs());
        }
        if varied[..index].iter().any(|other| saved_path(&other.name) == saved_path(&list.name)) {
            return Err(format!("{} is varied twice: put its values in one list", list.name));
        }
        if values
            .iter()
            .enumerate()
            .any(|(index, value)| value.value.is_empty() || values[..index].contains(value))
        {
            return Err(format!("{list}: a value is empty or comes twice"));
        }
        all = all
            .iter()
            .flat_map(|settings: &Vec<Setting>| {
                values.iter().map(move |value| [settings, std::slice::from_ref(value)].concat())
            })
            .collect();
    }
    Ok(all)
}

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

/// Whether a run counts for its sweep, which then continues: it ran to its end, or a threshold
/// ended it, and the store is not full.
pub fn is_finished_sweep_run(run: &RunFile) -> bool {
    let was_ended_by_threshold = run.thresholds.iter().any(|threshold| threshold.stopped);
    (run.ended == RunEndReason::Completed || was_ended_by_threshold)
        && describe_full_store(run).is_none()
}

/// The store's report that it is full, with the next step. More load would only fail.
pub fn describe_full_store(run: &RunFile) -> Option<String> {
    const ADVICE: &str = "Free space in it before you send more load.";
    const ETCD_ADVICE: &str = "etcd refuses writes until you run `etcdctl compact REVISION`, `etcdctl defrag --cluster` and `etcdctl alarm disarm`.";
    let mut messages = run.errors.iter().map(|group| group.text.as_str());
    let (message, advice) = match messages.clone().find(|text| text.contains(ETCD_FULL_MESSAGE)) {
        Some(message) => (message, ETCD_ADVICE),
        // The number of distinct messages in a run is limited.
        None if run.statuses.contains_key(&INSUFFICIENT_STORAGE) => {
            (messages.find(|text| text.starts_with("HTTP 507")).unwrap_or("HTTP 507"), ADVICE)
        }
        None => return None,
    };
    Some(format!("The store is full: “{message}”. {advice}"))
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
    let (mut round, mut runs) = (Vec::new(), Vec::new());
    for (combination, settings) in combinations(varied)?.into_iter().enumerate() {
        let mut changed =
            apply_settings(plan, &Vec::from_iter(duration.into_iter().chain(&settings).cloned()))?;
        let unnamed = Vec::from_iter(
            settings
                .iter()
                .filter(|setting| {
                    !["clients", "sticky"].iter().any(|word| {
                        short_name_of_path(&setting.name) == *word
                            && changed.name.contains(word.trim_end_matches('s'))
                    }) && setting.value.len() < 20
                        && !setting.name.starts_with("cluster.custom")
                })
                .cloned(),
        );
        if !unnamed.is_empty() {
            changed.name = format!("{}, {}", changed.name, describe_settings(&unnamed))
                .chars()
                .take(100)
                .collect();
        }
        round.push(SweepRun { plan: changed, settings, combination });
    }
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
