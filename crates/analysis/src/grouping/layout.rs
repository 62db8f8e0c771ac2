//! The arrangement of runs in rows and groups.

mod description;
mod member_names;
mod options;
mod order;
mod selection;
mod single_runs;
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
    /// About a flag that has no effect.
    #[serde(skip)]
    pub note: Option<String>,
    /// For each of `names`, whether most requests failed in all its runs.
    #[serde(skip)]
    pub(super) failed_groups: Vec<bool>,
}
