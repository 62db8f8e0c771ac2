//! The data of a chart as a table.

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
}
