//! The header of a column of a table.

use fwit_chart::color::ColorName;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ColumnHeader {
    pub text: String,
    pub unit: &'static str,
    pub is_number: bool,
    pub is_sortable: bool,
    /// The name and the unit above it, which neighbouring columns share.
    pub group: Option<(String, String)>,
    /// Of the run whose values it has.
    pub color: Option<ColorName>,
    /// Whether the page shows it only on request.
    pub is_interval: bool,
    /// Whether only a wide window shows it. Text has no such columns.
    pub is_wide_only: bool,
    /// Whether the terminal keeps its texts whole, even if the lines get too long.
    pub is_never_cut: bool,
    /// A narrow terminal hides the column with the highest value first, and a phone hides all with
    /// a nonzero value. Columns with 0 are always shown.
    pub hide_priority: u8,
}

impl ColumnHeader {
    pub fn with_hide_priority(self, hide_priority: u8) -> ColumnHeader {
        ColumnHeader { hide_priority, ..self }
    }

    pub fn with_unit(self, unit: &'static str) -> ColumnHeader {
        ColumnHeader { unit, ..self }
    }
}

pub(in crate::document) fn interval_column(text: &str) -> ColumnHeader {
    ColumnHeader { is_interval: true, hide_priority: 1, ..number_column(text) }
}

pub fn text_column(text: &str) -> ColumnHeader {
    ColumnHeader { text: text.into(), ..ColumnHeader::default() }
}

pub fn number_column(text: &str) -> ColumnHeader {
    ColumnHeader { is_number: true, ..text_column(text) }
}
