//! A dimension of runs: a tag, folder, name or setting in which they differ.
//!
//! A run's *level* in a dimension is the number of its value, in the order of first appearance.

mod named;
mod reported_load;
mod stated;

use serde::Serialize;

use self::named::{NameColumn, add_name_column, add_name_dimensions};
use self::reported_load::ReportedLoad;
use self::stated::{
    import_dimensions, load_dimensions, plan_dimensions, sweep_dimension, tag_dimensions,
};
use super::MAX_NAME_CHARS;
use super::levels::{level_count, levels_of};
use super::names::split_quantity;
use super::pattern::{PathMatch, REPEAT_NAME};
use super::settings::TEST_SETTING;
use crate::generated_names::states_routing;
use crate::run::view::RunView;

pub(super) use self::reported_load::describe_ignored_loads;
pub(super) use self::stated::describe_load;

/// The value of a run that has none. It is displayed and serialized like any other value.
const MISSING: &str = "–";

// The names of dimensions that have rules of their own. Users type them, so they never change.
const CLIENTS: &str = "clients";
pub(super) const FILE: &str = "file";
const PATH: &str = "path";
const RATE: &str = "rate";
const SWEEP: &str = "sweep";
const TOOL: &str = "tool";
const URL: &str = "url";

/// Settings that decide what a request does.
const WORK_SETTINGS: [&str; 7] =
    [TEST_SETTING, PATH, "payload", "scale", "query mode", "value_bytes", "mix"];

/// In the order in which they are preferred for comparing and naming.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DimensionKind {
    /// A tag, or a name of the user's pattern.
    Tag,
    Folder,
    Name,
    Setting,
    Load,
}

impl DimensionKind {
    /// Whether it only names runs, and changes no setting.
    pub(super) fn is_label(self) -> bool {
        matches!(self, DimensionKind::Tag | DimensionKind::Folder | DimensionKind::Name)
    }
}

/// The lists have one entry per run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Dimension {
    pub name: String,
    pub values: Vec<String>,
    /// The dimensions that always change together with it.
    pub coupled: Vec<Dimension>,
    /// The values as they read in a sentence: `8 clients`, `not sticky`.
    #[serde(skip)]
    pub phrases: Vec<String>,
    #[serde(skip)]
    pub numbers: Option<Vec<f64>>,
    /// Its name by position, such as `folder2`, if it is named after its key.
    #[serde(skip)]
    replaced_name: Option<String>,
    /// The names of the dimensions that only restate it.
    #[serde(skip)]
    aliases: Vec<String>,
    #[serde(skip)]
    pub(super) kind: DimensionKind,
    #[serde(skip)]
    pub(super) levels: Vec<usize>,
}

impl Dimension {
    pub fn is_load_level(&self) -> bool {
        [CLIENTS, RATE].contains(&self.name.as_str())
    }

    /// Whether its values are sweeps, which are numbered by their starts.
    pub(super) fn numbers_sweeps(&self) -> bool {
        self.name == SWEEP && self.kind == DimensionKind::Name
    }

    /// Whether it is the path that the requests were sent to.
    pub fn is_request_path(&self) -> bool {
        self.name == PATH
    }

    pub(super) fn new(kind: DimensionKind, name: &str, values: Vec<String>) -> Dimension {
        let values = Vec::from_iter(
            values.into_iter().map(|value| if value.is_empty() { MISSING.into() } else { value }),
        );
        let levels = levels_of(&values);
        let phrase = |value: &String| match value.as_str() {
            MISSING if kind == DimensionKind::Name => "unnamed".into(),
            MISSING => format!("no {name}"),
            _ if kind == DimensionKind::Tag => phrase_with_key(name, value),
            _ => value.clone(),
        };
        Dimension {
            name: name.into(),
            phrases: values.iter().map(phrase).collect(),
            numbers: numbers_of(&values, &levels),
            coupled: Vec::new(),
            replaced_name: None,
            aliases: Vec::new(),
            kind,
            levels,
            values,
        }
    }

    fn with_phrases(mut self, phrase_of: impl Fn(&str) -> String) -> Dimension {
        for (phrase, value) in self.phrases.iter_mut().zip(&self.values) {
            if value != MISSING {
                *phrase = phrase_of(value);
            }
        }
        self
    }

    /// Itself, followed by the coupled dimensions.
    pub fn members(&self) -> impl Iterator<Item = &Dimension> {
        [self].into_iter().chain(&self.coupled)
    }

    pub(super) fn is_called(&self, name: &str) -> bool {
        let mut names = self.members().flat_map(|member| {
            member.aliases.iter().chain(&member.replaced_name).chain([&member.name])
        });
        names.any(|known| known.eq_ignore_ascii_case(name))
    }

