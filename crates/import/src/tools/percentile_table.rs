//! Parses HdrHistogram's percentile table, which `.hgrm` files and the output of wrk2 contain.

use super::skipped_rows::SkippedRows;
use crate::draft::{OpNodeIndex, RunDraft};
use crate::units::{MAX_LATENCY_US, to_micros};

pub(super) const HEADER_COLUMNS: [&str; 4] =
    ["Value", "Percentile", "TotalCount", "1/(1-Percentile)"];

/// Real files have a few hundred rows.
const MAX_ROWS: usize = 100_000;

const MAX_COUNT: u64 = 1 << 53;

/// Number of steps over which the values between two rows are spread.
const INTERPOLATION_STEPS: u64 = 16;

/// Whether a line is the header above the columns. vegeta (`-type=hdrplot`) adds the unit.
pub(crate) fn is_percentile_header(line: &str) -> bool {
    split_cells(line)
        .map(|cell| if cell == "Value(ms)" { "Value" } else { cell })
        .eq(HEADER_COLUMNS)
}

/// Splits a line into cells. In aligned columns, a comma is a decimal separator.
fn split_cells(line: &str) -> impl Iterator<Item = &str> {
    let has_columns = line.split_whitespace().count() > 2;
    let between = move |c: char| c.is_whitespace() || (c == ',' && !has_columns);
    line.split(between).map(|cell| cell.trim_matches(['"', ','])).filter(|cell| !cell.is_empty())
}

fn parse_decimal(text: &str) -> Option<f64> {
    text.parse().ok().or_else(|| text.replace(',', ".").parse().ok())
}

#[derive(Clone, Debug)]
pub(crate) struct PercentileRow {
    pub(crate) value: f64,
    percentile: f64,
    /// Number of values since the row before.
    n: u64,
}

/// One table of percentiles, in its own unit.
#[derive(Clone, Debug, Default)]
pub(crate) struct PercentileTable {
    pub(crate) rows: Vec<PercentileRow>,
    total: u64,
    /// Whether the table has its last row.
    is_complete: bool,
    pub(crate) has_only_integers: bool,
    mean: Option<f64>,
    max: Option<f64>,
    footer_total: Option<f64>,
    skipped: SkippedRows,
}

impl PercentileTable {
    pub(crate) fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Number of requests.
    pub(crate) fn total_count(&self) -> u64 {
        self.total
    }

    /// Reads a row, or a line of the footer. Returns `false` if it is neither.
    pub(crate) fn try_parse_row_or_footer(&mut self, line: &str, line_number: u64) -> bool {
        if let Some(footer) = line.trim().strip_prefix("#[") {
            self.parse_footer(footer.trim_end_matches(']'));
            return true;
        }
        let mut cells = split_cells(line);
        let mut number_of = || cells.next().map(parse_decimal);
        let (Some(Some(value)), Some(Some(percentile))) = (number_of(), number_of()) else {
            return false;
        };
        let total = cells.next().and_then(|text| text.parse().ok()).filter(|n| *n <= MAX_COUNT);
        // Only the last row may lack its fourth column. Any other row without it may be cut off in
        // its third column.
        let complete = cells.next().is_some() || percentile >= 1.0;
        let last = self.rows.last().map_or(0.0, |row| row.value);
        match total {
            Some(total)
                if complete
                    && value.is_finite()
                    && value >= last
                    && (0.0..=1.0).contains(&percentile)
                    && total >= self.total
                    && self.rows.len() < MAX_ROWS =>
            {
                self.has_only_integers =
                    value.fract() == 0.0 && (self.has_only_integers || self.rows.is_empty());
                self.rows.push(PercentileRow { value, percentile, n: total - self.total });
                self.total = total;
                self.is_complete = percentile >= 1.0;
            }
            _ => self.skipped.record_skipped_line(line_number),
        }
        true
    }

    /// Adds a percentile (0 to 1) that is known from elsewhere, if it lies between two rows.
    pub(crate) fn insert_percentile(&mut self, percentile: f64, value: f64) {
        let rank = (percentile * self.total as f64).ceil() as u64;
        let Some(at) = self.rows.iter().position(|row| row.percentile >= percentile) else {
            return;
        };
        let before = self.rows.iter().take(at).fold(0, |sum, row| sum + row.n);
        let from = at.checked_sub(1).and_then(|at| self.rows.get(at)).map_or(0.0, |row| row.value);
        let Some(next) = self.rows.get_mut(at) else { return };
        if (before + 1..before + next.n).contains(&rank) && (from..=next.value).contains(&value) {
            next.n -= rank - before;
            self.rows.insert(at, PercentileRow { value, percentile, n: rank - before });
        }
    }

    fn parse_footer(&mut self, text: &str) {
        // `Mean = 1,5, StdDeviation = 0,2`
        let separator = if text.contains(", ") { ", " } else { "," };
        for part in text.split(separator) {
            let Some((name, value)) = part.split_once('=') else { continue };
            let value = parse_decimal(value.trim()).filter(|v| v.is_finite() && *v >= 0.0);
            match name.trim() {
                "Mean" => self.mean = value,
                "Max" => self.max = value,
                "Total count" | "TotalCount" => self.footer_total = value,
                _ => {}
            }
        }
    }

    /// Records the table's latencies for an operation. `unit_us` is the table's unit in µs.
    pub(crate) fn add_to_draft(&self, draft: &mut RunDraft, op_node: OpNodeIndex, unit_us: f64) {
        let mut out_of_range = 0;
        let mut before = None;
        let mut counted = 0;
        let mut add = |value: f64, n: u64| match to_micros(value, unit_us) {
            Some(us) if n > 0 => draft.add_latencies(op_node, us, n),
            Some(_) => {}
            None => out_of_range += n,
        };
        for PercentileRow { value, percentile, n } in &self.rows {
            // All values from this rank on equal the row's value. Those of lower rank are spread
            // evenly.
            let rank = (percentile * self.total as f64).ceil() as u64;
            let spread = rank.saturating_sub(counted + 1).min(n.saturating_sub(1));
            counted += n;
            let from = before.replace(*value).unwrap_or(*value);
            let parts = INTERPOLATION_STEPS.min(spread);
            for i in 0..parts {
                let share = spread / parts + u64::from(i < spread % parts);
                add(from + (value - from) * ((i + 1) as f64 / (parts + 1) as f64), share);
            }
            add(*value, n - spread);
        }
        if out_of_range > 0 {
            draft.warn_of_loss(format!(
                "{out_of_range} latencies are longer than a week: they were left out."
            ));
        }
        let mean = self.mean.map(|mean| mean * unit_us).filter(|us| *us <= MAX_LATENCY_US);
        draft.set_exact_mean_and_max(
            op_node,
            mean,
            self.max.and_then(|max| to_micros(max, unit_us)),
        );
        self.skipped.warn_with_reason(draft, "it is not a row of percentiles, or it does not rise");
        if !self.is_complete {
            draft
                .warn_of_loss("It is cut off before its last percentile: the slowest are missing.");
        } else if self.footer_total.is_some_and(|total| (total - self.total as f64).abs() > 0.5) {
            draft.warn("Its rows and its footer differ in how many were counted.");
        }
    }
}
