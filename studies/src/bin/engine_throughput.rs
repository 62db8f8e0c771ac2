//! Prints the completed requests per second of the engine and of a hand-written loop, for each
//! round. Started by `cargo xtask bench`, which sets the environment variables. Arguments: ROUNDS
//! SECONDS LANES WRITES (1 for as many writes as reads, 0 for reads only). With FWIT_BEFORE, that build
//! is measured too.

use anyhow::{Context as _, Result, bail};
use fwit_e2e::bench::{BenchConfig, BenchRoundRates, median, run_rounds};

fn main() -> Result<()> {
    let numbers: Vec<u32> = std::env::args()
        .skip(1)
        .map(|arg| arg.parse().with_context(|| format!("`{arg}` is no number")))
        .collect::<Result<_>>()?;
    let [count, measured_s, addresses, writes] = numbers[..] else {
        bail!("arguments: ROUNDS SECONDS LANES WRITES")
    };
    let concurrency = 50.min(addresses * 6);
    let writes = writes > 0;
    let config =
        BenchConfig { rounds: count, concurrency, addresses, warmup_s: 3, measured_s, writes };
    println!("round   engine/s     loop/s   ratio");
    let results = run_rounds(&config, |number, round| {
        println!(
            "{number:>5} {:>10.0} {:>10.0} {:>7.3}",
            round.engine_rate,
            round.loop_rate,
            round.engine_to_loop_ratio()
        );
    })?;
    let column = |f: fn(&BenchRoundRates) -> f64| results.iter().map(f).collect::<Vec<_>>();
    let ratios = column(BenchRoundRates::engine_to_loop_ratio);
    println!(
        "  all {:>10.0} {:>10.0} {:>7.3}   medians; ratios from {:.3} to {:.3}; {} at a time over \
         {addresses} lanes, {}, {measured_s} s each",
        median(column(|r| r.engine_rate)),
        median(column(|r| r.loop_rate)),
        median(ratios.clone()),
        ratios.iter().copied().fold(f64::INFINITY, f64::min),
        ratios.iter().copied().fold(0.0, f64::max),
        config.concurrency,
        if writes { "reads and writes" } else { "reads" },
    );
    let to_baseline = results.iter().filter_map(|it| Some(it.engine_rate / it.baseline_rate?));
    let to_baseline = Vec::from_iter(to_baseline);
    if !to_baseline.is_empty() {
        println!(
            "against FWIT_BEFORE: {:.3}, the median of {to_baseline:.2?}",
            median(to_baseline.clone())
        );
    }
    Ok(())
}
