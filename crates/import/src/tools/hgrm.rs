//! Imports HdrHistogram's percentile distribution (`.hgrm`), as aligned columns or as CSV. A file
//! may contain several. Format: <https://hdrhistogram.github.io/HdrHistogram/>,
//! `outputPercentileDistribution`. Fixtures: hdrhistogram 0.10.8 from PyPI
//! (`output_percentile_distribution`) and hdr-histogram-js 3.0.1 from npm
//! (`outputPercentileDistribution`).
//!
//! - Imported: value, percentile and total count; mean and maximum from the footer.
//! - Ignored: the fourth column, which follows from the second; the standard deviation and bucket
//!   counts, which a run does not store.
//! - Not in the file: the unit (see [`infer_unit`]), what the latencies measure, the values between
//!   two rows (they are spread evenly), failures, timestamps and URLs.

use fwit_quantities::sample::RequestOutcome;
use fwit_run_file::import_source::{LatencyDetail, OmissionCorrection};

use super::percentile_table::{PercentileTable, is_percentile_header};
use super::{Importer, MAX_RUNS_TO_PARSE, RecordLayout};
use crate::draft::{LatencyDefinition, RunDraft, SourceInfo};
use crate::error::ImportError;
use crate::input::ImportInput;
use crate::overrides::{ValueInterpretation, chosen_time_unit_warning};
use crate::request_classification::UNNAMED_OPERATION;
use crate::units::{MICROSECONDS, MILLISECONDS, NANOSECONDS, SECONDS, TimeUnit};

pub const PERCENTILES_IMPORTER: Importer = Importer {
    tool: "HdrHistogram",
    format: "percentiles",
    layout: RecordLayout::Whole,
    recognizes: is_percentile_distribution,
    read: parse_percentile_tables,
};

const FORMAT_NAME: &str = "HdrHistogram percentiles";
/// Ten minutes. If the longest latency is above this, the unit must be smaller than ms.
const MAX_PLAUSIBLE_LATENCY_MS: f64 = 600_000.0;

fn is_percentile_distribution(head: &[u8]) -> bool {
    let text = String::from_utf8_lossy(head);
    !(crate::benchmark::WRK_IMPORTER.recognizes)(head)
        && text.lines().take(60).any(is_percentile_header)
}

/// The unit of a table, and the reason for the choice. `stated_unit`: the unit that a text in the
/// file names.
fn infer_unit(table: &PercentileTable, stated_unit: Option<TimeUnit>) -> (TimeUnit, String) {
    let largest = table.rows.last().map_or(0.0, |row| row.value);
    if let Some(unit) = stated_unit {
        return (unit, format!("Values were taken as {}, as a text in the file says.", unit.name));
    }
    let smaller = match largest {
        _ if !table.has_only_integers || largest <= MAX_PLAUSIBLE_LATENCY_MS => None,
        _ if largest <= MAX_PLAUSIBLE_LATENCY_MS * 1e3 => Some(MICROSECONDS),
        _ => Some(NANOSECONDS),
    };
    if let Some(unit) = smaller {
        let reason = "otherwise one would be longer than ten minutes";
        return (
            unit,
            format!("The file does not say its unit: {} was assumed, {reason}.", unit.name),
        );
    }
    let reason = if table.has_only_integers { ", though all values are whole" } else { "" };
    (MILLISECONDS, format!("The file does not say its unit: ms was assumed{reason}."))
}

/// The unit that a line of text names. A unit after a number (`60 seconds`) belongs to that number.
pub(super) fn find_unit_in_text(line: &str) -> Option<TimeUnit> {
    let mut after_number = false;
    line.split(|c: char| !c.is_alphanumeric()).find_map(|word| {
        let unit = match word.to_lowercase().as_str() {
            "sec" | "seconds" => Some(SECONDS),
            "ms" | "msec" | "millis" | "milliseconds" => Some(MILLISECONDS),
            "us" | "µs" | "μs" | "usec" | "micros" | "microseconds" => Some(MICROSECONDS),
            "ns" | "nsec" | "nanos" | "nanoseconds" => Some(NANOSECONDS),
            _ => None,
        };
        let unit = unit.filter(|_| !after_number);
        after_number = word.starts_with(|c: char| c.is_ascii_digit());
        unit
    })
}

fn parse_percentile_tables(input: &mut ImportInput<'_>) -> Result<Vec<RunDraft>, ImportError> {
    let mut drafts = Vec::new();
    let mut table = None::<PercentileTable>;
    let mut stated = None;
    let chosen = input.overrides().time_unit();
    loop {
        let line_number = input.line_number() + 1;
        let Some(line) = input.next_line()? else { break };
        if is_percentile_header(&line) {
            let before = table.replace(PercentileTable::default());
            drafts.extend(before.and_then(|block| build_draft(&block, stated, chosen)));
            stated = find_unit_in_text(&line).or(stated);
            if drafts.len() >= MAX_RUNS_TO_PARSE {
                return Ok(drafts);
            }
        } else if !table
            .as_mut()
            .is_some_and(|block| block.try_parse_row_or_footer(&line, line_number))
        {
            stated = find_unit_in_text(&line).or(stated);
        }
    }
    drafts.extend(table.and_then(|block| build_draft(&block, stated, chosen)));
    if drafts.is_empty() {
        return Err(ImportError::no_requests(FORMAT_NAME, "it has no row of percentiles"));
    }
    Ok(drafts)
}

