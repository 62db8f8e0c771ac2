//! Validates the benchmark of an experiment's file.

use crate::experiment::format::{BenchmarkResults, ExperimentFile};
use crate::experiment::metric_text::VariantNames;

/// Maximum number of metrics per period. Each additional one makes a difference harder to prove.
pub const MAX_BENCHMARK_METRICS: usize = 256;
/// Sums and squares of smaller values stay finite.
const MAX_VALUE: f64 = 1e100;

/// Returns the names of the two variants, or what is wrong with the file.
pub(super) fn validate_benchmark<'a>(
    file: &'a ExperimentFile,
    benchmark: &BenchmarkResults,
) -> Result<VariantNames<'a>, &'static str> {
    let [a, b] = file.variants.as_slice() else { return Err("it needs two variants") };
    if benchmark.metrics.len() > MAX_BENCHMARK_METRICS
        || benchmark.periods.len() > 2 * file.design.pairs as usize
    {
        return Err("it has too many numbers or periods");
    }
    if benchmark.periods.iter().any(|p| p.pair >= file.design.pairs || p.variant > 1) {
        return Err("a period is of an unknown pair or variant");
    }
    let mut values = benchmark.periods.iter().flat_map(|p| p.values.iter().flatten());
    if values.any(|value| !(0.0..MAX_VALUE).contains(value)) {
        return Err("a value is negative or too large");
    }
    Ok(VariantNames { a: &a.name, b: &b.name })
}
