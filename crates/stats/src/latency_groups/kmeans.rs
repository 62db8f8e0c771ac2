//! Optimal one-dimensional clusters: k-means in one dimension, solved exactly.
//!
//! Source: Wang and Song, "Ckmeans.1d.dp: Optimal k-means Clustering in One Dimension by Dynamic
//! Programming", The R Journal 3(2), 2011; each layer is computed by divide and conquer, because
//! the cuts are monotone, in O(k n log n).

use std::ops::{Range, RangeInclusive};

use crate::error::{StatsError, require_enough_finite_values, require_in_range};

/// Names the method in errors.
const SUBJECT: &str = "one-dimensional clusters";
/// These bound the time and the memory, which grow with their product.
const MAX_CLUSTERS: f64 = 16.0;
const MAX_VALUES: f64 = 200_000.0;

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
    validate_inputs(values, weights, k)?;
    let weight = |i: usize| weights.get(i).copied().unwrap_or(1.0);
    let mut order: Vec<usize> = (0..values.len()).filter(|&i| weight(i) > 0.0).collect();
    if order.is_empty() {
        return Err(StatsError::TooFewValues { subject: SUBJECT, needed: 1, found: 0 });
    }
    order.sort_by(|a, b| values[*a].total_cmp(&values[*b]));
    let n = order.len();
    let sums = WeightedPrefixSums::new(order.iter().map(|&i| (values[i], weight(i))));
    let distinct = 1 + order.windows(2).filter(|w| values[w[0]] < values[w[1]]).count();

    let cluster = |range: Range<usize>| KMeansCluster {
        centre: sums.range_mean(range.start, range.end),
        weight: sums.range_weight(range.start, range.end),
        within_sum_of_squares: sums.range_sum_of_squares(range.start, range.end),
        members: order[range].to_vec(),
    };
    let clusters =
        Vec::from_iter(optimal_ranges(&sums, n, k.min(distinct)).into_iter().map(cluster));

    let total = sums.range_sum_of_squares(0, n);
    let within: f64 = clusters.iter().map(|cluster| cluster.within_sum_of_squares).sum();
    let gvf = if total > 0.0 { (1.0 - within / total).max(0.0) } else { 0.0 };
    Ok(KMeansClustering { clusters, gvf })
}

fn validate_inputs(values: &[f64], weights: &[f64], k: usize) -> Result<(), StatsError> {
    require_enough_finite_values(SUBJECT, values, 1)?;
    require_in_range("the number of clusters", k as f64, 1.0, MAX_CLUSTERS)?;
    require_in_range("the number of values to cluster", values.len() as f64, 1.0, MAX_VALUES)?;
    if !weights.is_empty() && weights.len() != values.len() {
        return Err(StatsError::LengthMismatch {
            subject: SUBJECT,
            left: values.len(),
            right: weights.len(),
        });
    }
    if let Some(index) = weights.iter().position(|w| !(w.is_finite() && *w >= 0.0)) {
        return Err(StatsError::InvalidValue {
            subject: SUBJECT,
            index,
            value: weights[index],
            expected: "a weight of 0 or more",
        });
    }
    Ok(())
}

/// Divides the `n` sorted values into the `k` ascending ranges with the least sum of squares.
fn optimal_ranges(sums: &WeightedPrefixSums, n: usize, k: usize) -> Vec<Range<usize>> {
    let mut costs: Vec<f64> = (0..=n).map(|end| sums.range_sum_of_squares(0, end)).collect();
    let mut cuts_by_layer = Vec::new();
    for earlier_clusters in 1..k {
        let mut layer =
            Layer { costs: vec![f64::INFINITY; n + 1], cuts: vec![earlier_clusters; n + 1] };
        layer.fill(&costs, sums, earlier_clusters + 1..=n, earlier_clusters..=n - 1);
        costs = layer.costs;
        cuts_by_layer.push(layer.cuts);
    }

    let mut ranges = Vec::with_capacity(k);
    let mut end = n;
    for cuts in cuts_by_layer.iter().rev() {
        ranges.push(cuts[end]..end);
        end = cuts[end];
    }
    ranges.push(0..end);
    ranges.reverse();
    ranges
}

/// The best divisions into one number of clusters. Index `j` is for the first `j` values.
struct Layer {
    /// The least sum of squares.
    costs: Vec<f64>,
    /// Where the last cluster begins.
    cuts: Vec<usize>,
}

impl Layer {
    /// Fills the entries for `ends`, from the costs with one cluster less. Their best cuts are in
    /// `possible_cuts`, and increase with the end.
    fn fill(
        &mut self,
        previous_costs: &[f64],
        sums: &WeightedPrefixSums,
        ends: RangeInclusive<usize>,
        possible_cuts: RangeInclusive<usize>,
    ) {
        let (first_end, last_end) = ends.into_inner();
        let (first_cut, last_cut) = possible_cuts.into_inner();
        if first_end > last_end {
            return;
        }
        let end = usize::midpoint(first_end, last_end);
        let cut_limit = last_cut.min(end - 1) + 1;
        for (cut, before) in previous_costs.iter().enumerate().take(cut_limit).skip(first_cut) {
            let cost = before + sums.range_sum_of_squares(cut, end);
            if cost < self.costs[end] {
                self.costs[end] = cost;
                self.cuts[end] = cut;
            }
        }
        let best_cut = self.cuts[end];
        self.fill(previous_costs, sums, first_end..=end - 1, first_cut..=best_cut);
        self.fill(previous_costs, sums, end + 1..=last_end, best_cut..=last_cut);
    }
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
        let (shift, _) = items[items.len() / 2];
        let mut w: Vec<f64> = vec![0.0];
        let mut x: Vec<f64> = vec![0.0];
        let mut xx: Vec<f64> = vec![0.0];
        for (i, (value, weight)) in items.into_iter().enumerate() {
            let offset = value - shift;
            w.push(w[i] + weight);
            x.push(x[i] + weight * offset);
            xx.push(xx[i] + weight * offset * offset);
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
