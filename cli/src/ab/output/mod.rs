//! Parses the metrics in a benchmark's output.
//!
//! This module decides the order in which the parsers are tried, and how failed requests are
//! treated.
//!
//! Invariant: values are finite and not negative, and times are in µs.
//!
//! `tests.rs` uses output of the real tools, from tests/fixtures/benchmarks.

mod lines;
#[cfg(test)]
mod tests;
mod tools;
mod units;

use std::io::Cursor;

use anyhow::{Context as _, Result, bail, ensure};
use fwit_analysis::experiment::format::{BenchmarkMetric, BenchmarkMetricKind};
use fwit_analysis::experiment::view::MetricUnit;
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_stats::verdict::ComparedMetric;
use fwit_view_model::number_format::format_percent;
use regex_lite::Regex;

use self::lines::MetricLineParser;
pub use self::units::CommaUse;
use crate::files::{self, OpenedItem};
use crate::terminal;
use fwit_analysis::run::view::Percentile;

/// If a larger fraction of requests fails, a period's metrics say nothing about the build's speed.
const MAX_FAILED_SHARE: f64 = 0.05;
/// Limits on how many ignored lines are shown, and on the length of each.
const MAX_IGNORED_LINES: usize = 12;
const MAX_LINE_CHARS: usize = 100;
/// The percentile that sets the margin of times and rates that are not percentiles.
const MEDIAN_QUANTILE: f64 = 0.5;

/// The value of one metric in one period.
#[derive(Clone, Debug)]
pub struct MetricValue {
    pub number: BenchmarkMetric,
    pub value: f64,
    pub comma: CommaUse,
}

impl MetricValue {
    fn new(name: impl Into<String>, unit: MetricUnit, value: f64) -> MetricValue {
        let number = BenchmarkMetric {
            name: name.into(),
            unit,
            higher_is_better: unit == MetricUnit::PerSecond,
            margin: ComparedMetric::throughput().margin,
            kind: BenchmarkMetricKind::Standard,
        };
        MetricValue { number, value, comma: CommaUse::None }
    }

    fn rate(name: impl Into<String>, per_second: f64) -> MetricValue {
        MetricValue::new(name, MetricUnit::PerSecond, per_second)
    }

    /// A latency that a known tool reports. `percentile` sets the margin.
    fn latency(name: impl Into<String>, us: f64, percentile: f64) -> MetricValue {
        let mut value = MetricValue::new(name, MetricUnit::Micros, us);
        value.number.margin = ComparedMetric::latency("", percentile).margin;
        value.number.kind = BenchmarkMetricKind::Rounded;
        value
    }

    fn into_failure_metric(mut self) -> MetricValue {
        (self.number.kind, self.number.higher_is_better) = (BenchmarkMetricKind::Failures, false);
        self
    }

    /// Converts a fraction of failures (0 to 1) to a metric in percent.
    fn failure_percentage(name: &str, share: f64) -> MetricValue {
        MetricValue::new(format!("{name} (%)"), MetricUnit::Plain, 100.0 * share)
            .into_failure_metric()
    }
}

/// The parsed output of one period.
#[derive(Debug, Default)]
pub struct ParsedBenchmarkOutput {
    pub values: Vec<MetricValue>,
    /// The tool that wrote the output, if it was recognized.
    tool: Option<String>,
    /// The fraction of failed requests that the tool reports, 0 to 1.
    failed_share: Option<f64>,
    /// Lines of unrecognized output that contain a digit but are not compared.
    ignored_lines: Vec<String>,
    warnings: Vec<String>,
}