fn build_draft(
    table: &PercentileTable,
    stated_unit: Option<TimeUnit>,
    chosen_unit: Option<TimeUnit>,
) -> Option<RunDraft> {
    if table.is_empty() {
        return None;
    }
    let (unit, reason) = match chosen_unit.filter(|_| stated_unit.is_none()) {
        Some(unit) => (unit, chosen_time_unit_warning(unit)),
        None => infer_unit(table, stated_unit),
    };
    let mut draft = RunDraft::new(SourceInfo {
        tool: "HdrHistogram",
        format: "percentiles",
        unit: unit.name,
        carries: LatencyDetail::Histogram,
        corrected: OmissionCorrection::Unknown,
        latency: LatencyDefinition::without_scope(
            "whatever was recorded: the file does not say what",
        ),
    });
    let op_node = draft.op_node_index(UNNAMED_OPERATION, None, "");
    draft.add_requests(op_node, RequestOutcome::Ok, table.total_count());
    draft.warn(reason);
    if stated_unit.is_none() {
        draft.alternatives = ValueInterpretation::TimeUnit(unit).alternatives();
    }
    draft.mark_failures_unknown();
    draft.warn("The file does not say how long it took: there is no rate.");
    draft.warn("Values between two of its percentiles are not known: they are spread evenly.");
    table.add_to_draft(&mut draft, op_node, unit.length_us);
    Some(draft)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::percentile_table::HEADER_COLUMNS;

    fn parse_drafts(text: &str) -> Vec<RunDraft> {
        assert!(is_percentile_distribution(text.as_bytes()));
        parse_percentile_tables(&mut ImportInput::new("x", text.as_bytes()).unwrap()).unwrap()
    }

    fn format_percentile_table(rows: &[(f64, f64, u64)]) -> String {
        let mut text = HEADER_COLUMNS.join(" ") + "\n\n";
        for (value, p, total) in rows {
            text += &format!("{value:12.3} {p:.12} {total:10} {:14.2}\n", 1.0 / (1.0 - p));
        }
        text
    }

    #[test]
    fn infers_unit_from_text_or_magnitude() {
        let small = format_percentile_table(&[(1.9, 0.0, 1), (9.8, 0.5, 5), (90.0, 1.0, 10)]);
        let whole =
            format_percentile_table(&[(1900.0, 0.0, 1), (9800.0, 0.5, 5), (900_000.0, 1.0, 10)]);
        let large = format_percentile_table(&[(1e6, 0.0, 1), (9e6, 0.5, 5), (9e8, 1.0, 10)]);
        for (text, unit) in [
            (small.clone(), "ms"),
            (format!("# latency (us)\n{small}"), "µs"),
            (format!("Latency in nanoseconds:\n{small}"), "ns"),
            (format!("60 seconds, 30.5 sec warm-up\n{small}"), "ms"),
            (whole, "µs"),
            (large, "ns"),
        ] {
            let drafts = parse_drafts(&text);
            assert_eq!(drafts[0].source_info.unit, unit);
            assert!(drafts[0].warnings().iter().any(|w| w.contains(unit)));
        }
    }

    #[test]
    fn skips_decreasing_and_truncated_rows() {
        let mut text =
            format_percentile_table(&[(1.9, 0.0, 1), (-5.0, 0.2, 3), (9.8, 0.5, 5), (9.9, 0.6, 4)]);
        text += "       90.1 0.75000000 1";
        let draft = parse_drafts(&text).remove(0);
        let warnings = draft.warnings().join("\n");
        assert!(warnings.contains("3 lines were left out, the first of them line 4"), "{warnings}");
        assert!(warnings.contains("cut off"), "{warnings}");
        let run = draft.into_run_file("x").unwrap();
        assert_eq!((run.totals["request"].issued, run.latency[0].count), (5, 5));
    }

    #[test]
    fn preserves_listed_percentiles() {
        let rows = [(1.0, 0.25, 3_000), (2.0, 0.5, 8_000), (3.0, 0.9, 9_800), (20.0, 1.0, 10_000)];
        let run =
            parse_drafts(&format_percentile_table(&rows)).remove(0).into_run_file("x").unwrap();
        let times = run.latency[0].hist.to_histogram();
        let at = [0.5, 0.9, 1.0].map(|p| (times.value_at_quantile(p) as f64 / 1e3).round());
        assert_eq!(at, [2.0, 3.0, 20.0]);
    }

    #[test]
    fn accepts_decimal_commas() {
        let text = format_percentile_table(&[(1.9, 0.0, 1), (9.8, 0.5, 5), (90.5, 1.0, 10)]);
        let text = text + "#[Mean    =       10.500, StdDeviation   =        0.567]\n";
        let german = |text: String| text.replace('.', ",");
        let [run, other] = [text.clone(), german(text)].map(|text| {
            let run = parse_drafts(&text).remove(0).into_run_file("x").unwrap();
            (run.latency[0].mean_us, run.latency[0].max_us, run.totals["request"].issued)
        });
        assert_eq!(run, other);
    }

    #[test]
    fn each_table_becomes_a_run() {
        let run = format_percentile_table(&[(1.9, 0.0, 1), (9.8, 1.0, 5)]);
        assert_eq!(parse_drafts(&format!("{run}\n{run}{run}")).len(), 3);
    }
}
