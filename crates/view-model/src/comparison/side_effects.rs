//! Finds what differs between compared groups besides the dimension that they are grouped by.

use fwit_analysis::grouping::{Dimension, Grouping};

use super::differences::join_values;

/// Longer values would not leave room for a sentence on the headline's second line.
const MAX_VALUES_BYTES: usize = 70;

pub(super) struct SideEffect<'a> {
    /// The dimension's name, which is also its identity in a grouping.
    pub name: &'a str,
    /// `50 → 20`.
    pub values: String,
}

impl SideEffect<'_> {
    pub fn changes_load_level(&self) -> bool {
        matches!(self.name, "clients" | "rate")
    }

    pub fn changes_load_or_path(&self) -> bool {
        self.changes_load_level() || self.name == "path"
    }
}

pub(super) fn side_effects(grouping: &Grouping) -> impl Iterator<Item = SideEffect<'_>> {
    let dimensions = grouping.dimensions.iter().flat_map(Dimension::members);
    dimensions.filter(|dimension| dimension.name != grouping.by).filter_map(|dimension| {
        let text = join_values(&differing_values(grouping, dimension)?);
        let values = if text.len() <= MAX_VALUES_BYTES { text } else { "differs".into() };
        Some(SideEffect { name: &dimension.name, values })
    })
}

/// The value of each group, in the first row in which they differ.
fn differing_values(grouping: &Grouping, dimension: &Dimension) -> Option<Vec<String>> {
    for row in &grouping.rows {
        let first_runs = row.runs.iter().filter_map(|group| group.first());
        let values = Vec::from_iter(first_runs.map(|run| dimension.values[*run].clone()));
        if values.iter().any(|value| *value != values[0]) {
            return Some(values);
        }
    }
    None
}
