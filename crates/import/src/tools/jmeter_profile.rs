//! Properties of a JMeter file that must be known before its first row is imported. They are
//! inferred from the start of the file.

use super::jmeter_head::{FileHeadSample, HeadRows, read_head_rows};
use super::jmeter_sample::JtlSample;
use super::jmeter_sub_samples::SubSampleDetector;
use super::jmeter_timestamps::{date_order_with_shorter_span, describe_unusable_timestamps};
use super::jmeter_transactions::{TransactionDetector, transaction_sample_count};
use super::timestamp_quality::TimestampQuality;
use super::timestamps;
use super::timestamps::{DayMonthOrder, ParsedTimestamp};
use crate::csv_cells::strip_thousands_separators;
use crate::units::{MILLISECONDS, TimeUnit, to_micros};

const SECOND_US: i64 = 1_000_000;

/// What all rows of a JTL file have in common.
pub(super) struct JtlFileProfile {
    /// Which part of a date comes first, if that is known.
    pub(super) order: Option<DayMonthOrder>,
    /// Whether the order was detected from the file rather than chosen by the user.
    pub(super) is_order_detected: bool,
    pub(super) sub_samples: SubSampleDetector,
    pub(super) transactions: TransactionDetector,
    /// The resolution of the timestamps.
    pub(super) resolution_us: i64,
    /// Whether latencies have fractions, which JMeter does not write.
    pub(super) has_fractional_latencies: bool,
    /// The unit of latencies.
    pub(super) unit: TimeUnit,
    /// Set if timestamps are ignored because they can't be parsed or put in order.
    pub(super) unusable_timestamps_warning: Option<String>,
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
    pub(super) fn parse_timestamp(&self, text: &str) -> Option<ParsedTimestamp> {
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
    pub(super) fn parse_latency_us(&self, text: &str) -> Option<u64> {
        let text = text.strip_suffix("ms").unwrap_or(text).trim_end();
        let whole =
            if self.has_fractional_latencies { None } else { strip_thousands_separators(text) };
        let value: f64 = whole.as_deref().unwrap_or(text).parse().ok()?;
        to_micros(value, self.unit.length_us)
    }
}
