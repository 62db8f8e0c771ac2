//! Prints a Markdown table: how often the explanation of slow requests names a planted cause, and
//! how often it names one where there is none.
//!
//! `cargo run --release -p fwit-studies --bin explanation_rates [runs] [large runs]` (default 300
//! and 20, each with a cause and without one). A run has 1,000 to 30,000 requests, and a large one a
//! million.

use fwit_studies::{format_proportion_with_interval, run_in_parallel};
use fwit_test_support::planted_cause::{Cause, run_with_cause};

fn main() {
    let argument = |index, default| {
        std::env::args().nth(index).and_then(|it| it.parse().ok()).unwrap_or(default)
    };
    println!(
        "| requests | cause | runs | right | wrong in the cases |\n| --- | --- | ---: | ---: | --- |"
    );
    for (size, count, is_large) in
        [("1,000 to 30,000", argument(1, 300), false), ("a million", argument(2, 20), true)]
    {
        for (causes, name) in [(&Cause::PLANTED[..], "planted"), (&Cause::ABSENT[..], "none")] {
            let run_case = |seed: u64| {
                let cause = causes[seed as usize % causes.len()];
                let requests = if is_large {
                    1e6
                } else {
                    1e3 * libm::pow(30.0, (seed as f64 * 0.618).fract())
                };
                (!cause.is_named_in(&run_with_cause(cause, requests as u32, seed)))
                    .then(|| format!("{cause:?} {seed}"))
            };
            let wrong = Vec::from_iter(run_in_parallel(count, run_case).into_iter().flatten());
            let right = format_proportion_with_interval(count - wrong.len() as u64, count);
            println!("| {size} | {name} | {count} | {right} | {} |", wrong.join(", "));
        }
    }
}
