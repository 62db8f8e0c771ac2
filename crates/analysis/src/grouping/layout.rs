//! The arrangement of runs in rows and groups.

use fwit_run_file::checks::CheckStatus;
use serde::Serialize;

use super::dimensions::{Dimension, DimensionKind, FILE, describe_load, join_phrases};
use super::labels::distinguishing_names;
use super::names::{are_numbered, order_of_names};
use crate::run::view::{RunView, StatsRow};

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct GroupRow {
    /// `8 clients`. Empty if it is the only row.
    pub label: String,
    /// The part of the label that comes from further dimensions. Each has its own charts.
    #[serde(skip)]
    pub facet: String,
    /// The value of a numeric `across`.
    #[serde(skip)]
    pub position: Option<f64>,
    /// The indexes of each group's runs.
    pub runs: Vec<Vec<usize>>,
}

/// What the repeats of one group differ in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PooledOrigin {
    Days,
    Sweeps,
}

/// Its indexes and lists are those of the [selected](Grouping::select) runs.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Grouping {
    pub dimensions: Vec<Dimension>,
    pub by: String,
    pub across: Option<String>,
    /// The compared groups. The first is the baseline of each row.
    pub names: Vec<String>,
    pub rows: Vec<GroupRow>,
    /// The dimension that the user has declared as repeats.
    #[serde(skip)]
    pub repeats: Option<String>,
    /// The number of runs that are left out because they duplicate another.
    #[serde(skip)]
    pub copies: usize,
    /// The indexes of the given runs that are compared.
    #[serde(skip)]
    pub selected: Vec<usize>,
    /// Which of the given runs are not compared, and why.
    #[serde(skip)]
    pub left_out: Option<String>,
    /// `Some` if the repeats of a group have different origins.
    #[serde(skip)]
    pub(super) pooled: Option<PooledOrigin>,
    /// Why the user's choice was not followed.
    #[serde(skip)]
    pub problem: Option<String>,
    /// Whether each run is simply compared with the first.
    #[serde(skip)]
    pub is_by_single_run: bool,
    /// `Some` if the runs are only listed. Each is then a group of its own.
    #[serde(skip)]
    pub list: Option<RunList>,
    /// The given runs that fit no group.
    #[serde(skip)]
    pub apart: Vec<RunApart>,
    /// Whether the runs have dates or counted names, as those of a history do.
    #[serde(skip)]
    pub may_be_series: bool,
    /// About loads that differ within a row, and are no dimension.
    #[serde(skip)]
    pub ignored_loads: Option<String>,
    /// About a flag that has no effect.
    #[serde(skip)]
    pub note: Option<String>,
    /// For each of `names`, whether most requests failed in all its runs.
    #[serde(skip)]
    pub(super) failed_groups: Vec<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListReason {
    /// All files have the same run.
    OneRun,
    DifferentLoads,
    NoGrid,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunList {
    pub reason: ListReason,
    /// One that would group most of the runs.
    pub pattern: Option<String>,
}

/// A run that is shown by itself, with its own figures.
#[derive(Clone, Debug, PartialEq)]
pub struct RunApart {
    pub label: String,
    /// Empty if its file does not state it.
    pub load: String,
    pub total: StatsRow,
    pub has_failed_check: bool,
}

impl RunApart {
    pub fn new(label: String, run: &RunView) -> RunApart {
        let has_failed_check =
            run.file.checks.iter().any(|check| check.status == CheckStatus::Failed);
        RunApart { label, load: describe_load(run), total: run.total.clone(), has_failed_check }
    }
}

impl Grouping {
    /// One distinct name per given run, such as `v2, 8 clients #3`.
    pub fn run_names(&self, runs: &[&RunView]) -> Vec<String> {
        if self.is_by_single_run {
            return self.single_run_names(runs);
        }
        let mut names = vec!["left out".to_string(); runs.len()];
        for row in &self.rows {
            for (group, name) in row.runs.iter().zip(&self.names) {
                let label = if self.names.len() > 1 {
                    join_phrases([name, &row.label].into_iter())
                } else {
                    row.label.clone()
                };
                for (repeat, run) in group.iter().enumerate() {
                    names[self.selected[*run]] = if group.len() > 1 {
                        format!("{label} #{}", repeat + 1)
                    } else {
                        label.clone()
                    };
                }
            }
        }
        names
    }

    /// The names of the groups if the user has chosen them, as tags, folders or files, or if the
    /// runs' own names don't tell them apart. Otherwise the runs' own names.
    fn single_run_names(&self, runs: &[&RunView]) -> Vec<String> {
        let own_names = distinguishing_names(runs);
        let are_own_names_numbered = are_numbered(&own_names);
        let are_all_imported = runs.iter().all(|run| run.is_imported());
        let has_better_names = |dimension: &Dimension| {
            let is_chosen_by_user = match dimension.kind {
                DimensionKind::Tag | DimensionKind::Folder => true,
                // Imported runs are named after their files.
                DimensionKind::Name => are_all_imported,
                DimensionKind::Setting | DimensionKind::Load => false,
            };
            are_own_names_numbered
                || is_chosen_by_user
                || dimension.coupled.iter().any(Dimension::is_label)
                || dimension.name == FILE
        };
        let mut compared = self.dimensions.iter().filter(|known| known.name == self.by);
        let uses_group_names = self.by == BY_RUN || compared.any(has_better_names);
        if uses_group_names { self.names.clone() } else { own_names }
    }

    /// The possible values of [`GroupingChoice::by`], each with its label.
    pub fn by_options(&self) -> Vec<(String, String)> {
        let mut options = Vec::new();
        for dimension in &self.dimensions {
            options.push((dimension.name.clone(), self.label_of(&dimension.name)));
        }
        if self.dimensions.len() > 1 {
            options.push((BY_ALL.into(), "each combination".into()));
        }
        options.push((BY_RUN.into(), "single runs".into()));
        options.push((NO_DIMENSION.into(), "nothing".into()));
        options
    }

    /// The possible values of [`GroupingChoice::repeats`].
    pub fn repeats_options(&self) -> impl Iterator<Item = &String> {
        let labels =
            self.dimensions.iter().filter(|known| known.is_label() && known.name != self.by);
        self.repeats.iter().chain(labels.map(|known| &known.name))
    }

    /// `build + url` for dimensions that change together.
    fn label_of(&self, name: &str) -> String {
        const MAX_NAMED: usize = 3;
        const MAX_NAME_BYTES: usize = 20;
        let members =
            self.dimensions.iter().filter(|known| known.name == name).flat_map(Dimension::members);
        let mut names = Vec::from_iter(members.map(|member| member.name.clone()));
        let short = names.iter().skip(1).take_while(|name| name.len() <= MAX_NAME_BYTES).count();
        let named = MAX_NAMED.min(1 + short);
        if let more @ 1.. = names.len().saturating_sub(named) {
            names.splice(named.., [format!("{more} more")]);
        }
        if !names.is_empty() {
            names.join(" + ")
        } else if name == BY_ALL {
            "all their differences".into()
        } else {
            name.into()
        }
    }

    /// Compares each of the runs with these names with the first.
    pub fn of_single_runs(names: Vec<String>) -> Grouping {
        let runs = (0..names.len()).map(|run| vec![run]).collect();
        Grouping {
            by: BY_RUN.into(),
            selected: (0..names.len()).collect(),
            names,
            rows: vec![GroupRow { runs, ..GroupRow::default() }],
            is_by_single_run: true,
            may_be_series: true,
            ..Grouping::default()
        }
    }

    /// The same single runs under other names.
    #[must_use]
    pub fn with_run_names(&self, names: Vec<String>) -> Grouping {
        let Grouping { may_be_series, copies, .. } = *self;
        Grouping {
            may_be_series,
            copies,
            note: self.note.clone(),
            left_out: self.left_out.clone(),
            apart: self.apart.clone(),
            ..Grouping::of_single_runs(names)
        }
    }

    /// `by folder, across clients, 3 repeats each, from different days`. `None` for single runs.
    pub fn describe(&self) -> Option<String> {
        let sizes = Vec::from_iter(
            self.rows.iter().flat_map(|row| &row.runs).map(Vec::len).filter(|size| *size > 0),
        );
        let repeats = match (*sizes.iter().min()?, *sizes.iter().max()?) {
            (_, 1) => None,
            (fewest, most) if fewest == most => Some(format!("{most} repeats each")),
            (fewest, most) => Some(format!("{fewest} to {most} repeats")),
        };
        let mut phrases = Vec::new();
        if ![NO_DIMENSION, BY_RUN, BY_ALL].contains(&self.by.as_str()) {
            phrases.push(format!("by {}", self.by));
            phrases.extend(self.across.as_ref().map(|across| format!("across {across}")));
        }
        phrases.extend(repeats);
        phrases.extend(self.pooled.map(|origin| match origin {
            PooledOrigin::Days => "from different days".to_owned(),
            PooledOrigin::Sweeps => "from different sweeps".to_owned(),
        }));
        if self.is_by_single_run || phrases.is_empty() { None } else { Some(phrases.join(", ")) }
    }

    /// Single runs keep the order in which they were given. This is the order that groups with
    /// their names would have.
    pub fn order_by_names(&self) -> Option<Vec<usize>> {
        if !self.is_by_single_run {
            return None;
        }
        let mut order = order_of_names(&self.names);
        let is_failed =
            Vec::from_iter(order.iter().map(|group| self.failed_groups.get(*group) == Some(&true)));
        move_successful_group_first(&mut order, &is_failed);
        Some(order)
    }

    /// The compared ones of a list with one entry per given run.
    pub fn select<T: Clone>(&self, all: &[T]) -> Vec<T> {
        self.selected.iter().filter_map(|run| all.get(*run).cloned()).collect()
    }

    /// Like [`Grouping::select`]. The result then counts as the given runs.
    pub fn keep_selected<T>(&mut self, all: Vec<T>) -> Vec<T> {
        let all =
            all.into_iter().enumerate().filter(|(run, _)| self.selected.binary_search(run).is_ok());
        let kept = Vec::from_iter(all.map(|(_, item)| item));
        self.selected = (0..kept.len()).collect();
        kept
    }
}

/// Selects no dimension.
pub const NO_DIMENSION: &str = "none";
/// Compares single runs.
pub(super) const BY_RUN: &str = "run";
/// Compares each combination of the dimensions.
pub(super) const BY_ALL: &str = "all";

/// The user's choice. Empty fields are chosen automatically.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupingChoice {
    pub by: String,
    pub across: String,
    pub baseline: String,
    /// A tag, folder or name whose values only number the repeats.
    pub repeats: String,
    /// Names the dimensions in the runs' paths: `{stack}-{users}/run-{repeat}/*`.
    pub pattern: String,
    /// The label of the sweep's row that these runs are. It is only shown.
    pub row: String,
}

impl GroupingChoice {
    /// Whether the user has said what is compared, so that the runs are no trend.
    pub(super) fn chooses_groups(&self) -> bool {
        !["", BY_RUN].contains(&self.by.as_str()) || !self.baseline.is_empty()
    }
}

/// In a ranking, nothing can be compared with a baseline that has failed.
pub(super) fn move_successful_group_first(order: &mut [usize], is_failed: &[bool]) {
    if let Some(first) =
        is_failed.iter().position(|is_failed| !is_failed).filter(|_| order.len() > 2)
    {
        order[..=first].rotate_right(1);
    }
}
