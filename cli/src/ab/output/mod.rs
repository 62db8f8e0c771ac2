//! Chooses the numbers of a benchmark's output that are compared: by the flags, by the program that
//! wrote it, and by how many requests failed.

mod parsed;
mod selected;
mod stream;
#[cfg(test)]
mod tests;

use anyhow::{Result, anyhow, bail, ensure};
use fwit_analysis::experiment::format::BenchmarkMetricKind;
use fwit_analysis::judgement::failures;
pub use fwit_import::benchmark::CommaUse;
use fwit_import::benchmark::{
    ClassifiedOutput, MetricLineParser, MetricValue, ParsedLines, ToolNumbers, strip_terminal_codes,
};
use fwit_view_model::number_format::format_percent;

pub use self::parsed::ParsedBenchmarkOutput;
use self::selected::SelectedNumber;
use self::stream::classify_stream;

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
