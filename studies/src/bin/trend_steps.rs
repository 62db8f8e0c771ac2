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
    // Each level has at least two runs.
    let positions: Vec<usize> =
        (0..SERIES).map(|_| 2 + random.uniform_below(RUNS as u32 - 3) as usize).collect();
    let series = simulate_series(&positions, &mut random);
    let indices = |values: &Vec<f64>| find_steps(values).iter().map(|step| step.index).collect();
    let own_steps: Vec<Vec<usize>> = series.iter().map(indices).collect();

    println!(
        "| | steps found, of {SERIES} | flat series flagged, of {SERIES} |\n| --- | ---: | ---: |"
    );
    let own = Score::new(&positions, &own_steps);
    own.print_row("fwit");
    let otava = Score::new(&positions, &run_otava(&series)?);
    otava.print_row(OTAVA_PACKAGE);

    ensure!(own.found >= otava.found, "fwit finds fewer steps than Otava");
    ensure!(20 * own.false_alarms <= SERIES, "fwit flags more than 5 % of the flat series");
    Ok(())
}

/// One series with a step at each of the positions, up and down in turn, and then as many flat ones.
fn simulate_series(positions: &[usize], random: &mut RandomStream) -> Vec<Vec<f64>> {
    let mut all = Vec::new();
    for index in 0..2 * positions.len() {
        let step = if index % 2 == 0 { STEP } else { -STEP };
        let mut values = Vec::new();
        for run in 0..RUNS {
            let is_after_step = positions.get(index).is_some_and(|position| run >= *position);
            let level = if is_after_step { 1.0 + step } else { 1.0 };
            values.push(100.0 * level * (1.0 + NOISE * random.standard_normal()));
        }
        all.push(values);
    }
    all
}

struct Score {
    /// The number of true steps that were reported.
    found: usize,
    /// The number of flat series with a reported step.
    false_alarms: usize,
}

impl Score {
    /// `reported` has the steps of each series of [`simulate_series`].
    fn new(positions: &[usize], reported: &[Vec<usize>]) -> Score {
        let mut found = 0;
        for (position, steps) in positions.iter().zip(reported) {
            if steps.iter().any(|step| step.abs_diff(*position) <= TOLERANCE) {
                found += 1;
            }
        }
        let flat = reported.iter().skip(positions.len());
        Score { found, false_alarms: flat.filter(|steps| !steps.is_empty()).count() }
    }

    fn print_row(&self, name: &str) {
        println!("| {name} | {} | {} |", self.found, self.false_alarms);
    }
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
