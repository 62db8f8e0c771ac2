//! Chooses the numbers of a benchmark's output that are compared: by the flags, by the program that
//! wrote it, and by how many requests failed.

#[cfg(test)]
mod tests;

use std::io::Cursor;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_analysis::experiment::format::{BenchmarkMetric, BenchmarkMetricKind};
use fwit_analysis::judgement::failures;
use fwit_analysis::run::columns::StatColumn;
use fwit_analysis::run::merge::PartJoiner;
use fwit_analysis::run::view::{Measure, Percentile, RunView};
pub use fwit_import::benchmark::CommaUse;
use fwit_import::benchmark::{
    ClassifiedOutput, MEDIAN_QUANTILE, MetricLineParser, MetricValue, ParsedLines, ToolNumbers,
    classify_output, strip_terminal_codes,
};
use fwit_view_model::number_format::format_percent;
use regex_lite::Regex;

use crate::files::{self, OpenedItem};
use crate::terminal;

/// Limits on how many ignored lines are shown, and on the length of each.
const MAX_IGNORED_LINES: usize = 12;
const MAX_LINE_CHARS: usize = 100;

/// The parsed output of one period.
#[derive(Debug, Default)]
pub struct ParsedBenchmarkOutput {
    pub values: Vec<MetricValue>,
    /// The programs that were recognized.
    tools: Vec<String>,
    /// Lines that contain a digit, and are neither compared nor settings.
    ignored_lines: Vec<String>,
    warnings: Vec<String>,
}

