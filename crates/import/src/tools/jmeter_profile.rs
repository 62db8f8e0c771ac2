//! Properties of a JMeter file that must be known before its first row is imported. They are
//! inferred from the start of the file.

use super::jmeter_columns::{default_columns, parse_header_row};
use super::jmeter_sample::JtlSample;
use super::jmeter_sub_samples::{FileHeadSample, SubSampleDetector};
use super::jmeter_transactions::{TransactionDetector, transaction_sample_count};
use super::timestamp_quality::TimestampQuality;
use super::timestamp_unwrapper::TimestampUnwrapper;
use super::timestamps;
use super::timestamps::DayMonthOrder;
use crate::csv_cells::strip_thousands_separators;
use crate::csv_rows::CsvRowReader;
use crate::truncation::truncate_to_line;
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
        let (head_rows, bytes) = read_head_rows(head);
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
            .map(|row| timestamps::parse_timestamp_to_epoch_us(&row.started, profile.order))
            .collect();
        profile.unusable_timestamps_warning = describe_unusable_timestamps(&head_rows, &times);

        let rows_with_times = head_rows.into_iter().zip(times);
        let mut samples = Vec::from_iter(
            rows_with_times
                .map(|(row, time)| profile.to_head_sample(row, time.and_then(|(at, _)| at))),
        );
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
    pub(super) fn parse_timestamp(&self, text: &str) -> Option<(Option<i64>, TimestampQuality)> {
        if self.unusable_timestamps_warning.is_some() {
            return Some((None, TimestampQuality::Exact));
        }
        let other = || match self.order {
            Some(DayMonthOrder::DayFirst) => DayMonthOrder::MonthFirst,
            _ => DayMonthOrder::DayFirst,
        };
        timestamps::parse_timestamp_to_epoch_us(text, self.order).or_else(|| {
            timestamps::parse_timestamp_to_epoch_us(text, Some(other()))
                .map(|_| (None, TimestampQuality::WrongDateOrder))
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

/// The rows at the start of a file, and the size of each one's response, 0 if unknown.
fn read_head_rows(head: &[u8]) -> (Vec<JtlSample>, Vec<u64>) {
    let mut rows = CsvRowReader::new(head, b',');
    let mut names = None;
    let mut head_rows = Vec::new();
    let mut bytes = Vec::new();
    // The last row may be cut off.
    while rows.advance_row().unwrap_or(false) {
        if let Some(header) = parse_header_row(&rows) {
            names = Some(header);
        } else {
            let mut row = JtlSample::default();
            let names = names.get_or_insert_with(|| default_columns(rows.column_count()));
            row.fill_from_csv_row(names, &rows);
            head_rows.push(row);
            let at = names.iter().position(|name| name == "bytes");
            bytes.push(rows.cell_text(at).parse().unwrap_or_default());
        }
    }
    (head_rows, bytes)
}

/// `times` has the parsed timestamp of each row.
fn describe_unusable_timestamps(
    rows: &[JtlSample],
    times: &[Option<(Option<i64>, TimestampQuality)>],
) -> Option<String> {
    if let Some(row) = rows.first()
        && times.iter().all(Option::is_none)
    {
        return Some(format!(
            "Its times, such as “{}”, can't be read: the run has no charts over time.",
            truncate_to_line(&row.started)
        ));
    }
    are_wrapping_timestamps_unordered(times).then(|| {
        "Its times repeat, and the rows are not in their order: the run has no charts over time.".into()
    })
}

/// The date order under which the rows cover a much shorter time. `03/04` and `04/04` are
/// consecutive days, not a month apart.
fn date_order_with_shorter_span(rows: &[JtlSample]) -> Option<DayMonthOrder> {
    let length = |order| {
        let times = rows.iter().map(|row| {
            timestamps::parse_timestamp_to_epoch_us(&row.started, Some(order)).and_then(|t| t.0)
        });
        let times = times.collect::<Option<Vec<i64>>>()?;
        Some(times.iter().max()? - times.iter().min()?)
    };
    let day = length(DayMonthOrder::DayFirst)?;
    let month = length(DayMonthOrder::MonthFirst)?;
    if day < month / 2 {
        Some(DayMonthOrder::DayFirst)
    } else if month < day / 2 {
        Some(DayMonthOrder::MonthFirst)
    } else {
        None
    }
}

/// Whether the timestamps wrap around, and jump so often that the rows must have been sorted by
/// something else.
fn are_wrapping_timestamps_unordered(times: &[Option<(Option<i64>, TimestampQuality)>]) -> bool {
    let mut cycle = TimestampUnwrapper::default();
    let mut before = None;
    let mut jumps = 0;
    let mut rows = 0;
    for (at, kind) in times.iter().flatten() {
        let (Some(at), 1..) = (at, kind.wraparound_us()) else { continue };
        let round = cycle.make_continuous(*at, kind.wraparound_us()) - at;
        jumps += usize::from(before.replace(round).is_some_and(|before| before != round));
        rows += 1;
    }
    // A few jumps are those at midnight or at the full hour.
    jumps > 2 && jumps * 10 > rows
}
