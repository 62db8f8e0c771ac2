//! Parses `name: value unit` lines in the output of an unknown tool.

use std::collections::BTreeMap;

use fwit_analysis::experiment::format::BenchmarkMetricKind;
use fwit_analysis::experiment::view::MetricUnit;
use regex_lite::Regex;

use super::metric::MetricValue;
use super::terms::{is_failure_term, is_throughput_term};
use super::units::{
    parse_clock_duration_us, parse_duration_us, parse_number, per_second_factor, split_first_word,
    time_unit_us, unit_prefix_factor,
};

/// Longer lines are not headings.
const MAX_HEADING_CHARS: usize = 60;
/// Words that may follow a failure count. If any other word follows, the line is probably a
/// message, such as `error: 404 not found`.
const COUNT_WORDS: [&str; 10] =
    ["", "of", "out", "total", "times", "ops", "operations", "requests", "errors", "failures"];

/// The numbers of lines such as `p99: 4.2 ms`.
#[derive(Debug, Default)]
pub struct ParsedLines {
    pub values: Vec<MetricValue>,
    /// Lines that contain a digit but are not compared.
    pub ignored_lines: Vec<String>,
    pub warnings: Vec<String>,
}

#[derive(Debug)]
pub struct MetricLineParser {
    /// The `--better` flags: each metric's name, and whether higher is better.
    directions: Vec<(String, bool)>,
    line_pattern: Regex,
    elapsed_pattern: Regex,
}

impl MetricLineParser {
    pub fn new(directions: Vec<(String, bool)>) -> Result<MetricLineParser, regex_lite::Error> {
        Ok(MetricLineParser {
            directions,
            line_pattern: Regex::new(
                r"^\s*([^:]{1,60}?)\.*\s*:\s*(\d+(?:[.,]\d+)*(?:[eE][-+]?\d+)?)(.*)",
            )?,
            elapsed_pattern: Regex::new("(?i)elapsed|took|duration")?,
        })
    }

    /// Whether a number of this name counts failures, so that an absent one is zero.
    pub fn counts_failures(name: &str) -> bool {
        is_failure_term(name)
    }

    /// The names that have a direction.
    pub fn directed_names(&self) -> impl Iterator<Item = &str> {
        self.directions.iter().map(|(name, _)| name.as_str())
    }

    fn configured_higher_is_better(&self, name: &str) -> Option<bool> {
        self.directions.iter().find(|(known, _)| known == name).map(|(_, higher)| *higher)
    }

    /// Sets the direction that `--better` gives for this number, if any.
    pub fn apply_better_direction(&self, value: &mut MetricValue) {
        let number = &mut value.number;
        number.higher_is_better =
            self.configured_higher_is_better(&number.name).unwrap_or(number.higher_is_better);
        number.direction_assumed &= self.configured_higher_is_better(&number.name).is_none();
        if number.higher_is_better && number.kind == BenchmarkMetricKind::Failures {
            number.kind = BenchmarkMetricKind::Standard;
        }
    }

    pub fn parse_lines(&self, text: &str) -> ParsedLines {
        let mut output = ParsedLines::default();
        let mut section = SectionHeadings::default();
        let mut found = Vec::new();
        for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
            let parts = self.line_pattern.captures(line);
            if let Some(value) =
                parts.as_ref().and_then(|p| self.parse_line_metric(&p[1], &p[2], &p[3]))
            {
                found.push(Occurrence { position: found.len(), section, value });
                continue;
            }
            let has_digit = line.contains(|c: char| c.is_ascii_digit());
            let title = line.trim_matches(|c: char| "=#-*[]: ".contains(c));
            let is_heading = parts.is_none() && (1..=MAX_HEADING_CHARS).contains(&title.len());
            if is_heading && line.starts_with(['=', '#', '-', '*', '[']) && !is_progress_line(title)
            {
                section = SectionHeadings { banner: title, heading: "" };
            } else if is_heading && (line.ends_with(':') || !has_digit) {
                section.heading = title;
            } else if has_digit {
                output.ignored_lines.push(line.into());
            }
        }
        self.add_last_value_per_metric(found, &mut output);
        output
    }

    /// The metric on a line, or `None` if it is not compared.
    fn parse_line_metric(&self, name: &str, value: &str, rest: &str) -> Option<MetricValue> {
        // A time of day at the start of a log line.
        if !name.contains(|c: char| c.is_alphabetic() || c == '%') {
            return None;
        }
        let found = self.parse_metric_value(name, value, rest).ok()?;
        let is_count = found.number.kind == BenchmarkMetricKind::Failures
            && found.number.unit == MetricUnit::Plain;
        let is_message =
            is_count && !COUNT_WORDS.contains(&split_first_word(&rest.to_lowercase()).0);
        (!is_message || self.configured_higher_is_better(name).is_some()).then_some(found)
    }

    /// Adds each name once per section and unit, with its last value.
    fn add_last_value_per_metric(&self, found: Vec<Occurrence<'_>>, output: &mut ParsedLines) {
        for mut value in last_values_with_distinct_names(found, &mut output.warnings) {
            self.apply_better_direction(&mut value);
            output.values.push(value);
        }
    }

    /// `rest` is the rest of the value's line, which begins with its unit.
    ///
    /// # Errors
    /// When the value is no number, or it is not known which direction is better.
    pub fn parse_metric_value(
        &self,
        name: &str,
        value: &str,
        rest: &str,
    ) -> Result<MetricValue, String> {
        let (value, comma) =
            parse_number(value).ok_or_else(|| format!("{name} is “{value}”, not a number"))?;
        let rest = rest.to_lowercase();
        let lower_name = name.to_lowercase();
        let unit = rest.split(|c: char| c.is_ascii_digit() || ",;".contains(c)).next();
        let unit = unit.unwrap_or_default();
        let per_second = per_second_factor(unit).or_else(|| per_second_factor(&lower_name));
        let unit_in_name = || {
            let (_, word) = name.trim_end_matches([')', ']']).rsplit_once(['(', '[', '_', ' '])?;
            time_unit_us(word).filter(|_| per_second.is_none())
        };
        let time = parse_duration_us(value, &rest)
            .or_else(|| {
                parse_clock_duration_us(value, &rest)
                    .filter(|_| self.elapsed_pattern.is_match(name))
            })
            .or_else(|| Some(value * unit_in_name()?));
        let scaled = value * unit_prefix_factor(split_first_word(unit).0);
        let mut found = match (time, per_second) {
            (Some(us), _) => MetricValue::new(name, MetricUnit::Micros, us),
            (None, Some(factor)) => MetricValue::rate(name, scaled * factor),
            (None, None) => MetricValue::new(name, MetricUnit::Plain, scaled),
        };
        if time.is_none() && (is_failure_term(name) || is_failure_term(split_first_word(unit).0)) {
            found = found.into_failure_metric();
        } else if found.number.unit == MetricUnit::Plain
            && self.configured_higher_is_better(name).is_none()
        {
            return Err(format!(
                "{name} is neither a time nor a rate: add --better '{name}=lower' or '{name}=higher'"
            ));
        } else {
            // `misses: 5 ops/s` has the unit of a throughput, but `SET: 5 ops/s` is one.
            let is_throughput = is_throughput_term(name)
                || is_throughput_term(unit) && !name.contains(' ') && !name.ends_with('s');
            found.number.direction_assumed =
                found.number.unit == MetricUnit::PerSecond && !is_throughput;
        }
        self.apply_better_direction(&mut found);
        Ok(MetricValue { comma, ..found })
    }
}

