//! Finds the positions at which a series of positive measurements steps to a new level.
//!
//! Candidates come from optimal partitioning (Jackson et al. 2005) of the logarithms. A candidate
//! is kept if a t-test between its two levels is significant, with a Bonferroni correction for the
//! number of positions at which it could have been found.

use crate::distributions::t_cdf;

/// The probability that a flat series with normal noise has a step is at most about this.
const FALSE_ALARM_PROBABILITY: f64 = 0.03;
/// A single value is an outlier, not a level.
const MIN_LEVEL_LENGTH: usize = 2;
/// The noise can't be estimated from fewer values.
pub const MIN_SERIES_LENGTH: usize = 6;
/// Smaller steps are ignored, even without noise. The logarithm of their ratio.
const MIN_STEP: f64 = 0.03;
/// A value is an outlier if it is this many standard deviations above, or below, both neighbours.
const OUTLIER_DEVIATIONS: f64 = 6.0;
/// Several steps are chosen from more combinations than one, so their test is this much stricter.
const SEVERAL_STEPS_CORRECTION: usize = 20;

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step {
    /// The index of the first value at the new level.
    pub index: usize,
    /// The geometric mean of the level before the step.
    pub before: f64,
    pub after: f64,
}

/// The steps in ascending order. There are none if a value is not positive and finite.
pub fn find_steps(values: &[f64]) -> Vec<Step> {
    if values.len() < MIN_SERIES_LENGTH || !values.iter().all(|v| v.is_finite() && *v > 0.0) {
        return Vec::new();
    }
    let mut logs: Vec<f64> = values.iter().map(|value| libm::log(*value)).collect();
    let noise = robust_noise(&logs);
    flatten_outliers(&mut logs, OUTLIER_DEVIATIONS * noise);
    let sums = PrefixSums::new(&logs);
    let penalty = 2.0 * noise * noise * libm::log(logs.len() as f64);
    let mut edges = optimal_partition(&sums, penalty);
    while let Some(weakest) = weakest_insignificant_edge(&sums, &edges) {
        edges.remove(weakest);
    }
    let step = |levels: AdjacentLevels| Step {
        index: levels.edge,
        before: libm::exp(sums.mean(levels.start, levels.edge)),
        after: libm::exp(sums.mean(levels.edge, levels.end)),
    };
    adjacent_levels(&edges).map(step).collect()
}

/// The levels `start..edge` and `edge..end`.
#[derive(Clone, Copy)]
struct AdjacentLevels {
    start: usize,
    edge: usize,
    end: usize,
}

fn adjacent_levels(edges: &[usize]) -> impl Iterator<Item = AdjacentLevels> {
    edges.windows(3).map(|three| AdjacentLevels { start: three[0], edge: three[1], end: three[2] })
}

/// The standard deviation, from the median difference between neighbours, which steps hardly
/// affect.
fn robust_noise(logs: &[f64]) -> f64 {
    /// The median of |a − b| for independent standard normal values.
    const MEDIAN_DIFFERENCE: f64 = 0.9539;
    let mut differences: Vec<f64> = logs.windows(2).map(|pair| (pair[1] - pair[0]).abs()).collect();
    differences.sort_by(f64::total_cmp);
    (differences[differences.len() / 2] / MEDIAN_DIFFERENCE).max(1e-3)
}

/// Replaces each outlier with its nearer neighbour. The first and last value are compared with the
/// next two.
fn flatten_outliers(logs: &mut [f64], limit: f64) {
    let last = logs.len() - 1;
    for i in 0..=last {
        let [a, b] = match i {
            0 => [logs[1], logs[2]],
            _ if i == last => [logs[i - 1], logs[i - 2]],
            _ => [logs[i - 1], logs[i + 1]],
        };
        let nearest = logs[i].clamp(a.min(b), a.max(b));
        if (logs[i] - nearest).abs() > limit {
            logs[i] = nearest;
        }
    }
}

/// For each length, the sum of the first values and of their squares.
struct PrefixSums {
    values: Vec<f64>,
    squares: Vec<f64>,
}

impl PrefixSums {
    fn new(values: &[f64]) -> PrefixSums {
        let mut sums = PrefixSums { values: vec![0.0], squares: vec![0.0] };
        for (index, value) in values.iter().enumerate() {
            sums.values.push(sums.values[index] + value);
            sums.squares.push(sums.squares[index] + value * value);
        }
        sums
    }

    fn len(&self) -> usize {
        self.values.len() - 1
    }

    fn mean(&self, from: usize, to: usize) -> f64 {
        (self.values[to] - self.values[from]) / (to - from) as f64
    }

