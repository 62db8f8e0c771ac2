//! Encodes a run as part of a URL, with the data that its views need, in at most [`MAX_LINK_CHARS`]
//! characters. The tables' percentiles are exact; curves have fewer points.
//!
//! The format is `1.DATA.CHECK`: the version, the packed run, and a checksum that detects truncated
//! links. The view's state is another part of the URL (see `fwit_view_model`).
//!
//! Links are untrusted input, like files. Decoding one gives a run file that lists its missing
//! data. More tests are in tests/link.rs.

mod coarse_seconds;
mod columnar_json;
mod compact_histograms;
mod omissions;

use flate2::Crc;
use fwit_plan::json;
use fwit_plan::link_compression::{DecompressError, compress_for_url, decompress_from_url};
use fwit_plan::secret::redact_plan_secrets;
use fwit_run_file::format::RunFile;
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::shared_view::{RequestScope, SharedView};
use fwit_run_file::{RunFileError, into_validated_run, parse_and_upgrade_run};
use hdrhistogram::Histogram;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::compact_histograms::{CellBoundaries, CompactHistograms};
pub use self::omissions::LinkOptions;
use self::omissions::{OMISSION_ORDER, OmittableData};
use super::exact_figures::{resolve_selection, scope_of_operation, visit_latencies};
use super::intervals::PerSecondLatencies;
use super::select::{RunSelection, extract_selection};
use super::summary;
use super::view::{Measure, RunView};
use crate::judgement::Scope;

/// Maximum length of an encoded run, in characters. Browsers support 64,000 and more, but messages
/// in chat programs are limited: in Mattermost, to 16,383.
pub const MAX_LINK_CHARS: usize = 16_000;

/// Maximum length of all encoded runs in the link of a comparison. Slack allows 40,000 characters.
pub const MAX_COMPARISON_LINK_CHARS: usize = 2 * MAX_LINK_CHARS;

/// The versions of the format. The second is written only if the payload has `totals`.
const BASE_VERSION: &str = "1";
const VERSION_WITH_TOTALS: &str = "2";

/// Maximum size of a link's unpacked text, bytes.
const MAX_UNPACKED_BYTES: usize = 1 << 20;

/// Cells for each power of ten. A cell is 4 % or 12 % wide.
const FINE_CELLS_PER_DECADE: u32 = 60;
const COARSE_CELLS_PER_DECADE: u32 = 20;

/// The length of a CRC-32 in hexadecimal.
const CHECKSUM_CHARS: usize = 8;

/// Always omitted: the full resolution of curves and histograms.
const OMITTED_RESOLUTION_LABEL: &str = "fine steps of curves and histograms";

/// Why a link can't be read, or a run can't be converted to a link.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The link is truncated.
    #[error(
        "The link is cut off: only {0} characters of its run are here. Programs cut long links: \
         ask for it as a file, or for the run's HTML report."
    )]
    Truncated(usize),
    /// The link's checksum is wrong.
    #[error("The link was changed on its way: copy it again, as a whole.")]
    Corrupted,
    /// A newer fwit made it.
    #[error("A newer fwit made this link (form {0}): reload this page, or open it with that fwit.")]
    TooNew(String),
    /// The link does not contain a run.
    #[error("This link has no run of fwit in it.")]
    NoRun,
    /// The link has no valid run.
    #[error("The run in this link can't be shown. {0}")]
    InvalidRun(RunFileError),
    /// Even the essential data is too long.
    #[error("There is too much data for a link. Send a file instead.")]
    TooLong,
}

/// The content of a link, before it is packed.
#[derive(Serialize, Deserialize)]
struct LinkPayload {
    /// The run's file, by columns, without the histograms of its latencies.
    run: Value,
    /// The histograms of `latency`, then those of `censored`.
    cells: CompactHistograms,
    /// Present if `run` has counts only for merged seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    totals: Option<coarse_seconds::SecondTotals>,
}

impl Default for LinkOptions {
    fn default() -> LinkOptions {
        LinkOptions {
            max_chars: MAX_LINK_CHARS,
            selection: RunSelection::default(),
            measure: Measure::Cluster,
            is_for_comparison: false,
            is_summary: false,
        }
    }
}

/// Encodes a run as part of a URL, with as much detail as fits.
pub fn encode_run_link(file: &RunFile, options: &LinkOptions) -> Result<String, LinkError> {
    let view = summary::build_run_view(file);
    let mut run = file.clone();
    run.shared_view = collect_shared_view(file, options);
    omissions::strip_undisplayed_data(&mut run);
    note_omission(&mut run, OMITTED_RESOLUTION_LABEL);

    let unused_count = if options.is_for_comparison { omissions::NOT_IN_COMPARISONS } else { 0 };
    let (unused, optional) = OMISSION_ORDER.split_at(unused_count);
    for data in unused {
        omit(&mut run, data, options);
    }
    if options.is_summary {
        omit(&mut run, &omissions::SUMMARY_OMISSION, options);
    }

    if let Some(link) = encode_if_it_fits(&run, &view, options)? {
        return Ok(link);
    }
    for data in optional {
        if omit(&mut run, data, options)
            && let Some(link) = encode_if_it_fits(&run, &view, options)?
        {
            return Ok(link);
        }
    }
    Err(LinkError::TooLong)
}

/// Returns whether the run had such data.
fn omit(run: &mut RunFile, data: &OmittableData, options: &LinkOptions) -> bool {
    let was_present = (data.remove)(run, options);
    if was_present {
        note_omission(run, data.label);
    }
    was_present
}

