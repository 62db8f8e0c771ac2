//! Correlation coefficients of paired values.

use crate::descriptive::arithmetic_mean;

/// Pearson's correlation. `None` for fewer than 3 pairs, or if one side does not vary.
pub(crate) fn pearson_correlation(x: &[f64], y: &[f64]) -> Option<f64> {
    let n = x.len();
    if n < 3 || n != y.len() {
        return None;
    }
    let mx = arithmetic_mean(x);
    let my = arithmetic_mean(y);
    let mut xy = 0.0;
    let mut xx = 0.0;
    let mut yy = 0.0;
    for (a, b) in x.iter().zip(y) {
        xy += (a - mx) * (b - my);
        xx += (a - mx) * (a - mx);
        yy += (b - my) * (b - my);
    }
    let scale = (xx * yy).sqrt();
    (scale > 0.0 && scale.is_finite()).then(|| (xy / scale).clamp(-1.0, 1.0))
}

/// Spearman's correlation, which is Pearson's of the ranks.
pub(crate) fn spearman_correlation(x: &[f64], y: &[f64]) -> Option<f64> {
    pearson_correlation(&average_ranks(x), &average_ranks(y))
}

/// Ranks from 1. Equal values share their mean rank.
fn average_ranks(x: &[f64]) -> Vec<f64> {
    let mut order: Vec<usize> = (0..x.len()).collect();
    order.sort_by(|a, b| x[*a].total_cmp(&x[*b]));
    let mut out = vec![0.0; x.len()];
    let mut from = 0;
    for group in order.chunk_by(|a, b| x[*a] == x[*b]) {
        let to = from + group.len();
        for i in group {
            out[*i] = (from + to + 1) as f64 / 2.0;
        }
        from = to;
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn computes_ranks_and_pearson_correlation() {
        assert_eq!(average_ranks(&[10.0, 30.0, 10.0, 20.0]), [1.5, 4.0, 1.5, 3.0]);
        assert_eq!(pearson_correlation(&[1.0, 2.0, 3.0], &[2.0, 4.0, 6.0]), Some(1.0));
        assert_eq!(pearson_correlation(&[1.0, 2.0, 3.0], &[3.0, 2.0, 1.0]), Some(-1.0));
        assert!(
            pearson_correlation(&[1.0; 5], &[2.0; 5]).is_none()
                && pearson_correlation(&[1.0, 2.0], &[1.0, 2.0]).is_none()
        );
    }
}
