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

/// One run of the study.
struct Workload {
    /// A browser opens six connections per address.
    addresses: u32,
    /// Whether there are as many writes as reads, or none.
    has_writes: bool,
}

const WORKLOADS: [Workload; 3] = [
    Workload { addresses: 9, has_writes: false },
    Workload { addresses: 9, has_writes: true },
    Workload { addresses: 1, has_writes: false },
];

pub fn run_benchmarks(options: &BenchOptions) -> Result<()> {
    let settings = WORKLOADS.map(|Workload { addresses, has_writes }| {
        let writes = u32::from(has_writes);
        [options.rounds, options.seconds, addresses, writes].map(|n| n.to_string()).to_vec()
    });
    e2e::build_and_run_study("engine_throughput", &settings)
}
