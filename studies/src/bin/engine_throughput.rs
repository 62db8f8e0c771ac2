//! Prints the completed requests per second of the engine and of a hand-written loop, and the
//! browser's CPU time per request. Started by `cargo xtask bench`, which sets the environment variables. Arguments: ROUNDS
//! SECONDS LANES WRITES (1 for as many writes as reads, 0 for reads only). With FWIT_BEFORE, that build
//! is measured too.

use anyhow::{Context as _, Result, bail};
use fwit_e2e::bench::{BenchConfig, PARTS, Round, Sender, median, run_rounds};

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
    let rounds = run_rounds(&config, |number, round| {
        let rates = round.iter().map(|(sender, it)| format!("{sender:?} {:.0}/s", it.rate));
        println!("round {number}: {}", Vec::from_iter(rates).join(", "));
    })?;

    let mix = if writes { "reads and writes" } else { "reads" };
    println!(
        "Medians: {concurrency} at a time over {addresses} addresses, {mix}, {measured_s} s each"
    );
    println!("| sender | per second | to the loop | range | CPU µs: all | {} |", PARTS.join(" | "));
    for sender in rounds.first().into_iter().flat_map(Round::keys) {
        let column = |figure: &dyn Fn(&Round) -> f64| Vec::from_iter(rounds.iter().map(figure));
        let ratios = column(&|round| round[sender].rate / round[&Sender::Loop].rate);
        let parts = (0..PARTS.len()).map(|part| median(column(&|it| it[sender].cpu_us[part])));
        println!(
            "| {sender:?} | {:.0} | {:.3} | {:.2} to {:.2} | {:.0} | {} |",
            median(column(&|round| round[sender].rate)),
            median(ratios.clone()),
            ratios.iter().copied().fold(f64::INFINITY, f64::min),
            ratios.iter().copied().fold(0.0, f64::max),
            median(column(&|round| round[sender].cpu_us.iter().sum())),
            Vec::from_iter(parts.map(|us| format!("{us:.0}"))).join(" | ")
        );
    }
    Ok(())
}
