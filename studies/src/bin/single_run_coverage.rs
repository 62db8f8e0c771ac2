//! Prints a Markdown table for docs/dev/evidence.md: how often the intervals of a single run
//! contain the true value, and how many runs get no interval.
//!
//! `cargo run --release -p fwit-studies --bin single_run_coverage [runs a cell]` (default 2,000).
//! Runs are drawn with fixed seeds, see tests/common/sections.rs.

use std::io::Write;

#[path = "../../../crates/stats/tests/common/sections.rs"]
mod common;

use common::{CoverageCounts, simulate_coverage};
use fwit_studies::format_proportion_with_interval;

fn main() -> std::io::Result<()> {
    let runs = std::env::args().nth(1).and_then(|a| a.parse().ok()).unwrap_or(2_000);
    let mut out = std::io::stdout().lock();
    writeln!(out, "| seconds | AR(1) | throughput | p50 | p99 | no interval |")?;
    writeln!(out, "| --- | --- | --- | --- | --- | --- |")?;
    for seconds in [60, 120, 300, 600] {
        for phi in [0.0, 0.7, 0.9] {
            let hits = simulate_coverage(seconds, phi, runs);
            let cells: Vec<String> = hits
                .iter()
                .map(|h| format_proportion_with_interval(h.covered, h.with_interval))
                .collect();
            let none: Vec<String> = hits.iter().map(format_missing_interval_rate).collect();
            writeln!(out, "| {seconds} | {phi} | {} | {} |", cells.join(" | "), none.join(", "))?;
            out.flush()?;
        }
    }
    Ok(())
}

fn format_missing_interval_rate(hits: &CoverageCounts) -> String {
    format!("{:.1} %", (hits.runs - hits.with_interval) as f64 / hits.runs as f64 * 100.0)
}
