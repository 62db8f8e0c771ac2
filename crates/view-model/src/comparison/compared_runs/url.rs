//! Stores the runs of a comparison in a URL.

use std::fmt;

use fwit_analysis::grouping::{GroupingChoice, MAX_NAME_CHARS};
use fwit_chart::color::SERIES_COLOR_COUNT;
use fwit_plan::protocol::encode_query_value;

use super::{ComparedRuns, RunSource};
use crate::comparison::run_style::RunStyle;

impl RunSource {
    /// An embedded run begins with its format's version, and has no slash.
    fn from_query_value(value: &str) -> RunSource {
        match value {
            "" => RunSource::Library,
            _ if value.contains('/') => RunSource::Published(value.into()),
            _ => RunSource::Embedded(value.into()),
        }
    }

    fn to_query_value(&self) -> String {
        match self {
            RunSource::Library => String::new(),
            RunSource::Published(url) if !url.contains('/') => {
                encode_query_value(&format!("./{url}"))
            }
            RunSource::Embedded(text) | RunSource::Published(text) => encode_query_value(text),
        }
    }
}

impl ComparedRuns {
    /// Applies the names, colours and line styles from a URL. Missing or invalid values fall back
    /// to the defaults. Colours and line styles are numbered from 1.
    pub fn from_query_values(
        ids: Vec<String>,
        names: &[String],
        colors: &[String],
        lines: &[String],
    ) -> ComparedRuns {
        let mut compared_runs = ComparedRuns::from(ids);
        let number = |list: &[String], n: usize| {
            let value = list.get(n)?.parse::<usize>().ok()?;
            (1..=SERIES_COLOR_COUNT).contains(&value).then(|| value - 1)
        };
        for (n, entry) in compared_runs.list.iter_mut().enumerate() {
            let style = &mut entry.style;
            if let Some(name) = names.get(n) {
                style.name = name.chars().take(MAX_NAME_CHARS).collect();
            }
            style.color = number(colors, n).unwrap_or(style.color);
            style.line_style = number(lines, n).unwrap_or(style.line_style);
        }
        compared_runs
    }

    /// Like [`ComparedRuns::with_sources`], with the values of a URL's `from` parameter.
    #[must_use]
    pub fn with_source_query_values(self, values: &[String]) -> ComparedRuns {
        self.with_sources(values.iter().map(|value| RunSource::from_query_value(value)))
    }

    /// `names=…`, `colors=…`, `lines=…`, `pairs=…`, the grouping and `from=…`. `pairs` has two names
    /// per pair. `from` is last, so that a truncated link is detected.
    fn query_parameters(&self) -> Vec<String> {
        let mut parameters = Vec::new();
        parameters.extend(self.style_parameter("names", |style| encode_query_value(&style.name)));
        parameters.extend(self.style_parameter("colors", |style| (style.color + 1).to_string()));
        parameters
            .extend(self.style_parameter("lines", |style| (style.line_style + 1).to_string()));

        let paired = self.pairs.iter().flat_map(|(from, to)| [from, to]);
        let paired: Vec<String> = paired.map(|name| encode_query_value(name)).collect();
        if !paired.is_empty() {
            parameters.push(format!("pairs={}", paired.join(",")));
        }

        let GroupingChoice { by, across, baseline, repeats, pattern, row } = &self.grouping;
        let choices = [
            ("by", by),
            ("across", across),
            ("baseline", baseline),
            ("repeats", repeats),
            ("pattern", pattern),
            ("row", row),
        ];
        for (name, value) in choices {
            if !value.is_empty() {
                parameters.push(format!("{name}={}", encode_query_value(value)));
            }
        }

        let sources = Vec::from_iter(self.list.iter().map(|run| run.source.to_query_value()));
        if sources.iter().any(|source| !source.is_empty()) {
            parameters.push(format!("from={}", sources.join(",")));
        }
        parameters
    }

    /// One value for each run. `None` if all runs have their defaults.
    fn style_parameter(&self, name: &str, value_of: fn(&RunStyle) -> String) -> Option<String> {
        let values = Vec::from_iter(self.list.iter().map(|run| value_of(&run.style)));
        let defaults =
            Vec::from_iter((0..values.len()).map(|n| value_of(&RunStyle::default_for_index(n))));
        (values != defaults).then(|| format!("{name}={}", values.join(",")))
    }
}

/// `ID,ID`, followed by a query for values that differ from the defaults.
impl fmt::Display for ComparedRuns {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.ids().join(","))?;
        let parameters = self.query_parameters();
        if !parameters.is_empty() {
            write!(f, "?{}", parameters.join("&"))?;
        }
        Ok(())
    }
}
