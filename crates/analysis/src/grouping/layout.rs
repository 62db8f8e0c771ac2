//! The arrangement of runs in rows and groups.

mod description;
mod member_names;
mod options;
mod order;
mod ungrouped;
mod user_choice;

use serde::Serialize;

pub(super) use self::order::move_successful_group_first;
pub use self::ungrouped::{ListReason, RunApart, RunList};
pub(super) use self::user_choice::{BY_ALL, BY_RUN};
pub use self::user_choice::{GroupingChoice, NO_DIMENSION};
use super::dimensions::Dimension;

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
    /// `days` or `sweeps`, if the repeats of a group come from different ones.
    #[serde(skip)]
    pub pooled: Option<&'static str>,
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
    /// About a flag that has no effect.
    #[serde(skip)]
    pub note: Option<String>,
    /// For each of `names`, whether most requests failed in all its runs.
    #[serde(skip)]
    pub failed_groups: Vec<bool>,
}

impl Grouping {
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
}
