//! Resolves ambiguous commas in a benchmark's numbers.

use std::collections::BTreeSet;

use fwit_analysis::experiment::format::BenchmarkResults;

use super::output::CommaUse;

/// Decides whether `1,900` means 1900 or 1.9. It means 1900 unless, in some period, the same metric
/// has a comma that can only be a decimal separator.
#[derive(Debug, Default)]
pub struct DecimalCommaResolver {
    /// Indexes of the metrics that use a decimal comma.
    decimal_comma_metrics: BTreeSet<usize>,
    /// The values whose comma was read as a thousands separator.
    ambiguous: Vec<ValuePosition>,
}

/// Where a value is in [`BenchmarkResults`].
#[derive(Debug)]
pub struct ValuePosition {
    pub period: usize,
    pub metric: usize,
}

impl DecimalCommaResolver {
    pub fn record(&mut self, comma: &CommaUse, position: ValuePosition) {
        match comma {
            CommaUse::Decimal => {
                self.decimal_comma_metrics.insert(position.metric);
            }
            CommaUse::Ambiguous => self.ambiguous.push(position),
            CommaUse::None => {}
        }
    }

    /// Corrects the ambiguous values of the metrics that have turned out to use a decimal comma.
    pub fn rescale_ambiguous_values(&mut self, benchmark: &mut BenchmarkResults) {
        let metrics = &self.decimal_comma_metrics;
        let misread = self.ambiguous.extract_if(.., |position| metrics.contains(&position.metric));
        for ValuePosition { period, metric } in misread {
            let value = benchmark.periods.get_mut(period).and_then(|p| p.values.get_mut(metric));
            if let Some(Some(value)) = value {
                // An ambiguous comma has three digits after it.
                *value /= 1_000.0;
            }
        }
    }
}
