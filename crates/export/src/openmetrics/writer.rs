//! The OpenMetrics text format: families, samples, labels and numbers.

use std::fmt::Write as _;

use hdrhistogram::Histogram;

use super::families::{MetricFamily, MetricKind};

/// The labels of a sample: names and values.
pub(super) type SampleLabels<'a> = [(&'a str, &'a str)];

struct FamilyText {
    family: &'static MetricFamily,
    text: String,
}

/// Collects samples by family, because the samples of a family must be adjacent.
#[derive(Default)]
pub(super) struct OpenMetricsWriter {
    /// In the order in which they were first selected.
    families: Vec<FamilyText>,
    /// The index of the family that samples are added to.
    current: usize,
    variant: String,
    /// The time of all samples, s since 1970.
    timestamp_s: Option<f64>,
}

impl OpenMetricsWriter {
    pub(super) fn new(timestamp_s: Option<f64>) -> OpenMetricsWriter {
        OpenMetricsWriter { timestamp_s, ..OpenMetricsWriter::default() }
    }

    /// Gives further samples the label `variant`, unless the name is empty.
    pub(super) fn select_variant(&mut self, name: &str) {
        self.variant = name.into();
    }

    /// Directs further samples to a family. Its header is written even if it gets none.
    pub(super) fn select_family(&mut self, family: &'static MetricFamily) {
        let known = self.families.iter().position(|known| known.family.name == family.name);
        self.current = known.unwrap_or(self.families.len());
        if known.is_none() {
            self.families.push(FamilyText { family, text: family_header(family) });
        }
    }

    pub(super) fn write_gauge(&mut self, family: &'static MetricFamily, value: f64) {
        self.select_family(family);
        self.write_sample(&[], value);
    }

    /// Adds a sample to the selected family, which is no histogram.
    pub(super) fn write_sample(&mut self, labels: &SampleLabels, value: f64) {
        let suffix = match self.families.get(self.current).map(|current| current.family.kind) {
            Some(MetricKind::Counter) => "_total",
            Some(MetricKind::Info) => "_info",
            _ => "",
        };
        self.write_line(suffix, labels, value);
    }

    /// Adds a histogram of µs to the selected family, in seconds.
    pub(super) fn write_histogram(
        &mut self,
        labels: &SampleLabels,
        histogram: &Histogram<u64>,
        sum_us: f64,
    ) {
        let mut below = 0;
        for bound in BUCKET_BOUNDS_US {
            // Values in the same bucket as the bound are counted as below it, which is wrong by at
            // most 0.1 %.
            below = histogram.count_between(0, bound).max(below);
            // Includes bounds above the longest latency, so that all series have the same ones and
            // can be summed.
            self.write_bucket(labels, bound as f64 / 1e6, below);
        }
        self.write_bucket(labels, f64::INFINITY, histogram.len());
        self.write_line("_count", labels, histogram.len() as f64);
        self.write_line("_sum", labels, sum_us / 1e6);
    }

    fn write_bucket(&mut self, labels: &SampleLabels, upper_bound: f64, count: u64) {
        let bound = format_float(upper_bound);
        let mut all = labels.to_vec();
        all.push(("le", bound.as_str()));
        self.write_line("_bucket", &all, count as f64);
    }

    fn write_line(&mut self, suffix: &str, labels: &SampleLabels, value: f64) {
        let mut pairs =
            Vec::from_iter(labels.iter().map(|(label, text)| format_label(label, text)));
        if !self.variant.is_empty() {
            pairs.push(format_label("variant", &self.variant));
        }
        let labels =
            if pairs.is_empty() { String::new() } else { format!("{{{}}}", pairs.join(",")) };
        let at = self.timestamp_s.map(|at| format!(" {at:.3}")).unwrap_or_default();
        if let Some(FamilyText { family, text }) = self.families.get_mut(self.current) {
            // `write!` to a String never fails.
            let _ = writeln!(text, "{}{suffix}{labels} {}{at}", family.name, format_float(value));
        }
    }

    pub(super) fn into_text(self) -> String {
        self.families.into_iter().map(|family| family.text).collect::<String>() + "# EOF\n"
    }
}

fn family_header(family: &MetricFamily) -> String {
    let MetricFamily { name, kind, help, .. } = *family;
    let unit = ["seconds", "bytes"].into_iter().find(|unit| name.ends_with(unit));
    let unit = unit.map(|unit| format!("# UNIT {name} {unit}\n")).unwrap_or_default();
    format!("# TYPE {name} {}\n{unit}# HELP {name} {help}\n", kind.name())
}

fn format_label(name: &str, value: &str) -> String {
    format!("{name}=\"{}\"", escape_label_value(value))
}

/// Escapes backslash, quote and line feed in a label's value.
fn escape_label_value(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").replace('\r', " ")
}

fn format_float(value: f64) -> String {
    if value.is_nan() {
        "NaN".into()
    } else if value.is_infinite() {
        if value > 0.0 { "+Inf".into() } else { "-Inf".into() }
    } else {
        value.to_string()
    }
}

/// Upper bounds of the buckets, µs: 1, 2 and 5 in each decade. Prometheus interpolates between
/// them.
const BUCKET_BOUNDS_US: [u64; 19] = [
    100,
    200,
    500,
    1_000,
    2_000,
    5_000,
    10_000,
    20_000,
    50_000,
    100_000,
    200_000,
    500_000,
    1_000_000,
    2_000_000,
    5_000_000,
    10_000_000,
    20_000_000,
    50_000_000,
    100_000_000,
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_label_values_and_formats_floats() {
        assert_eq!(escape_label_value("a\"b\\c\nd"), "a\\\"b\\\\c\\nd");
        assert_eq!(
            [1e15, 0.0001, f64::NAN, f64::INFINITY].map(format_float)[1..],
            ["0.0001", "NaN", "+Inf"]
        );
    }
}
