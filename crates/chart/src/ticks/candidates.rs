//! The sets of tick values that an axis could have: multiples of a step, decades, or nines.

use super::TOLERANCE;
use super::round::nice_step;
use crate::number::AxisQuantity;
use crate::scale::{AxisScale, ScaleKind};

/// The values of a possible set of ticks.
pub(super) struct TickSet {
    pub values: Vec<f64>,
    /// The distance between neighbours; 0 if it varies.
    pub step: f64,
}

/// The sets to try, finest first.
pub(super) fn candidate_tick_sets(
    scale: &AxisScale,
    quantity: AxisQuantity,
    max_ticks: usize,
) -> Vec<TickSet> {
    let mut sets = uneven_tick_sets(scale);
    // For less than a decade, or less than a nine, the steps of a linear axis are better.
    if sets.first().is_none_or(|finest| finest.values.len() < 3) {
        sets = even_tick_sets(scale.domain(), quantity, max_ticks);
    }
    sets.retain(|set| !set.values.is_empty());
    sets
}

/// Decades or nines, finest first. A linear scale has none.
fn uneven_tick_sets(scale: &AxisScale) -> Vec<TickSet> {
    let domain = scale.domain();
    let mut lists = Vec::new();
    match scale.kind() {
        ScaleKind::Log => {
            lists.push(log_tick_values(domain, &[1.0, 2.0, 5.0], 1));
            lists.push(log_tick_values(domain, &[1.0, 3.0], 1));
            lists.extend([1, 2, 3, 4, 6].map(|stride| log_tick_values(domain, &[1.0], stride)));
        }
        ScaleKind::Percentile => {
            lists.extend((0..5).map(|coarse| percentile_tick_values(domain, coarse)));
        }
        ScaleKind::Linear => {}
    }
    lists.into_iter().map(|values| TickSet { values, step: 0.0 }).collect()
}

/// Multiples of round steps, finest first.
fn even_tick_sets([low, high]: [f64; 2], quantity: AxisQuantity, max_ticks: usize) -> Vec<TickSet> {
    let mut sets: Vec<TickSet> = Vec::new();
    for step_count in (1..=max_ticks.max(1)).rev() {
        let step = nice_step(quantity, (high - low) / step_count as f64);
        if sets.last().is_none_or(|last| (last.step - step).abs() > step * TOLERANCE) {
            sets.push(TickSet { values: multiples_in_domain([low, high], step), step });
        }
    }
    sets
}

/// Multiples of `step` in the domain; at most 1,000.
fn multiples_in_domain([lo, hi]: [f64; 2], step: f64) -> Vec<f64> {
    let slack = step * 1e-6;
    let first = ((lo - slack) / step).ceil();
    let last = ((hi + slack) / step).floor();
    let n = ((last - first).max(-1.0) + 1.0).min(1000.0) as usize;
    (0..n)
        .map(|i| (first + i as f64) * step)
        .map(|v| if v.abs() < slack { 0.0 } else { v })
        .collect()
}

/// Powers of ten times the factors, within the domain. Only every `decade_stride`-th decade is
/// used.
fn log_tick_values([lo, hi]: [f64; 2], factors: &[f64], decade_stride: i32) -> Vec<f64> {
    let a = lo.log10().floor() as i32;
    let b = hi.log10().ceil() as i32;
    (a..=b)
        .filter(|k| k.rem_euclid(decade_stride) == 0)
        .flat_map(|k| factors.iter().map(move |f| f * 10f64.powi(k)))
        .filter(|v| *v >= lo * (1.0 - TOLERANCE) && *v <= hi * (1.0 + TOLERANCE))
        .collect()
}

/// Common percentiles in the domain: 0, 50, 75, 90, 95, 99, 99.5 … A higher `coarse` gives fewer.
fn percentile_tick_values([lo, hi]: [f64; 2], coarse: i32) -> Vec<f64> {
    let mut all = Vec::new();
    // If there is room for only one of them, the median is more useful than the minimum.
    if coarse <= 1 {
        all.push(0.0);
    }
    all.push(0.5);
    if coarse == 0 {
        all.push(0.75);
    }
    for nines in 1..=9i32 {
        if coarse <= 2 || nines % (coarse - 1) == 0 {
            all.push(1.0 - 10f64.powi(-nines));
        }
        if coarse == 0 {
            all.push(1.0 - 5.0 * 10f64.powi(-nines - 1));
        }
    }
    all.retain(|p| *p >= lo - 1e-12 && *p <= hi + 1e-12);
    all
}
