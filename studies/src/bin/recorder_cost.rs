//! Prints the cost of recording one sample (docs/performance.md). Needs Linux.
#![allow(clippy::disallowed_methods, reason = "a program for the terminal")]

#[path = "../../../crates/engine/tests/common/samples.rs"]
mod samples;

use std::time::Instant;

use fwit_stats::random::RandomStream;

const SAMPLE_COUNT: u64 = 1_000_000;

fn main() {
    let (mut recorder, mut rng) =
        (samples::ten_minute_recorder(), RandomStream::new(1, "samples", 0));
    for turn in 1..=3 {
        let (before, start) = (samples::resident_memory_bytes(), Instant::now());
        samples::record_random_requests(&mut recorder, &mut rng, SAMPLE_COUNT);
        let ns = start.elapsed().as_nanos() / u128::from(SAMPLE_COUNT);
        let grown = samples::resident_memory_bytes().saturating_sub(before) / 1_000;
        println!(
            "{SAMPLE_COUNT} samples of ten minutes, turn {turn}: {ns} ns each, {grown} kB more"
        );
    }
}
