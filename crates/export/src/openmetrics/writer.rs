//! The OpenMetrics text format: families, samples, labels and numbers.

use std::fmt::Write as _;

use super::METRIC_FAMILIES;

/// The labels of a sample: names and values.
pub(super) type SampleLabels<'a> = [(&'a str, &'a str)];

/// Collects samples by family, because the samples of a family must be adjacent.
#[derive(Default)]
pub(super) struct OpenMetricsWriter {
    /// The name and the text of each family.
    families: Vec<(String, String)>,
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

    /// Directs further samples to the family `name`, which must be one of [`METRIC_FAMILIES`].
    pub(super) fn select_family(&mut self, name: &str) {
        if let Some(index) = self.families.iter().position(|(known, _)| known == name) {
            self.current = index;
            return;
        }
        self.current = self.families.len();
        if let Some(header) = family_header(name) {
            self.families.push((name.into(), header));
        }
    }

    pub(super) fn write_gauge(&mut self, name: &str, value: f64) {
        self.select_family(name);
        self.write_sample(name, &[], value);
    }

    pub(super) fn write_bucket(
        &mut self,
        family: &str,
        labels: &SampleLabels,
        upper_bound: f64,
        count: u64,
    ) {
        let bound = format_float(upper_bound);
        let mut all = labels.to_vec();
        all.push(("le", bound.as_str()));
        self.write_sample(&format!("{family}_bucket"), &all, count as f64);
    }

    pub(super) fn write_sample(&mut self, name: &str, labels: &SampleLabels, value: f64) {
        let mut pairs =
            Vec::from_iter(labels.iter().map(|(label, text)| format_label(label, text)));
        if !self.variant.is_empty() {
            pairs.push(format_label("variant", &self.variant));
        }
        let labels =
            if pairs.is_empty() { String::new() } else { format!("{{{}}}", pairs.join(",")) };
        let at = self.timestamp_s.map(|at| format!(" {at:.3}")).unwrap_or_default();
        if let Some((_, out)) = self.families.get_mut(self.current) {
            // `write!` to a String never fails.
            let _ = writeln!(out, "{name}{labels} {}{at}", format_float(value));
        }
    }

    pub(super) fn into_text(self) -> String {
        self.families.into_iter().map(|(_, text)| text).collect::<String>() + "# EOF\n"
    }
}

fn family_header(name: &str) -> Option<String> {
    let [_, kind, _, help] = METRIC_FAMILIES.iter().find(|[known, ..]| *known == name)?;
    let unit = ["seconds", "bytes"].into_iter().find(|unit| name.ends_with(unit));
    let unit = unit.map(|unit| format!("# UNIT {name} {unit}\n")).unwrap_or_default();
    Some(format!("# TYPE {name} {kind}\n{unit}# HELP {name} {help}\n"))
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
