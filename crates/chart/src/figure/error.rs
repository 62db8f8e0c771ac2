//! Rejects data that a chart can't show.

/// Why a chart can't be made from the data.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum ChartError {
    /// Two lists that must have the same length do not.
    #[error("“{subject}” has {found} values where {expected} are needed: give one value for each")]
    LengthMismatch {
        /// Which list.
        subject: String,
        /// How long it is.
        found: usize,
        /// How long it must be.
        expected: usize,
    },
    /// Values that must be strictly ascending are not.
    #[error(
        "“{subject}” must rise, but value {index} ({value}) does not: sort them and drop repeats"
    )]
    Unsorted {
        /// Which list.
        subject: String,
        /// Index of the first wrong value.
        index: usize,
        /// The wrong value.
        value: f64,
    },
    /// A value that can't be shown in the chart.
    #[error("“{subject}” must be {needed}, but is {value}")]
    InvalidValue {
        /// Which value.
        subject: String,
        /// The condition that it must meet.
        needed: &'static str,
        value: f64,
    },
}

/// Returns an error unless all values are finite and strictly ascending.
pub fn check_ascending(subject: &str, values: &[f64]) -> Result<(), ChartError> {
    let mut last = f64::NEG_INFINITY;
    for (index, &value) in values.iter().enumerate() {
        if !value.is_finite() || value <= last {
            return Err(ChartError::Unsorted { subject: subject.to_owned(), index, value });
        }
        last = value;
    }
    Ok(())
}

/// Returns an error unless both lengths are equal.
pub fn check_length(subject: &str, found: usize, expected: usize) -> Result<(), ChartError> {
    if found == expected {
        return Ok(());
    }
    Err(ChartError::LengthMismatch { subject: subject.to_owned(), found, expected })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_say_what_is_wrong_and_where() {
        let e = check_ascending("time", &[0.0, 1.0, 1.0]).unwrap_err();
        assert_eq!(
            e.to_string(),
            "“time” must rise, but value 2 (1) does not: sort them and drop repeats"
        );
        assert!(check_ascending("time", &[0.0, f64::NAN]).is_err());
        assert!(check_length("get", 3, 4).unwrap_err().to_string().contains("3 values where 4"));
    }
}
