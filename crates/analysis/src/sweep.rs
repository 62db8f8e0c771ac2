//! Plans a sweep: one run for each combination of values, in several rounds.

use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, apply_settings, describe_settings, short_name_of_path};
use fwit_plan::plan::spellings::saved_path;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

pub const MAX_SWEEP_RUNS: usize = 2_000;
/// A longer value is left out of a run's name.
const MAX_NAMED_VALUE_BYTES: usize = 19;
const MAX_NAME_CHARS: usize = 100;

/// Each of `varied` has a list of values.
pub fn combinations(varied: &[Setting]) -> Result<Vec<Vec<Setting>>, String> {
    let mut all: Vec<Vec<Setting>> = vec![Vec::new()];
    for (index, list) in varied.iter().enumerate() {
        let values = list.split_values();
        if all.len() * values.len() > MAX_SWEEP_RUNS {
            return Err(too_many_runs());
        }
        if varied[..index].iter().any(|other| saved_path(&other.name) == saved_path(&list.name)) {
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
    let mut round = Vec::new();
    let mut runs = Vec::new();
    for (combination, settings) in combinations(varied)?.into_iter().enumerate() {
        let mut changed =
            apply_settings(plan, &Vec::from_iter(duration.into_iter().chain(&settings).cloned()))?;
        changed.name = name_with_settings(&changed.name, &settings);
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

/// Appends the short settings that the name does not state yet.
fn name_with_settings(name: &str, settings: &[Setting]) -> String {
    // A generated name has the clients and the stickiness.
    let is_in_name = |setting: &Setting| match short_name_of_path(&setting.name) {
        "clients" => name.contains("client"),
        "sticky" => name.contains("sticky"),
        _ => false,
    };
    let is_short = |setting: &Setting| {
        setting.value.len() <= MAX_NAMED_VALUE_BYTES && !setting.name.starts_with("cluster.custom")
    };
    let added = Vec::from_iter(
        settings.iter().filter(|setting| is_short(setting) && !is_in_name(setting)).cloned(),
    );
    if added.is_empty() {
        return name.into();
    }
    format!("{name}, {}", describe_settings(&added)).chars().take(MAX_NAME_CHARS).collect()
}

/// Without preloading, verification and cleanup.
pub fn total_duration(runs: &[SweepRun]) -> Micros {
    Micros(runs.iter().map(|run| run.plan.load.total_duration().0).sum())
}
