//! Decides which dimension is compared, and which makes the rows.

use fwit_plan::plan::settings::short_name_of_path;

use super::dimensions::{Dimension, DimensionKind, join_phrases, joint_levels};
use super::labels::distinguishing_names;
use super::layout::{BY_ALL, BY_RUN, GroupingChoice, NO_DIMENSION};
use super::levels::{distinct_count, level_count, levels_of};
use super::names::{are_numbered, is_baseline_name, with_positions};
use crate::run::view::RunView;

/// With more runs than this, even an incomplete grid is taken as intended.
const MAX_RUNS_OF_SMALL_GRID: usize = 4;

pub(super) struct Axes<'a> {
    /// Its values are the compared groups.
    pub by: Dimension,
    /// Its values are the rows.
    pub across: Option<&'a Dimension>,
}

/// How well a dimension suits as the rows. The greatest wins, and earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct AcrossMerits {
    is_chosen: bool,
    is_numeric: bool,
    has_several_steps: bool,
    is_load: bool,
    level_count: usize,
}

/// What speaks against comparing a dimension. The least wins, and earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ByDrawbacks {
    has_value_per_run: bool,
    lacks_baseline_label: bool,
    changes_work: bool,
    is_numeric: bool,
    lacks_baseline_value: bool,
    kind: DimensionKind,
    level_count: usize,
}

pub(super) struct AxisChooser<'a> {
    dimensions: &'a [Dimension],
    choice: &'a GroupingChoice,
    runs: &'a [&'a RunView],
    /// One for each run.
    labels: &'a [String],
    /// The dimension that the user has named as the rows.
    chosen_across: Option<&'a Dimension>,
    /// Has the same value for all runs.
    constant: Dimension,
}

impl<'a> AxisChooser<'a> {
    pub fn new(
        dimensions: &'a [Dimension],
        choice: &'a GroupingChoice,
        runs: &'a [&'a RunView],
        labels: &'a [String],
    ) -> AxisChooser<'a> {
        let values = vec!["all runs".into(); runs.len()];
        AxisChooser {
            dimensions,
            choice,
            runs,
            labels,
            chosen_across: find_dimension(dimensions, &choice.across),
            constant: Dimension::new(DimensionKind::Name, NO_DIMENSION, values),
        }
    }

    /// `pattern_names` are the names in the user's pattern. `paths` has one entry per run.
    pub fn choose(&self, pattern_names: &[String], paths: &[String]) -> Axes<'a> {
        let by = if self.choice.by.is_empty() {
            let inferred = self.infer_compared(pattern_names, paths);
            if self.prevents_chosen_rows(&inferred) { self.constant.clone() } else { inferred }
        } else {
            self.named_compared()
        };
        let across = self.across_for(&by);
        Axes { by, across }
    }

    /// Whether the user's rows follow from a guess at what is compared, so that it must give way. A
    /// baseline needs its groups.
    fn prevents_chosen_rows(&self, inferred: &Dimension) -> bool {
        self.choice.baseline.is_empty()
            && self.chosen_across.is_some_and(|across| across.is_determined_by(&inferred.levels))
    }

    fn named_compared(&self) -> Dimension {
        if let Some(named) = find_dimension(self.dimensions, &self.choice.by) {
            return named.clone();
        }
        match self.choice.by.as_str() {
            NO_DIMENSION => self.constant.clone(),
            BY_RUN => self.single_runs(),
            BY_ALL if !self.dimensions.is_empty() => self.combination(),
            _ => self.default_compared(),
        }
    }

    /// A pattern's first word is what the user compares, preferably one that keeps the work equal.
    /// A baseline that the user has named must be among the values.
    fn infer_compared(&self, pattern_names: &[String], paths: &[String]) -> Dimension {
        let or_default =
            |found: Option<&Dimension>| found.cloned().unwrap_or_else(|| self.default_compared());
        let named = pattern_names.iter().filter_map(|name| find_dimension(self.dimensions, name));
        let words = Vec::from_iter(
            named.filter(|by| by.numbers.is_none() && Some(*by) != self.chosen_across),
        );
        let preferred_word = words.iter().find(|by| !by.changes_work()).copied();
        let by = or_default(preferred_word);

        let baseline = &self.choice.baseline;
        if baseline.is_empty() {
            return if by.name == BY_ALL { or_default(words.first().copied()) } else { by };
        }
        let has_baseline = |by: &Dimension| find_baseline(by, paths, baseline).is_some();
        if has_baseline(&by) {
            return by;
        }
        let mut others = self.dimensions.iter().filter(|by| Some(*by) != self.chosen_across);
        or_default(others.find(|by| has_baseline(by)).or(preferred_word))
    }

    /// What is compared if nothing hints at it.
    fn default_compared(&self) -> Dimension {
        if self.dimensions.is_empty() {
            return self.single_runs();
        }
        let axis = self.sweep_axis();
        if axis.is_some_and(|axis| self.is_only_difference(axis)) {
            return self.constant.clone();
        }
        let is_sweep_of_two = axis.is_some()
            && self.dimensions.len() == 2
            && self.runs.len() > MAX_RUNS_OF_SMALL_GRID;
        let candidates = self
            .dimensions
            .iter()
            .filter(|by| Some(*by) != axis && (is_sweep_of_two || self.has_counterparts(by)));
        match candidates.min_by_key(|by| self.drawbacks_of(by)) {
            Some(best) => best.clone(),
            None => self.combination(),
        }
    }

    /// The dimension that makes the rows whatever is compared: the user's, or a numeric setting
    /// with at least three values.
    fn sweep_axis(&self) -> Option<&'a Dimension> {
        let axis = self.across_for(&self.constant)?;
        let is_swept_setting =
            axis.numbers.is_some() && axis.level_count() > 2 && !axis.kind.is_label();
        (self.chosen_across.is_some() || is_swept_setting).then_some(axis)
    }

    fn is_only_difference(&self, axis: &Dimension) -> bool {
        row_dimensions(self.dimensions, &self.constant, Some(axis)).len() == 1
            && !self.dimensions.iter().any(|other| other.is_label() && other != axis)
    }

    fn drawbacks_of(&self, by: &Dimension) -> ByDrawbacks {
        let has_baseline_value = by.phrases.iter().any(|phrase| is_baseline_name(phrase));
        let has_baseline_label = has_baseline_value && by.kind.is_label();
        ByDrawbacks {
            has_value_per_run: by.level_count() == self.runs.len(),
            lacks_baseline_label: !has_baseline_label,
            changes_work: by.changes_work() || has_other_operations(by, self.runs),
            is_numeric: by.numbers.is_some(),
            lacks_baseline_value: !has_baseline_value,
            kind: by.kind,
            level_count: by.level_count(),
        }
    }

    fn across_for(&self, by: &Dimension) -> Option<&'a Dimension> {
        if self.choice.across == NO_DIMENSION {
            return None;
        }
        let independent =
            self.dimensions.iter().filter(|other| !other.is_determined_by(&by.levels));
        // Reversed, so that the first of equals wins.
        independent.rev().max_by_key(|other| AcrossMerits {
            is_chosen: Some(*other) == self.chosen_across,
            is_numeric: other.numbers.is_some(),
            has_several_steps: other.level_count() > 2,
            is_load: other.kind == DimensionKind::Load,
            level_count: other.level_count(),
        })
    }

    /// Whether most groups would have a counterpart in their row.
    fn has_counterparts(&self, by: &Dimension) -> bool {
        let run_count = by.levels.len();
        let keys = row_dimensions(self.dimensions, by, self.across_for(by));
        let row_of_run = joint_levels(keys, run_count);
        let row_count = level_count(&row_of_run);
        if row_count == 1 {
            return true;
        }

        let mut groups = 0;
        let mut paired_groups = 0;
        for row in 0..row_count {
            let members = (0..run_count).filter(|run| row_of_run[*run] == row);
            let groups_in_row = level_count(&levels_of(members.map(|run| by.levels[run])));
            groups += groups_in_row;
            if groups_in_row > 1 {
                paired_groups += groups_in_row;
            }
        }
        2 * paired_groups >= groups && (paired_groups > 2 || run_count > MAX_RUNS_OF_SMALL_GRID)
    }

    fn single_runs(&self) -> Dimension {
        Dimension::new(DimensionKind::Name, BY_RUN, names_of_single_runs(self.runs, self.labels))
    }

    /// One group for each combination of the dimensions, apart from the user's rows.
    fn combination(&self) -> Dimension {
        let except = self.chosen_across.unwrap_or(&self.constant);
        let parts = row_dimensions(self.dimensions, except, None);
        let value_of = |run: usize| join_phrases(parts.iter().map(|part| &part.phrases[run]));
        Dimension::new(DimensionKind::Name, BY_ALL, (0..self.runs.len()).map(value_of).collect())
    }
}

