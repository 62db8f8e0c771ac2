//! Chooses the numbers of a benchmark's output that are compared: by the flags, by the program that
//! wrote it, and by how many requests failed.

use std::io::Cursor;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use fwit_analysis::experiment::format::{BenchmarkMetric, BenchmarkMetricKind};
use fwit_analysis::judgement::failures;
use fwit_analysis::run::merge::PartJoiner;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_import::ImportOverrides;
use fwit_import::benchmark::{
    ClassifiedOutput, MEDIAN_QUANTILE, MetricLineParser, MetricValue, ParsedLines, ToolNumbers,
    classify_output, strip_terminal_codes,
};
use fwit_quantities::statistic::Statistic;
use fwit_view_model::number_format::format_percent;
use regex_lite::Regex;

use crate::files::{self, LoadedRun, OpenedItem};
use crate::terminal;

pub use fwit_import::benchmark::CommaUse;

/// Returns the name in a `--better`, and whether higher is better.
fn parse_better_flag(flag: &str) -> Result<(String, bool)> {
    match flag.rsplit_once('=') {
        Some((name, "lower")) => Ok((name.to_owned(), false)),
        Some((name, "higher")) => Ok((name.to_owned(), true)),
        _ => bail!("--better {flag}: write NAME=lower or NAME=higher"),
    }
}

/// The index of the first stream with results, or else of the first with any number. Standard error
/// may have the results while standard output has only a count of errors.
fn stream_with_results(streams: &[ParsedLines]) -> usize {
    let is_result = |value: &MetricValue| value.number.kind != BenchmarkMetricKind::Failures;
    let with_results = streams.iter().position(|lines| lines.values.iter().any(is_result));
    let with_numbers = streams.iter().position(|lines| !lines.values.is_empty());
    with_results.or(with_numbers).unwrap_or(0)
}

pub struct BenchmarkOutputParser {
    selected: Vec<SelectedNumber>,
    line_parser: MetricLineParser,
}

impl BenchmarkOutputParser {
    /// The arguments are those of `--number` and `--better`.
    pub fn new(numbers: &[String], better: &[String]) -> Result<BenchmarkOutputParser> {
        let selected =
            numbers.iter().map(|flag| SelectedNumber::parse(flag)).collect::<Result<_>>()?;
        let directions =
            better.iter().map(|flag| parse_better_flag(flag)).collect::<Result<_>>()?;
        Ok(BenchmarkOutputParser { selected, line_parser: MetricLineParser::new(directions)? })
    }

    /// Parses the metrics of one period. `outputs` are the command's streams, the preferred one
    /// first.
    pub fn parse_command_output(&self, outputs: &[&[u8]]) -> Result<ParsedBenchmarkOutput> {
        let texts = Vec::from_iter(
            outputs.iter().map(|output| strip_terminal_codes(&String::from_utf8_lossy(output))),
        );
        let streams = outputs.iter().zip(&texts).map(|(bytes, text)| classify_stream(bytes, text));
        let mut streams = streams.collect::<Result<Vec<_>>>()?;
        let tools = match streams.iter_mut().find(|stream| !stream.tools.is_empty()) {
            Some(stream) => std::mem::take(&mut stream.tools),
            None => Vec::new(),
        };
        let failed_share = tools.iter().filter_map(|tool| tool.failed_share).reduce(f64::max);

        if !self.selected.is_empty() {
            // The user may expect failures, so they are compared, and do not fail the period.
            return Ok(self.find_selected_metrics(&texts)?.with_failure_metric(failed_share));
        }

        let share = failed_share.unwrap_or_default();
        ensure!(!failures::are_notable(share), "{} of its requests failed", format_percent(share));
        let mut output = self.collect_tool_numbers(tools)?;
        self.add_other_lines(&streams, &mut output);
        ensure!(
            !output.values.is_empty(),
            "it printed no time or rate. Print lines such as `p99: 4.2 ms`, or use --number"
        );
        let mut output = output.with_failure_metric(failed_share);
        self.warn_of_unused_directions(&mut output);
        Ok(output)
    }