    fn squared_error(&self, from: usize, to: usize) -> f64 {
        let mean = self.mean(from, to);
        (self.squares[to] - self.squares[from] - mean * mean * (to - from) as f64).max(0.0)
    }
}

/// The edges of the levels, from 0 to the length, that minimize the squared error plus `penalty`
/// for each level.
fn optimal_partition(sums: &PrefixSums, penalty: f64) -> Vec<usize> {
    // For each length: the lowest cost, and where its last level starts.
    let mut lowest_cost = vec![f64::INFINITY; sums.len() + 1];
    let mut last_level_start = vec![0; sums.len() + 1];
    lowest_cost[0] = 0.0;
    for to in MIN_LEVEL_LENGTH..=sums.len() {
        for from in 0..=to - MIN_LEVEL_LENGTH {
            let cost = lowest_cost[from] + sums.squared_error(from, to) + penalty;
            if cost < lowest_cost[to] {
                lowest_cost[to] = cost;
                last_level_start[to] = from;
            }
        }
    }

    let mut edge = sums.len();
    let mut edges = vec![edge];
    while edge > 0 {
        edge = last_level_start[edge];
        edges.push(edge);
    }
    edges.reverse();
    edges
}

/// The index in `edges` of the step with the smallest t, among those that are too small or not
/// significant.
fn weakest_insignificant_edge(sums: &PrefixSums, edges: &[usize]) -> Option<usize> {
    let degrees_of_freedom = (sums.len() + 1 - edges.len()) as f64;
    let error: f64 = edges.windows(2).map(|level| sums.squared_error(level[0], level[1])).sum();
    let variance = (error / degrees_of_freedom).max(1e-12);
    let step_count = edges.len() - 2;
    let correction = if step_count > 1 { SEVERAL_STEPS_CORRECTION } else { 1 };
    let max_p = FALSE_ALARM_PROBABILITY / (sums.len() * correction) as f64;

    let mut insignificant = Vec::new();
    for (step, AdjacentLevels { start, edge, end }) in adjacent_levels(edges).enumerate() {
        let size = (sums.mean(edge, end) - sums.mean(start, edge)).abs();
        let weight = 1.0 / (edge - start) as f64 + 1.0 / (end - edge) as f64;
        let t = size / libm::sqrt(variance * weight);
        if size < MIN_STEP || 2.0 * t_cdf(-t, degrees_of_freedom) > max_p {
            insignificant.push((step + 1, t));
        }
    }
    let (index, _) = insignificant.into_iter().min_by(|(_, a), (_, b)| a.total_cmp(b))?;
    Some(index)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::RandomStream;

    fn noisy_series(seed: u64, level: impl Fn(usize) -> f64) -> Vec<f64> {
        let mut random = RandomStream::new(seed, "steps", 0);
        (0..50).map(|i| level(i) * (1.0 + 0.03 * random.standard_normal())).collect()
    }

    fn step_indices(values: &[f64]) -> Vec<usize> {
        find_steps(values).iter().map(|step| step.index).collect()
    }

    #[test]
    fn finds_ten_percent_steps_and_flags_few_flat_series() {
        let is_found = |seed: &u64| {
            let at = 5 + *seed as usize % 41;
            let series = noisy_series(*seed, |i| if i < at { 100.0 } else { 110.0 });
            step_indices(&series).iter().any(|index| index.abs_diff(at) <= 2)
        };
        let found = (0..1_000).filter(is_found).count();
        let is_flagged = |seed: &u64| !find_steps(&noisy_series(*seed, |_| 100.0)).is_empty();
        let flagged = (0..1_000).filter(is_flagged).count();
        assert!(found >= 970 && flagged <= 35, "{found} found, {flagged} flagged");
    }

    #[test]
    fn finds_a_regression_and_its_fix_but_no_outlier() {
        let level = |i| match i {
            5 | 49 => 900.0,
            20..30 => 130.0,
            _ => 100.0,
        };
        assert_eq!(step_indices(&noisy_series(1, level)), [20, 30]);
    }

    #[test]
    fn handles_series_without_noise_and_unusable_values() {
        let steps = find_steps(&[5.0, 5.0, 5.0, 5.0, 10.0, 10.0]);
        assert!(steps.len() == 1 && (steps[0].after / steps[0].before - 2.0).abs() < 1e-9);
        for series in [&[][..], &[5.0; 20], &[5.0, 5.0, 0.0, 9.0, 9.0, 9.0], &[f64::NAN; 9]] {
            assert_eq!(find_steps(series), []);
        }
    }
}
