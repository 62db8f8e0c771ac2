//! The numbers that one period's output has yielded.

use fwit_analysis::experiment::format::BenchmarkMetric;
use fwit_import::benchmark::{MetricValue, ParsedLines};

use crate::terminal;

/// Limits on how many ignored lines are shown, and on the length of each.
const MAX_IGNORED_LINES: usize = 12;
const MAX_LINE_CHARS: usize = 100;

/// The parsed output of one period.
#[derive(Debug, Default)]
pub struct ParsedBenchmarkOutput {
    pub values: Vec<MetricValue>,
    /// The programs that were recognized.
    pub(super) tools: Vec<String>,
    /// Lines that contain a digit, and are neither compared nor settings.
    pub(super) ignored_lines: Vec<String>,
    pub(super) warnings: Vec<String>,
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
    pub(super) fn add_value(&mut self, source: &str, mut value: MetricValue) {
        if self.values.iter().any(|known| known.number.name == value.number.name) {
            value.number.name = format!("{source}: {}", value.number.name);
        }
        self.values.push(value);
    }

    pub(super) fn add_lines(&mut self, lines: ParsedLines) {
        lines.values.into_iter().for_each(|value| self.add_value("script", value));
        self.ignored_lines.extend(lines.ignored_lines);
        self.warnings.extend(lines.warnings);
    }

    pub(super) fn with_failure_metric(mut self, share: Option<f64>) -> ParsedBenchmarkOutput {
        self.values.extend(share.map(|share| MetricValue::failure_percentage("failed", share)));
        self
    }
}
