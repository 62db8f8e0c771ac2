//! Finds the difference at which the result of a test changes.

/// Steps of the bisection for the estimate and the interval bounds. Each halves the error.
const BISECTION_STEPS: u32 = 30;

/// The point between `low` and `high` up to which `condition` is true.
pub(super) fn bisect_boundary(mut low: f64, mut high: f64, condition: impl Fn(f64) -> bool) -> f64 {
    for _ in 0..BISECTION_STEPS {
        let middle = f64::midpoint(low, high);
        if condition(middle) { low = middle } else { high = middle }
    }
    f64::midpoint(low, high)
}

/// Like [`bisect_boundary`], but the result is on the side of 0 that `condition(0)` implies.
/// Because of winsorizing, a test may reject 0 and accept a difference just beyond it.
pub(super) fn bisect_consistently_with_zero(
    low: f64,
    high: f64,
    condition: impl Fn(f64) -> bool,
) -> f64 {
    let found = bisect_boundary(low, high, &condition);
    let includes_zero = low < 0.0 && 0.0 < high;
    if !includes_zero {
        return found;
    }
    let holds_at_zero = condition(0.0);
    if holds_at_zero && found < 0.0 {
        bisect_boundary(0.0, high, condition)
    } else if !holds_at_zero && found > 0.0 {
        bisect_boundary(low, 0.0, condition)
    } else {
        found
    }
}
