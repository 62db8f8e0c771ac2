//! Decides which dimension is compared, and arranges the runs in rows and groups.

use fwit_plan::plan::settings::short_name_of_path;
use fwit_run_file::checks::CheckStatus;
use serde::Serialize;

use super::MAX_COMPARED_RUNS;
use super::dimensions::{
    Dimension, DimensionKind, GroupedFiles, describe_load, find_dimensions, joint_levels,
};
use super::labels::{are_counted, shortest_labels, with_positions};
use super::names::{
    distinct_count, is_baseline_name, is_repeat_word, level_count, levels_of, order_of_names,
};
use super::paths::{are_from_different_days, are_from_different_sweeps, start_time_us};
use super::pattern::PathMatch;
use super::run_names::distinguishing_names;
use crate::judgement::failures::has_mostly_failed;
use crate::run::view::{RunView, StatsRow};

/// Selects no dimension.
pub const NO_DIMENSION: &str = "none";
/// Compares single runs.
pub(super) const BY_RUN: &str = "run";
/// Compares each combination of the dimensions.
const BY_ALL: &str = "all";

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
    pub(super) fn of_selected(
        all_runs: &[&RunView],
        all_paths: &[String],
        selected: Vec<usize>,
        matched: Option<(&[String], Vec<PathMatch>)>,
        choice: &GroupingChoice,
    ) -> Grouping {
        let runs = &Vec::from_iter(selected.iter().map(|run| all_runs[*run]));
        let paths = &Vec::from_iter(selected.iter().map(|run| all_paths[*run].clone()));
        let pattern_names = matched.as_ref().map_or(&[][..], |(names, _)| names);
        let mut dimensions = if runs.is_empty() {
            Vec::new()
        } else {
            let needs_clients = [&choice.by, &choice.across]
                .iter()
                .any(|name| short_name_of_path(name) == "clients");
            find_dimensions(&GroupedFiles { runs, paths, matched, needs_clients })
        };
        let repeats = take_repeats(&mut dimensions, &choice.repeats);
        for name in [&choice.across, &choice.by].map(|name| short_name_of_path(name)) {
            if let Some(chosen) = dimensions.iter_mut().find(|known| known.is_called(name)) {
                *chosen = chosen.as_member(name);
            }
        }
        let labels = shortest_labels(runs, paths);
        let find = |name: &str| find_dimension(&dimensions, name);
        let across = find(&choice.across);
        let choose = |by| choose_dimensions(&dimensions, choice, [by, across], runs, &labels);
        // A pattern's first word is what the user compares, preferably one that keeps the work equal.
        let words = pattern_names.iter().filter_map(|name| find(name));
        let words = Vec::from_iter(words.filter(|by| by.numbers.is_none() && Some(*by) != across));
        let word = words.iter().find(|by| !by.changes_work()).copied();
        let mut chosen = choose(if choice.by.is_empty() { word } else { find(&choice.by) });
        if choice.by.is_empty() {
            let has_baseline = |by: &Dimension| {
                choice.baseline.is_empty() || find_baseline(by, paths, &choice.baseline).is_some()
            };
            if !has_baseline(&chosen.0) {
                let mut others = dimensions.iter().filter(|by| Some(*by) != across);
                chosen = choose(others.find(|by| has_baseline(by)).or(word));
            } else if chosen.0.name == BY_ALL && choice.baseline.is_empty() {
                chosen = choose(words.first().copied());
            }
        }
        let (by, across) = chosen;
        let is_by_single_run = by.level_count() == all_runs.len()
            && across.is_none()
            && runs.len() <= MAX_COMPARED_RUNS
            && choice.baseline.is_empty()
            && runs.iter().any(|run| run.file.capacity.is_none());
        let mut first_runs =
            if is_by_single_run { Vec::from_iter(0..runs.len()) } else { order_groups(&by) };
        let has_failed = |first: &usize| {
            let mut members = (0..runs.len()).filter(|run| by.levels[*run] == by.levels[*first]);
            members.all(|run| has_mostly_failed(runs[run]))
        };
        if !is_by_single_run {
            let is_failed = Vec::from_iter(first_runs.iter().map(has_failed));
            move_successful_group_first(&mut first_runs, &is_failed);
        }
        let baseline = find_baseline(&by, paths, &choice.baseline);
        first_runs.sort_by_key(|run| Some(by.levels[*run]) != baseline);
        let names = Vec::from_iter(first_runs.iter().map(|run| by.phrases[*run].clone()));
        let unknown_baseline = (!choice.baseline.is_empty() && baseline.is_none()).then(|| {
            format!("There is no group “{}”. Choose one of: {}.", choice.baseline, names.join(", "))
        });
        let problem = repeats
            .clone()
            .err()
            .or_else(|| describe_unknown_dimension(&dimensions, choice))
            .or(unknown_baseline);
        let mut rows = arrange_rows(&dimensions, &by, across, &first_runs);
        rows.iter_mut().flat_map(|row| &mut row.runs).for_each(|group| remove_copies(group, runs));
        let groups = || rows.iter().flat_map(|row| &row.runs);
        let pooled = if groups().any(|group| are_from_different_days(group, runs, paths)) {
            Some("days")
        } else {
            groups().any(|group| are_from_different_sweeps(group, runs, paths)).then_some("sweeps")
        };
        Grouping {
            copies: runs.len() - groups().map(Vec::len).sum::<usize>(),
            failed_groups: first_runs.iter().map(has_failed).collect(),
            may_be_series: are_counted(&labels) || are_mostly_of_different_days(runs),
            note: describe_ignored_across(choice, &by, across),
            by: by.name,
            across: across.map(|across| across.name.clone()),
            names,
            rows,
            repeats: repeats.ok().flatten(),
            selected,
            pooled,
            problem,
            is_by_single_run,
            dimensions,
            ..Grouping::default()
        }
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

    /// Single runs keep the order in which they were given. This is the order that groups with
    /// their names would have.
    pub fn order_by_names(&self) -> Option<Vec<usize>> {
        let mut order = self.is_by_single_run.then(|| order_of_names(&self.names))?;
        let is_failed =
            Vec::from_iter(order.iter().map(|group| self.failed_groups.get(*group) == Some(&true)));
        move_successful_group_first(&mut order, &is_failed);
        Some(order)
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
        let by = ![NO_DIMENSION, BY_RUN, BY_ALL].contains(&self.by.as_str());
        let by = by.then(|| format!("by {}", self.by));
        let across =
            self.across.as_ref().filter(|_| by.is_some()).map(|across| format!("across {across}"));
        let pooled = self.pooled.map(|unit| format!("from different {unit}"));
        let text = join_phrases([by, across, repeats, pooled].iter().flatten());
        (!self.is_by_single_run && !text.is_empty()).then_some(text)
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

    /// The possible values of [`GroupingChoice::by`], each with its label.
    pub fn by_options(&self) -> Vec<(String, String)> {
        let others =
            [(BY_ALL, "each combination"), (BY_RUN, "single runs"), (NO_DIMENSION, "nothing")]
                .into_iter()
                .skip(usize::from(self.dimensions.len() < 2));
        self.dimensions
            .iter()
            .map(|dimension| (dimension.name.clone(), self.label_of(&dimension.name)))
            .chain(others.map(|(value, label)| (value.into(), label.into())))
            .collect()
    }

    /// The possible values of [`GroupingChoice::repeats`].
    pub fn repeats_options(&self) -> impl Iterator<Item = &String> {
        let labels =
            self.dimensions.iter().filter(|known| known.is_label() && known.name != self.by);
        self.repeats.iter().chain(labels.map(|known| &known.name))
    }

    /// `build + url` for dimensions that change together.
    pub fn label_of(&self, name: &str) -> String {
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

    /// One distinct name per given run, such as `v2, 8 clients #3`.
    pub fn run_names(&self, runs: &[&RunView]) -> Vec<String> {
        if self.is_by_single_run {
            let own = distinguishing_names(runs);
            let is_imported = runs.iter().all(|run| run.file.source.is_some());
            let is_labelled = self.by == BY_RUN
                || self.dimensions.iter().any(|known| {
                    known.name == self.by
                        && (are_numbered(&own)
                            || is_imported && known.kind == DimensionKind::Name
                            || known.kind < DimensionKind::Name
                            || known.coupled.iter().any(Dimension::is_label)
                            || known.name == "file")
                });
            return if is_labelled { self.names.clone() } else { own };
        }
        let mut names = vec!["left out".to_string(); runs.len()];
        for row in &self.rows {
            for (group, name) in row.runs.iter().zip(&self.names) {
                let label = join_phrases(
                    [name].into_iter().filter(|_| self.names.len() > 1).chain([&row.label]),
                );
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
}

/// Imported runs are named after their files, so either word finds that dimension.
fn find_dimension<'a>(all: &'a [Dimension], name: &str) -> Option<&'a Dimension> {
    let names = [
        short_name_of_path(name),
        &name.replacen("file", "name", 1),
        &name.replacen("name", "file", 1),
    ];
    names.iter().find_map(|name| all.iter().find(|known| known.is_called(name)))
}

fn describe_unknown_dimension(all: &[Dimension], choice: &GroupingChoice) -> Option<String> {
    let (name, words) =
        [(&choice.by, &[NO_DIMENSION, BY_RUN, BY_ALL][..]), (&choice.across, &[NO_DIMENSION])]
            .into_iter()
            .find(|(name, words)| {
                !name.is_empty()
                    && !words.contains(&name.as_str())
                    && find_dimension(all, name).is_none()
            })?;
    let options =
        Vec::from_iter(all.iter().map(|known| known.name.as_str()).chain(words.iter().copied()));
    Some(format!("The runs don't differ in “{name}”. Choose one of: {}.", options.join(", ")))
}

/// Removes the dimension that the user has declared as repeats, and returns its name.
fn take_repeats(all: &mut Vec<Dimension>, name: &str) -> Result<Option<String>, String> {
    let is_position =
        ["folder", "name", "file"].contains(&name.trim_end_matches(|c: char| c.is_ascii_digit()));
    match find_dimension(all, name) {
        Some(found) if found.is_label() => {
            let found = found.name.clone();
            all.retain(|known| known.name != found);
            Ok(Some(found))
        }
        // They were recognized as repeats without it.
        None if name.is_empty() || is_position || is_repeat_word(name) => Ok(None),
        _ => {
            let labels = Vec::from_iter(
                all.iter().filter(|known| known.is_label()).map(|known| known.name.as_str()),
            );
            let labels = if labels.is_empty() { "there is none".into() } else { labels.join(", ") };
            Err(format!(
                "“{name}” can't number the repeats. Only a tag, folder or name that changes no setting can: {labels}."
            ))
        }
    }
}

/// In a ranking, nothing can be compared with a baseline that has failed.
fn move_successful_group_first(order: &mut [usize], is_failed: &[bool]) {
    if let Some(first) =
        is_failed.iter().position(|is_failed| !is_failed).filter(|_| order.len() > 2)
    {
        order[..=first].rotate_right(1);
    }
}

fn are_numbered(names: &[String]) -> bool {
    names
        .iter()
        .any(|name| name.starts_with("run ") || name.starts_with("seed ") || name.contains(" #"))
}

/// Numbers are invented only for runs whose paths don't tell them apart.
fn names_of_single_runs(runs: &[&RunView], labels: &[String]) -> Vec<String> {
    let names = distinguishing_names(runs);
    let has_labels = distinct_count(labels) > 1 && labels.iter().all(|label| !label.is_empty());
    if has_labels && are_numbered(&names) { with_positions(labels) } else { names }
}

fn are_mostly_of_different_days(runs: &[&RunView]) -> bool {
    let days = runs
        .iter()
        .filter(|run| start_time_us(run).is_some())
        .map(|run| run.file.started_at.get(..10));
    2 * level_count(&levels_of(days)) > runs.len()
}

fn describe_ignored_across(
    choice: &GroupingChoice,
    by: &Dimension,
    across: Option<&Dimension>,
) -> Option<String> {
    let name = short_name_of_path(&choice.across);
    let is_followed = [NO_DIMENSION, ""].contains(&name)
        || across
            .is_some_and(|across| find_dimension(std::slice::from_ref(across), name).is_some());
    (!is_followed)
        .then(|| format!("“{name}” makes no rows, because it follows from “{}”.", by.name))
}

/// One run of each group, the default baseline first.
fn order_groups(by: &Dimension) -> Vec<usize> {
    let mut first_runs = Vec::from_iter(
        (0..by.level_count())
            .filter_map(|level| by.levels.iter().position(|other| *other == level)),
    );
    if let Some(numbers) = by.numbers.as_ref().filter(|_| by.kind >= DimensionKind::Setting) {
        first_runs.sort_by(|a, b| numbers[*a].total_cmp(&numbers[*b]));
    }
    let names = Vec::from_iter(first_runs.iter().map(|run| by.phrases[*run].clone()));
    order_of_names(&names).into_iter().map(|index| first_runs[index]).collect()
}

/// The level of the group with this name, or else of the only one that has such a file or folder.
fn find_baseline(by: &Dimension, paths: &[String], name: &str) -> Option<usize> {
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

/// A run is no repeat of itself, nor is a simulation with the same seed.
fn remove_copies(group: &mut Vec<usize>, runs: &[&RunView]) {
    let all = group.clone();
    group.retain(|run| {
        !all.iter().any(|other| {
            let earlier = runs[*other];
            let later = runs[*run];
            let has_same_origin = earlier.file.id == later.file.id
                || later.is_simulated() && earlier.file.plan.seed == later.file.plan.seed;
            other < run && has_same_origin && earlier.total == later.total
        })
    });
}

fn join_phrases<'a>(phrases: impl Iterator<Item = &'a String>) -> String {
    Vec::from_iter(phrases.map(String::as_str).filter(|phrase| !phrase.is_empty())).join(", ")
}

/// `across` and the further dimensions, except those that follow from `by` or from an earlier one.
fn row_dimensions<'a>(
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

/// Whether most groups have a counterpart in their row.
fn has_counterparts(all: &[Dimension], by: &Dimension, across: Option<&Dimension>) -> bool {
    let rows = joint_levels(row_dimensions(all, by, across), by.levels.len());
    let group_counts = Vec::from_iter((0..level_count(&rows)).map(|row| {
        level_count(&levels_of(rows.iter().zip(&by.levels).filter(|(other, _)| **other == row)))
    }));
    let paired: usize = group_counts.iter().filter(|count| **count > 1).sum();
    group_counts.len() == 1
        || 2 * paired >= group_counts.iter().sum::<usize>() && (paired > 2 || rows.len() > 4)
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

/// What is compared, and across what.
fn choose_dimensions<'a>(
    all: &'a [Dimension],
    choice: &GroupingChoice,
    [by, across]: [Option<&'a Dimension>; 2],
    runs: &[&RunView],
    labels: &[String],
) -> (Dimension, Option<&'a Dimension>) {
    let nothing =
        Dimension::new(DimensionKind::Name, NO_DIMENSION, vec!["all runs".into(); runs.len()]);
    let across_for = |by: &Dimension| {
        let others = all
            .iter()
            .rev()
            .filter(|other| choice.across != NO_DIMENSION && !other.is_determined_by(&by.levels));
        others.max_by_key(|other| {
            (
                Some(*other) == across,
                other.numbers.is_some(),
                other.level_count() > 2,
                other.kind == DimensionKind::Load,
                other.level_count(),
            )
        })
    };
    let combination = |except: Option<&Dimension>| {
        let parts = row_dimensions(all, except.unwrap_or(&nothing), None);
        Dimension::new(
            DimensionKind::Name,
            BY_ALL,
            (0..runs.len())
                .map(|run| join_phrases(parts.iter().map(|part| &part.phrases[run])))
                .collect(),
        )
    };
    let axis = across_for(&nothing).filter(|axis| {
        across.is_some()
            || axis.numbers.is_some()
                && axis.level_count() > 2
                && axis.kind >= DimensionKind::Setting
    });
    let by = match (by, choice.by.as_str()) {
        (Some(by), _) => by.clone(),
        (_, NO_DIMENSION) => nothing.clone(),
        _ if choice.by == BY_RUN || all.is_empty() => {
            Dimension::new(DimensionKind::Name, BY_RUN, names_of_single_runs(runs, labels))
        }
        (_, BY_ALL) => combination(across),
        _ if axis.is_some()
            && row_dimensions(all, &nothing, axis).len() == 1
            && !all.iter().any(|other| other.is_label() && Some(other) != axis) =>
        {
            nothing.clone()
        }
        _ => {
            let candidates = all.iter().filter(|by| {
                Some(*by) != axis
                    && (has_counterparts(all, by, across_for(by))
                        || axis.is_some() && all.len() == 2 && runs.len() > 4)
            });
            candidates
                .min_by_key(|by| {
                    (
                        by.level_count() == runs.len(),
                        !(by.kind <= DimensionKind::Name
                            && by.phrases.iter().any(|phrase| is_baseline_name(phrase))),
                        by.changes_work() || has_other_operations(by, runs),
                        by.numbers.is_some(),
                        !by.phrases.iter().any(|phrase| is_baseline_name(phrase)),
                        by.kind,
                        by.level_count(),
                    )
                })
                .cloned()
                .unwrap_or_else(|| combination(across))
        }
    };
    let across = across_for(&by);
    (by, across)
}

/// `first_runs` has one run of each group.
fn arrange_rows(
    all: &[Dimension],
    by: &Dimension,
    across: Option<&Dimension>,
    first_runs: &[usize],
) -> Vec<GroupRow> {
    let keys = row_dimensions(all, by, across);
    let facets = &keys[usize::from(across.is_some())..];
    let sort_key = |run: usize| {
        Vec::from_iter(facets.iter().chain(&across).map(|key| {
            key.numbers.as_ref().map_or(key.levels[run] as u64, |numbers| numbers[run].to_bits())
        }))
    };
    let mut order = Vec::from_iter(0..by.levels.len());
    // The bits of positive numbers sort like the numbers.
    order.sort_by_cached_key(|run| sort_key(*run));
    let label_of = |keys: &[&Dimension], run: usize| match keys {
        [only] => only.phrases[run].clone(),
        _ => join_phrases(
            Vec::from_iter(keys.iter().map(|key| key.phrase_among_others(run).to_owned())).iter(),
        ),
    };
    let row = |members: &[usize]| GroupRow {
        label: label_of(&keys, members[0]),
        facet: if across.is_some() { label_of(facets, members[0]) } else { String::new() },
        position: across.and_then(|across| Some(across.numbers.as_ref()?[members[0]])),
        runs: first_runs
            .iter()
            .map(|first| {
                members.iter().copied().filter(|run| by.levels[*run] == by.levels[*first]).collect()
            })
            .collect(),
    };
    order.chunk_by(|a, b| sort_key(*a) == sort_key(*b)).map(row).collect()
}
