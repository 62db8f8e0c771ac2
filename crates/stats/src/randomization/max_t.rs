//! Corrects the p-values of several metrics for being tested together (Westfall and Young's
//! step-down maxT).

use super::{RandomizationTest, WinsorizedMetric, weighted_sum};
use crate::error::StatsError;

impl RandomizationTest {
    /// p of each metric, corrected for testing several metrics: the step-down maximum of the
    /// standardised estimates, with the same orders for all metrics. Each list has one log ratio
    /// per pair. If the metrics are correlated, this loses less power than dividing the level by
    /// the number of metrics.
    pub fn adjusted_p_values(
        &self,
        log_ratios_by_metric: &[&[f64]],
    ) -> Result<Vec<f64>, StatsError> {
        let mut prepared = Vec::with_capacity(log_ratios_by_metric.len());
        for log_ratios in log_ratios_by_metric {
            self.validate_log_ratios(log_ratios)?;
            prepared.push(self.winsorized_metric(log_ratios, 0.0));
        }
        Ok(self.step_down_max_t(&prepared, |estimate, _| estimate.abs()))
    }

    /// p of equivalence of each metric, corrected for testing several metrics. The null hypothesis
    /// is that the difference is at least as large as the margin (a log ratio above 0). Each metric
    /// is tested against the nearer of its two margins, together with the others as in
    /// [`RandomizationTest::adjusted_p_values`].
    ///
    /// Source: Schuirmann, J. Pharmacokin. Biopharm. 15, 1987, for the two one-sided tests. The
    /// nearer margin has the larger p of the two.
    pub fn adjusted_equivalence_p_values(
        &self,
        log_ratios_and_margins: &[(&[f64], f64)],
    ) -> Result<Vec<f64>, StatsError> {
        let mut prepared = Vec::with_capacity(log_ratios_and_margins.len());
        let mut signs = Vec::with_capacity(log_ratios_and_margins.len());
        for (log_ratios, margin) in log_ratios_and_margins {
            self.validate_log_ratios(log_ratios)?;
            let estimate = weighted_sum(
                self.weight_rows.first().map_or(&[], Vec::as_slice),
                &self.winsorized_metric(log_ratios, 0.0),
            );
            let sign = if estimate < 0.0 { -1.0 } else { 1.0 };
            prepared.push(self.winsorized_metric(log_ratios, sign * margin));
            signs.push(sign);
        }
        // The values are relative to the margin, so an estimate far from it, on the side of 0, is
        // evidence of equivalence.
        Ok(self.step_down_max_t(&prepared, |estimate, metric| -estimate * signs[metric]))
    }

    /// Step-down maxT over all orders. `extremity` takes an estimate and its metric; its result is
    /// larger if there is more evidence against the hypothesis.
    fn step_down_max_t(
        &self,
        family: &[WinsorizedMetric],
        extremity: impl Fn(f64, usize) -> f64,
    ) -> Vec<f64> {
        let standardised = |row: &[f64]| -> Vec<f64> {
            family
                .iter()
                .enumerate()
                .map(|(metric, prepared)| {
                    let evidence = extremity(weighted_sum(row, prepared), metric);
                    if prepared.scale > 0.0 { evidence / prepared.scale } else { f64::NEG_INFINITY }
                })
                .collect()
        };
        let Some(first) = self.weight_rows.first() else { return Vec::new() };
        let observed = standardised(first);
        let mut by_size: Vec<usize> = (0..family.len()).collect();
        by_size.sort_by(|a, b| observed[*b].total_cmp(&observed[*a]));
        let mut hits = vec![0_u32; family.len()];
        for row in &self.weight_rows {
            let permuted = standardised(row);
            let mut largest = f64::NEG_INFINITY;
            for &metric in by_size.iter().rev() {
                largest = largest.max(permuted[metric]);
                hits[metric] += u32::from(largest >= observed[metric] - 1e-12);
            }
        }
        let mut p = vec![1.0; family.len()];
        let mut running_max = 0.0_f64;
        for metric in by_size {
            if family[metric].scale > 0.0 {
                running_max =
                    running_max.max(f64::from(hits[metric]) / self.weight_rows.len() as f64);
                p[metric] = running_max;
            }
        }
        p
    }
}
