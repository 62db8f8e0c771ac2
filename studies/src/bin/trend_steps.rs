//! Compares the trend's step detection with Apache Otava's, which it installs from PyPI. Both get
//! the same simulated series, half of them with a step. Fails if fwit finds fewer steps than Otava,
//! or flags more than 5 % of the flat series.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use fwit_e2e::pypi;
use fwit_stats::random::RandomStream;
use fwit_stats::steps::find_steps;
use xtask::process;

const OTAVA_PACKAGE: &str = "apache-otava==0.8.0";
/// The number of series with a step, and of flat ones.
const SERIES: usize = 200;
const RUNS: usize = 50;
const NOISE: f64 = 0.03;
const STEP: f64 = 0.1;
/// A step counts as found if it is reported at most this many runs away.
const TOLERANCE: usize = 2;

/// Otava's default analysis of the series in the file that is its argument.
const OTAVA_SCRIPT: &str = "
import json, sys
from otava.analysis import compute_change_points
series = json.load(open(sys.argv[1]))
print(json.dumps([[int(point.index) for point in compute_change_points(s)[0]] for s in series]))";

fn main() -> Result<()> {
    let mut random = RandomStream::new(1, "trend steps", 0);
    // Each level has at least two runs. Steps go up and down in turn.
    let positions: Vec<usize> =
        (0..SERIES).map(|_| 2 + random.uniform_below(RUNS as u32 - 3) as usize).collect();
    let series: Vec<Vec<f64>> = (0..2 * SERIES)
        .map(|n| {
            let step = if n % 2 == 0 { STEP } else { -STEP };
            let level =
                |run| if positions.get(n).is_some_and(|at| run >= *at) { 1.0 + step } else { 1.0 };
            (0..RUNS)
                .map(|run| 100.0 * level(run) * (1.0 + NOISE * random.standard_normal()))
                .collect()
        })
        .collect();
    let indices = |values: &Vec<f64>| find_steps(values).iter().map(|step| step.index).collect();
    let own: Vec<Vec<usize>> = series.iter().map(indices).collect();

    println!(
        "| | steps found, of {SERIES} | flat series flagged, of {SERIES} |\n| --- | ---: | ---: |"
    );
    let score = |name: &str, reported: &[Vec<usize>]| {
        let is_found = |(at, found): &(&usize, &Vec<usize>)| {
            found.iter().any(|i| i.abs_diff(**at) <= TOLERANCE)
        };
        let found = positions.iter().zip(reported).filter(is_found).count();
        let flagged = reported.iter().skip(SERIES).filter(|found| !found.is_empty()).count();
        println!("| {name} | {found} | {flagged} |");
        (found, flagged)
    };
    let (found, flagged) = score("fwit", &own);
    let (found_by_otava, _) = score(OTAVA_PACKAGE, &run_otava(&series)?);
    ensure!(found >= found_by_otava, "fwit finds fewer steps than Otava");
    ensure!(20 * flagged <= SERIES, "fwit flags more than 5 % of the flat series");
    Ok(())
}

fn run_otava(series: &[Vec<f64>]) -> Result<Vec<Vec<usize>>> {
    let has_otava = |python: &std::path::Path| {
        process::capture_stdout(Command::new(python).args(["-c", "import otava"])).is_some()
    };
    let python = pypi::install_program(OTAVA_PACKAGE, "python", has_otava)?;
    let input = xtask::tools::tools_cache_dir()?.join("trend-steps.json");
    std::fs::write(&input, serde_json::to_vec(series)?)?;
    let output =
        process::capture_stdout(Command::new(python).args(["-c", OTAVA_SCRIPT]).arg(input));
    Ok(serde_json::from_str(&output.context("Otava failed")?)?)
}
