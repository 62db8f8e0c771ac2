//! Bars of a run's most frequent errors.

use std::collections::BTreeMap;

use fwit_analysis::run::view::ErrorGroup;
use fwit_chart::bars::{Bar, BarChart, BarRow, BarStyle};
use fwit_chart::color::ColorName;
use fwit_quantities::units::capitalize;

use crate::document::Block;
use crate::document::chart_blocks::bars_block;
use crate::number_format::format_integer;
use crate::run::node_names::shorten_name;

/// A lower HTTP status does not explain a failure.
const FIRST_ERROR_STATUS: u16 = 400;

const MAX_ERROR_BARS: usize = 5;

/// The most frequent errors by node and kind.
pub(super) fn error_bars(groups: &[&ErrorGroup], names_nodes: bool) -> Block {
    let mut counts = BTreeMap::<String, u64>::new();
    for group in groups {
        let status = group
            .samples
            .first()
            .map(|sample| sample.status)
            .filter(|status| *status >= FIRST_ERROR_STATUS);
        let kind = status.map_or(group.kind_label().into(), |status| format!("HTTP {status}"));
        let name = match group.failing_node() {
            node if names_nodes && !node.is_empty() => {
                format!("{} {kind}", shorten_name(node))
            }
            _ => capitalize(&kind),
        };
        let count = counts.entry(name).or_default();
        *count = count.saturating_add(group.count);
    }
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    let row = |(name, count): (String, u64)| {
        let text = format_integer(count);
        let value = count as f64;
        BarRow {
            name,
            bars: vec![Bar {
                series: String::new(),
                value,
                text,
                color: ColorName::Bad,
                style: BarStyle::Solid,
            }],
        }
    };
    bars_block(BarChart {
        title: "Errors".into(),
        rows: counts.into_iter().take(MAX_ERROR_BARS).map(row).collect(),
    })
}