    /// Adds the lines that are not a known tool's main results. Only those of one stream are
    /// compared without `--better`: the preferred one, if a tool was recognized.
    fn add_other_lines(&self, streams: &[ClassifiedOutput], output: &mut ParsedBenchmarkOutput) {
        let parsed = Vec::from_iter(
            streams
                .iter()
                .map(|stream| self.line_parser.parse_lines(&stream.other_lines.join("\n"))),
        );
        let compared = if output.tools.is_empty() { stream_with_results(&parsed) } else { 0 };
        for (index, (lines, stream)) in parsed.into_iter().zip(streams).enumerate() {
            if index == compared {
                output.add_lines(lines);
            } else {
                self.add_directed_lines(&stream.other_lines, output);
            }
        }
        for stream in streams {
            self.add_directed_lines(&stream.details, output);
            output.warnings.extend_from_slice(&stream.losses);
        }
    }

    fn warn_of_unused_directions(&self, output: &mut ParsedBenchmarkOutput) {
        for name in self.line_parser.directed_names() {
            if !output.values.iter().any(|value| value.number.name.ends_with(name)) {
                let warning = format!("--better names “{name}”, which is not among the numbers.");
                output.warnings.push(warning);
            }
        }
    }

    fn collect_tool_numbers(&self, tools: Vec<ToolNumbers>) -> Result<ParsedBenchmarkOutput> {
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
            if is_repeated {
                let warning =
                    format!("{tool} ran several times. Only its last results are compared.");
                output.warnings.push(warning);
            }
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

    /// The last match of each `--number`, in the first text that has one.
    fn find_selected_metrics(&self, texts: &[String]) -> Result<ParsedBenchmarkOutput> {
        let mut output = ParsedBenchmarkOutput::default();
        for number in &self.selected {
            let name = &number.name;
            let (value, rest) = match texts.iter().find_map(|text| number.find_in(text)) {
                Some(found) => found,
                // Many tools print a count of failures only if there are some.
                None if MetricLineParser::counts_failures(name) => ("0", ""),
                None => bail!("its output has no match for --number {name}"),
            };
            let metric = self.line_parser.parse_metric_value(name, value, rest);
            output.values.push(metric.map_err(|error| anyhow!(error))?);
        }
        Ok(output)
    }
}

/// A number that `--number NAME=REGEX` selects.
struct SelectedNumber {
    name: String,
    /// The whole flag as an expression, for an output that has `NAME=` before the number.
    with_name: Regex,
    without_name: Regex,
}

impl SelectedNumber {
    fn parse(flag: &str) -> Result<SelectedNumber> {
        let usage_message = || {
            format!("--number {flag}: write NAME=REGEX with one group, such as 'p99=([0-9.]+) ms'")
        };
        let (name, expression) = flag.split_once('=').with_context(usage_message)?;
        let without_name = Regex::new(&format!("(?m){expression}")).with_context(usage_message)?;
        // The whole match counts as a capture too.
        let has_one_group = without_name.captures_len() == 2;
        ensure!(has_one_group && !name.is_empty(), usage_message());
        let with_name = Regex::new(&format!("(?m){}=(?:{expression})", regex_lite::escape(name)))?;
        Ok(SelectedNumber { name: name.to_owned(), with_name, without_name })
    }

