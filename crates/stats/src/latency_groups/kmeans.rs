//! Optimal one-dimensional clusters: k-means in one dimension, solved exactly.
//!
//! Source: Wang and Song, "Ckmeans.1d.dp: Optimal k-means Clustering in One Dimension by Dynamic
//! Programming", The R Journal 3(2), 2011; each layer is computed by divide and conquer, because
//! the cuts are monotone, in O(k n log n).

use super::super::error::{StatsError, require_enough_finite_values, require_in_range};

/// One cluster: consecutive sorted values.
#[derive(Debug, Clone, PartialEq)]
pub struct KMeansCluster {
    /// Indices of its members in the input, in order of value.
    pub members: Vec<usize>,
    /// Weighted mean, in the unit of the values.
    pub centre: f64,
    /// Sum of the weights (the number of members if all weights are 1).
    pub weight: f64,
    /// Weighted sum of squared distances from the centre.
    pub within_sum_of_squares: f64,
}

/// Clusters in ascending order, and how much of the variation they explain.
#[derive(Debug, Clone, PartialEq)]
pub struct KMeansClustering {
    pub clusters: Vec<KMeansCluster>,
    /// Goodness of variance fit, 1 - within / total; 0 when the values do not vary. Two clusters of
    /// a normal sample reach 0.64, of a uniform one 0.75.
    pub gvf: f64,
}

/// The best `k` clusters of the values. If `weights` is empty, all weights are 1. Values with
/// weight 0 are ignored. If there are fewer distinct values, there are fewer clusters.
///
/// # Errors
/// No value with a positive weight, a value that is not finite, negative weights or too few of
/// them, `k` not in 1..=16, or more than 200,000 values.
pub fn optimal_kmeans_1d(
    values: &[f64],
    weights: &[f64],
    k: usize,
) -> Result<KMeansClustering, StatsError> {
    let subject = "one-dimensional clusters";
    require_enough_finite_values(subject, values, 1)?;
    require_in_range("the number of clusters", k as f64, 1.0, 16.0)?;
    require_in_range("the number of values to cluster", values.len() as f64, 1.0, 200_000.0)?;
    if !weights.is_empty() && weights.len() != values.len() {
        return Err(StatsError::LengthMismatch {
            subject,
            left: values.len(),
            right: weights.len(),
        });
    }
    if let Some(index) = weights.iter().position(|w| !(w.is_finite() && *w >= 0.0)) {
        return Err(StatsError::InvalidValue {
            subject,
            index,
            value: weights[index],
            expected: "a weight of 0 or more",
        });
    }
    let weight = |i: usize| weights.get(i).copied().unwrap_or(1.0);
    let mut order: Vec<usize> = (0..values.len()).filter(|&i| weight(i) > 0.0).collect();
    if order.is_empty() {
        return Err(StatsError::TooFewValues { subject, needed: 1, found: 0 });
    }
    order.sort_by(|a, b| values[*a].total_cmp(&values[*b]));
    let n = order.len();
    let sums = WeightedPrefixSums::new(order.iter().map(|&i| (values[i], weight(i))));
    let distinct = 1 + order.windows(2).filter(|w| values[w[0]] < values[w[1]]).count();
    let k = k.min(distinct);
    // best[j]: least sum of squares of the first j values in the clusters so far; cuts per layer.
    let mut best: Vec<f64> = (0..=n).map(|j| sums.range_sum_of_squares(0, j)).collect();
    let mut cuts = Vec::new();
    for layer in 1..k {
        let mut next = vec![f64::INFINITY; n + 1];
        let mut cut = vec![layer; n + 1];
        fill_dp_layer(&best, &sums, &mut next, &mut cut, (layer + 1, n), (layer, n - 1));
        best = next;
        cuts.push(cut);
    }
    let mut end = n;
    let mut out = Vec::with_capacity(k);
    for layer in (0..k).rev() {
        let begin = if layer == 0 { 0 } else { cuts[layer - 1][end] };
        out.push(KMeansCluster {
            members: order[begin..end].to_vec(),
            centre: sums.range_mean(begin, end),
            weight: sums.range_weight(begin, end),
            within_sum_of_squares: sums.range_sum_of_squares(begin, end),
        });
        end = begin;
    }
    out.reverse();
    let total = sums.range_sum_of_squares(0, n);
    let inner: f64 = out.iter().map(|c| c.within_sum_of_squares).sum();
    Ok(KMeansClustering {
        clusters: out,
        gvf: if total > 0.0 { (1.0 - inner / total).max(0.0) } else { 0.0 },
    })
}

/// Fills `next[j]` and `cut[j]` for j in `end_range`. The best cuts are in `cut_range`, and
/// increase with j.
fn fill_dp_layer(
    best: &[f64],
    sums: &WeightedPrefixSums,
    next: &mut [f64],
    cut: &mut [usize],
    end_range: (usize, usize),
    cut_range: (usize, usize),
) {
    if end_range.0 > end_range.1 {
        return;
    }
    let j = usize::midpoint(end_range.0, end_range.1);
    let last = cut_range.1.min(j - 1);
    for (c, before) in best.iter().enumerate().take(last + 1).skip(cut_range.0) {
        let cost = before + sums.range_sum_of_squares(c, j);
        if cost < next[j] {
            next[j] = cost;
            cut[j] = c;
        }
    }
    let best_cut = cut[j];
    fill_dp_layer(best, sums, next, cut, (end_range.0, j - 1), (cut_range.0, best_cut));
    fill_dp_layer(best, sums, next, cut, (j + 1, end_range.1), (best_cut, cut_range.1));
}

