//! A cell of a table.

use fwit_analysis::run::view::PercentileVisibility;

use crate::latency_format::{FormattedValue, ROUGH_MARK, mark_as_rough};
use crate::number_format;
use crate::run::endpoints::EndpointLabels;
use crate::tone::ColorTone;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RowKind {
    #[default]
    Plain,
    /// The row whose figures the tiles show.
    Highlighted,
    /// Shows or hides the children that follow it.
    Parent {
        is_open: bool,
    },
    Child,
}

/// Positions from −1 to 1 across a cell, with no change at 0.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct IntervalPlot {
    pub estimate: f64,
    pub interval: [f64; 2],
    pub margin: f64,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct TableCell {
    pub text: String,
    pub tone: ColorTone,
    pub tooltip: Option<String>,
    /// Only in the first cell of a row.
    pub row: RowKind,
    /// Keeps a child row visible while its parent is closed.
    pub is_pinned: bool,
    pub plot: Option<IntervalPlot>,
    /// Lines that the reader can expand.
    pub details: Vec<String>,
    /// An inline bar: its length from 0 to 1, and its colour index.
    pub bar: Option<(f64, usize)>,
    /// An HTTP URL or an address within the page, with more information about the cell.
    pub link: Option<String>,
    /// The row of grouped runs that a click opens in the page.
    pub opens_row: Option<usize>,
    /// The operation that a click selects in the page.
    pub selects_operation: Option<String>,
    /// The sort key.
    pub value: Option<f64>,
}

impl TableCell {
    pub fn with_tone(text: impl Into<String>, tone: ColorTone) -> TableCell {
        TableCell { text: text.into(), tone, ..TableCell::default() }
    }

    pub fn heading(text: impl Into<String>, row: RowKind) -> TableCell {
        TableCell { text: text.into(), row, ..TableCell::default() }
    }

    /// The heading of an endpoint's row. Its tooltip has the name that thresholds use.
    pub(in crate::document) fn endpoint(operation: &str, labels: &EndpointLabels) -> TableCell {
        let label = labels.of(operation);
        TableCell {
            tooltip: (label != operation).then(|| format!("Operation “{operation}”")),
            selects_operation: Some(operation.into()),
            ..label.into()
        }
    }

    pub fn passed_if(has_passed: bool) -> TableCell {
        let (text, tone) = if has_passed {
            ("✓ passed", ColorTone::Good)
        } else {
            ("✗ failed", ColorTone::Bad)
        };
        TableCell::with_tone(text, tone)
    }

    /// A count that is highlighted unless it is zero.
    pub fn from_failure_count(n: u64) -> TableCell {
        TableCell::with_tone(
            number_format::format_integer(n),
            if n > 0 { ColorTone::Bad } else { ColorTone::Plain },
        )
    }

    /// Whether it has the dash that formatters write for a missing value. Most cells are made from
    /// formatted text, so the text is all that tells.
    pub(in crate::document) fn is_dash(&self) -> bool {
        self.text == "–"
    }

    /// Whether it has neither a value nor a plot.
    pub(in crate::document) fn is_blank(&self) -> bool {
        self.plot.is_none() && (self.text.is_empty() || self.is_dash())
    }

    /// Whether the reader sees the mark of a rough value.
    pub(in crate::document) fn shows_rough_mark(&self) -> bool {
        self.text.starts_with(ROUGH_MARK)
    }
}

impl From<String> for TableCell {
    fn from(text: String) -> TableCell {
        TableCell::with_tone(text, ColorTone::Plain)
    }
}

impl From<&str> for TableCell {
    fn from(text: &str) -> TableCell {
        text.to_owned().into()
    }
}

impl From<&String> for TableCell {
    fn from(text: &String) -> TableCell {
        text.clone().into()
    }
}

impl From<FormattedValue> for TableCell {
    /// Prefixes an uncertain value with `≈`, so that colour is not the only cue.
    fn from(figure: FormattedValue) -> TableCell {
        let (text, tone) = match figure.visibility {
            PercentileVisibility::Full => (figure.text, ColorTone::Plain),
            PercentileVisibility::Greyed => (mark_as_rough(figure.text), ColorTone::Faint),
            PercentileVisibility::Hidden => (figure.text, ColorTone::Faint),
        };
        TableCell { tooltip: figure.caveat, ..TableCell::with_tone(text, tone) }
    }
}
