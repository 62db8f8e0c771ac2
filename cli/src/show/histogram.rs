//! Draws a run's latency histogram as text bars.

use fwit_analysis::run::view::{LogHistogram, RunView};
use fwit_view_model::number_format;

use crate::terminal::{
    TerminalCell, TerminalColumn, TerminalTable, TerminalTextBuilder, TerminalTone,
};

const MAX_BARS: usize = 8;
/// Latencies below this share one bar, because clocks can't distinguish them.
const MIN_RESOLVED_LATENCY_US: f64 = 10.0;
/// Length of the longest bar, in columns.
const MAX_BAR_WIDTH: f64 = 36.0;

/// Adds the latencies of all operations, if the run has them.
pub fn write_latency_histogram(sheet: &mut TerminalTextBuilder, run: &RunView) {
    let Some(all) = run.histograms.iter().find(|h| h.op.is_none()) else { return };
    let bars = merge_bins_into_bars(all);
    let max_count = bars.iter().map(|(_, count)| *count).max().unwrap_or(0);
    if bars.len() < 3 || max_count == 0 {
        return;
    }
    let mut table = TerminalTable::new(vec![
        TerminalColumn::right_aligned("from ms"),
        TerminalColumn::left_aligned(""),
        TerminalColumn::right_aligned("responses"),
    ]);
    for (from_us, count) in bars {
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

/// Merges neighbouring bins into a few bars. Returns the start of each in µs, and its number of
/// responses.
fn merge_bins_into_bars(histogram: &LogHistogram) -> Vec<(f64, u64)> {
    let all = histogram.edges_us.iter().copied().zip(histogram.counts.iter().copied());
    let (short, rest): (Vec<_>, Vec<_>) =
        all.partition(|(from, _)| *from < MIN_RESOLVED_LATENCY_US);
    let shortest = short.iter().map(|bin| bin.1).sum::<u64>();
    let is_nonempty = |(_, count): &(f64, u64)| *count > 0;
    let first = rest.iter().position(is_nonempty).unwrap_or(0);
    let end = rest.iter().rposition(is_nonempty).map_or(first, |last| last + 1);
    let bins = rest.get(first..end).unwrap_or_default();
    let sum = |bins: &[(f64, u64)]| -> (f64, u64) {
        (bins.first().map_or(0.0, |bin| bin.0), bins.iter().map(|bin| bin.1).sum())
    };
    let bars = bins.chunks(bins.len().div_ceil(MAX_BARS).max(1)).map(sum);
    (shortest > 0).then_some((0.0, shortest)).into_iter().chain(bars).collect()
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
        assert_eq!(bars.iter().map(|b| b.1).sum::<u64>(), counts.iter().sum::<u64>());
        assert_eq!((bars.len(), bars[0], bars[1]), (7, (0.0, 3), (20.0, 6)));
        assert_eq!(
            (render_bar(0.0), render_bar(0.01), render_bar(2.5)),
            (String::new(), "▏".into(), "██▌".into())
        );
    }
}
