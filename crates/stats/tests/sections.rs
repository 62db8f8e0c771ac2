//! Tests how often the intervals of a single run include the true value. This is a fast subset of
//! studies/src/bin/single_run_coverage.rs, with the same seeds on every machine.

#[path = "common/sections.rs"]
mod common;

use common::simulate_coverage;
use fwit_stats::distributions::clopper_pearson_interval;

#[test]
fn single_run_intervals_reach_nominal_coverage() {
    for (seconds, phi, min_fraction, max_fraction) in
        [(60, 0.0, 0.98, 1.0), (60, 0.7, 0.85, 0.99), (60, 0.9, 0.2, 0.6), (120, 0.7, 0.95, 1.0)]
    {
        for (i, hits) in simulate_coverage(seconds, phi, 300).into_iter().enumerate() {
            let interval_fraction = hits.with_interval as f64 / hits.runs as f64;
            assert!(
                (min_fraction..=max_fraction).contains(&interval_fraction),
                "{seconds} {phi} {i}: {hits:?}"
            );
            let coverage = hits.covered as f64 / hits.with_interval as f64;
            assert!(coverage >= 0.93, "{seconds} {phi} {i}: {hits:?}");
        }
    }
}

/// Reference values from scipy: `beta.ppf(.025, 940, 61)`, `beta.ppf(.975, 941, 60)`.
#[test]
fn clopper_pearson_matches_reference_values() {
    let [low, high] = clopper_pearson_interval(940, 1_000, 0.95);
    assert!(
        (low - 0.923439509596).abs() < 1e-9 && (high - 0.953904964578).abs() < 1e-9,
        "{low} {high}"
    );
    assert_eq!(
        (clopper_pearson_interval(0, 5, 0.95)[0], clopper_pearson_interval(5, 5, 0.95)[1]),
        (0.0, 1.0)
    );
}
