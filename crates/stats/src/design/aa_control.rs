//! Pairs the periods of one variant with each other, as a control for an experiment.

use fwit_quantities::sides::Sides;

/// The A-A control: pairs of consecutive periods of one variant, in time order. The earlier period
/// is alternately the baseline and the candidate, so a steady trend cancels out. With both
/// variants, `n` pairs give `n` control pairs in total (for even n), so the control has the same
/// power as the experiment. The same analysis must find no difference there.
pub fn aa_control_pairs(periods: usize) -> Vec<Sides<usize>> {
    (0..periods / 2)
        .map(
            |i| {
                if i % 2 == 0 { Sides::new(2 * i, 2 * i + 1) } else { Sides::new(2 * i + 1, 2 * i) }
            },
        )
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_cancels_a_trend() {
        let trend = |i: usize| 10.0 + i as f64;
        let sum: f64 = aa_control_pairs(8)
            .iter()
            .map(|pair| trend(pair.candidate) - trend(pair.baseline))
            .sum();
        assert_eq!(sum, 0.0);
        assert_eq!((aa_control_pairs(5).len(), aa_control_pairs(1).len()), (2, 0));
    }
}
