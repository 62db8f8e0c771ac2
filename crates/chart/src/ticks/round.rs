//! Round numbers for an axis: steps of 1, 2 and 5, or round time steps.

use super::TOLERANCE;
use crate::number::AxisQuantity;

const TIME_STEPS_S: [f64; 20] = [
    1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0, 120.0, 300.0, 600.0, 900.0, 1800.0, 3600.0, 7200.0,
    10_800.0, 21_600.0, 43_200.0, 86_400.0, 172_800.0, 604_800.0,
];

/// The smallest round step that is at least `raw`: 1, 2 or 5 times a power of ten. For times of a
/// second and more: 1, 2, 5, 10, 15 or 30 s, then the same in minutes, then hours and days.
pub fn nice_step(quantity: AxisQuantity, raw: f64) -> f64 {
    if !raw.is_finite() || raw <= 0.0 {
        return 1.0;
    }
    if matches!(quantity, AxisQuantity::Elapsed | AxisQuantity::Date)
        && raw > 0.5
        && let Some(s) = TIME_STEPS_S.into_iter().find(|s| *s >= raw * (1.0 - TOLERANCE))
    {
        return s;
    }
    let whole = quantity == AxisQuantity::Count && raw <= 1.0;
    if whole {
        return 1.0;
    }
    let p = 10f64.powf(raw.log10().floor());
    [1.0, 2.0, 5.0, 10.0]
        .map(|m| m * p)
        .into_iter()
        .find(|s| *s >= raw * (1.0 - TOLERANCE))
        .unwrap_or(10.0 * p)
}

/// Widens the domain to whole steps, about `step_count` of them, for a linear axis.
pub fn nice_linear_domain(quantity: AxisQuantity, [lo, hi]: [f64; 2], step_count: f64) -> [f64; 2] {
    let widened = |[lo, hi]: [f64; 2]| {
        let step = nice_step(quantity, (hi - lo) / step_count.max(1.0));
        [(lo / step + TOLERANCE).floor() * step, (hi / step - TOLERANCE).ceil() * step]
    };
    // Widening both ends may add a step, so that the ticks need the next larger one.
    widened(widened([lo, hi]))
}

/// Widens the domain to 1, 2 or 5 times a power of ten at both ends, for a log axis.
pub fn nice_log_domain([lo, hi]: [f64; 2]) -> [f64; 2] {
    if lo.is_nan() || lo <= 0.0 || !hi.is_finite() {
        return [lo, hi];
    }
    let near = |v: f64, up: bool| {
        let p = 10f64.powf(v.log10().floor());
        let steps = [1.0, 2.0, 5.0, 10.0].map(|m| m * p);
        if up {
            steps.into_iter().find(|s| *s >= v * (1.0 - TOLERANCE)).unwrap_or(v)
        } else {
            steps.into_iter().rev().find(|s| *s <= v * (1.0 + TOLERANCE)).unwrap_or(v)
        }
    };
    [near(lo, false), near(hi, true)]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_domain_is_widened_to_whole_steps() {
        assert_eq!(nice_linear_domain(AxisQuantity::Micros, [130.0, 940.0], 5.0), [0.0, 1000.0]);
        assert_eq!(nice_log_domain([130.0, 9_400.0]), [100.0, 10_000.0]);
        assert_eq!(nice_log_domain([0.0, 5.0]), [0.0, 5.0]);
    }
}
