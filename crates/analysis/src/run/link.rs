//! Encodes a run as part of a URL, with the data that its views need, in at most [`MAX_LINK_CHARS`]
//! characters. The tables' percentiles are exact; curves have fewer points.
//!
//! The format is `1.DATA.CHECK`: the version, the packed run, and a checksum that detects truncated
//! links. The view's state is another part of the URL (see `fwit_view_model`).
//!
//! Links are untrusted input, like files. Decoding one gives a run file that lists its missing
//! data. More tests are in tests/link.rs.

mod compact;
mod omissions;

use fwit_plan::json;
use fwit_plan::link_compression::{DecompressError, compress_for_url, decompress_from_url};
use fwit_plan::secret::redact_plan_secrets;
use fwit_run_file::explanation::{Explanations, Split};
use fwit_run_file::format::{LatencyBreakdownRecord, RunFile};
use fwit_run_file::latencies::EncodedHistogram;
use fwit_run_file::shared_view::{RequestScope, SharedView};
use fwit_run_file::{RunFileError, into_validated_run, parse_and_upgrade_run};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::compact::{CompactHistograms, choose_cell_boundaries};
use self::omissions::{
    HOME_DETAILS_OMISSION, NOT_IN_COMPARISONS, OMISSION_ORDER, OMITTED_RESOLUTION_LABEL,
    OmittableData, SUMMARY_OMISSION,
};
use super::explain::group_changes::measure_split;
use super::intervals::PerSecondLatencies;
use super::select::{RunSelection, extract_selection};
use super::shared_scope::{resolve_selection, scope_of_operation, visit_latencies};
use super::summary;
use super::view::{Measure, Percentile, RunView};
use crate::judgement::Scope;

pub use self::omissions::lacks_exact_figures;

/// Cells for each power of ten. A cell is 4 % or 12 % wide.
const FINE_CELLS_PER_DECADE: u32 = 60;
const COARSE_CELLS_PER_DECADE: u32 = 20;

/// Encodes a run as part of a URL, with as much detail as fits.
pub fn encode_run_link(file: &RunFile, options: &LinkOptions) -> Result<String, LinkError> {
    let view = summary::build_run_view(file);
    let mut run = file.clone();
    run.homes = view.client_groups.homes().to_vec();
    run.shared_view = collect_shared_view(file, options);
    run.explanations = explanations_for_link(&view, options);
    if !std::mem::take(&mut run.sample).is_empty() {
        note_omission(&mut run, "the sample of requests");
    }
    strip_undisplayed_data(&mut run);
    note_omission(&mut run, OMITTED_RESOLUTION_LABEL);

    let unused_count = if options.is_for_comparison { NOT_IN_COMPARISONS } else { 0 };
    let (unused, optional) = OMISSION_ORDER.split_at(unused_count);
    for data in unused {
        omit(&mut run, data, options);
    }
    if options.is_summary {
        omit(&mut run, &SUMMARY_OMISSION, options);
        omit(&mut run, &HOME_DETAILS_OMISSION, options);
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

fn explanations_for_link(view: &RunView, options: &LinkOptions) -> Explanations {
    let compared = options.split.as_ref().and_then(|split| measure_split(&view.file, split));
    Explanations { compared, ..view.file.explanations.clone() }
}

fn note_omission(run: &mut RunFile, label: &str) {
    if !run.left_out.iter().any(|known| known == label) {
        run.left_out.push(label.into());
    }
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

/// Maximum length of an encoded run, in characters. Browsers support 64,000 and more, but messages
/// in chat programs are limited: in Mattermost, to 16,383.
pub const MAX_LINK_CHARS: usize = 16_000;
/// Maximum length of all encoded runs in the link of a comparison. Slack allows 40,000 characters.
pub const MAX_COMPARISON_LINK_CHARS: usize = 2 * MAX_LINK_CHARS;

/// What a link must be able to show.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkOptions {
    pub max_chars: usize,
    /// The data for this selection, this kind of latency and this percentile is kept as long as possible.
    pub selection: RunSelection,
    pub measure: Measure,
    pub percentile: Percentile,
    /// The seconds that are selected in an enlarged chart, from the start of the run.
    pub chart_range_s: Option<(u32, u32)>,
    /// A comparison needs the seconds and events, but not the details of single requests.
    pub is_for_comparison: bool,
    /// For one of many runs: omits all that the tables of groups don't need.
    pub is_summary: bool,
    /// The groups of requests that the comparison has.
    pub split: Option<Split>,
}

impl LinkOptions {
    /// `false` if the whole run is shown.
    fn selects_second(&self, t_s: u32) -> bool {
        self.selection.seconds.is_some_and(|(from, to)| (from..to).contains(&t_s))
    }
}

impl Default for LinkOptions {
    fn default() -> LinkOptions {
        LinkOptions {
            max_chars: MAX_LINK_CHARS,
            selection: RunSelection::default(),
            measure: Measure::Cluster,
            percentile: Percentile::P50,
            chart_range_s: None,
            is_for_comparison: false,
            is_summary: false,
            split: None,
        }
    }
}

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

/// Collects the exact figures of the sender's view, which coarse histograms can't give.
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
        explanations: Default::default(),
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
        let mut view = summary::build_run_view(&part);
        shared.explanations = explanations_for_link(&view, options);
        visit_latencies(&part, &mut view, &mut |scope, found, summary| {
            if [Measure::Cluster, *measure].contains(&found) {
                shared.latencies.push((scope, found, *summary));
            }
        });
    }
    (shared.seconds + shared.latencies.len() > 0).then_some(shared)
}

