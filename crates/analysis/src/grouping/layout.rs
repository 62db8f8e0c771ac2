//! Decides which dimension is compared, and arranges the runs in rows and groups.

use crate::run::view::RunView;
use serde::Serialize;

use super::MAX_COMPARED_RUNS;
use super::dimensions::{Dimension, DimensionKind, find_dimensions, joint_levels};
use super::names::{level_count, levels_of, natural_order};
use super::run_names::distinguishing_names;

/// Selects no dimension.
pub const NO_DIMENSION: &str = "none";
/// Compares single runs.
const BY_RUN: &str = "run";
/// Compares each combination of the dimensions.
const BY_ALL: &str = "all";
/// A group with such a name is the baseline, wherever its files come in the alphabet.
const BASELINE_NAMES: [&str; 9] =
    ["baseline", "base", "before", "old", "main", "master", "control", "stable", "sticky"];

/// The user's choice. Empty fields are chosen automatically.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupingChoice {
    pub by: String,
    pub across: String,
    pub baseline: String,
    /// A tag, folder or name whose values only number the repeats.
    pub repeats: String,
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
    /// Why the user's choice was not followed.
    #[serde(skip)]
    pub problem: Option<String>,
    /// Whether each run is simply compared with the first.
    #[serde(skip)]
    pub is_by_single_run: bool,
}

impl Grouping {
    /// `paths` has the file that each run was opened from, as far as known.
    pub fn new(runs: &[&RunView], paths: &[String], choice: &GroupingChoice) -> Grouping {
        let mut dimensions =
            if runs.is_empty() { Vec::new() } else { find_dimensions(runs, paths) };
        let labels = Vec::from_iter(
            dimensions.iter().filter(|known| known.is_label()).map(|known| known.name.clone()),
        );
        let repeats =
            labels.iter().find(|name| name.eq_ignore_ascii_case(&choice.repeats)).cloned();
        dimensions.retain(|known| Some(&known.name) != repeats.as_ref());
        let find = |name: &str| {
            dimensions.iter().find(|known| {
                known.members().any(|member| {
                    member.name.eq_ignore_ascii_case(crate::sweep::short_name_of_path(name))
                })
            })
        };
        let mut problem = [
            (&choice.by, &["", NO_DIMENSION, BY_RUN, BY_ALL][..]),
            (&choice.across, &["", NO_DIMENSION]),
        ]
        .into_iter()
        .find(|(name, words)| !words.contains(&name.as_str()) && find(name).is_none())
        .map(|(name, words)| {
            format!(
                "The runs don't differ in “{name}”. Choose one of: {}.",
                Vec::from_iter(
                    dimensions
                        .iter()
                        .map(|known| known.name.as_str())
                        .chain(words[1..].iter().copied())
                )
                .join(", ")
            )
        });
        if repeats.is_none() && !choice.repeats.is_empty() {
            problem = Some(format!(
                "“{}” can't number the repeats. Only a tag, folder or name that changes no setting can: {}.",
                choice.repeats,
                if labels.is_empty() { "there is none".into() } else { labels.join(", ") }
            ));
        }
        let (by, across) =
            choose_dimensions(&dimensions, choice, [find(&choice.by), find(&choice.across)], runs);
        let mut first_runs = Vec::from_iter(
            (0..by.level_count())
                .filter_map(|level| by.levels.iter().position(|other| *other == level)),
        );
        let is_by_single_run = first_runs.len() == runs.len()
            && across.is_none()
            && runs.len() <= MAX_COMPARED_RUNS
            && choice.baseline.is_empty()
            && runs.iter().any(|run| run.file.capacity.is_none());
        let is_chosen =
            |run: &usize| [&by.values[*run], &by.phrases[*run]].contains(&&choice.baseline);
        if !is_by_single_run {
            if let Some(numbers) = by.numbers.as_ref().filter(|_| by.kind >= DimensionKind::Setting)
            {
                first_runs.sort_by(|a, b| numbers[*a].total_cmp(&numbers[*b]));
            }
            // File listings put v1.10 before v1.9.
            if first_runs.is_sorted_by_key(|run| &by.values[*run]) {
                first_runs.sort_by_cached_key(|run| natural_order(&by.values[*run]));
            }
            first_runs.sort_by_key(|run| {
                (
                    !is_chosen(run),
                    !BASELINE_NAMES.contains(&by.phrases[*run].to_lowercase().as_str()),
                )
            });
        }
        let names = Vec::from_iter(first_runs.iter().map(|run| by.phrases[*run].clone()));
        if !choice.baseline.is_empty() && !first_runs.iter().any(is_chosen) {
            problem.get_or_insert(format!(
                "There is no group “{}”. Choose one of: {}.",
                choice.baseline,
                names.join(", ")
            ));
        }
        let mut rows = arrange_rows(&dimensions, &by, across, &first_runs);
        // A copy of a file is no repeat, nor is a simulation with the same seed.
        for group in rows.iter_mut().flat_map(|row| &mut row.runs) {
            let all = group.clone();
            group.retain(|run| {
                !all.iter().any(|other| {
                    let (earlier, later) = (runs[*other], runs[*run]);
                    let has_same_origin = earlier.file.id == later.file.id
                        || later.is_simulated() && earlier.file.plan.seed == later.file.plan.seed;
                    other < run && has_same_origin && earlier.total == later.total
                })
            });
        }
        Grouping {
            copies: runs.len() - rows.iter().flat_map(|row| &row.runs).map(Vec::len).sum::<usize>(),
            by: by.name,
            across: across.map(|across| across.name.clone()),
            names,
            rows,
            repeats,
            problem,
            is_by_single_run,
            dimensions,
        }
    }

