//! Places the cursor on one of the ascending x positions of a chart.

use crate::scale::PlotFrame;
use crate::viewport::{ChartCursor, CursorStep, Viewport};

/// Index of the value in `x` that is nearest to `target`; the first one in case of a tie. `x` must
/// be ascending.
pub(crate) fn nearest_index(x: &[f64], target: f64) -> Option<usize> {
    if x.is_empty() || target.is_nan() {
        return None;
    }
    let i = x.partition_point(|v| *v < target);
    Some(if i == 0 {
        0
    } else if i == x.len() || target - x[i - 1] <= x[i] - target {
        i - 1
    } else {
        i
    })
}

/// Moves the cursor through the ascending `positions`. `First` and `Last` go to the first and last
/// visible position.
pub(crate) fn step_cursor_through(
    positions: &[f64],
    view: &Viewport,
    frame: &PlotFrame,
    step: CursorStep,
) -> Option<ChartCursor> {
    let [lo, hi] = frame.x.domain();
    let last = positions.len().checked_sub(1)?;
    let first_visible = positions.partition_point(|v| *v < lo).min(last);
    let last_visible = positions.partition_point(|v| *v <= hi).saturating_sub(1).max(first_visible);
    let current = view.cursor.and_then(|c| nearest_index(positions, c.x));
    let i = match (step, current) {
        (CursorStep::First, _) | (CursorStep::Next | CursorStep::Up | CursorStep::Down, None) => {
            first_visible
        }
        (CursorStep::Last, _) | (CursorStep::Previous, None) => last_visible,
        (CursorStep::Previous, Some(i)) => i.saturating_sub(1),
        (CursorStep::Next, Some(i)) => (i + 1).min(last),
        (CursorStep::Up | CursorStep::Down, Some(i)) => i,
    };
    Some(ChartCursor { x: positions[i], y: None })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn no_position_is_nearest_in_an_empty_list() {
        assert_eq!(nearest_index(&[], 1.0), None);
    }

    proptest! {
        #[test]
        fn nearest_index_matches_linear_search(
            mut x in prop::collection::vec(-100.0..100.0f64, 1..50), at in -150.0..150.0f64,
        ) {
            x.sort_by(f64::total_cmp);
            x.dedup();
            let slow = (0..x.len()).min_by(|a, b| (x[*a] - at).abs().total_cmp(&(x[*b] - at).abs()));
            prop_assert_eq!(nearest_index(&x, at).map(|i| (x[i] - at).abs()), slow.map(|i| (x[i] - at).abs()));
        }
    }
}
