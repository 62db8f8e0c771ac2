//! The values at the cursor.

pub use crate::legend::{LegendEntry, LegendSymbol};

/// A value at the cursor.
#[derive(Clone, Debug, PartialEq)]
pub struct ReadoutValue {
    /// The series it belongs to; `None` if it belongs to none.
    pub series: Option<usize>,
    /// What it measures.
    pub label: String,
    /// The value with its unit.
    pub value: String,
}

/// All values at the cursor.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct CursorReadout {
    /// The cursor's position, formatted for display.
    pub position_label: String,
    /// The values at this position.
    pub values: Vec<ReadoutValue>,
}

impl CursorReadout {
    /// Formats the readout for screen readers. Empty if there is no cursor.
    pub fn screen_reader_text(&self) -> String {
        if self.values.is_empty() {
            return self.position_label.clone();
        }
        let values: Vec<String> =
            self.values.iter().map(|v| format!("{} {}", v.label, v.value)).collect();
        format!("{}: {}", self.position_label, values.join(", "))
    }

    #[cfg(test)]
    pub(crate) fn value_for_series(&self, series: usize) -> Option<&str> {
        self.values.iter().find(|v| v.series == Some(series)).map(|v| v.value.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_readout_for_screen_readers() {
        let reading = |series, label: &str, value: &str| ReadoutValue {
            series: Some(series),
            label: label.into(),
            value: value.into(),
        };
        let r = CursorReadout {
            position_label: "12 s".into(),
            values: vec![reading(0, "get", "3 ms"), reading(4, "set", "5 ms")],
        };
        assert_eq!(r.screen_reader_text(), "12 s: get 3 ms, set 5 ms");
        assert_eq!((r.value_for_series(4), r.value_for_series(1)), (Some("5 ms"), None));
        assert_eq!(CursorReadout::default().screen_reader_text(), "");
    }
}
