//! Rejects input that a statistic can't use.

/// The input of a statistic is insufficient or invalid. The message names the method, the position
/// and the requirement.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum StatsError {
    /// Fewer values than the method needs.
    #[error(
        "{subject}: {found} values, but at least {needed} are needed; measure longer or add pairs"
    )]
    TooFewValues {
        /// The method.
        subject: &'static str,
        /// Its minimum sample size.
        needed: usize,
        /// The size of the sample it was given.
        found: usize,
    },
    /// A value that does not meet the method's requirement.
    #[error(
        "{subject}: value {value} at position {index} is not {expected}; leave it out or correct it"
    )]
    InvalidValue {
        /// The method or argument.
        subject: &'static str,
        /// Position in the input, from 0.
        index: usize,
        /// The value found there.
        value: f64,
        /// What it should have been, such as "finite" or "positive".
        expected: &'static str,
    },
    /// An argument outside its range.
    #[error("{subject} is {value}, but must lie between {low} and {high}")]
    OutOfRange {
        /// The argument.
        subject: &'static str,
        /// What was given.
        value: f64,
        /// Smallest allowed value.
        low: f64,
        /// Largest allowed value.
        high: f64,
    },
    /// Two inputs that must have the same length differ.
    #[error("{subject}: {left} values on one side and {right} on the other; they must be paired")]
    LengthMismatch {
        /// The method.
        subject: &'static str,
        /// Length of the first input.
        left: usize,
        /// Length of the second.
        right: usize,
    },
    /// All values are equal (or their spread is 0) where the method divides by the spread.
    #[error("{subject}: the values do not vary, so there is nothing to estimate")]
    NoVariance {
        /// The method.
        subject: &'static str,
    },
}

/// Checks that there are at least `needed` values and that each is finite.
pub(crate) fn require_enough_finite_values(
    subject: &'static str,
    values: &[f64],
    needed: usize,
) -> Result<(), StatsError> {
    if values.len() < needed {
        return Err(StatsError::TooFewValues { subject, needed, found: values.len() });
    }
    match values.iter().position(|v| !v.is_finite()) {
        Some(index) => Err(StatsError::InvalidValue {
            subject,
            index,
            value: values[index],
            expected: "finite",
        }),
        None => Ok(()),
    }
}

/// Checks that `value` lies in `low..=high` (NaN does not).
pub fn require_in_range(
    subject: &'static str,
    value: f64,
    low: f64,
    high: f64,
) -> Result<(), StatsError> {
    if (low..=high).contains(&value) {
        Ok(())
    } else {
        Err(StatsError::OutOfRange { subject, value, low, high })
    }
}