    /// The last match, and the rest of its line, which may have the unit.
    fn find_in<'t>(&self, text: &'t str) -> Option<(&'t str, &'t str)> {
        let last_match = |expression: &Regex| expression.captures_iter(text).last()?.get(1);
        let found = last_match(&self.with_name).or_else(|| last_match(&self.without_name))?;
        Some((found.as_str(), text[found.end()..].lines().next().unwrap_or_default()))
    }
}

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
        let mut lines = Vec::new();
        lines.push(if self.tools.is_empty() {
            "Comparing these numbers:".into()
        } else {
            let tools = self.tools.join(" and ");
            format!("Comparing these numbers of {tools} (--number selects others):")
        });
        for number in numbers {
            let direction = if number.higher_is_better { "higher" } else { "lower" };
            let verb = if number.direction_assumed { "assumed to be" } else { "is" };
            lines.push(format!("  {} ({direction} {verb} better)", number.name));
        }

        if !self.ignored_lines.is_empty() {
            lines.push("Ignoring these lines (--number and --better select a number):".into());
        }
        for line in self.ignored_lines.iter().take(MAX_IGNORED_LINES) {
            lines.push(format!("  {}", terminal::truncate_to_width(line, MAX_LINE_CHARS)));
        }
        if self.ignored_lines.len() > MAX_IGNORED_LINES {
            lines.push(format!("  and {} more", self.ignored_lines.len() - MAX_IGNORED_LINES));
        }

        lines.extend(self.warnings.iter().map(|warning| format!("Warning: {warning}")));
        let lines = lines.iter().map(|line| terminal::replace_control_chars_with_spaces(line));
        Vec::from_iter(lines).join("\n")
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

/// A run file names its source only in text: the tool, and the form of its output.
const WRK_TOOL: &str = "wrk";
const CONSOLE_FORM: &str = "output";

/// `text` is `bytes` without terminal codes. If the stream is a result file, or the output of wrk,
/// the importer's numbers take precedence.
fn classify_stream(bytes: &[u8], text: &str) -> Result<ClassifiedOutput> {
    let mut output = classify_output(text).map_err(|error| anyhow!(error))?;
    let Some(run) = import_last_run(bytes) else { return Ok(output) };
    let source = run.file.source.as_ref();
    let is_wrk = source.is_some_and(|source| source.tool == WRK_TOOL);
    let is_console_output = source.is_some_and(|source| source.form == CONSOLE_FORM);
    if is_console_output && !is_wrk {
        return Ok(output);
    }

    if let Some(source) = source {
        output.tools.retain(|known| known.tool != source.tool);
    }
    output.tools.insert(0, metrics_from_run(&run.view));
    if let Some(loss) = run.unread_data()
        && !output.losses.contains(loss)
    {
        output.losses.push(loss.clone());
    }
    if !is_wrk {
        output.other_lines.retain(|line| is_outside_of_result_file(line));
    }
    Ok(output)
}

/// A guess, because the importer does not tell which lines it has read: a `name: value` line
/// without the punctuation of JSON, XML or CSV.
fn is_outside_of_result_file(line: &str) -> bool {
    line.contains(": ") && !line.contains(['"', '<', ','])
}

fn import_last_run(bytes: &[u8]) -> Option<Box<LoadedRun>> {
    let overrides = ImportOverrides::default();
    let items =
        files::import_items("output", Cursor::new(bytes), &overrides, &mut PartJoiner::default());
    match items.ok()?.pop()? {
        OpenedItem::Run(run) => Some(run),
        OpenedItem::Experiment(_) | OpenedItem::Plan(_) => None,
    }
}

/// Throughput, the median or else the mean, and the highest of p99 and p95 that a tool reports.
fn metrics_from_run(run: &RunView) -> ToolNumbers {
    let value = |column: Statistic| run.total.value(column, Measure::Cluster).filter(|v| *v > 0.0);
    let latency = |column: Statistic, quantile| {
        Some(MetricValue::latency(column.name(), value(column)?, quantile))
    };

    let rate = value(Statistic::Throughput)
        .map(|rate| MetricValue::rate(Statistic::Throughput.name(), rate));
    let typical = latency(Statistic::P50, MEDIAN_QUANTILE)
        .or_else(|| latency(Statistic::Mean, MEDIAN_QUANTILE));
    let tail = latency(Statistic::P99, 0.99).or_else(|| latency(Statistic::P95, 0.95));
    ToolNumbers {
        values: [rate, typical, tail].into_iter().flatten().collect(),
        tool: run.file.source.as_ref().map_or_else(|| "fwit".into(), |s| s.tool.clone()),
        failed_share: run
            .total
            .error_count()
            .unless_unknown(run.total.error_share())
            .filter(|_| run.total.issued > 0),
        ..ToolNumbers::default()
    }
}

#[cfg(test)]
mod tests;
