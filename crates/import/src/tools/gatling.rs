//! How Gatling's requests map to those of a run, whichever of its files they come from.

pub(super) mod log;
pub(super) mod stats;

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use crate::draft::{LatencyDefinition, RequestSample, RunDraft, SourceInfo};
use crate::request_classification::{UNNAMED_OPERATION, classify_failure, kind_from_op_name};
use crate::units::millis_to_micros;

fn gatling_source_info(format: &'static str, carries: LatencyDetail) -> SourceInfo {
    SourceInfo {
        tool: "Gatling",
        format,
        unit: "ms",
        carries,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "from the sending of a request to the last byte of its response, connecting \
                  included",
            "failed requests too",
        ),
    }
}

/// Converts ms since 1970 to µs. `None` before 2001 and after 2201.
fn plausible_epoch_ms_to_us(ms: i64) -> Option<i64> {
    (1_000_000_000_000..7_300_000_000_000).contains(&ms).then(|| ms * 1_000)
}

/// The operation of a request: its groups and its name. A request may have no name.
fn operation_name<'a>(groups: impl Iterator<Item = &'a str>, name: &'a str) -> String {
    let name = if name.trim().is_empty() { UNNAMED_OPERATION } else { name };
    groups.filter(|group| !group.is_empty()).chain([name]).collect::<Vec<_>>().join(" / ")
}

/// One request in a log.
struct LoggedRequest<'a> {
    /// Its groups and its name.
    op: &'a str,
    /// Start, µs since 1970.
    began_us: i64,
    took_ms: u32,
    ok: bool,
}

impl LoggedRequest<'_> {
    /// `message` is Gatling's failure message.
    fn add_to_draft(&self, draft: &mut RunDraft, message: &str) {
        // `status.find.in(200,201), found 404`
        let found = message.rsplit_once("found ").and_then(|(_, n)| n.get(..3)?.parse().ok());
        let status = found.filter(|n| (100..600).contains(n)).unwrap_or_default();
        draft.add_sample(&RequestSample {
            op: self.op,
            kind: kind_from_op_name(self.op),
            url: "",
            began_us: Some(self.began_us),
            latency_us: millis_to_micros(f64::from(self.took_ms)),
            outcome: match status {
                _ if self.ok => RequestOutcome::Ok,
                // A check on the response failed, so there was a response.
                0 if message.contains(".find") => RequestOutcome::Rejected,
                _ => classify_failure(status, message),
            },
            redirected: false,
            client: None,
            status,
            error: message,
        });
    }
}
