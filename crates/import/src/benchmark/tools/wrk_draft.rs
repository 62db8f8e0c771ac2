//! Turns the figures of one test of wrk or wrk2 into drafts.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection, ReportedSummary};

use super::drafts::check_duration;
use crate::draft::{LatencyDefinition, OpNodeIndex, RunDraft, SourceInfo};
use crate::tools::percentile_table::PercentileTable;
use crate::truncation::truncate_to_line;
use crate::url::{url_origin, url_path};

/// After ten seconds, wrk2 calibrates and discards what it has measured. Runs shorter than this are
/// not calibrated.
const MIN_CALIBRATED_DURATION_S: f64 = 10.5;
/// Half a hundredth of a minute or an hour, relative to one.
const MAX_DURATION_ROUNDING: f64 = 0.005;

/// Latencies, measured either from the scheduled time or from sending.
#[derive(Debug, Default)]
pub(super) struct LatencyDistribution {
    pub percentiles: Vec<(f64, u64)>,
    pub spectrum: PercentileTable,
}

impl LatencyDistribution {
    fn detail(&self) -> LatencyDetail {
        if !self.spectrum.is_empty() {
            LatencyDetail::Histogram
        } else if !self.percentiles.is_empty() {
            LatencyDetail::Percentiles
        } else {
            LatencyDetail::Means
        }
    }

