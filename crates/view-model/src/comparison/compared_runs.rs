//! The runs in a comparison: their order and each run's name, colour and line style. All of this is
//! stored in the URL; the run data is not handled here.
//!
//! The first run is always the baseline. A run keeps its name, colour and line style when it is
//! moved.

use std::fmt;

use fwit_analysis::grouping::GroupingChoice;
use fwit_analysis::run::compare::run_letter;
use fwit_analysis::run::operation_aliases::OperationAliases;
use fwit_chart::color::SERIES_COLOR_COUNT;
use fwit_plan::protocol::encode_query_value;

pub use super::run_style::{COLOR_NAMES, RunStyle, line_style_label};
pub use fwit_analysis::grouping::{MAX_COMPARED_RUNS, MAX_NAME_CHARS};

const _: () = assert!(MAX_COMPARED_RUNS == SERIES_COLOR_COUNT);

/// More groups share one colour in bars, and one name above the headline.
pub(crate) const MAX_NAMED_GROUPS: usize = 4;

/// One run of a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComparedRun {
    pub id: String,
    /// The name may be empty; see [`ComparedRuns::styles`].
    pub style: RunStyle,
    pub source: RunSource,
}

/// Where the page gets a compared run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum RunSource {
    /// This browser's library.
    #[default]
    Library,
    /// The URL itself, as encoded by [`fwit_analysis::run::link`].
    Embedded(String),
    /// A file at this URL.
    Published(String),
}

/// The runs of a comparison; the first is the baseline.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ComparedRuns {
    list: Vec<ComparedRun>,
    pub pairs: OperationAliases,
    pub grouping: GroupingChoice,
}

fn unnamed_style(index: usize) -> RunStyle {
    RunStyle { name: String::new(), ..RunStyle::default_for_index(index) }
}

impl From<Vec<String>> for ComparedRuns {
    fn from(ids: Vec<String>) -> ComparedRuns {
        let entry =
            |(n, id)| ComparedRun { id, style: unnamed_style(n), source: RunSource::Library };
        ComparedRuns {
            list: ids.into_iter().enumerate().map(entry).collect(),
            ..ComparedRuns::default()
        }
    }
}

impl ComparedRuns {
    /// Sets the runs' styles, in order.
    #[must_use]
    pub fn with_styles(mut self, styles: Vec<RunStyle>) -> ComparedRuns {
        self.list.iter_mut().zip(styles).for_each(|(run, style)| run.style = style);
        self
    }

    /// Like [`ComparedRuns::with_styles`], without the names.
    #[must_use]
    pub fn with_colors_of(mut self, styles: &[RunStyle]) -> ComparedRuns {
        for (run, style) in self.list.iter_mut().zip(styles) {
            run.style.color = style.color;
            run.style.line_style = style.line_style;
        }
        self
    }

    /// Sets the runs' sources, in order.
    #[must_use]
    pub fn with_sources(mut self, sources: impl IntoIterator<Item = RunSource>) -> ComparedRuns {
        self.list.iter_mut().zip(sources).for_each(|(run, source)| run.source = source);
        self
    }

    /// What identifies each run's data: its id and source.
    pub fn locations(&self) -> Vec<(String, RunSource)> {
        self.list.iter().map(|run| (run.id.clone(), run.source.clone())).collect()
    }

    pub fn runs(&self) -> &[ComparedRun] {
        &self.list
    }

    pub fn ids(&self) -> Vec<String> {
        self.list.iter().map(|entry| entry.id.clone()).collect()
    }

    /// How the runs are shown, in order. A run without a name gets the letter of its position.
    pub fn styles(&self) -> Vec<RunStyle> {
        let style = |(n, entry): (usize, &ComparedRun)| match entry.style.name.trim() {
            "" => RunStyle { name: run_letter(n), ..entry.style.clone() },
            _ => entry.style.clone(),
        };
        self.list.iter().enumerate().map(style).collect()
    }

    /// Like [`ComparedRuns::styles`], but a run that the user has not named gets its entry of
    /// `names`.
    pub fn styles_with_default_names(&self, names: &[String]) -> Vec<RunStyle> {
        if self.list.iter().map(|run| run.style.clone()).eq((0..names.len()).map(unnamed_style)) {
            return RunStyle::for_names(names);
        }
        let mut styles = self.styles();
        if names.len() == styles.len() {
            for ((style, name), run) in styles.iter_mut().zip(names).zip(&self.list) {
                if run.style.name.trim().is_empty() {
                    style.name.clone_from(name);
                }
            }
        }
        styles
    }

