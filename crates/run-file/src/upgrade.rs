//! Upgrades run files from older versions.

mod text_only;

use fwit_quantities::sample::Measure;

use self::text_only::upgrade_text_only_results;
use crate::format::{LatencyRecord, RunFile};

/// Upgrades a file of any known version to the current meaning of its fields.
pub fn upgrade_run(file: &mut RunFile) {
    if file.version == 1 {
        upgrade_from_v1(file);
    }
    file.set_required_version();
    if file.checks.is_empty() && file.source.is_none() {
        upgrade_text_only_results(file);
    }
}

/// In version 1, `service` was the whole latency at the cluster, redirects included. For redirected
/// requests the service time of the last hop is unknown, so both measures get the same values, and
/// `parts` stays empty.
fn upgrade_from_v1(file: &mut RunFile) {
    for entry in std::mem::take(&mut file.latency) {
        if entry.measure == Measure::Service {
            file.latency.push(LatencyRecord { measure: Measure::Cluster, ..entry.clone() });
        }
        file.latency.push(entry);
    }
}
