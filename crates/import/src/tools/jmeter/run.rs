//! Turns JMeter's samples into a run, with a client for each thread.

use std::collections::HashMap;

use fwit_plan::url_parts::has_scheme;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::sample::{JtlSample, classify_sample, error_message, parse_success};
use super::transactions::{
    SubSampleDetector, SubSampleStatus, TransactionDetector, transaction_sample_count,
};
use super::{
    FileHeadSample, HeadRows, date_order_with_shorter_span, describe_unusable_timestamps,
    read_head_rows,
};
use crate::csv_rows::strip_thousands_separators;
use crate::draft::{LatencyDefinition, MAX_CLIENTS, RequestSample, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::request_classification::kind_from_op_name;
use crate::time_span::TimeSpan;
use crate::tools::MAX_RUNS_PER_FILE;
use crate::tools::skipped_rows::SkippedRows;
use crate::tools::timestamps::{
    self, DayMonthOrder, ParsedTimestamp, TimestampQuality, TimestampUnwrapper,
};
use crate::units::{MILLISECONDS, TimeUnit, to_micros};

pub(super) fn jmeter_source_info(format: &'static str, carries: LatencyDetail) -> SourceInfo {
    SourceInfo {
        tool: "JMeter",
        format,
        unit: "ms",
        carries,
        corrected: OmissionCorrection::Uncorrected,
        latency: LatencyDefinition::new(
            "elapsed: from just before sending, connecting included, to the last byte of \
                  the response",
            "failed requests too",
        ),
    }
}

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
    pub(crate) draft: RunDraft,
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
        JmeterRun {
            draft: RunDraft::new(jmeter_source_info(format.name(), LatencyDetail::Samples)),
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
            url: if has_scheme(&row.url) { &row.url } else { "" },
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
            draft.mark_failures_unknown();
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

/// The last sample of a thread.
struct PreviousSample {
    label: String,
    span: TimeSpan,
}

/// How far the end of a sample may be off: both its start and its latency are rounded.
fn rounding_error_us(resolution_us: i64) -> i64 {
    2 * resolution_us
}

impl PreviousSample {
    fn is_running_at(&self, at_us: i64, resolution_us: i64) -> bool {
        at_us < self.span.last_us.saturating_sub(rounding_error_us(resolution_us))
    }
}

/// Follows at most [`MAX_CLIENTS`] threads.
#[derive(Default)]
struct ThreadTracker {
    last_by_thread: HashMap<String, PreviousSample>,
    overlaps: u64,
}

impl ThreadTracker {
    fn record_sample(&mut self, row: &JtlSample, span: TimeSpan, resolution_us: i64) {
        if let Some(previous) = self.last_by_thread.get_mut(&row.thread) {
            self.overlaps += u64::from(previous.is_running_at(span.first_us, resolution_us));
            previous.label.clone_from(&row.label);
            previous.span = span;
        } else if self.last_by_thread.len() < MAX_CLIENTS {
            let sample = PreviousSample { label: row.label.clone(), span };
            self.last_by_thread.insert(row.thread.clone(), sample);
        }
    }

    /// Number of samples that began before the last one of their thread had ended.
    fn overlap_count(&self) -> u64 {
        self.overlaps
    }

    /// Whether a transaction that began at `began_us` includes its thread's previous sample. That
    /// is assumed for the threads beyond the limit.
    fn includes_previous_sample(&self, row: &JtlSample, began_us: i64, resolution_us: i64) -> bool {
        let is_included = |previous: &PreviousSample| {
            began_us <= previous.span.first_us || previous.is_running_at(began_us, resolution_us)
        };
        self.last_by_thread
            .get(&row.thread)
            .map_or(self.last_by_thread.len() >= MAX_CLIENTS, is_included)
    }

    /// Whether a sample lies within its thread's previous sample, and its label extends that
    /// sample's label.
    fn is_within_previous_sample(
        &self,
        row: &JtlSample,
        span: TimeSpan,
        resolution_us: i64,
    ) -> bool {
        self.last_by_thread.get(&row.thread).is_some_and(|previous| {
            let extends_label =
                row.label.len() > previous.label.len() && row.label.starts_with(&previous.label);
            let latest_end_us =
                previous.span.last_us.saturating_add(rounding_error_us(resolution_us));
            extends_label
                && span.first_us >= previous.span.first_us
                && span.last_us <= latest_end_us
        })
    }
}

const SECOND_US: i64 = 1_000_000;

/// Properties of a JMeter file that must be known before its first row is imported. They are
/// inferred from the start of the file.
pub(super) struct JtlFileProfile {
    /// Which part of a date comes first, if that is known.
    pub(crate) order: Option<DayMonthOrder>,
    /// Whether the order was detected from the file rather than chosen by the user.
    pub(crate) is_order_detected: bool,
    pub(crate) sub_samples: SubSampleDetector,
    pub(crate) transactions: TransactionDetector,
    /// The resolution of the timestamps.
    pub(crate) resolution_us: i64,
    /// Whether latencies have fractions, which JMeter does not write.
    pub(crate) has_fractional_latencies: bool,
    /// The unit of latencies.
    pub(crate) unit: TimeUnit,
    /// Set if timestamps are ignored because they can't be parsed or put in order.
    pub(crate) unusable_timestamps_warning: Option<String>,
}

impl Default for JtlFileProfile {
    fn default() -> JtlFileProfile {
        JtlFileProfile {
            order: None,
            is_order_detected: false,
            sub_samples: SubSampleDetector::default(),
            transactions: TransactionDetector::default(),
            resolution_us: 1_000,
            has_fractional_latencies: false,
            unit: MILLISECONDS,
            unusable_timestamps_warning: None,
        }
    }
}

impl JtlFileProfile {
    /// Inspects the start of a file. `order` and `unit` are the user's choices.
    pub(super) fn from_head(
        head: &[u8],
        order: Option<DayMonthOrder>,
        unit: Option<TimeUnit>,
    ) -> JtlFileProfile {
        let HeadRows { rows: head_rows, response_bytes: bytes } = read_head_rows(head);
        let detected_order = head_rows
            .iter()
            .find_map(|row| timestamps::detect_date_order(&row.started))
            .or_else(|| date_order_with_shorter_span(&head_rows));
        let fractional = |row: &JtlSample| {
            strip_thousands_separators(&row.elapsed).is_none()
                && row.elapsed.parse::<f64>().is_ok_and(|ms| ms.fract() != 0.0)
        };
        let mut profile = JtlFileProfile {
            order: detected_order.or(order),
            is_order_detected: detected_order.is_some(),
            has_fractional_latencies: head_rows.iter().any(fractional),
            unit: unit.unwrap_or(MILLISECONDS),
            transactions: TransactionDetector::from_byte_counts(&head_rows, &bytes),
            ..JtlFileProfile::default()
        };
        let times: Vec<_> = head_rows
            .iter()
            .map(|row| timestamps::parse_timestamp(&row.started, profile.order))
            .collect();
        profile.unusable_timestamps_warning = describe_unusable_timestamps(&head_rows, &times);

        let rows_with_times = head_rows.into_iter().zip(times);
        let mut samples =
            Vec::from_iter(rows_with_times.map(|(row, time)| {
                profile.to_head_sample(row, time.and_then(|time| time.epoch_us))
            }));
        if samples.iter().all(|sample| sample.at_us.is_none_or(|us| us % SECOND_US == 0)) {
            profile.resolution_us = SECOND_US;
        }
        profile.transactions.detect_child_samples(&samples, profile.resolution_us);
        samples.retain(|sample| !sample.is_transaction);
        profile.sub_samples = SubSampleDetector::from_head_samples(&samples, profile.resolution_us);
        profile
    }

    fn to_head_sample(&self, row: JtlSample, at_us: Option<i64>) -> FileHeadSample {
        FileHeadSample {
            at_us,
            took_us: self.parse_latency_us(&row.elapsed).unwrap_or(0).cast_signed(),
            idle_us: self.parse_latency_us(&row.idle).unwrap_or(0).cast_signed(),
            is_transaction: self.transactions.is_transaction(&row),
            samples: transaction_sample_count(&row).unwrap_or(0),
            thread: row.thread,
            label: row.label,
        }
    }

    /// Parses a row's timestamp. A date that is valid only in the other day/month order yields no
    /// time.
    fn parse_timestamp(&self, text: &str) -> Option<ParsedTimestamp> {
        if self.unusable_timestamps_warning.is_some() {
            return Some(ParsedTimestamp::without_time(TimestampQuality::Exact));
        }
        let other = || match self.order {
            Some(DayMonthOrder::DayFirst) => DayMonthOrder::MonthFirst,
            _ => DayMonthOrder::DayFirst,
        };
        timestamps::parse_timestamp(text, self.order).or_else(|| {
            timestamps::parse_timestamp(text, Some(other()))
                .map(|_| ParsedTimestamp::without_time(TimestampQuality::WrongDateOrder))
        })
    }

    /// JMeter writes integers, so `1.200` means 1200 unless other rows have fractions.
    fn parse_latency_us(&self, text: &str) -> Option<u64> {
        let text = text.strip_suffix("ms").unwrap_or(text).trim_end();
        let whole =
            if self.has_fractional_latencies { None } else { strip_thousands_separators(text) };
        let value: f64 = whole.as_deref().unwrap_or(text).parse().ok()?;
        to_micros(value, self.unit.length_us)
    }
}
