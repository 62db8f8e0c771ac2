//! The dimensions of runs: the tags, folders, names and settings in which they differ.
//!
//! A run's *level* in a dimension is the number of its value, in the order of first appearance.

mod find;
mod named;
mod stated;

use serde::Serialize;

pub(super) use self::find::{GroupedFiles, PatternMatches, find_dimensions};
pub(super) use self::stated::describe_load;
use super::MAX_NAME_CHARS;
use super::names::{level_count, levels_of, split_quantity};

/// The value of a run that has none.
const MISSING: &str = "–";

/// Settings that decide what a request does.
const WORK_SETTINGS: [&str; 7] =
    ["test", "path", "payload", "scale", "query mode", "value_bytes", "mix"];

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
        self.members().any(|member| {
            let setting = member.name.split('.').next().unwrap_or_default();
            member.kind == DimensionKind::Load
                || member.kind == DimensionKind::Setting && WORK_SETTINGS.contains(&setting)
        })
    }

    /// Whether it changes no setting.
    pub(super) fn is_label(&self) -> bool {
        self.members().all(|member| member.kind <= DimensionKind::Name)
    }

    pub(super) fn level_count(&self) -> usize {
        level_count(&self.levels)
    }

    pub(super) fn is_determined_by(&self, levels: &[usize]) -> bool {
        levels_of(levels.iter().zip(&self.levels)) == levels
    }

    /// Whether a name or folder only repeats the values of another dimension.
    fn restates(&self, other: &Dimension) -> bool {
        let spells = |(name, value): (&String, &String)| {
            name == value
                || name.contains('=') && !["url", "path", "tool"].contains(&other.name.as_str())
                || other.name == "sticky" && name.contains("sticky")
                || split_quantity(name).is_some_and(|(_, number)| value.parse() == Ok(number))
        };
        self.kind <= DimensionKind::Name && self.values.iter().zip(&other.values).all(spells)
    }

    /// `other` has the same levels. The member with the best names leads.
    fn couple_with(&mut self, mut other: Dimension) {
        let is_alias_of = |member: &Dimension| {
            other.restates(member) || member.name == "sticky" && other.name == "send_to_leader"
        };
        if self.members().any(is_alias_of) {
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

    fn naming_drawbacks(&self) -> NamingDrawbacks {
        NamingDrawbacks {
            has_long_phrase: self.phrases.iter().any(|text| text.chars().count() > MAX_NAME_CHARS),
            is_no_label: self.kind > DimensionKind::Name,
            is_no_load: self.kind != DimensionKind::Load,
            kind: self.kind,
        }
    }

    /// Whether its values are the names of folders, files or runs.
    fn is_from_names(&self) -> bool {
        matches!(self.kind, DimensionKind::Folder | DimensionKind::Name)
    }

    /// Gives it a name that no `known` dimension has. Names of files and folders may supply one:
    /// the key of `engine=oak`, or the unit of `8users`.
    fn choose_free_name(&mut self, known: &[Dimension]) {
        let is_free = |name: &String| {
            let mut members = known.iter().flat_map(Dimension::members);
            !members.any(|other| other.name == *name || other.replaced_name.as_ref() == Some(name))
        };
        let given = self.name.clone();
        let numbered = (2..).map(|number| format!("{given}{number}"));
        let mut candidates =
            self.unit_in_names().into_iter().chain([given.clone()]).chain(numbered);
        self.name = candidates.find(is_free).unwrap_or_default();

        if self.is_from_names()
            && let Some(key) = common_key(&self.values).map(String::from).filter(is_free)
        {
            let phrase = |value: &String| phrase_with_key(&key, &value[key.len() + 1..]);
            self.phrases = self.values.iter().map(phrase).collect();
            self.replaced_name = Some(std::mem::replace(&mut self.name, key));
        }
    }

    fn unit_in_names(&self) -> Option<String> {
        if !self.is_from_names() || self.numbers.is_none() {
            return None;
        }
        let (unit, _) = split_quantity(self.values.first()?)?;
        (!unit.is_empty()).then_some(unit)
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

/// What speaks against naming coupled dimensions after one. The least wins, and earlier fields
/// count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NamingDrawbacks {
    has_long_phrase: bool,
    is_no_label: bool,
    is_no_load: bool,
    kind: DimensionKind,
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

/// The key that all values have, as in `engine=oak`.
fn common_key(values: &[String]) -> Option<&str> {
    let key = values.first()?.split_once('=')?.0;
    let has_key = |value: &String| {
        value.split_once('=').is_some_and(|(own, rest)| own == key && !rest.contains('='))
    };
    (!key.is_empty() && values.iter().all(has_key)).then_some(key)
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