impl ParsedBenchmarkOutput {
    /// Lists the metrics that are compared, which direction is better, and the ignored lines.
    pub fn describe_compared_metrics(&self, numbers: &[BenchmarkMetric]) -> String {
        let mut lines = vec![match &self.tool {
            Some(tool) => format!("Comparing these numbers of {tool} (--number selects others):"),
            None => "Comparing these numbers:".into(),
        }];
        lines.extend(numbers.iter().map(|number| {
            let direction = if number.higher_is_better { "higher" } else { "lower" };
            format!("  {} ({direction} is better)", number.name)
        }));
        if !self.ignored_lines.is_empty() {
            lines.push("Ignoring these lines (--number and --better select a number):".into());
            let listed_lines = self.ignored_lines.iter().take(MAX_IGNORED_LINES);
            lines
                .extend(listed_lines.map(|line| {
                    format!("  {}", terminal::truncate_to_width(line, MAX_LINE_CHARS))
                }));
            if let Some(more @ 1..) = self.ignored_lines.len().checked_sub(MAX_IGNORED_LINES) {
                lines.push(format!("  and {more} more"));
            }
        }
        lines.extend(self.warnings.iter().map(|warning| format!("Warning: {warning}")));
        lines
            .iter()
            .map(|line| terminal::replace_control_chars_with_spaces(line))
            .collect::<Vec<_>>()
            .join("\n")
    }

    fn with_failure_metric(mut self, share: Option<f64>) -> ParsedBenchmarkOutput {
        self.values.extend(share.map(|share| MetricValue::failure_percentage("failed", share)));
        self
    }
}

pub struct BenchmarkOutputParser {
    /// The name of each `--number`, and two regular expressions: one for the whole flag, one for
    /// the part after the name.
    selected: Vec<(String, [Regex; 2])>,
    line_parser: MetricLineParser,
    ansi_escapes: Regex,
}

impl BenchmarkOutputParser {
    /// The arguments are those of `--number` and `--better`.
    pub fn new(numbers: &[String], better: &[String]) -> Result<BenchmarkOutputParser> {
        let number = |flag: &String| {
            let usage_message = || {
                format!(
                    "--number {flag}: write NAME=REGEX with one group, such as 'p99=([0-9.]+) ms'"
                )
            };
            let (name, expression) = flag.split_once('=').with_context(usage_message)?;
            let after = Regex::new(&format!("(?m){expression}")).with_context(usage_message)?;
            ensure!(after.captures_len() == 2 && !name.is_empty(), usage_message());
            let whole = Regex::new(&format!("(?m){}=(?:{expression})", regex_lite::escape(name)))?;
            Ok((name.to_owned(), [whole, after]))
        };
        let direction = |flag: &String| match flag.rsplit_once('=') {
            Some((name, better_direction @ ("lower" | "higher"))) => {
                Ok((name.to_owned(), better_direction == "higher"))
            }
            _ => bail!("--better {flag}: write NAME=lower or NAME=higher"),
        };
        Ok(BenchmarkOutputParser {
            selected: numbers.iter().map(number).collect::<Result<_>>()?,
            line_parser: MetricLineParser::new(
                better.iter().map(direction).collect::<Result<_>>()?,
            )?,
            ansi_escapes: Regex::new(r"\x1b\[[0-9;?]*[A-Za-z]")?,
        })
    }

    /// Parses the metrics of one period. `outputs` are the command's streams, the preferred one
    /// first.
    pub fn parse_command_output(&self, outputs: &[&[u8]]) -> Result<ParsedBenchmarkOutput> {
        let texts: Vec<String> =
            outputs.iter().map(|output| self.strip_terminal_codes(output)).collect();
        let mut known =
            outputs.iter().zip(&texts).map(|(bytes, text)| parse_known_format(bytes, text));
        let known = known.find_map(Result::transpose).transpose()?;
        let failed_share = known.as_ref().and_then(|output| output.failed_share);
        if !self.selected.is_empty() {
            // The user may expect failures, so they are compared, and do not fail the period.
            let values =
                self.selected.iter().map(|number| self.find_selected_metric(number, &texts));
            let output = ParsedBenchmarkOutput {
                values: values.collect::<Result<_>>()?,
                ..Default::default()
            };
            return Ok(output.with_failure_metric(failed_share));
        }
        if let Some(mut output) = known {
            let share = failed_share.unwrap_or_default();
            ensure!(share <= MAX_FAILED_SHARE, "{} of its requests failed", format_percent(share));
            let tool = output.tool.as_deref().unwrap_or_default();
            ensure!(!output.values.is_empty(), "the output of {tool} has no results");
            output
                .values
                .iter_mut()
                .for_each(|value| self.line_parser.apply_better_direction(value));
            return Ok(output.with_failure_metric(failed_share));
        }
        let outputs: Vec<ParsedBenchmarkOutput> =
            texts.iter().map(|text| self.line_parser.parse_lines(text)).collect();
        // Standard error may have the results while standard output has only a count of errors.
        let rank = |output: &ParsedBenchmarkOutput| {
            output.values.iter().map(|v| v.number.kind != BenchmarkMetricKind::Failures).max()
        };
        outputs
            .into_iter()
            .rev()
            .max_by_key(rank)
            .filter(|output| !output.values.is_empty())
            .context(
                "it printed no time or rate. Print lines such as `p99: 4.2 ms`, or use --number",
            )
    }

