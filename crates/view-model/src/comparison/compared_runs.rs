//! The runs in a comparison: their order and each run's name, colour and line style. All of this is
//! stored in the URL; the run data is not handled here.
//!
//! The first run is always the baseline. A run keeps its name, colour and line style when it is
//! moved.

use std::fmt;

use fwit_analysis::run::compare::run_letter;
use fwit_analysis::run::operation_aliases::OperationAliases;
use fwit_chart::colour::{ColourName, SERIES_COLOUR_COUNT};
use fwit_chart::figure::LegendSymbol;
use fwit_chart::scene::{DashPattern, MarkerShape};
use fwit_plan::protocol::encode_query_value;

/// Limited by the number of distinct colours and line styles.
pub const MAX_COMPARED_RUNS: usize = SERIES_COLOUR_COUNT;

/// Maximum length of a run's name in a comparison.
pub const MAX_NAME_CHARS: usize = 32;

/// The names of the colours, for users who can't see them.
pub const COLOR_NAMES: [&str; SERIES_COLOUR_COUNT] = [
    "blue", "orange", "green", "pink", "ochre", "sky blue", "wine", "violet", "olive", "red",
    "brown", "grey",
];

/// The names of the n-th series' dash and marker.
pub fn line_style_label(series_index: usize) -> String {
    let dash = match DashPattern::for_series(series_index) {
        DashPattern::Solid => "solid",
        DashPattern::Dashed => "dashed",
        DashPattern::Dotted => "dotted",
        DashPattern::DashDot => "dashes and dots",
    };
    let shape = match MarkerShape::for_series(series_index) {
        MarkerShape::Circle => "circles",
        MarkerShape::Square => "squares",
        MarkerShape::Diamond => "diamonds",
        MarkerShape::TriangleUp => "triangles up",
        MarkerShape::TriangleDown => "triangles down",
        MarkerShape::Plus | MarkerShape::Cross => "crosses",
    };
    format!("{dash}, {shape}")
}

/// How a run is shown in a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunStyle {
    /// Its name in charts and tables.
    pub name: String,
    /// Zero-based index into the series colours.
    pub color: usize,
    /// Zero-based index into the series dashes and markers.
    pub line_style: usize,
}

impl RunStyle {
    pub fn default_for_index(n: usize) -> RunStyle {
        RunStyle {
            name: run_letter(n),
            color: n % SERIES_COLOUR_COUNT,
            line_style: n % SERIES_COLOUR_COUNT,
        }
    }

    pub fn colour(&self) -> ColourName {
        ColourName::for_series(self.color)
    }

    pub fn legend_symbol(&self) -> LegendSymbol {
        LegendSymbol::LineWithMarker(
            DashPattern::for_series(self.line_style),
            MarkerShape::for_series(self.line_style),
        )
    }
}

/// One run of a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComparedRun {
    pub id: String,
    /// The name may be empty; see [`ComparedRuns::styles`].
    pub style: RunStyle,
}

/// The runs of a comparison; the first is the baseline.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ComparedRuns {
    list: Vec<ComparedRun>,
    pub pairs: OperationAliases,
}

