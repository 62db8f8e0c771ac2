//! Hartigan's dip test of unimodality.
//!
//! The dip is the largest distance between the sample's distribution function and the nearest
//! unimodal one. Source: Hartigan and Hartigan, "The Dip Test of Unimodality", Annals of Statistics
//! 13, 1985 (the algorithm of its section 5). The known errors of the published Fortran code are
//! avoided: the convex hulls are computed again in each round, a round that does not narrow the
//! interval ends the search (fixed in 1994), and both parts of the interval are searched (fixed in
//! 2003). As in R's diptest, the dip is at least 1 / (2n).
//!
//! The p-values come from a table of the null distribution (uniform samples).
//! `studies/src/bin/dip_table.rs` computes it with this function. It is interpolated in sqrt(n)
//! times dip.

use super::dip_table::{LEVELS, SIZES, TABLE};
use crate::descriptive::sorted_copy;
use crate::error::{StatsError, require_enough_finite_values};

/// The dip of a sample.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct DipTestResult {
    /// The dip, between 1 / (2n) and 1/4.
    pub dip: f64,
    /// Probability of a dip at least this large for a uniform distribution, which is the least
    /// favourable unimodal one.
    pub p: f64,
    /// Start of the modal interval, in the unit of the sample.
    pub modal_low: f64,
    /// End of the modal interval.
    pub modal_high: f64,
}

/// Dip test of values in any order. Rounded values must first be spread over their tick
/// ([`super::super::buckets::BucketedSample::evenly_spaced_quantiles`]), because this test treats
/// equal values as modes.
pub fn dip_test(values: &[f64]) -> Result<DipTestResult, StatsError> {
    require_enough_finite_values("dip test", values, 1)?;
    let x = sorted_copy(values);
    let DipStatistic { dip, low, high } = dip_statistic_of_sorted(&x);
    Ok(DipTestResult { dip, p: dip_p_value(dip, x.len()), modal_low: x[low], modal_high: x[high] })
}

/// Hartigan's dip, with the first and the last index of the modal interval.
#[derive(Clone, Copy, Debug)]
pub struct DipStatistic {
    pub dip: f64,
    pub low: usize,
    pub high: usize,
}

/// The values must be sorted and finite.
pub fn dip_statistic_of_sorted(x: &[f64]) -> DipStatistic {
    let n = x.len();
    let floor = 0.5 / n.max(1) as f64;
    if n < 2 || x[0] == x[n - 1] {
        return DipStatistic { dip: floor, low: 0, high: n.saturating_sub(1) };
    }
    let mut low = 0;
    let mut high = n - 1;
    // All heights are ranks: a step of the distribution function has the height 1.
    let mut dip = 1.0_f64;
    let mut minorant = Vec::new();
    let mut majorant = Vec::new();
    loop {
        compute_hull_corners(x, low, high, Hull::ConvexMinorant, &mut minorant);
        compute_hull_corners(x, low, high, Hull::ConcaveMajorant, &mut majorant);
        let HullGap { distance, left, right } = max_hull_distance(x, &minorant, &majorant);
        if distance < dip {
            break;
        }
        let to_left = minorant[left];
        let to_right = majorant[right];
        // The distance of the distribution function from its hulls, outside of the new modal
        // interval.
        for w in minorant[..=left].windows(2) {
            let slope = ecdf_slope(x, w[0], w[1]);
            for j in w[0]..=w[1] {
                dip = dip.max((j - w[0]) as f64 + 1.0 - (x[j] - x[w[0]]) * slope);
            }
        }
        for w in majorant[right..].windows(2) {
            let slope = ecdf_slope(x, w[0], w[1]);
            for j in w[0]..=w[1] {
                dip = dip.max((x[j] - x[w[0]]) * slope - (j as f64 - w[0] as f64 - 1.0));
            }
        }
        if (to_left, to_right) == (low, high) || to_left >= to_right {
            break;
        }
        low = to_left;
        high = to_right;
    }
    DipStatistic { dip: dip * floor, low, high }
}

fn ecdf_slope(x: &[f64], from: usize, to: usize) -> f64 {
    let run = x[to] - x[from];
    if run > 0.0 { (to - from) as f64 / run } else { 0.0 }
}

#[derive(Clone, Copy)]
enum Hull {
    /// The greatest convex function below the points.
    ConvexMinorant,
    /// The least concave function above them.
    ConcaveMajorant,
}