/// Prefix sums of weight, weight * x and weight * x^2, with x relative to the middle value (for
/// accuracy).
struct WeightedPrefixSums {
    w: Vec<f64>,
    x: Vec<f64>,
    xx: Vec<f64>,
    shift: f64,
}

impl WeightedPrefixSums {
    fn new(items: impl ExactSizeIterator<Item = (f64, f64)>) -> Self {
        let items: Vec<_> = items.collect();
        let shift = items[items.len() / 2].0;
        let mut w = vec![0.0];
        let mut x = vec![0.0];
        let mut xx = vec![0.0];
        let mut a = 0.0;
        let mut b = 0.0;
        let mut c = 0.0;
        for (value, weight) in items {
            let d = value - shift;
            a += weight;
            b += weight * d;
            c += weight * d * d;
            w.push(a);
            x.push(b);
            xx.push(c);
        }
        Self { w, x, xx, shift }
    }

    fn range_weight(&self, from: usize, to: usize) -> f64 {
        self.w[to] - self.w[from]
    }

    fn range_mean(&self, from: usize, to: usize) -> f64 {
        self.shift + (self.x[to] - self.x[from]) / self.range_weight(from, to)
    }

    fn range_sum_of_squares(&self, from: usize, to: usize) -> f64 {
        if to <= from {
            return 0.0;
        }
        let w = self.range_weight(from, to);
        let x = self.x[to] - self.x[from];
        (self.xx[to] - self.xx[from] - x * x / w).max(0.0)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::reference_values::{as_f64_list, assert_close, load_reference_values};

    #[test]
    fn matches_reference_values() {
        for case in load_reference_values()["ckmeans lib:Ckmeans.1d.dp"].as_array().unwrap() {
            let w = case.get("w").map(as_f64_list).unwrap_or_default();
            let k = case["k"].as_u64().unwrap() as usize;
            let found = optimal_kmeans_1d(&as_f64_list(&case["x"]), &w, k).unwrap().clusters;
            let values = |f: fn(&KMeansCluster) -> f64| found.iter().map(f).collect::<Vec<_>>();
            let size = if w.is_empty() {
                values(|c| c.members.len() as f64)
            } else {
                values(|c| c.weight)
            };
            assert_close(&size, &as_f64_list(&case["size"]), 1e-12);
            assert_close(&values(|c| c.centre), &as_f64_list(&case["centers"]), 1e-12);
            assert_close(
                &values(|c| c.within_sum_of_squares),
                &as_f64_list(&case["withinss"]),
                1e-12,
            );
        }
    }

    #[test]
    fn handles_degenerate_and_invalid_input() {
        let same = optimal_kmeans_1d(&[2.0; 5], &[], 3).unwrap();
        assert_eq!((same.clusters.len(), same.gvf), (1, 0.0));
        assert!(
            optimal_kmeans_1d(&[], &[], 2).is_err()
                && optimal_kmeans_1d(&[f64::NAN], &[], 2).is_err()
        );
        assert!(
            optimal_kmeans_1d(&[1.0], &[0.0], 1).is_err()
                && optimal_kmeans_1d(&[1.0], &[1.0, 1.0], 1).is_err()
        );
        assert!(optimal_kmeans_1d(&[1.0], &[], 0).is_err());
    }

    proptest! {
            #[test]
            fn matches_brute_force_optimum(x in prop::collection::vec(-50.0_f64..50.0, 3..14)) {
                let inner = |c: &KMeansClustering| c.clusters.iter().map(|c| c.within_sum_of_squares).sum::<f64>();
    let two = optimal_kmeans_1d(&x, &[], 2).unwrap();
    let three = optimal_kmeans_1d(&x, &[], 3).unwrap();
                let mut v = x;
                v.sort_by(f64::total_cmp);
                let ss = |s: &[f64]| {
                    let m = s.iter().sum::<f64>() / s.len() as f64;
                    s.iter().map(|a| (a - m) * (a - m)).sum::<f64>()
                };
                let n = v.len();
                let best2 = (1..n).map(|i| ss(&v[..i]) + ss(&v[i..])).fold(f64::MAX, f64::min);
                let best3 = (1..n - 1)
                    .flat_map(|i| (i + 1..n).map(move |j| (i, j)))
                    .map(|(i, j)| ss(&v[..i]) + ss(&v[i..j]) + ss(&v[j..]))
                    .fold(f64::MAX, f64::min);
                prop_assert!((inner(&two) - best2).abs() < 1e-6 && (inner(&three) - best3).abs() < 1e-6);
                prop_assert!(three.gvf >= two.gvf - 1e-9);
                let members: usize = three.clusters.iter().map(|c| c.members.len()).sum();
                prop_assert_eq!(members, n);
            }
        }
}