impl ParsedBenchmarkOutput {
    /// Lists the metrics that are compared, which direction is better, and the ignored lines.
    pub fn describe_compared_metrics(&self, numbers: &[BenchmarkMetric]) -> String {
        let mut lines = vec![match self.tools.join(" and ").as_str() {
            "" => "Comparing these numbers:".into(),
            tools => format!("Comparing these numbers of {tools} (--number selects others):"),
        }];
        lines.extend(numbers.iter().map(|number| {
            let direction = if number.higher_is_better { "higher" } else { "lower" };
            let verb = if number.direction_assumed { "assumed to be" } else { "is" };
            format!("  {} ({direction} {verb} better)", number.name)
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

    /// If the name is taken, that of the source is put before it.
    fn add_value(&mut self, source: &str, mut value: MetricValue) {
        if self.values.iter().any(|known| known.number.name == value.number.name) {
            value.number.name = format!("{source}: {}", value.number.name);
        }
        self.values.push(value);
    }

    fn add_lines(&mut self, lines: ParsedLines) {
        lines.values.into_iter().for_each(|value| self.add_value("script", value));
        self.ignored_lines.extend(lines.ignored_lines);
        self.warnings.extend(lines.warnings);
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
        })
    }

    /// Parses the metrics of one period. `outputs` are the command's streams, the preferred one
    /// first.
    pub fn parse_command_output(&self, outputs: &[&[u8]]) -> Result<ParsedBenchmarkOutput> {
        let texts = Vec::from_iter(
            outputs.iter().map(|output| strip_terminal_codes(&String::from_utf8_lossy(output))),
        );
        let streams = outputs.iter().zip(&texts).map(|(bytes, text)| classify_stream(bytes, text));
        let mut streams = streams.collect::<Result<Vec<_>>>()?;
        let main = streams.iter().position(|stream| !stream.tools.is_empty());
        let tools = main.map(|main| std::mem::take(&mut streams[main].tools)).unwrap_or_default();
        let failed_share = tools.iter().filter_map(|tool| tool.failed_share).reduce(f64::max);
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
        let share = failed_share.unwrap_or_default();
        ensure!(!failures::are_notable(share), "{} of its requests failed", format_percent(share));
        let mut output = self.add_tool_numbers(tools)?;
        let parsed = Vec::from_iter(
            streams
                .iter()
                .map(|stream| self.line_parser.parse_lines(&stream.other_lines.join("\n"))),
        );
        // Standard error may have the results while standard output has only a count of errors.
        let rank = |index: &usize| {
            parsed[*index]
                .values
                .iter()
                .map(|v| v.number.kind != BenchmarkMetricKind::Failures)
                .max()
        };
        let compared =
            if main.is_some() { Some(0) } else { (0..parsed.len()).rev().max_by_key(rank) };
        for (index, (lines, stream)) in parsed.into_iter().zip(&streams).enumerate() {
            if Some(index) == compared {
                output.add_lines(lines);
            } else {
                self.add_directed_lines(&stream.other_lines, &mut output);
            }
        }
        for stream in &streams {
            self.add_directed_lines(&stream.details, &mut output);
            output.warnings.extend_from_slice(&stream.losses);
        }
        ensure!(
            !output.values.is_empty(),
            "it printed no time or rate. Print lines such as `p99: 4.2 ms`, or use --number"
        );
        let mut output = output.with_failure_metric(failed_share);
        for name in self.line_parser.directed_names() {
            if !output.values.iter().any(|value| value.number.name.ends_with(name)) {
                output
                    .warnings
                    .push(format!("--better names “{name}”, which is not among the numbers."));
            }
        }
        Ok(output)
    }

    fn add_tool_numbers(&self, tools: Vec<ToolNumbers>) -> Result<ParsedBenchmarkOutput> {
        let mut output = ParsedBenchmarkOutput::default();
        for ToolNumbers { tool, values, undirected, is_repeated, .. } in tools {
            ensure!(!values.is_empty(), "the output of {tool} has no results");
            let (directed, ignored): (Vec<_>, Vec<_>) = undirected.into_iter().partition(|value| {
                self.line_parser.directed_names().any(|name| name == value.number.name)
            });
            output.ignored_lines.extend(
                ignored.iter().map(|found| format!("{}: {}", found.number.name, found.value)),
            );
            for mut value in values.into_iter().chain(directed) {
                self.line_parser.apply_better_direction(&mut value);
                output.add_value(&tool, value);
            }
            output.warnings.extend(
                is_repeated.then(|| {
                    format!("{tool} ran several times. Only its last results are compared.")
                }),
            );
            output.tools.push(tool);
        }
        Ok(output)
    }

    /// Compares only the lines that `--better` names, and lists the others as ignored.
    fn add_directed_lines(&self, lines: &[String], output: &mut ParsedBenchmarkOutput) {
        let is_directed = |line: &&String| {
            let name = line.split(':').next().unwrap_or_default().trim_end_matches(['.', ' ']);
            self.line_parser.directed_names().any(|known| known == name)
                && output.values.iter().all(|value| value.number.name != name)
        };
        let (directed, ignored): (Vec<_>, Vec<_>) = lines.iter().partition(is_directed);
        output.add_lines(
            self.line_parser
                .parse_lines(&String::from_iter(directed.iter().map(|line| format!("{line}\n")))),
        );
        let has_digit = |line: &&String| line.contains(|c: char| c.is_ascii_digit());
        output.ignored_lines.extend(ignored.into_iter().filter(has_digit).cloned());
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
            None if MetricLineParser::counts_failures(name) => ("0", ""),
            None => bail!("its output has no match for --number {name}"),
        };
        self.line_parser.parse_metric_value(name, value, rest).map_err(|error| anyhow!(error))
    }
}

fn classify_stream(bytes: &[u8], text: &str) -> Result<ClassifiedOutput> {
    let mut output = classify_output(text).map_err(|error| anyhow!(error))?;
    if let Ok(mut items) = files::import_items(
        "output",
        Cursor::new(bytes),
        &Default::default(),
        &mut PartJoiner::default(),
    ) && let Some(OpenedItem::Run(run)) = items.pop()
    {
        let source = run.file.source.as_ref();
        if source.is_none_or(|source| source.form != "output" || source.tool == "wrk") {
            output.tools.retain(|known| source.is_none_or(|source| source.tool != known.tool));
            output.tools.insert(0, metrics_from_run(&run.view));
            output
                .losses
                .extend(run.unread_data().filter(|loss| !output.losses.contains(loss)).cloned());
            // The lines of JSON, CSV and XML belong to the imported file.
            output.other_lines.retain(|line| {
                source.is_some_and(|source| source.tool == "wrk")
                    || line.contains(": ") && !line.contains(['"', '<', ','])
            });
        }
    }
    Ok(output)
}

/// Throughput, the median or else the mean, and the highest of p99 and p95 that a tool reports.
fn metrics_from_run(run: &RunView) -> ToolNumbers {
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
    ToolNumbers {
        values: values.into_iter().flatten().collect(),
        tool: run.file.source.as_ref().map_or_else(|| "fwit".into(), |s| s.tool.clone()),
        failed_share: (run.total.issued > 0).then(|| run.total.error_share()),
        ..ToolNumbers::default()
    }
}