    /// Compares each of the runs with these names with the first.
    pub fn of_single_runs(names: Vec<String>) -> Grouping {
        let runs = (0..names.len()).map(|run| vec![run]).collect();
        Grouping {
            by: BY_RUN.into(),
            names,
            rows: vec![GroupRow { runs, ..GroupRow::default() }],
            is_by_single_run: true,
            ..Grouping::default()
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

    /// One distinct name per run, such as `v2, 8 clients #3`.
    pub fn run_names(&self, runs: &[&RunView]) -> Vec<String> {
        if self.is_by_single_run {
            let own = distinguishing_names(runs);
            let is_numbered = own.iter().any(|name| {
                name.starts_with("run ") || name.starts_with("seed ") || name.contains(" #")
            });
            let is_labelled = self.dimensions.iter().any(|known| {
                known.name == self.by && (is_numbered || known.kind < DimensionKind::Name)
            });
            return if is_labelled { self.names.clone() } else { own };
        }
        let mut names = vec!["copy".to_string(); runs.len()];
        for row in &self.rows {
            for (group, name) in row.runs.iter().zip(&self.names) {
                let label = join_phrases(
                    [name].into_iter().filter(|_| self.names.len() > 1).chain([&row.label]),
                );
                for (repeat, run) in group.iter().enumerate() {
                    names[*run] = if group.len() > 1 {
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

/// What is compared, and across what.
fn choose_dimensions<'a>(
    all: &'a [Dimension],
    choice: &GroupingChoice,
    [by, across]: [Option<&'a Dimension>; 2],
    runs: &[&RunView],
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
            Dimension::new(DimensionKind::Name, BY_RUN, distinguishing_names(runs))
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
                        by.numbers.is_some(),
                        !by.values.iter().any(|value| BASELINE_NAMES.contains(&value.as_str())),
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
    let row = |members: &[usize]| GroupRow {
        label: join_phrases(keys.iter().map(|key| &key.phrases[members[0]])),
        facet: if across.is_some() {
            join_phrases(facets.iter().map(|key| &key.phrases[members[0]]))
        } else {
            String::new()
        },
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
