//! Encodes a run as part of a URL, with the data that its views need, in at most [`LINK_MAX`]
//! characters. The tables' percentiles are exact; curves have fewer points.
//!
//! The format is `1.DATA.CHECK`: its version, the packed run, and a checksum, which detects
//! truncated links.
//!
//! May not enter: the view's state, which is another part of the URL (`fwit_present`).
//! Invariant: links are untrusted input, like files. The result of reading one is a run's file that
//! lists its missing data.
//! Tests: next to the code; tests/link.rs.

mod cells;
mod columns;
mod cuts;

use flate2::Crc;
use fwit_model::json;
use fwit_model::packed::{Unpackable, pack, unpack};
use fwit_model::secret::without_secret_headers;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::cells::{Cells, Ends};
use self::cuts::CUTS;
use super::summary;
use super::view::{Measure, RunView};
use fwit_run::latencies::Latencies;
use fwit_run::wire::RunFile;
use fwit_run::{RunError, checked, parsed};

/// Maximum length of an encoded run, in characters. Browsers support 64,000 and more, but messages
/// in chat programs are limited: in Mattermost, to 16,383.
pub const LINK_MAX: usize = 16_000;

/// The newest version of the format.
const VERSION: &str = "1";

/// Maximum size of a link's unpacked text, bytes.
const TEXT_MAX: usize = 1 << 20;

/// Cells for each power of ten, to be tried in this order. A cell is 4 % or 12 % wide.
const A_DECADE: [u32; 2] = [60, 20];

/// Always omitted: the full resolution of curves and histograms.
const FINE: &str = "fine steps of curves and histograms";

/// Why a link can't be read, or a run can't be converted to a link.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LinkError {
    /// The link is truncated.
    #[error(
        "The link is cut off: only {0} characters of its run are here. Programs cut long links: \
         ask for it as a file, or for the run's HTML report."
    )]
    CutOff(usize),
    /// The link's checksum is wrong.
    #[error("The link was changed on its way: copy it again, as a whole.")]
    Changed,
    /// A newer fwit made it.
    #[error("A newer fwit made this link (form {0}): reload this page, or open it with that fwit.")]
    TooNew(String),
    /// It is something else.
    #[error("This link has no run of fwit in it.")]
    NoRun,
    /// The link has no valid run.
    #[error("The run in this link can't be shown. {0}")]
    Run(RunError),
    /// Even the run's tables are too long.
    #[error(
        "This run's tables alone are too long for a link: save it as a file, or as an HTML report."
    )]
    TooLong,
}

impl RunView {
    /// Whether the run has all data that fwit records. Runs from other tools and from links do not.
    pub fn is_whole(&self) -> bool {
        self.source.is_none() && self.left_out.is_empty()
    }
}

/// The content of a link, before it is packed.
#[derive(Serialize, Deserialize)]
struct Packed {
    /// The run's file, by columns, without the histograms of its latencies.
    run: Value,
    /// The histograms of `latency`, then those of `censored`.
    cells: Cells,
}

/// Encodes a run as part of a URL.
pub fn to_link(file: &RunFile) -> Result<String, LinkError> {
    let view = summary::view(file);
    let mut run = file.clone();
    cuts::lighten(&mut run);
    run.left_out = vec![FINE.into()];
    for cut in [None].into_iter().chain(CUTS.iter().map(Some)) {
        if let Some(cut) = cut {
            if !(cut.take)(&mut run) {
                continue;
            }
            run.left_out.push(cut.what.into());
        }
        // Skips packing if the result would certainly be too long.
        if run.series.seconds.iter().map(|s| s.ops.len()).sum::<usize>() > LINK_MAX {
            continue;
        }
        for a_decade in A_DECADE {
            let link = packed(&run, &view, a_decade)?;
            if link.len() <= LINK_MAX {
                return Ok(link);
            }
        }
    }
    Err(LinkError::TooLong)
}