    /// The same dimension, with the name and the values of this member.
    pub(super) fn as_member(&self, name: &str) -> Dimension {
        let mut members = Vec::from_iter(
            self.members().map(|member| Dimension { coupled: Vec::new(), ..member.clone() }),
        );
        let position = members.iter().position(|member| member.name.eq_ignore_ascii_case(name));
        let main = members.remove(position.unwrap_or_default());
        Dimension { coupled: members, ..main }
    }

    pub(super) fn has_different_known_values(&self) -> bool {
        level_count(&levels_of(self.values.iter().filter(|value| *value != MISSING))) > 1
    }

    /// Empty for a run without a name, which the other parts of a row's label describe.
    pub(super) fn phrase_among_others(&self, run: usize) -> &str {
        if self.is_label() && self.values[run] == MISSING { "" } else { &self.phrases[run] }
    }

    /// Whether its values send other requests, or another load.
    pub(super) fn changes_work(&self) -> bool {
        self.members().any(|member| match member.kind {
            DimensionKind::Load => true,
            // A setting's name is its path, such as `mix.get`.
            DimensionKind::Setting => {
                member.name.split('.').next().is_some_and(|root| WORK_SETTINGS.contains(&root))
            }
            DimensionKind::Tag | DimensionKind::Folder | DimensionKind::Name => false,
        })
    }

    /// Whether it changes no setting.
    pub(super) fn is_label(&self) -> bool {
        self.members().all(|member| member.kind.is_label())
    }

    pub(super) fn level_count(&self) -> usize {
        level_count(&self.levels)
    }

    pub(super) fn is_determined_by(&self, levels: &[usize]) -> bool {
        levels_of(levels.iter().zip(&self.levels)) == levels
    }

    /// Whether its values are the names of folders, files or runs.
    fn is_from_names(&self) -> bool {
        matches!(self.kind, DimensionKind::Folder | DimensionKind::Name)
    }

    /// `other` has the same levels. The member with the best names leads.
    fn couple_with(&mut self, mut other: Dimension) {
        if self.members().any(|member| other.is_alias_of(member)) {
            self.aliases.extend(other.replaced_name);
            self.aliases.push(other.name);
            return;
        }
        if other.naming_drawbacks() < self.naming_drawbacks() {
            std::mem::swap(self, &mut other);
            self.coupled = std::mem::take(&mut other.coupled);
        }
        self.coupled.push(other);
    }

    /// Whether it says nothing beyond `other`, which has the same levels.
    fn is_alias_of(&self, other: &Dimension) -> bool {
        let mut values = self.values.iter().zip(&other.values);
        self.kind.is_label()
            && values.all(|(label, value)| label_restates(label, &other.name, value))
    }

    fn naming_drawbacks(&self) -> NamingDrawbacks {
        NamingDrawbacks {
            has_long_phrase: self.phrases.iter().any(|text| text.chars().count() > MAX_NAME_CHARS),
            lacks_a_name: self.kind == DimensionKind::Name
                && self.values.iter().any(|value| value == MISSING),
            is_no_label: !self.kind.is_label(),
            is_no_load: self.kind != DimensionKind::Load,
            kind: self.kind,
        }
    }

    /// Whether its names only spell out a combination of `known` dimensions, and so add nothing.
    fn spells_out(&self, known: &[Dimension]) -> bool {
        let has_settings =
            |value: &String| value.contains(|c: char| c.is_ascii_digit() || c == ',');
        let coarser = known.iter().filter(|other| other.level_count() < self.level_count());
        self.is_from_names()
            && self.values.iter().any(has_settings)
            && self.is_determined_by(&joint_levels(coarser, self.levels.len()))
    }
}

/// `None` unless all values are numbers of one unit, and these tell the same runs apart as the
/// `levels`. Versions such as `v2` are no numbers.
fn numbers_of(values: &[String], levels: &[usize]) -> Option<Vec<f64>> {
    let quantities = values.iter().map(|value| split_quantity(value));
    let (units, numbers): (Vec<String>, Vec<f64>) = quantities.collect::<Option<_>>()?;
    let has_one_unit = units.iter().all(|unit| *unit == units[0] && unit != "v");
    let has_same_levels = levels_of(numbers.iter().map(|number| number.to_bits())) == levels;
    (has_one_unit && has_same_levels).then_some(numbers)
}

/// The level of each run in all these dimensions together.
pub(super) fn joint_levels<'a>(
    dimensions: impl IntoIterator<Item = &'a Dimension>,
    run_count: usize,
) -> Vec<usize> {
    dimensions.into_iter().fold(vec![0; run_count], |levels, dimension| {
        levels_of(levels.iter().zip(&dimension.levels))
    })
}

/// A number or a switch needs its key: `size 8`, `cache on`.
fn phrase_with_key(key: &str, value: &str) -> String {
    let needs_key = value.parse::<f64>().is_ok()
        || ["on", "off", "true", "false", "yes", "no"].contains(&value);
    if needs_key { format!("{key} {value}") } else { value.into() }
}

