//! The cells that the tables of an experiment share.

use fwit_analysis::experiment::view::{MetricComparison, VariantComparison};

use crate::document::TableCell;
use crate::experiment::{format_ratio_interval, verdict_label, verdict_tone};

pub(super) fn comparison_label(c: &VariantComparison) -> String {
    format!("{} against {}", c.b, c.a)
}

pub(super) fn format_metric_interval(m: &MetricComparison) -> String {
    m.difference.map_or_else(|| format_ratio_interval(m.ci95), |d| d.format_interval(m.unit))
}

pub(super) fn verdict_cell(m: &MetricComparison) -> TableCell {
    TableCell {
        tooltip: Some(m.text.clone()),
        ..TableCell::with_tone(verdict_label(m), verdict_tone(m))
    }
}