/// Removes data that no view shows, so that links never include it: separate sums for redirected
/// requests, and insignificant digits.
fn strip_undisplayed_data(run: &mut RunFile) {
    let mut parts: Vec<LatencyBreakdownRecord> = Vec::new();
    for entry in std::mem::take(&mut run.parts) {
        match parts.iter_mut().find(|p| (&p.op, &p.node) == (&entry.op, &entry.node)) {
            Some(sum) => sum.sums.merge(&entry.sums),
            None => parts.push(LatencyBreakdownRecord { redirected: false, ..entry }),
        }
    }
    run.parts = parts;
    run.edited = Default::default();
    // These results are computed again when the link is opened.
    run.checks.iter_mut().for_each(|check| check.detail.clear());
    // Only merging needs these histograms.
    run.deliveries = None;
    run.latency.iter_mut().for_each(|entry| entry.first_byte = EncodedHistogram::default());
    remove_insignificant_digits(run);
}

fn remove_insignificant_digits(run: &mut RunFile) {
    for (_, estimates) in run.shared_view.iter_mut().flat_map(|shared| &mut shared.estimates) {
        for estimate in estimates.percentiles.iter_mut().chain([&mut estimates.rate]).flatten() {
            estimate.value = round_to_significant_digits(estimate.value, 7);
            estimate.log_standard_error =
                round_to_significant_digits(estimate.log_standard_error, 5);
        }
        // The standard errors already include the factors.
        for correction in [&mut estimates.rate_correction, &mut estimates.median_correction] {
            correction.correlation = (correction.correlation * 100.0).round() / 100.0;
            correction.factor = correction.factor.map(f64::round);
        }
    }
    for op in run.clients.iter_mut().flat_map(|client| client.ops.values_mut()) {
        op.mean_us = round_to_significant_digits(op.mean_us, 3);
        op.sd_us = round_to_significant_digits(op.sd_us, 2);
    }
    let shorten = |value: f32| round_to_significant_digits(f64::from(value), 3) as f32;
    for second in &mut run.series.seconds {
        second.in_flight = shorten(second.in_flight);
        second.waiting = shorten(second.waiting);
        second.littles_law_ratio = second.littles_law_ratio.map(shorten);
    }
}

