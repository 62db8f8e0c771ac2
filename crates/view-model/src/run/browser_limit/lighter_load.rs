//! Finds a load that a browser can send.

use fwit_analysis::run::view::RunView;
use fwit_plan::plan::{LoadModel, Plan, validate_plan};
use fwit_quantities::units::Micros;

/// The form's first load, whose rate stays below [`super::EASY_RATE_PER_S`].
const DEFAULT_CLIENTS: u32 = 12;
const DEFAULT_MODEL: LoadModel =
    LoadModel::Closed { think: Micros(80_000), jitter: Micros(40_000) };
/// A lighter load has at most this fraction of the rate at which the browser was the limit.
const LIGHTER_FRACTION: f64 = 0.25;

pub fn with_default_browser_load(mut plan: Plan) -> Plan {
    plan.load.clients = DEFAULT_CLIENTS;
    plan.load.model = DEFAULT_MODEL;
    plan
}

/// `None` if one is unknown.
pub fn plans_of(runs: &[&RunView]) -> Option<Vec<Plan>> {
    let plan =
        |run: &&RunView| validate_plan(&run.file.plan).ok().filter(|_| run.file.source.is_none());
    runs.iter().map(plan).collect()
}

/// The runs' plans, all slowed down alike so that they stay comparable. Closed loads keep their
/// clients, and get a longer think time. `None` if a plan is unknown, or has stages of rates.
pub fn lighter_plans(runs: &[&RunView]) -> Option<Vec<Plan>> {
    let reached = runs.iter().map(|run| run.total.rate_per_s).reduce(f64::min)?;
    let target = (LIGHTER_FRACTION * reached).max(1.0);
    let mut plans = plans_of(runs)?;
    let clients = plans.iter().map(|plan| plan.load.clients).max()?;
    let offered =
        runs.iter().filter_map(|run| run.file.plan.load.rate_per_s).fold(target, f64::max);
    for plan in &mut plans {
        match &mut plan.load.model {
            LoadModel::Closed { think, jitter } => {
                // The jitter keeps the clients from sending in bursts.
                let pause = Micros::from_millis((1_000.0 * f64::from(clients) / target).ceil());
                *think += pause;
                *jitter += Micros(pause.0 / 2);
            }
            LoadModel::Open { .. } if !plan.load.stages.is_empty() => return None,
            LoadModel::Open { rate_per_s, .. } => {
                *rate_per_s = (*rate_per_s * target / offered).ceil();
            }
        }
    }
    Some(plans)
}