/// Empty phrases are left out.
pub(super) fn join_phrases<'a>(phrases: impl Iterator<Item = &'a String>) -> String {
    Vec::from_iter(phrases.map(String::as_str).filter(|phrase| !phrase.is_empty())).join(", ")
}

/// The names of the user's pattern, and what it has matched.
#[derive(Clone, Copy)]
pub(super) struct PatternMatches<'a> {
    pub names: &'a [String],
    pub of_runs: &'a [PathMatch],
}

/// The lists have one entry per run.
pub(super) struct GroupedFiles<'a> {
    pub runs: &'a [&'a RunView],
    pub paths: &'a [String],
    pub matched: Option<PatternMatches<'a>>,
    /// The dimensions that the user compares by and across.
    pub chosen_names: [&'a str; 2],
}

pub(super) fn find_dimensions(files: &GroupedFiles) -> Vec<Dimension> {
    let runs = files.runs;
    if runs.is_empty() {
        return Vec::new();
    }
    let mut loads = load_dimensions(runs);
    if runs.iter().all(|run| run.is_imported()) {
        for load in [ReportedLoad::Clients, ReportedLoad::Rate] {
            let Some(index) =
                loads.iter().position(|known| known.name == load.name() && known.level_count() > 1)
            else {
                continue;
            };
            if files.chosen_names.contains(&load.name()) {
                continue;
            }
            let stated = loads.remove(index);
            let others = find_dimensions_with(files, loads.clone());
            loads.splice(index..index, load.to_dimension(stated, runs, &others));
        }
    }
    find_dimensions_with(files, loads)
}

fn find_dimensions_with(files: &GroupedFiles, mut loads: Vec<Dimension>) -> Vec<Dimension> {
    let runs = files.runs;
    // A rerun in the page changes the load generator by the way, so the plan names such runs.
    let are_sent_by_fwit = runs.iter().all(|run| !run.is_imported() && !run.is_simulated());
    let generator = Vec::from_iter(loads.extract_if(.., |it| are_sent_by_fwit && it.name == TOOL));
    let stated =
        [tag_dimensions(runs), loads, plan_dimensions(runs), generator, import_dimensions(runs)];

    let mut found = Vec::new();
    for dimension in stated.into_iter().flatten() {
        add_dimension(&mut found, dimension);
    }
    match files.matched {
        None => add_name_dimensions(&mut found, runs, files.paths, files.paths),
        Some(matched) => add_pattern_dimensions(&mut found, files, matched),
    }
    found.extend(sweep_dimension(runs, &found));
    found.sort_by_key(|dimension| dimension.kind);
    found
}

fn add_pattern_dimensions(
    found: &mut Vec<Dimension>,
    files: &GroupedFiles,
    matched: PatternMatches,
) {
    let run_count = files.runs.len();
    let mut repeats = vec![String::new(); run_count];
    for (index, name) in matched.names.iter().enumerate() {
        let values = Vec::from_iter(matched.of_runs.iter().map(|path| path.values[index].clone()));
        if name == REPEAT_NAME {
            repeats = values;
        } else {
            add_dimension(found, Dimension::new(DimensionKind::Tag, name, values));
        }
    }
    let above = Vec::from_iter(matched.of_runs.iter().map(|path| path.above.clone()));
    add_name_column(found, NameColumn::SharedFolders, &above);

    // What the pattern does not name counts only if it is needed to tell runs apart.
    let levels = joint_levels(found.iter(), run_count);
    if level_count(&levels_of(levels.iter().zip(repeats))) < run_count {
        let unnamed = Vec::from_iter(matched.of_runs.iter().map(|path| path.unnamed.clone()));
        add_name_dimensions(found, files.runs, files.paths, &unnamed);
    }
}

/// Couples `new` with a dimension of the same levels, or else adds it if it tells runs apart.
fn add_dimension(found: &mut Vec<Dimension>, mut new: Dimension) {
    new.choose_free_name(found);
    if let Some(known) = found.iter_mut().find(|known| known.levels == new.levels) {
        known.couple_with(new);
    } else if new.level_count() > 1 && !new.spells_out(found) {
        found.push(new);
    }
}

/// What speaks against naming coupled dimensions after one. The least wins, and earlier fields
/// count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NamingDrawbacks {
    has_long_phrase: bool,
    lacks_a_name: bool,
    is_no_label: bool,
    is_no_load: bool,
    kind: DimensionKind,
}

/// Whether a label only repeats the `value` that the same run has in a `dimension`. Labels are the
/// user's free text, so this goes by the usual ways to write a setting into a name.
fn label_restates(label: &str, dimension: &str, value: &str) -> bool {
    let is_assignment = label.contains('=') && ![URL, PATH, TOOL].contains(&dimension);
    let is_routing = stated::is_of_routing(dimension) && states_routing(label);
    let is_same_number =
        split_quantity(label).is_some_and(|(_, number)| value.parse() == Ok(number));
    label == value || is_assignment || is_routing || is_same_number
}