fn packed(run: &RunFile, view: &RunView, a_decade: u32) -> Result<String, LinkError> {
    let all = run.latency.iter().map(|e| &e.hist).chain(run.censored.iter().map(|e| &e.hist));
    let histograms: Vec<_> = all.map(Latencies::histogram).collect();
    let longest = histograms.iter().map(|h| h.max()).max().unwrap_or_default();
    let mut ends = Ends::new(a_decade, longest);
    let carried = |measure: &Measure| run.latency.iter().any(|entry| entry.measure == *measure);
    let measures: Vec<Measure> = Measure::ALL.into_iter().filter(carried).collect();
    for row in [&view.total].into_iter().chain(&view.by_op).chain(&view.by_node) {
        for summary in measures.iter().map(|measure| row.measure(*measure)) {
            let cut = summary.censored.map(|c| c.answers_at_us).unwrap_or_default();
            summary.at_us.into_iter().chain(cut).for_each(|us| ends.keep(us));
            ends.keep(summary.max_us);
        }
    }
    // Keeps exact values for censored latencies, so that their order among the answers does not
    // change.
    for histogram in histograms.iter().skip(run.latency.len()) {
        histogram.iter_recorded().for_each(|bucket| ends.keep(bucket.value_iterated_to()));
    }
    let cells = Cells::new(&ends, &histograms);
    let mut bare = run.clone();
    bare.latency.iter_mut().for_each(|entry| entry.hist = Latencies::default());
    bare.censored.iter_mut().for_each(|entry| entry.hist = Latencies::default());
    // Converts via text, in which 32-bit numbers have no superfluous digits.
    let mut run = json::read(json::write(&bare).as_bytes()).map_err(|_| LinkError::NoRun)?;
    without_secret_headers(&mut run);
    let data = pack(&json::write(&Packed { run: columns::fold(run), cells }));
    Ok(format!("{VERSION}.{data}.{}", check(&data)))
}

/// CRC-32 in hexadecimal.
fn check(data: &str) -> String {
    let mut crc = Crc::new();
    crc.update(data.as_bytes());
    format!("{:08x}", crc.sum())
}

/// Decodes the run in a link. The file lists its missing data.
pub fn from_link(link: &str) -> Result<RunFile, LinkError> {
    let link = fwit_model::packed::without_surroundings(link);
    let mut parts = link.splitn(3, '.');
    let version = parts.next().unwrap_or_default();
    if version.is_empty() || !version.bytes().all(|b| b.is_ascii_digit()) {
        return Err(LinkError::NoRun);
    }
    if version != VERSION {
        return Err(LinkError::TooNew(version.into()));
    }
    let data = parts.next().unwrap_or_default();
    match parts.next() {
        Some(sum) if sum == check(data) => {}
        Some(sum) if sum.len() >= 8 => return Err(LinkError::Changed),
        _ => return Err(LinkError::CutOff(data.len())),
    }
    let text = unpack(data, TEXT_MAX).map_err(|why| match why {
        Unpackable::Broken => LinkError::Changed,
        Unpackable::TooLarge => LinkError::Run(RunError::TooLarge),
    })?;
    let Packed { run, cells } = json::read(text.as_bytes()).map_err(|_| LinkError::NoRun)?;
    let run = json::write(&columns::unfold(run));
    let mut run = parsed(run.as_bytes()).map_err(LinkError::Run)?;
    let histograms =
        cells.histograms().filter(|h| h.len() == run.latency.len() + run.censored.len());
    let mut histograms = histograms.ok_or(LinkError::NoRun)?.into_iter();
    let latency = run.latency.iter_mut().map(|entry| &mut entry.hist);
    for hist in latency.chain(run.censored.iter_mut().map(|entry| &mut entry.hist)) {
        *hist = histograms.next().map(|h| Latencies::of(&h)).unwrap_or_default();
    }
    if run.left_out.is_empty() {
        run.left_out.push(FINE.into());
    }
    checked(run).map_err(LinkError::Run)
}