/// Whether a banner is a progress line, such as `[ 2s ] 40% done`, and so starts no section.
fn is_progress_line(title: &str) -> bool {
    title.contains(['%', ']']) || !title.contains(char::is_alphabetic)
}

/// The headings above a line; empty if there is none.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct SectionHeadings<'a> {
    /// The last banner, such as `== SET ==`.
    banner: &'a str,
    /// The last plain heading after it.
    heading: &'a str,
}

/// A metric's value, and where it was found.
struct Occurrence<'a> {
    /// Among all values of the text.
    position: usize,
    section: SectionHeadings<'a>,
    value: MetricValue,
}

/// The values are in the order of their first occurrence.
fn last_values_with_distinct_names(
    found: Vec<Occurrence<'_>>,
    warnings: &mut Vec<String>,
) -> Vec<MetricValue> {
    let mut kept = Vec::new();
    for mut same_name in group_last_values_by_name(found, warnings).into_values() {
        make_names_distinct(&mut same_name);
        kept.append(&mut same_name);
    }
    kept.sort_by_key(|occurrence| occurrence.position);
    kept.into_iter().map(|occurrence| occurrence.value).collect()
}

/// A metric that is repeated within a section keeps its first position, and gets its last value.
fn group_last_values_by_name<'a>(
    found: Vec<Occurrence<'a>>,
    warnings: &mut Vec<String>,
) -> BTreeMap<String, Vec<Occurrence<'a>>> {
    let mut by_name: BTreeMap<String, Vec<Occurrence<'a>>> = BTreeMap::new();
    for new in found {
        let name = &new.value.number.name;
        let list = by_name.entry(name.clone()).or_default();
        let same = list.iter().rposition(|known| {
            known.section == new.section && known.value.number == new.value.number
        });
        let Some(index) = same else {
            list.push(new);
            continue;
        };
        let warning = format!("“{name}” appears several times. Only its last value is compared.");
        if !warnings.contains(&warning) {
            warnings.push(warning);
        }
        list[index].value = new.value;
    }
    by_name
}

/// Adds the headings that differ between metrics of one name, and the units that differ from the
/// last one's.
fn make_names_distinct(same_name: &mut [Occurrence<'_>]) {
    let Some(last) = same_name.last() else { return };
    let last_unit = last.value.number.unit;
    let banners_differ = same_name.iter().any(|other| other.section.banner != last.section.banner);
    let headings_differ =
        same_name.iter().any(|other| other.section.heading != last.section.heading);
    for Occurrence { section, value, .. } in same_name {
        let mut prefix = String::new();
        for (title, differs) in
            [(section.banner, banners_differ), (section.heading, headings_differ)]
        {
            if differs && !title.is_empty() {
                prefix.extend([title, ": "]);
            }
        }
        let suffix = match value.number.unit {
            unit if unit == last_unit => "",
            MetricUnit::Micros => " (time)",
            MetricUnit::PerSecond => " (rate)",
            MetricUnit::Plain => " (count)",
        };
        value.number.name = format!("{prefix}{}{suffix}", value.number.name);
    }
}
