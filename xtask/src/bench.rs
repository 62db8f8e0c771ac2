//! `cargo xtask bench`: measures the engine's throughput against a plain loop.

use anyhow::Result;

use crate::e2e;

#[derive(Debug, PartialEq, Eq, clap::Args)]
pub struct BenchOptions {
    /// Number of rounds. Each runs the engine and the loop.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    pub rounds: u32,
    /// How many seconds the engine and the loop each run per round.
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=600))]
    pub seconds: u32,
}

pub fn run_benchmarks(options: &BenchOptions) -> Result<()> {
    let settings = [(9, 0), (9, 1), (1, 0)].map(|(addresses, writes)| {
        [options.rounds, options.seconds, addresses, writes].map(|n| n.to_string()).to_vec()
    });
    e2e::build_and_run_study("engine_throughput", &settings)
}