/// Rounds a number to `count` significant digits.
fn round_to_significant_digits(value: f64, count: i32) -> f64 {
    if value == 0.0 || !value.is_finite() {
        return value;
    }
    let places = count - 1 - value.abs().log10().floor() as i32;
    // Rounds via text, because multiplying by a power of ten would add digits again.
    if places <= 0 {
        let unit = 10_f64.powi(-places);
        return (value / unit).round() * unit;
    }
    format!("{value:.*}", places as usize).parse().unwrap_or(value)
}

/// Packs a run into a link, at one resolution of its histograms.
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
    let mut bare = RunFile { plan_source: None, ..run.clone() };
    let totals = compact::gather_counts(&mut bare, selection);
    let version = if totals.is_some() { VERSION_WITH_TOTALS } else { BASE_VERSION };
    bare.latency.iter_mut().for_each(|entry| entry.hist = EncodedHistogram::default());
    bare.censored.iter_mut().for_each(|entry| entry.hist = EncodedHistogram::default());
    // Converts via text, in which 32-bit numbers have no superfluous digits.
    let mut run = json::parse_json(json::to_compact_string(&bare).as_bytes())
        .map_err(|_| LinkError::NoRun)?;
    redact_plan_secrets(&mut run);
    let data = compress_for_url(&json::to_compact_string(&LinkPayload {
        run: compact::to_columnar(run),
        cells,
        totals,
    }));
    Ok(wrap_data(version, &data))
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
    totals: Option<compact::SecondTotals>,
}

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
    let run = json::to_compact_string(&compact::from_columnar(run));
    let mut run = parse_and_upgrade_run(run.as_bytes()).map_err(LinkError::InvalidRun)?;
    let histograms =
        cells.to_histograms().filter(|h| h.len() == run.latency.len() + run.censored.len());
    let mut histograms = histograms.ok_or(LinkError::NoRun)?.into_iter();
    let latency = run.latency.iter_mut().map(|entry| &mut entry.hist);
    for hist in latency.chain(run.censored.iter_mut().map(|entry| &mut entry.hist)) {
        *hist = histograms.next().map(|h| EncodedHistogram::from_histogram(&h)).unwrap_or_default();
    }
    if let Some(totals) = totals {
        compact::spread_counts(&mut run, &totals).ok_or(LinkError::NoRun)?;
    }
    if run.left_out.is_empty() {
        run.left_out.push(OMITTED_RESOLUTION_LABEL.into());
    }
    into_validated_run(run).map_err(LinkError::InvalidRun)
}

/// The versions of the format. The second is written only if the payload has `totals`.
const BASE_VERSION: &str = "1";
const VERSION_WITH_TOTALS: &str = "2";
/// The length of a CRC-32 in hexadecimal.
const CHECKSUM_CHARS: usize = 8;

fn wrap_data(version: &str, data: &str) -> String {
    format!("{version}.{data}.{}", checksum_hex(data))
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

/// CRC-32 in hexadecimal.
fn checksum_hex(data: &str) -> String {
    format!("{:08x}", crc32(data.as_bytes()))
}

/// As in gzip. The tables of its library would add 16 kB to the download before a link's first chart.
fn crc32(bytes: &[u8]) -> u32 {
    const POLYNOMIAL: u32 = 0xedb8_8320;
    let shift = |crc: u32, _| if crc & 1 == 1 { (crc >> 1) ^ POLYNOMIAL } else { crc >> 1 };
    !bytes.iter().fold(u32::MAX, |crc, byte| (0..u8::BITS).fold(crc ^ u32::from(*byte), shift))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_to_significant_digits() {
        for (value, count, short) in [
            (12_345.678, 4, 12_350.0),
            (0.012_345, 3, 0.0123),
            (999.96, 4, 1_000.0),
            (0.0, 3, 0.0),
            (7.0, 3, 7.0),
        ] {
            assert!(
                (round_to_significant_digits(value, count) - short).abs() < 1e-12,
                "{value}: {}",
                round_to_significant_digits(value, count)
            );
        }
    }
}