    /// Moves a run to another position. The others keep their order. The run at the first position
    /// is the baseline.
    pub fn with_run_moved(&self, from: usize, to: usize) -> ComparedRuns {
        let mut list = self.list.clone();
        if from < list.len() && to < list.len() {
            let entry = list.remove(from);
            list.insert(to, entry);
        }
        ComparedRuns { list, ..self.clone() }
    }

    /// Adds a run of the library, with the first style that no other run has.
    #[must_use]
    pub fn with_run_added(&self, id: String) -> ComparedRuns {
        let is_free = |n: &usize| self.list.iter().all(|run| run.style.color != *n);
        let style = unnamed_style((0..MAX_COMPARED_RUNS).find(is_free).unwrap_or_default());
        let mut compared_runs = self.clone();
        compared_runs.list.push(ComparedRun { id, style, source: RunSource::Library });
        compared_runs
    }

    /// Removes a run.
    pub fn without_run(&self, run_index: usize) -> ComparedRuns {
        let remaining = self.list.iter().enumerate().filter(|(i, _)| *i != run_index);
        ComparedRuns { list: remaining.map(|(_, entry)| entry.clone()).collect(), ..self.clone() }
    }

    /// Only these runs, with default styles.
    #[must_use]
    pub fn with_only(&self, indexes: &[usize]) -> ComparedRuns {
        let kept = indexes.iter().filter_map(|index| self.list.get(*index)).enumerate();
        ComparedRuns {
            list: kept
                .map(|(n, run)| ComparedRun { style: unnamed_style(n), ..run.clone() })
                .collect(),
            pairs: self.pairs.clone(),
            grouping: GroupingChoice::default(),
        }
    }

    /// Changes how a run is shown.
    pub fn with_style(&self, run_index: usize, change: impl FnOnce(&mut RunStyle)) -> ComparedRuns {
        let mut compared_runs = self.clone();
        if let Some(entry) = compared_runs.list.get_mut(run_index) {
            change(&mut entry.style);
        }
        compared_runs
    }

    /// Applies the names, colours and line styles from a URL. Missing or invalid values fall back
    /// to the defaults. Colours and line styles are numbered from 1.
    pub(crate) fn from_query_values(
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
    pub(crate) fn with_source_query_values(self, values: &[String]) -> ComparedRuns {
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
        let defaults = Vec::from_iter((0..values.len()).map(|n| value_of(&unnamed_style(n))));
        (values != defaults).then(|| format!("{name}={}", values.join(",")))
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    fn compared_runs(ids: &[&str]) -> ComparedRuns {
        ComparedRuns::from(ids.iter().map(ToString::to_string).collect::<Vec<_>>())
    }

    #[test]
    fn run_keeps_its_style_when_moved() {
        let three = compared_runs(&["x", "y", "z"]);
        assert_eq!(three.to_string(), "x,y,z");
        let turned = three.with_run_moved(2, 0);
        assert_eq!(turned.to_string(), "z,x,y?colors=3,1,2&lines=3,1,2");
        assert_eq!(turned.with_run_moved(0, 2), three);
        assert_eq!(three.without_run(0).runs()[0].style, unnamed_style(1));
        assert_eq!((three.with_run_moved(0, 9), three.without_run(9)), (three.clone(), three));
    }

    #[test]
    fn user_chosen_name_replaces_the_default_name() {
        let named = compared_runs(&["x", "y"]).with_style(0, |style| style.name = "A".into());
        let styles = named.styles_with_default_names(&["sticky".into(), "not sticky".into()]);
        assert_eq!([&styles[0].name, &styles[1].name], ["A", "not sticky"]);
    }

    #[test]
    fn url_contains_only_non_default_styles() {
        let two = compared_runs(&["x", "y"]).with_style(1, |style| style.name = "a,b & c".into());
        assert_eq!(two.to_string(), "x,y?names=,a%2Cb%20%26%20c");
        let odd = ["".to_string(), "99".into()];
        let read = ComparedRuns::from_query_values(two.ids(), &odd, &odd, &odd);
        assert_eq!(read.styles()[0], RunStyle::default_for_index(0), "no name is the letter");
        assert_eq!(
            read.styles()[1],
            RunStyle { name: "99".into(), ..RunStyle::default_for_index(1) }
        );
    }
}