/// Indices of the corners of a hull of the points (x[i], i), `low..=high`.
fn compute_hull_corners(x: &[f64], low: usize, high: usize, hull: Hull, corners: &mut Vec<usize>) {
    corners.clear();
    for i in low..=high {
        while let [.., a, b] = corners[..] {
            // Is b on the wrong side of (or on) the line from a to i?
            let turn = (b - a) as f64 * (x[i] - x[a]) - (i - a) as f64 * (x[b] - x[a]);
            let is_inside = match hull {
                Hull::ConvexMinorant => turn >= 0.0,
                Hull::ConcaveMajorant => turn <= 0.0,
            };
            if is_inside {
                corners.pop();
            } else {
                break;
            }
        }
        corners.push(i);
    }
}

/// A distance between the hulls, and the corners that limit the new modal interval there.
struct HullGap {
    distance: f64,
    /// An index into the minorant's corners.
    left: usize,
    /// An index into the majorant's corners.
    right: usize,
}

/// The largest distance between the hulls, measured at the corners of both.
fn max_hull_distance(x: &[f64], minorant: &[usize], majorant: &[usize]) -> HullGap {
    if minorant.len() == 2 && majorant.len() == 2 {
        return HullGap { distance: 1.0, left: 0, right: majorant.len() - 1 };
    }
    let mut widest = HullGap { distance: 0.0, left: 0, right: majorant.len() - 1 };

    // At a corner of the minorant, use the majorant's segment above it. Its right end is the right
    // limit.
    let mut segment = 0;
    for (i, &g) in minorant.iter().enumerate() {
        while segment + 1 < majorant.len() - 1 && majorant[segment + 1] < g {
            segment += 1;
        }
        let a = majorant[segment];
        let b = majorant[segment + 1];
        let d = a as f64 + (x[g] - x[a]) * ecdf_slope(x, a, b) - g as f64 + 1.0;
        if d > widest.distance && b >= g {
            widest = HullGap { distance: d, left: i, right: segment + 1 };
        }
    }

    // At a corner of the majorant, use the minorant's segment below it. Its left end is the left
    // limit.
    let mut segment = 0;
    for (j, &l) in majorant.iter().enumerate() {
        while segment + 1 < minorant.len() - 1 && minorant[segment + 1] <= l {
            segment += 1;
        }
        let a = minorant[segment];
        let b = minorant[segment + 1];
        let d = l as f64 - (a as f64 + (x[l] - x[a]) * ecdf_slope(x, a, b)) + 1.0;
        if d > widest.distance && a <= l {
            widest = HullGap { distance: d, left: segment, right: j };
        }
    }
    widest
}

/// The p-value from the table. The interpolation is linear in sqrt(n) * dip within a row, and
/// linear in the logarithm of n between the rows of the two nearest sizes. The result is between
/// 0.0001 (the end of the table) and 1, or NaN for fewer than 4 values, which the table does not
/// have.
pub(super) fn dip_p_value(dip: f64, sample_size: usize) -> f64 {
    if sample_size < SIZES[0] {
        return f64::NAN;
    }
    let scaled = dip * (sample_size as f64).sqrt();
    let row = |row: usize| p_value_in_row(scaled, row);
    let above = SIZES.iter().position(|&s| s >= sample_size).unwrap_or(SIZES.len() - 1);
    if above == 0 || SIZES[above] <= sample_size {
        return row(above);
    }
    let small = SIZES[above - 1] as f64;
    let large = SIZES[above] as f64;
    let weight = libm::log(sample_size as f64 / small) / libm::log(large / small);
    row(above - 1) * (1.0 - weight) + row(above) * weight
}

/// The p-value of `scaled_dip`, which is sqrt(n) * dip, for the sample size of one row of the table.
fn p_value_in_row(scaled_dip: f64, row: usize) -> f64 {
    let root = (SIZES[row] as f64).sqrt();
    // The table is in millionths.
    let critical_value = |column: usize| f64::from(TABLE[row][column]) * 1e-6 * root;
    if scaled_dip <= critical_value(0) {
        return 1.0;
    }
    let last = LEVELS.len() - 1;
    let Some(above) = (1..=last).find(|&column| scaled_dip < critical_value(column)) else {
        return 1.0 - LEVELS[last];
    };
    let below = above - 1;
    let weight =
        (scaled_dip - critical_value(below)) / (critical_value(above) - critical_value(below));
    1.0 - LEVELS[below] - weight * (LEVELS[above] - LEVELS[below])
}
