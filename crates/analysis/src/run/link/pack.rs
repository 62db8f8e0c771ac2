//! Packs a run into a link, at one resolution of its histograms.

use fwit_plan::json;
use fwit_plan::link_compression::compress_for_url;
use fwit_plan::secret::redact_plan_secrets;
use fwit_run_file::format::RunFile;
use fwit_run_file::latencies::EncodedHistogram;

use super::boundaries::choose_cell_boundaries;
use super::compact_histograms::CompactHistograms;
use super::envelope::{BASE_VERSION, VERSION_WITH_TOTALS, wrap_data};
use super::error::LinkError;
use super::payload::LinkPayload;
use super::{coarse_seconds, columnar_json};
use crate::run::select::RunSelection;
use crate::run::view::RunView;

pub(super) fn encode_link_at_resolution(
    run: &RunFile,
    view: &RunView,
    selection: &RunSelection,
    cells_per_decade: u32,
) -> Result<String, LinkError> {
    let all = run.latency.iter().map(|e| &e.hist).chain(run.censored.iter().map(|e| &e.hist));
    let histograms: Vec<_> = all.map(EncodedHistogram::to_histogram).collect();
    let ends = choose_cell_boundaries(run, view, &histograms, cells_per_decade);
    let cells = CompactHistograms::new(&ends, &histograms);
    let mut bare = run.clone();
    let totals = coarse_seconds::gather_counts(&mut bare, selection);
    let version = if totals.is_some() { VERSION_WITH_TOTALS } else { BASE_VERSION };
    bare.latency.iter_mut().for_each(|entry| entry.hist = EncodedHistogram::default());
    bare.censored.iter_mut().for_each(|entry| entry.hist = EncodedHistogram::default());
    // Converts via text, in which 32-bit numbers have no superfluous digits.
    let mut run = json::parse_json(json::to_compact_string(&bare).as_bytes())
        .map_err(|_| LinkError::NoRun)?;
    redact_plan_secrets(&mut run);
    let data = compress_for_url(&json::to_compact_string(&LinkPayload {
        run: columnar_json::to_columnar(run),
        cells,
        totals,
    }));
    Ok(wrap_data(version, &data))
}
