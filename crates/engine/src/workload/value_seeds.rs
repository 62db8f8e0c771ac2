//! Where the keys and the generated values of a load come from.
//!
//! A real run shares neither with other runs, unless its plan has a `value_seed`. Otherwise a
//! server's cache would serve the second run, and concurrent runs would overwrite each other's keys.

use fwit_plan::plan::Plan;
use fwit_stats::random::RandomStream;

#[derive(Clone, Copy, Debug)]
pub struct ValueSeeds {
    /// It is in the names of the keys and in the result. All periods of an experiment have the same.
    /// `None` in a simulation, which `seed` alone decides.
    pub value_seed: Option<u32>,
    /// The seed of this load's choices of keys, values and rows.
    pub(crate) load_seed: u64,
}

impl ValueSeeds {
    /// `draw_id` is random, and new in each run.
    pub(crate) fn new(plan: &Plan, draw_id: &str, period: u32) -> ValueSeeds {
        if plan.cluster.sim.is_some() {
            return ValueSeeds { value_seed: None, load_seed: plan.seed };
        }
        // In a plan, 0 stands for no seed.
        let draw = || RandomStream::new(0, draw_id, 0).uniform_below(u32::MAX) + 1;
        let value_seed = plan.value_seed.unwrap_or_else(draw);
        let index = u64::from(value_seed) << 32 | u64::from(period);
        let load_seed = RandomStream::new(plan.seed, "values", index).next_u64();
        ValueSeeds { value_seed: Some(value_seed), load_seed }
    }
}
