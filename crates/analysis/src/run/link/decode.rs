//! Decodes the run in a link.

use fwit_plan::json;
use fwit_plan::link_compression::{DecompressError, decompress_from_url};
use fwit_run_file::format::RunFile;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::{RunFileError, into_validated_run, parse_and_upgrade_run};

use super::envelope::verified_data;
use super::error::LinkError;
use super::omissions::OMITTED_RESOLUTION_LABEL;
use super::payload::LinkPayload;
use super::{coarse_seconds, columnar_json};

/// Maximum size of a link's unpacked text, bytes.
const MAX_UNPACKED_BYTES: usize = 1 << 20;

/// Decodes the run in a link. The file lists its missing data.
pub fn decode_run_link(link: &str) -> Result<RunFile, LinkError> {
    let link = fwit_plan::link_compression::strip_paste_artifacts(link);
    let data = verified_data(&link)?;
    let text = decompress_from_url(data, MAX_UNPACKED_BYTES).map_err(|error| match error {
        DecompressError::Corrupt => LinkError::Corrupted,
        DecompressError::TooLarge => LinkError::InvalidRun(RunFileError::TooLarge),
    })?;
    let LinkPayload { run, cells, totals } =
        json::parse_json(text.as_bytes()).map_err(|_| LinkError::NoRun)?;
    let run = json::to_compact_string(&columnar_json::from_columnar(run));
    let mut run = parse_and_upgrade_run(run.as_bytes()).map_err(LinkError::InvalidRun)?;
    let histograms =
        cells.to_histograms().filter(|h| h.len() == run.latency.len() + run.censored.len());
    let mut histograms = histograms.ok_or(LinkError::NoRun)?.into_iter();
    let latency = run.latency.iter_mut().map(|entry| &mut entry.hist);
    for hist in latency.chain(run.censored.iter_mut().map(|entry| &mut entry.hist)) {
        *hist = histograms.next().map(|h| EncodedHistogram::from_histogram(&h)).unwrap_or_default();
    }
    if let Some(totals) = totals {
        coarse_seconds::spread_counts(&mut run, &totals).ok_or(LinkError::NoRun)?;
    }
    if run.left_out.is_empty() {
        run.left_out.push(OMITTED_RESOLUTION_LABEL.into());
    }
    into_validated_run(run).map_err(LinkError::InvalidRun)
}
