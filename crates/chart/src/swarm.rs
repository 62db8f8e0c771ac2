//! Beeswarm layout: places dots with similar values side by side, so that their number is visible.
//! The result is deterministic.

/// Number of previous dots that are checked for overlaps. It limits the work if thousands share a
/// pixel.
const MAX_OVERLAP_CHECKS: usize = 256;

/// Vertical offsets, within `±half_height`, for dots of this `radius` at the positions `xs`
/// (pixels, in any order).
///
/// Dots are placed in ascending order, as near to the centre line as the earlier ones allow (a
/// beeswarm, Eklund). If no space is left, dots overlap, and are spread evenly by their index.
/// Nothing is random.
pub fn beeswarm_offsets(xs: &[f64], radius: f64, half_height: f64) -> Vec<f64> {
    let mut order: Vec<usize> = (0..xs.len()).filter(|i| xs[*i].is_finite()).collect();
    order.sort_by(|a, b| xs[*a].total_cmp(&xs[*b]));
    let mut out = vec![0.0; xs.len()];
    let diameter = radius * 2.0;
    let max_offset = (half_height - radius).max(0.0);
    let step = radius.max(0.5);
    let max_steps = (max_offset / step).floor() as i32;
    let mut placed: Vec<(f64, f64)> = Vec::with_capacity(order.len());
    for (n, &i) in order.iter().enumerate() {
        let x = xs[i];
        let overlaps = |y: f64| {
            placed
                .iter()
                .rev()
                .take(MAX_OVERLAP_CHECKS)
                .take_while(|(px, _)| x - px < diameter)
                .any(|(px, py)| (x - px).powi(2) + (y - py).powi(2) < diameter * diameter * 0.98)
        };
        let candidates = (0..=2 * max_steps).map(|k| {
            let offset = f64::from((k + 1) / 2) * step;
            if k % 2 == 0 { offset } else { -offset }
        });
        // The golden ratio spreads any number of dots evenly.
        let spread = || ((n as f64 * 0.618_033_988_749_895).fract() * 2.0 - 1.0) * max_offset;
        let y = candidates.into_iter().find(|y| !overlaps(*y)).unwrap_or_else(spread);
        placed.push((x, y));
        out[i] = y;
    }
    out
}

/// A radius, from 2 to 4.5, at which `n` dots over `length` pixels are likely to fit into `height`
/// pixels.
pub fn dot_radius(dot_count: usize, length: f64, height: f64) -> f64 {
    // Assumes that most dots are within a tenth of the axis.
    (0.1 * length * height / (4.0 * dot_count.max(1) as f64))
        .sqrt()
        .clamp(2.0, 4.5)
        .min(height / 2.0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn dots_with_equal_values_stack_vertically() {
        let y = beeswarm_offsets(&[10.0; 5], 3.0, 50.0);
        for (i, a) in y.iter().enumerate() {
            assert!(y[..i].iter().all(|b| (a - b).abs() >= 5.9), "{y:?}");
        }
    }

    #[test]
    fn a_dot_without_a_value_is_left_in_the_middle() {
        assert_eq!(beeswarm_offsets(&[f64::NAN, 1.0], 3.0, 50.0), [0.0, 0.0]);
        assert!(beeswarm_offsets(&[], 3.0, 50.0).is_empty());
    }

    proptest! {
        #[test]
        fn dots_stay_in_their_row_and_do_not_touch_where_there_is_room(
            along in prop::collection::vec(0.0..400.0f64, 1..60),
        ) {
            let y = beeswarm_offsets(&along, 3.0, 200.0);
            for i in 0..y.len() {
                prop_assert!(y[i].abs() <= 197.0);
                for j in 0..i {
                    let d = (along[i] - along[j]).hypot(y[i] - y[j]);
                    prop_assert!(d >= 5.9, "{d}");
                }
            }
            prop_assert_eq!(&y, &beeswarm_offsets(&along, 3.0, 200.0));
        }

        #[test]
        fn overcrowded_dots_stay_in_their_row(n in 1usize..2000) {
            prop_assert!(beeswarm_offsets(&vec![5.0; n], 3.0, 20.0).iter().all(|y| y.abs() <= 17.0 + 1e-9));
        }
    }
}
