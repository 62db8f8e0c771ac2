//! The latencies by home node that runs have recorded.

use fwit_run_file::format::{EstimatedValues, HomeRecord, RunFile};

/// Empty if they are only estimated.
pub(crate) fn recorded_homes(file: &RunFile) -> &[HomeRecord] {
    if file.estimated.contains(&EstimatedValues::Homes) { &[] } else { &file.homes }
}

/// The requests of all runs, and the clients of an average one. Empty if a run has no homes.
pub(crate) fn average_homes(runs: &[&[HomeRecord]]) -> Vec<HomeRecord> {
    let mut homes = Vec::new();
    if runs.iter().any(|run| run.is_empty()) {
        return homes;
    }
    runs.iter().copied().flatten().for_each(|home| home.add_to(&mut homes));
    // Rounding the running sum keeps the total.
    let mut sum = 0.0_f64;
    for home in &mut homes {
        let before = sum.round();
        sum += f64::from(home.clients) / runs.len() as f64;
        home.clients = (sum.round() - before) as u32;
    }
    homes
}
