//! A dimension of runs: a tag, folder, name or setting in which they differ.
//!
//! A run's *level* in a dimension is the number of its value, in the order of first appearance.

mod coupling;
mod find;
mod named;
mod naming;
mod phrases;
mod stated;

use serde::Serialize;

pub(super) use self::find::{GroupedFiles, PatternMatches, find_dimensions};
pub(super) use self::phrases::join_phrases;
use self::phrases::phrase_with_key;
pub(super) use self::stated::describe_load;
use super::levels::{level_count, levels_of};
use super::names::split_quantity;
use super::settings::TEST_SETTING;

/// The value of a run that has none. It is displayed and serialized like any other value.
const MISSING: &str = "–";

// The names of dimensions that have rules of their own. Users type them, so they never change.
pub(super) const CLIENTS: &str = "clients";
pub(super) const FILE: &str = "file";
const PATH: &str = "path";
const SEND_TO_LEADER: &str = "send_to_leader";
const STICKINESS: &str = "sticky";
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
    pub(super) fn new(kind: DimensionKind, name: &str, values: Vec<String>) -> Dimension {
        let values = Vec::from_iter(
            values.into_iter().map(|value| if value.is_empty() { MISSING.into() } else { value }),
        );
        let levels = levels_of(&values);
        let phrase = |value: &String| match value.as_str() {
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