    /// The text as a terminal shows it: without colours, and without progress that was overwritten.
    fn strip_terminal_codes(&self, output: &[u8]) -> String {
        let text = String::from_utf8_lossy(output);
        let text = self.ansi_escapes.replace_all(&text, "");
        let visible = text.lines().map(|line| line.rsplit('\r').find(|p| !p.trim().is_empty()));
        visible.map(Option::unwrap_or_default).collect::<Vec<_>>().join("\n")
    }

    /// The last match of a `--number`, in the first text that has one.
    fn find_selected_metric(
        &self,
        (name, expressions): &(String, [Regex; 2]),
        texts: &[String],
    ) -> Result<MetricValue> {
        let found = texts.iter().find_map(|text| {
            let found = expressions.iter().find_map(|e| e.captures_iter(text).last()?.get(1))?;
            Some((found.as_str(), text[found.end()..].lines().next().unwrap_or_default()))
        });
        let (value, rest) = match found {
            Some(found) => found,
            None if self.line_parser.is_failure_name_or_unit(name) => ("0", ""),
            None => bail!("its output has no match for --number {name}"),
        };
        self.line_parser.parse_metric_value(name, value, rest)
    }
}

/// Parses the output of a known tool. Returns `None` for any other output.
fn parse_known_format(bytes: &[u8], text: &str) -> Result<Option<ParsedBenchmarkOutput>> {
    if let Ok(mut items) = files::import_items("output", Cursor::new(bytes), &Default::default())
        && let Some(OpenedItem::Run(run)) = items.pop()
    {
        return Ok(Some(metrics_from_run(&run.view)));
    }
    tools::parse_known_tool_output(text)
}

/// Throughput, the median or else the mean, and the highest of p99 and p95 that a tool reports.
fn metrics_from_run(run: &RunView) -> ParsedBenchmarkOutput {
    let value = |column: StatColumn| {
        column.comparison_value(&run.total, Measure::Cluster).filter(|v| *v > 0.0)
    };
    let latency = |column: StatColumn, p| {
        Some(MetricValue::latency(column.comparison_name(), value(column)?, p))
    };
    let values = [
        value(StatColumn::Rate)
            .map(|rate| MetricValue::rate(StatColumn::Rate.comparison_name(), rate)),
        latency(StatColumn::Percentile(Percentile::P50), MEDIAN_QUANTILE)
            .or_else(|| latency(StatColumn::Mean, MEDIAN_QUANTILE)),
        latency(StatColumn::Percentile(Percentile::P99), 0.99)
            .or_else(|| latency(StatColumn::Percentile(Percentile::P95), 0.95)),
    ];
    ParsedBenchmarkOutput {
        values: values.into_iter().flatten().collect(),
        tool: Some(run.file.source.as_ref().map_or_else(|| "fwit".into(), |s| s.tool.clone())),
        failed_share: (run.total.issued > 0).then(|| run.total.error_share()),
        ..ParsedBenchmarkOutput::default()
    }
}
