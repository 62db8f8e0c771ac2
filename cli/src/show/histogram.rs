//! Draws a run's latency histogram as text bars.

use fwit_analysis::run::view::{LogHistogram, RunView};
use fwit_view_model::number_format;

use crate::terminal::{
    TerminalCell, TerminalColumn, TerminalTable, TerminalTextBuilder, TerminalTone,
};

const MAX_BARS: usize = 8;
/// Fewer bars show no shape.
const MIN_BARS: usize = 3;
/// Latencies below this share one bar, because clocks can't distinguish them.
const MIN_RESOLVED_LATENCY_US: f64 = 10.0;
/// Length of the longest bar, in columns.
const MAX_BAR_WIDTH: f64 = 36.0;

/// A bin of the histogram, or several neighbouring ones.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Bar {
    from_us: f64,
    count: u64,
}

/// Adds the latencies of all operations, if the run has them.
pub fn write_latency_histogram(sheet: &mut TerminalTextBuilder, run: &RunView) {
    let Some(all) = run.histograms.iter().find(|h| h.op.is_none()) else { return };
    let bars = merge_bins_into_bars(all);
    let max_count = bars.iter().map(|bar| bar.count).max().unwrap_or(0);
    if bars.len() < MIN_BARS || max_count == 0 {
        return;
    }
    let mut table = TerminalTable::new(vec![
        TerminalColumn::right_aligned("from ms"),
        TerminalColumn::left_aligned(""),
        TerminalColumn::right_aligned("responses"),
    ]);
    for Bar { from_us, count } in bars {
        let length = MAX_BAR_WIDTH * count as f64 / max_count as f64;
        table.add_row(vec![
            number_format::format_ms(from_us).into(),
            TerminalCell::new(&render_bar(length), TerminalTone::Good),
            number_format::format_integer(count).into(),
        ]);
    }
    sheet.add_blank_line();
    sheet.add_table(&table);
    sheet.add_blank_line();
}

/// Merges neighbouring bins into a few bars.
fn merge_bins_into_bars(histogram: &LogHistogram) -> Vec<Bar> {
    let mut unresolved = Bar { from_us: 0.0, count: 0 };
    let mut bins = Vec::new();
    for (&from_us, &count) in histogram.edges_us.iter().zip(&histogram.counts) {
        if from_us < MIN_RESOLVED_LATENCY_US {
            unresolved.count += count;
        } else {
            bins.push(Bar { from_us, count });
        }
    }

    // Leave out the empty bins at both ends.
    let first = bins.iter().position(|bin| bin.count > 0).unwrap_or(0);
    let end = bins.iter().rposition(|bin| bin.count > 0).map_or(first, |last| last + 1);
    let bins = &bins[first..end];

    let mut bars = Vec::new();
    if unresolved.count > 0 {
        bars.push(unresolved);
    }
    for group in bins.chunks(bins.len().div_ceil(MAX_BARS).max(1)) {
        let count = group.iter().map(|bin| bin.count).sum();
        bars.push(Bar { from_us: group[0].from_us, count });
    }
    bars
}

/// A bar in steps of an eighth of a column, rounded up so that a small count is visible.
fn render_bar(width_in_columns: f64) -> String {
    let eighths = (width_in_columns * 8.0).ceil() as usize;
    let rest = match eighths % 8 {
        0 => "",
        1 => "▏",
        2 => "▎",
        3 => "▍",
        4 => "▌",
        5 => "▋",
        6 => "▊",
        _ => "▉",
    };
    "█".repeat(eighths / 8) + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_preserve_counts_and_show_small_ones() {
        let counts: Vec<u64> = vec![3, 0, 1, 5, 9, 2, 0, 0, 7, 3, 1, 1, 4, 1, 0];
        let edges_us = (0..16).map(|i| f64::from(i) * 10.0).collect();
        let bars = merge_bins_into_bars(&LogHistogram {
            edges_us,
            counts: counts.clone(),
            ..LogHistogram::default()
        });
        assert_eq!(bars.iter().map(|bar| bar.count).sum::<u64>(), counts.iter().sum::<u64>());
        assert_eq!(
            (bars.len(), bars[0], bars[1]),
            (7, Bar { from_us: 0.0, count: 3 }, Bar { from_us: 20.0, count: 6 })
        );
        assert_eq!(
            (render_bar(0.0), render_bar(0.01), render_bar(2.5)),
            (String::new(), "▏".into(), "██▌".into())
        );
    }
}