impl From<Vec<String>> for ComparedRuns {
    fn from(ids: Vec<String>) -> ComparedRuns {
        let entry = |(n, id)| ComparedRun { id, style: RunStyle::default_for_index(n) };
        ComparedRuns {
            list: ids.into_iter().enumerate().map(entry).collect(),
            pairs: OperationAliases::new(),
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
            (1..=SERIES_COLOUR_COUNT).contains(&value).then(|| value - 1)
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

    /// Like [`ComparedRuns::styles`], but a run without a custom label is labelled with the part of
    /// its name that differs from the other runs' names.
    pub fn styles_with_run_names(&self, names: &[&str]) -> Vec<RunStyle> {
        let mut styles = self.styles();
        let is_letter = |name: &str| (0..MAX_COMPARED_RUNS).any(|n| run_letter(n) == name);
        if names.len() == styles.len() {
            for (style, name) in styles.iter_mut().zip(distinguishing_name_parts(names)) {
                if is_letter(&style.name) {
                    style.name = name;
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
        ComparedRuns { list, pairs: self.pairs.clone() }
    }

    /// Removes a run.
    pub fn without_run(&self, run_index: usize) -> ComparedRuns {
        let remaining = self.list.iter().enumerate().filter(|(i, _)| *i != run_index);
        ComparedRuns {
            list: remaining.map(|(_, entry)| entry.clone()).collect(),
            pairs: self.pairs.clone(),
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
}

/// The parts of names that are not in all of them: `sticky` and `not sticky`. Empty if they are not
/// short and distinct.
fn distinguishing_name_parts(names: &[&str]) -> Vec<String> {
    let common = |part: &str| names.iter().all(|name| name.split(", ").any(|other| other == part));
    let difference =
        |name: &&str| name.split(", ").filter(|part| !common(part)).collect::<Vec<_>>().join(", ");
    let list: Vec<String> = names.iter().map(difference).collect();
    let is_name = |(i, name): (usize, &String)| {
        !name.is_empty() && name.chars().count() <= MAX_NAME_CHARS && !list[..i].contains(name)
    };
    if list.iter().enumerate().all(is_name) { list } else { Vec::new() }
}

impl fmt::Display for ComparedRuns {
    /// `ID,ID`, followed by a query for values that differ from the defaults:
    /// `?names=…&colors=…&lines=…&pairs=…`. `pairs` has two names per pair.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.ids().join(","))?;
        let mut separator = '?';
        let mut list = |name: &str, value_of: fn(&RunStyle) -> String| {
            let values: Vec<String> =
                self.list.iter().map(|entry| value_of(&entry.style)).collect();
            let defaults = (0..values.len()).map(|n| value_of(&RunStyle::default_for_index(n)));
            if values.iter().cloned().eq(defaults) {
                return Ok(());
            }
            let prefix = std::mem::replace(&mut separator, '&');
            write!(f, "{prefix}{name}={}", values.join(","))
        };
        list("names", |style| encode_query_value(&style.name))?;
        list("colors", |style| (style.color + 1).to_string())?;
        list("lines", |style| (style.line_style + 1).to_string())?;
        let names = self.pairs.iter().flat_map(|(from, to)| [from, to]);
        let names: Vec<String> = names.map(|name| encode_query_value(name)).collect();
        if names.is_empty() { Ok(()) } else { write!(f, "{separator}pairs={}", names.join(",")) }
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
        assert_eq!(turned.to_string(), "z,x,y?names=C,A,B&colors=3,1,2&lines=3,1,2");
        assert_eq!(turned.with_run_moved(0, 2), three);
        assert_eq!(three.without_run(0).styles()[0], RunStyle::default_for_index(1));
        assert_eq!((three.with_run_moved(0, 9), three.without_run(9)), (three.clone(), three));
    }

    #[test]
    fn labels_runs_by_differing_name_parts() {
        let two = compared_runs(&["x", "y"]);
        let names = |compared_runs: &ComparedRuns, names: &[&str]| -> Vec<String> {
            compared_runs.styles_with_run_names(names).into_iter().map(|style| style.name).collect()
        };
        let runs = ["50 clients, sticky, 3 nodes", "50 clients, not sticky, 3 nodes"];
        assert_eq!(names(&two, &runs), ["sticky", "not sticky"]);
        assert_eq!(names(&two, &["same", "same"]), ["A", "B"]);
        assert_eq!(names(&two, &["a", &"long".repeat(9)]), ["A", "B"]);
        let named = two.with_style(0, |style| style.name = "before".into());
        assert_eq!(names(&named, &runs), ["before", "not sticky"]);
    }

    #[test]
    fn url_contains_only_non_default_styles() {
        let two = compared_runs(&["x", "y"]).with_style(1, |style| style.name = "a,b & c".into());
        assert_eq!(two.to_string(), "x,y?names=A,a%2Cb%20%26%20c");
        let odd = ["".to_string(), "99".into()];
        let read = ComparedRuns::from_query_values(two.ids(), &odd, &odd, &odd);
        assert_eq!(read.styles()[0], RunStyle::default_for_index(0), "no name is the letter");
        assert_eq!(
            read.styles()[1],
            RunStyle { name: "99".into(), ..RunStyle::default_for_index(1) }
        );
    }

    #[test]
    fn default_styles_are_all_distinct() {
        let styles: Vec<RunStyle> =
            (0..MAX_COMPARED_RUNS).map(RunStyle::default_for_index).collect();
        for (n, style) in styles.iter().enumerate() {
            let (sign, colour) = (style.legend_symbol(), style.colour());
            assert!(
                styles[..n]
                    .iter()
                    .all(|other| other.legend_symbol() != sign && other.colour() != colour)
            );
        }
    }
}
