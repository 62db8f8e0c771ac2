//! Reduces the latency distribution of a run to a few bars.

use fwit_analysis::run::view::RunView;

const MAX_THUMBNAIL_BARS: usize = 32;

/// The histogram of all requests in at most [`MAX_THUMBNAIL_BARS`] bars, in percent of the
/// highest.
pub(super) fn distribution_thumbnail(view: &RunView) -> Vec<u8> {
    let Some(all) = view.histograms.iter().find(|h| h.op.is_none()) else { return Vec::new() };
    let bars = all
        .counts
        .chunks(all.counts.len().div_ceil(MAX_THUMBNAIL_BARS).max(1))
        .map(|bins| bins.iter().sum::<u64>());
    let highest = bars.clone().max().unwrap_or_default().max(1) as f64;
    bars.map(|count| (100.0 * count as f64 / highest).ceil() as u8).collect()
}
