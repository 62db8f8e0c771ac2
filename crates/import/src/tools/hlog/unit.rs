//! Infers the unit of an interval log's values.

use super::lines::{parse_interval_line, ycsb_operation_name};
use crate::tools::hdr_encoding;
use crate::tools::hgrm::find_unit_in_text;
use crate::units::{MICROSECONDS, MILLISECONDS, NANOSECONDS, TimeUnit};

/// If the longest latency is below this, the unit must be larger than ns.
const MIN_PLAUSIBLE_LATENCY_NS: u64 = 100_000;
/// The intervals at the start of a log from which its unit is inferred.
const UNIT_DETECTION_LINES: usize = 200;

/// The unit of a log's values, and the warning that tells the user why it was chosen.
pub(super) struct UnitChoice {
    pub unit: TimeUnit,
    pub warning: String,
}

impl UnitChoice {
    fn assumed(unit: TimeUnit, explanation: &str) -> UnitChoice {
        UnitChoice { unit, warning: format!("The file does not say its unit: {explanation}.") }
    }
}

/// If no comment names the unit, it follows from the ratio of the histogram's largest value to the
/// maximum column, which is in ms by default. Tools that record µs may leave that ratio at its
/// default.
pub(super) fn infer_unit(head: &[u8]) -> UnitChoice {
    let text = String::from_utf8_lossy(head);
    let comments =
        || text.lines().filter(|line| line.starts_with('#') && !line.contains("since epoch"));
    if comments().any(|line| ycsb_operation_name(line).is_some()) {
        return UnitChoice::assumed(MICROSECONDS, "µs was assumed, as YCSB writes");
    }
    // `#[TimeUnit: MICROSECONDS]`
    let mut unit_comments = comments().filter(|line| line.to_lowercase().contains("unit"));
    if let Some(unit) = unit_comments.find_map(find_unit_in_text) {
        let warning = format!("Values were taken as {}, as a comment in the file says.", unit.name);
        return UnitChoice { unit, warning };
    }

    let LargestInterval { max_column, largest_value } = find_largest_interval(&text);
    if largest_value == 0 {
        return UnitChoice::assumed(NANOSECONDS, "ns was assumed");
    }
    // Some writers truncate the column to an integer, so the ratio is only near a power of 1,000.
    let (unit, explanation) = match (largest_value as f64 / max_column).log10() {
        4.5..7.5 if largest_value < MIN_PLAUSIBLE_LATENCY_NS => (
            MICROSECONDS,
            "µs was assumed, otherwise all requests would have taken less than 0.1 ms",
        ),
        ..1.5 => (MILLISECONDS, "ms, as its column of largest values, was assumed"),
        1.5..4.5 => (MICROSECONDS, "µs, with its column of largest values in ms, was assumed"),
        4.5..7.5 => (NANOSECONDS, "ns, with its column of largest values in ms, was assumed"),
        _ => (NANOSECONDS, "ns, with its column of largest values in s, was assumed"),
    };
    UnitChoice::assumed(unit, explanation)
}

struct LargestInterval {
    /// The largest number in the maximum column.
    max_column: f64,
    /// The largest value in that interval's histogram.
    largest_value: u64,
}

/// Both numbers are 0 if no interval can be read.
fn find_largest_interval(text: &str) -> LargestInterval {
    let mut max_column = 0.0;
    let mut largest_value = 0;
    let lines = text.lines().filter(|line| !line.starts_with('#')).take(UNIT_DETECTION_LINES);
    for interval in lines.filter_map(parse_interval_line) {
        if interval.max > max_column
            && let Ok(buckets) = hdr_encoding::decode_histogram(interval.histogram)
            && let Some(bucket) = buckets.last()
        {
            max_column = interval.max;
            largest_value = bucket.high;
        }
    }
    LargestInterval { max_column, largest_value }
}
