//! The cells at both ends of a line that stands for some of the compared runs.

use crate::document::comparison::{Compared, Shape};
use crate::document::{CheckStatus, RowKind, TableCell};

pub(super) fn row_heading(
    compared: &Compared,
    row: usize,
    text: &str,
    is_focused: bool,
) -> TableCell {
    let kind = if is_focused { RowKind::Highlighted } else { RowKind::Plain };
    TableCell {
        opens_row: (compared.shape == Shape::Sweep).then_some(row),
        ..TableCell::heading(text, kind)
    }
}

/// Empty unless one of these runs has failed a check.
pub(super) fn checks_cell(compared: &Compared, runs: &[usize]) -> TableCell {
    let mut checks = runs.iter().flat_map(|run| &compared.input.whole_runs[*run].file.checks);
    if checks.any(|check| check.status == CheckStatus::Failed) {
        TableCell::passed_if(false)
    } else {
        TableCell::default()
    }
}
