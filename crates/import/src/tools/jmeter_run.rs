//! Turns the samples of a JMeter result file into runs, whether they come from CSV or from XML.

use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::MAX_RUNS_PER_FILE;
use super::jmeter_profile::JtlFileProfile;
use super::jmeter_sample::{JtlSample, classify_sample, error_message, parse_success};
use super::jmeter_sub_samples::SubSampleStatus;
use super::jmeter_threads::ThreadTracker;
use super::jmeter_transactions::transaction_sample_count;
use super::skipped_rows::SkippedRows;
use super::timestamp_quality::TimestampQuality;
use super::timestamp_unwrapper::TimestampUnwrapper;
use super::timestamps::ParsedTimestamp;
use crate::draft::{LatencyDefinition, RequestSample, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::request_classification::kind_from_op_name;
use crate::time_span::TimeSpan;

#[derive(Clone, Copy, Debug)]
pub(super) enum JtlFormat {
    Csv,
    Xml,
}

impl JtlFormat {
    fn name(self) -> &'static str {
        match self {
            JtlFormat::Csv => "CSV",
            JtlFormat::Xml => "XML",
        }
    }

    /// What the position of a sample counts.
    fn position_unit(self) -> &'static str {
        match self {
            JtlFormat::Csv => "line",
            JtlFormat::Xml => "sample",
        }
    }
}

pub(super) struct JmeterRun {
    pub(super) draft: RunDraft,
    /// Number of transactions whose samples are in the file.
    skipped_transactions: u64,
    /// Number of transactions whose samples are not.
    counted_transactions: u64,
    invalid_samples: SkippedRows,
    format: JtlFormat,
    threads: ThreadTracker,
    /// Number of sub-samples: redirect hops and a page's embedded resources.
    sub_samples: u64,
    /// Number of samples with neither a success flag nor a response code.
    unclassified: u64,
    /// Makes timestamps without a date continuous.
    unwrapper: TimestampUnwrapper,

    /// The distinct timestamp qualities found in the file.
    timestamp_qualities: Vec<TimestampQuality>,
}

impl JmeterRun {
    pub(super) fn new(format: JtlFormat) -> JmeterRun {
        let about = SourceInfo {
            tool: "JMeter",
            format: format.name(),
            unit: "ms",
            carries: LatencyDetail::Samples,
            corrected: OmissionCorrection::Uncorrected,
            latency: LatencyDefinition::new(
                "elapsed: from just before sending, connecting included, to the last byte of \
                  the response",
                "failed requests too",
            ),
        };
        JmeterRun {
            draft: RunDraft::new(about),
            skipped_transactions: 0,
            counted_transactions: 0,
            invalid_samples: SkippedRows::default(),
            format,
            threads: ThreadTracker::default(),
            sub_samples: 0,
            unclassified: 0,
            unwrapper: TimestampUnwrapper::default(),

            timestamp_qualities: Vec::new(),
        }
    }

    /// `line` is the sample's position, for warnings.
    pub(super) fn add_sample(&mut self, row: &JtlSample, line: u64, profile: &JtlFileProfile) {
        let time = profile.parse_timestamp(&row.started);
        let latency_us = profile.parse_latency_us(&row.elapsed);
        if row.success.is_none() && row.code.is_empty() {
            self.unclassified += 1;
        }
        let success = parse_success(row);
        let (
            Some(ParsedTimestamp { epoch_us: began, quality: kind }),
            Some(latency),
            Some(success),
        ) = (time, latency_us, success)
        else {
            self.invalid_samples.record_skipped_line(line);
            return;
        };
        if !self.timestamp_qualities.contains(&kind) {
            self.timestamp_qualities.push(kind);
        }
        let began = began.map(|began| self.unwrapper.make_continuous(began, kind.wraparound_us()));
        let span = began.map(|first_us| TimeSpan {
            first_us,
            last_us: first_us.saturating_add_unsigned(latency),
        });
        if profile.transactions.is_transaction(row) {
            if transaction_sample_count(row) == Some(0)
                || self.file_has_transaction_children(row, span, profile)
            {
                self.skipped_transactions += 1;
                return;
            }
            self.counted_transactions += 1;
        } else if self.is_sub_sample(row, span, profile) {
            self.sub_samples += 1;
            return;
        }

        let draft = &mut self.draft;
        let status = row.code.parse::<u16>().ok().filter(|s| (100..1000).contains(s));
        let status = status.unwrap_or_default();
        if let Ok(threads) = row.active_threads.parse::<u32>() {
            draft.clients_planned = draft.clients_planned.max(Some(threads));
        }
        draft.add_sample(&RequestSample {
            op: &row.label,
            kind: kind_from_op_name(&row.label),
            url: if row.url.contains("://") { &row.url } else { "" },
            began_us: began,
            latency_us: Some(latency),
            outcome: classify_sample(row, success, status),
            redirected: row.redirected || (300..400).contains(&status),
            client: Some(row.thread.as_str()).filter(|name| !name.is_empty()),
            status,
            error: error_message(row),
        });
        let Some(span) = span else { return };
        if let Ok(threads) = row.active_threads.parse::<f64>() {
            draft.set_users_at_time(span.last_us, threads);
        }
        self.threads.record_sample(row, span, profile.resolution_us);
    }