/// `across` and the further dimensions, except those that follow from `by` or from an earlier one.
pub(super) fn row_dimensions<'a>(
    all: &'a [Dimension],
    by: &Dimension,
    across: Option<&'a Dimension>,
) -> Vec<&'a Dimension> {
    let mut chosen = Vec::from_iter(across);
    for dimension in all {
        if !chosen.iter().chain([&by]).any(|known| dimension.is_determined_by(&known.levels)) {
            chosen.push(dimension);
        }
    }
    chosen
}

/// Whether the runs have different operations, and the dimension decides which.
fn has_other_operations(dimension: &Dimension, runs: &[&RunView]) -> bool {
    let operations = levels_of(
        runs.iter()
            .map(|run| Vec::from_iter(run.ops.iter().map(|(name, kind)| (name, *kind as u8)))),
    );
    level_count(&operations) > 1
        && levels_of(dimension.levels.iter().zip(&operations)) == dimension.levels
}

/// Numbers are invented only for runs whose paths don't tell them apart.
fn names_of_single_runs(runs: &[&RunView], labels: &[String]) -> Vec<String> {
    let names = distinguishing_names(runs);
    let has_labels = distinct_count(labels) > 1 && labels.iter().all(|label| !label.is_empty());
    if has_labels && are_numbered(&names) { with_positions(labels) } else { names }
}

/// Imported runs are named after their files, so either word finds that dimension.
pub(super) fn find_dimension<'a>(all: &'a [Dimension], name: &str) -> Option<&'a Dimension> {
    let names = [
        short_name_of_path(name),
        name.replacen("file", "name", 1),
        name.replacen("name", "file", 1),
    ];
    names.iter().find_map(|name| all.iter().find(|known| known.is_called(name)))
}

/// The level of the group with this name, or else of the only one that has such a file or folder.
pub(super) fn find_baseline(by: &Dimension, paths: &[String], name: &str) -> Option<usize> {
    let run_named = |member: &Dimension| {
        (0..paths.len()).find(|run| member.values[*run] == name || member.phrases[*run] == name)
    };
    if let Some(run) = by.members().find_map(run_named) {
        return Some(by.levels[run]);
    }
    let is_in_path =
        |run: &usize| name.len() > by.phrases[*run].len() && paths[*run].contains(name);
    let mut levels = (0..paths.len()).filter(is_in_path).map(|run| by.levels[run]);
    levels.next().filter(|first| levels.all(|level| level == *first))
}