/// At the finest resolution that fits. `view` is that of the complete run.
fn encode_if_it_fits(
    run: &RunFile,
    view: &RunView,
    options: &LinkOptions,
) -> Result<Option<String>, LinkError> {
    // Skips packing if the result would certainly be too long.
    let ops = run.series.seconds.iter().flat_map(|second| second.ops.values());
    let buckets: usize = ops.map(|op| op.cluster.bucket_counts().len()).sum();
    if buckets + run.series.seconds.len() > options.max_chars {
        return Ok(None);
    }
    let resolutions: &[u32] = if options.is_summary {
        &[COARSE_CELLS_PER_DECADE]
    } else {
        &[FINE_CELLS_PER_DECADE, COARSE_CELLS_PER_DECADE]
    };
    for cells_per_decade in resolutions {
        let link = encode_link_at_resolution(run, view, &options.selection, *cells_per_decade)?;
        if link.len() <= options.max_chars {
            return Ok(Some(link));
        }
    }
    Ok(None)
}

fn collect_shared_view(file: &RunFile, options: &LinkOptions) -> Option<SharedView> {
    let LinkOptions { selection, measure, .. } = options;
    // A run from a link has no exact figures but those that it came with.
    if !file.left_out.is_empty() {
        return file.shared_view.clone();
    }
    let mut part = extract_selection(file, selection);
    let mut shared = SharedView {
        part: resolve_selection(file, selection),
        measure: *measure,
        latencies: Vec::new(),
        seconds: 0,
        estimates: Vec::new(),
    };
    if options.is_for_comparison && selection.nodes.is_empty() && !options.is_summary {
        let seconds = PerSecondLatencies::from_run(&part, *measure);
        shared.seconds = seconds.len();
        for scope in seconds.scopes() {
            let stored = match &scope {
                Scope::Kind(kind) => RequestScope::Kind(*kind),
                Scope::Operation(flow) if file.flows.iter().any(|known| known.name == *flow) => {
                    continue;
                }
                Scope::Operation(op) => scope_of_operation(file, Some(op)),
                Scope::All => RequestScope::All,
            };
            shared.estimates.extend(seconds.estimates(&scope).map(|found| (stored, found)));
        }
    }
    if !selection.is_whole_run() {
        part.series.seconds.clear();
        visit_latencies(
            &part,
            &mut summary::build_run_view(&part),
            &mut |scope, found, summary| {
                if [Measure::Cluster, *measure].contains(&found) {
                    shared.latencies.push((scope, found, *summary));
                }
            },
        );
    }
    (shared.seconds + shared.latencies.len() > 0).then_some(shared)
}

fn note_omission(run: &mut RunFile, label: &str) {
    if !run.left_out.iter().any(|known| known == label) {
        run.left_out.push(label.into());
    }
}

fn encode_link_at_resolution(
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
    Ok(format!("{version}.{data}.{}", checksum_hex(&data)))
}

/// The latencies that tables show get their own cells. `histograms` are those of the run's
/// `latency`, followed by those of `censored`.
fn choose_cell_boundaries(
    run: &RunFile,
    view: &RunView,
    histograms: &[Histogram<u64>],
    cells_per_decade: u32,
) -> CellBoundaries {
    let longest = histograms.iter().map(|h| h.max()).max().unwrap_or_default();
    let mut ends = CellBoundaries::new(cells_per_decade, longest);
    let is_present = |measure: &Measure| run.latency.iter().any(|entry| entry.measure == *measure);
    let measures: Vec<Measure> = Measure::ALL.into_iter().filter(is_present).collect();
    for row in [&view.total].into_iter().chain(&view.by_op).chain(&view.by_node) {
        for summary in measures.iter().map(|measure| row.latency(*measure)) {
            let uncensored = summary.censored.map(|c| c.successes_at_us).unwrap_or_default();
            summary.at_us.into_iter().chain(uncensored).for_each(|us| ends.add_own_cell_for(us));
            ends.add_own_cell_for(summary.max_us);
        }
    }
    view.by_kind
        .iter()
        .flat_map(|(_, summary)| summary.at_us)
        .for_each(|us| ends.add_own_cell_for(us));
    // Keep exact values for censored latencies, so that their order relative to the other latencies
    // does not change.
    for histogram in histograms.iter().skip(run.latency.len()) {
        histogram
            .iter_recorded()
            .for_each(|bucket| ends.add_own_cell_for(bucket.value_iterated_to()));
    }
    ends
}

/// CRC-32 in hexadecimal.
fn checksum_hex(data: &str) -> String {
    let mut crc = Crc::new();
    crc.update(data.as_bytes());
    format!("{:08x}", crc.sum())
}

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

/// The `DATA` of a link, if its version is known and its checksum is right.
fn verified_data(link: &str) -> Result<&str, LinkError> {
    let mut parts = link.splitn(3, '.');
    let version = parts.next().unwrap_or_default();
    if version.is_empty() || !version.bytes().all(|b| b.is_ascii_digit()) {
        return Err(LinkError::NoRun);
    }
    if ![BASE_VERSION, VERSION_WITH_TOTALS].contains(&version) {
        return Err(LinkError::TooNew(version.into()));
    }
    let data = parts.next().unwrap_or_default();
    match parts.next() {
        Some(sum) if sum == checksum_hex(data) => {}
        Some(sum) if sum.len() >= CHECKSUM_CHARS => return Err(LinkError::Corrupted),
        _ => return Err(LinkError::Truncated(data.len())),
    }
    Ok(data)
}
