//! Multiple tests: p-values adjusted for the number of tests.
//!
//! The adjusted p-values are in the order of the input. Compare them with the significance level.
//! NaN means that a test was not possible. It stays NaN, and is excluded from the number of tests.

use super::error::StatsError;

/// Hochberg's step-up adjustment: family-wise error under positive dependence. For shift functions.
///
/// Source: Hochberg, "A Sharper Bonferroni Procedure for Multiple Tests of Significance",
/// Biometrika 75, 1988.
pub fn hochberg_adjust(p: &[f64]) -> Result<Vec<f64>, StatsError> {
    let order = indices_by_ascending_p(p)?;
    let mut out = vec![f64::NAN; p.len()];
    let mut smallest = 1.0_f64;
    for (rank, &i) in order.iter().enumerate().rev() {
        smallest = smallest.min((order.len() - rank) as f64 * p[i]);
        out[i] = smallest;
    }
    Ok(out)
}

fn indices_by_ascending_p(p: &[f64]) -> Result<Vec<usize>, StatsError> {
    if let Some((index, &value)) =
        p.iter().enumerate().find(|(_, v)| !v.is_nan() && !(0.0..=1.0).contains(*v))
    {
        let subject = "p-values";
        let expected = "between 0 and 1";
        return Err(StatsError::InvalidValue { subject, index, value, expected });
    }
    let mut order: Vec<usize> = (0..p.len()).filter(|&i| !p[i].is_nan()).collect();
    order.sort_by(|a, b| p[*a].total_cmp(&p[*b]));
    Ok(order)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::reference_values;

    #[test]
    fn matches_reference_values() {
        let v = &reference_values::load_reference_values()["multiplicity"];
        let p = reference_values::as_f64_list(&v["p"]);
        reference_values::assert_close(
            &hochberg_adjust(&p).unwrap(),
            &reference_values::as_f64_list(&v["hochberg"]),
            1e-12,
        );
    }

    #[test]
    fn preserves_order_and_excludes_nan() {
        let adjusted = hochberg_adjust(&[0.04, f64::NAN, 0.01]).unwrap();
        assert!(adjusted[2] == 0.02 && adjusted[1].is_nan());
        assert!(hochberg_adjust(&[]).unwrap().is_empty());
        assert!(hochberg_adjust(&[1.5]).unwrap_err().to_string().contains("1.5 at position 0"));
    }

    proptest! {
        #[test]
        fn adjusted_p_is_never_below_raw_p(p in prop::collection::vec(0.0_f64..=1.0, 0..30)) {
            let adjusted = hochberg_adjust(&p).unwrap();
            prop_assert!(p.iter().zip(&adjusted).all(|(raw, corrected)| raw <= corrected && *corrected <= 1.0));
        }
    }
}
