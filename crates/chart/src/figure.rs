//! What a plot gives its callers: a drawing, a table, or an error.

use crate::scale::PlotFrame;
use crate::scene::Scene;

/// A drawn chart: its scene, and the frame that maps data to pixels.
#[derive(Clone, Debug, PartialEq)]
pub struct DrawnChart {
    /// What to draw.
    pub scene: Scene,
    /// The plot and its scales.
    pub frame: PlotFrame,
}

/// The data of a chart as a table. Rows are built on demand.
pub struct ChartTable<'a> {
    /// Names of the columns, units included.
    pub headers: Vec<String>,
    /// How many rows there are.
    pub len: usize,
    build_row: Box<dyn Fn(usize) -> Vec<String> + 'a>,
}

impl std::fmt::Debug for ChartTable<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartTable")
            .field("headers", &self.headers)
            .field("len", &self.len)
            .finish_non_exhaustive()
    }
}

impl<'a> ChartTable<'a> {
    /// A table with `len` rows. `row` is called for `0..len` only.
    pub fn new(headers: Vec<String>, len: usize, row: impl Fn(usize) -> Vec<String> + 'a) -> Self {
        Self { headers, len, build_row: Box::new(row) }
    }

    /// The rows from `start`, at most `count`. Each has as many cells as there are headers.
    pub fn rows(&self, start: usize, count: usize) -> impl Iterator<Item = Vec<String>> + '_ {
        let from = start.min(self.len);
        (from..from.saturating_add(count).min(self.len)).map(|i| (self.build_row)(i))
    }
}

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
pub(crate) fn check_ascending(subject: &str, values: &[f64]) -> Result<(), ChartError> {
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
pub(crate) fn check_length(subject: &str, found: usize, expected: usize) -> Result<(), ChartError> {
    if found == expected {
        return Ok(());
    }
    Err(ChartError::LengthMismatch { subject: subject.to_owned(), found, expected })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_builds_only_rows_in_range() {
        let t = ChartTable::new(vec!["n".into()], 5, |i| {
            assert!(i < 5);
            vec![i.to_string()]
        });
        assert_eq!(t.rows(3, 10).count(), 2);
        assert_eq!(t.rows(9, usize::MAX).count(), 0);
        assert_eq!(t.rows(0, usize::MAX).count(), 5);
    }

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