    /// The spectrum, with the percentiles that are printed above it.
    fn spectrum_with_percentiles(&self) -> PercentileTable {
        let mut spectrum = self.spectrum.clone();
        self.percentiles
            .iter()
            .for_each(|(p, us)| spectrum.insert_percentile(*p, *us as f64 / 1e3));
        spectrum
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SocketErrors {
    pub connect: u64,
    pub read: u64,
    pub write: u64,
    pub timeout: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Concurrency {
    pub threads: u32,
    pub connections: u32,
}

#[derive(Debug, Default)]
pub(super) struct WrkTestOutput {
    pub url: String,
    pub concurrency: Option<Concurrency>,
    pub is_wrk2: bool,
    pub mean_us: Option<f64>,
    pub max_us: Option<u64>,
    pub main: LatencyDistribution,
    pub uncorrected: LatencyDistribution,
    pub requests: Option<u64>,
    pub duration_s: Option<f64>,
    pub socket_errors: SocketErrors,
    pub status_errors: u64,
    pub rate: Option<f64>,
}

impl WrkTestOutput {
    pub(super) fn to_drafts(&self) -> Vec<RunDraft> {
        if self.is_wrk2 && !self.uncorrected.spectrum.is_empty() {
            let mut sent = self.build_draft(&self.uncorrected, OmissionCorrection::Uncorrected);
            sent.name = format!("wrk2, uncorrected: {}", redacted_url(&self.url));
            return vec![self.build_draft(&self.main, OmissionCorrection::Corrected), sent];
        }
        let corrected =
            if self.is_wrk2 { OmissionCorrection::Corrected } else { OmissionCorrection::Unknown };
        vec![self.build_draft(&self.main, corrected)]
    }

    fn build_draft(&self, block: &LatencyDistribution, corrected: OmissionCorrection) -> RunDraft {
        let carries = block.detail();
        let latency = self.describe_latency(corrected);
        let format = if self.is_wrk2 { "wrk2 output" } else { "output" };
        let unit =
            if carries == LatencyDetail::Histogram { "ms" } else { "two decimals of µs, ms or s" };
        let mut draft =
            RunDraft::new(SourceInfo { tool: "wrk", format, unit, carries, corrected, latency });
        draft.duration_s = self.duration_s;
        if let Some(Concurrency { threads, connections }) = self.concurrency {
            draft.clients_planned = Some(connections);
            draft.environment.push(("threads".into(), threads.to_string()));
        }
        let op = truncate_to_line(url_path(&self.url));
        let op_node = draft.op_node_index(&op, None, &self.url);
        let latency_count = self.add_outcome_counts(&mut draft, op_node, &block.spectrum);
        if carries == LatencyDetail::Histogram {
            block.spectrum_with_percentiles().add_to_draft(&mut draft, op_node, 1e3);
        } else {
            let summary = ReportedSummary {
                op: None,
                node: None,
                count: latency_count,
                mean_us: self.mean_us,
                max_us: self.max_us,
                percentiles: block.percentiles.clone(),
            };
            draft.reported_summaries.push(ReportedSummary { op: Some(op), ..summary.clone() });
            draft.reported_summaries.push(summary);
        }
        if corrected == OmissionCorrection::Unknown {
            draft.warn(
                "wrk 4 adds latencies to its figures that it believes were omitted while \
                 responses were slow; the file does not say which version it was.",
            );
        }
        if carries == LatencyDetail::Means {
            draft.warn("wrk ran without --latency: there are no percentiles.");
        }
        self.check_and_refine_duration(&mut draft);
        if self.rate.is_none() {
            draft.warn_of_loss("It is cut off before “Requests/sec”: figures are missing.");
        }
        draft
    }

    fn describe_latency(&self, corrected: OmissionCorrection) -> LatencyDefinition {
        match corrected {
            OmissionCorrection::Corrected
                if self.duration_s.is_some_and(|s| s < MIN_CALIBRATED_DURATION_S) =>
            {
                LatencyDefinition::new(
                    "from when a request was due to the end of its response",
                    "requests with a response",
                )
            }
            OmissionCorrection::Corrected => LatencyDefinition::new(
                "from when a request was due to the end of its response",
                "requests with a response after the first ten seconds, in which wrk2 \
                  calibrates",
            ),
            OmissionCorrection::Uncorrected => LatencyDefinition::new(
                "from when a request was sent to the end of its response",
                "requests with a response after the first ten seconds, in which wrk2 \
                  calibrates",
            ),
            OmissionCorrection::Unknown => LatencyDefinition::new(
                "from when a request was sent to the end of its response, if that came in \
                  time",
                "wrk adds an estimate for coordinated omission",
            ),
        }
    }

    fn check_and_refine_duration(&self, draft: &mut RunDraft) {
        let by_rate = self.requests.zip(self.rate.filter(|rate| *rate > 0.0));
        let by_rate_s = by_rate.map(|(count, rate)| count as f64 / rate);
        check_duration(draft, by_rate_s);
        // From a minute on, wrk prints the duration in hundredths of a minute or an hour.
        if let Some((printed_s, by_rate_s)) = self.duration_s.zip(by_rate_s)
            && printed_s >= 60.0
            && (printed_s - by_rate_s).abs() <= MAX_DURATION_ROUNDING * printed_s
        {
            draft.duration_s = Some(by_rate_s);
        }
    }

    /// Counts the requests. Returns the number of requests that the latencies cover.
    fn add_outcome_counts(
        &self,
        draft: &mut RunDraft,
        op_node: OpNodeIndex,
        spectrum: &PercentileTable,
    ) -> u64 {
        let all = self.requests.unwrap_or(spectrum.total_count());
        if self.requests.is_none() && all > 0 {
            draft.warn("It does not say how many requests there were: those with a latency count.");
        }
        let SocketErrors { connect, read, write, timeout } = self.socket_errors;
        // wrk's request count includes responses that timed out. wrk2 instead checks every two
        // seconds, and counts how often a connection had waited too long.
        let failed = self.status_errors.min(all);
        let late = if self.is_wrk2 { 0 } else { timeout.min(all - failed) };
        draft.add_requests(op_node, RequestOutcome::Ok, all - failed - late);
        for (outcome, n, text) in [
            (RequestOutcome::Rejected, failed, "responses other than 2xx and 3xx"),
            (RequestOutcome::Network, connect, "connecting failed"),
            (RequestOutcome::Network, read, "reading failed"),
            (RequestOutcome::Network, write, "writing failed"),
            (RequestOutcome::Timeout, timeout, "timeout"),
        ] {
            if n > 0 {
                draft.add_requests(op_node, outcome, n);
                draft.add_error_details(op_node, outcome, text, n, None);
            }
        }
        if failed > 0 {
            draft
                .warn("wrk does not say which status failed requests had: they count as rejected.");
        }
        if self.is_wrk2 && timeout > 0 {
            draft.warn(
                "wrk2 counts a timeout every two seconds that a connection waits too long: one \
                 request may be several.",
            );
        }
        all - late
    }
}

/// An address without user name, password and query.
fn redacted_url(url: &str) -> String {
    format!("{}{}", url_origin(url), url_path(url))
}