    /// Leaves out a transaction whose samples count instead.
    pub(super) fn skip_transaction(&mut self) {
        self.skipped_transactions += 1;
    }

    /// Whether it is unknown, for any timestamp, which part of its date is the day.
    pub(super) fn has_doubtful_date_order(&self) -> bool {
        self.timestamp_qualities.iter().any(|quality| {
            matches!(
                quality,
                TimestampQuality::AmbiguousDateOrder | TimestampQuality::WrongDateOrder
            )
        })
    }

    fn is_sub_sample(
        &self,
        row: &JtlSample,
        span: Option<TimeSpan>,
        profile: &JtlFileProfile,
    ) -> bool {
        match profile.sub_samples.classify_label(&row.label) {
            SubSampleStatus::Yes => true,
            SubSampleStatus::No => false,
            SubSampleStatus::IfWithinParent => span.is_none_or(|span| {
                self.threads.is_within_previous_sample(row, span, profile.resolution_us)
            }),
        }
    }

    /// Whether the file has the samples of a transaction. JMeter writes them before it.
    fn file_has_transaction_children(
        &self,
        row: &JtlSample,
        span: Option<TimeSpan>,
        profile: &JtlFileProfile,
    ) -> bool {
        if let Some(known) = profile.transactions.has_child_samples_in_file(&row.label) {
            return known;
        }
        let Some(span) = span else { return !self.draft.is_empty() };
        self.threads.includes_previous_sample(row, span.first_us, profile.resolution_us)
    }

    fn into_draft(self) -> Option<RunDraft> {
        let mut draft = self.draft;
        if draft.is_empty() {
            return None;
        }
        if self.counted_transactions > 0 {
            draft.warn(format!(
                "Transactions whose samples are not in the file count as one request each: {}.",
                self.counted_transactions
            ));
        }
        if self.skipped_transactions > 0 {
            draft.warn(format!(
                "Rows of transaction controllers are not requests and were left out: {}.",
                self.skipped_transactions
            ));
        }
        if self.sub_samples > 0 {
            draft.warn(format!(
                "Parts of samples (redirects, a page's resources) are not requests and were left \
                 out: {}.",
                self.sub_samples
            ));
        }
        self.invalid_samples.warn_with_subject(
            &mut draft,
            "Samples without a valid time or result",
            self.format.position_unit(),
        );
        if self.unclassified > 0 {
            draft.warn("It does not say which requests failed: all count as successful.");
        }
        // A few overlaps may be caused by a clock adjustment.
        let overlaps = self.threads.overlap_count();
        if overlaps > 2 && overlaps * 10 > draft.latency_count() {
            draft.warn(
                "Its times may be the ends of samples (a thread's next begins before its last has \
                 ended): they were taken as starts, so that charts over time are off by a latency.",
            );
        }
        let has_wrong_order = self.timestamp_qualities.contains(&TimestampQuality::WrongDateOrder);
        let kinds = self
            .timestamp_qualities
            .iter()
            .filter(|kind| **kind != TimestampQuality::AmbiguousDateOrder || !has_wrong_order);
        kinds.filter_map(|kind| kind.warning_message()).for_each(|text| draft.warn(text));
        Some(draft)
    }
}

/// The drafts of all runs that have samples.
pub(super) fn runs_into_drafts(
    format: &str,
    runs: Vec<JmeterRun>,
) -> Result<Vec<RunDraft>, ImportError> {
    let drafts: Vec<RunDraft> = runs.into_iter().filter_map(JmeterRun::into_draft).collect();
    if drafts.is_empty() {
        return Err(ImportError::no_requests(format, "no sample in it has a time and a result"));
    }
    Ok(drafts)
}

/// Begins another run, and drops the last one if it has no samples. Returns `false` if there are
/// too many runs.
pub(super) fn try_start_next_run(runs: &mut Vec<JmeterRun>, format: JtlFormat) -> bool {
    if runs.last().is_some_and(|run| run.draft.is_empty()) {
        runs.pop();
    }
    if runs.len() < MAX_RUNS_PER_FILE {
        runs.push(JmeterRun::new(format));
        return true;
    }
    if let Some(run) = runs.last_mut() {
        run.draft.warn_of_loss(format!(
            "The file has more than {MAX_RUNS_PER_FILE} runs: the rest was left out."
        ));
    }
    false
}
