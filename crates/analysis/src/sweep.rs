//! Plans a sweep: one run for each combination of values, in several rounds.

mod product;
pub mod progress;
mod run_name;

use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, apply_settings};
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;

pub use self::product::combinations;
use self::run_name::name_with_settings;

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
        changed.name = name_with_settings(&changed, &settings);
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

#[cfg(test)]
mod tests {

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
}
