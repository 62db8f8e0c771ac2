//! Adds a dimension to the known ones. Dimensions that always change together become one.

use super::{Dimension, DimensionKind, PATH, SEND_TO_LEADER, STICKINESS, TOOL, URL, joint_levels};
use crate::generated_names::states_stickiness;
use crate::grouping::MAX_NAME_CHARS;
use crate::grouping::names::split_quantity;

/// Couples `new` with a dimension of the same levels, or else adds it if it tells runs apart.
pub(super) fn add_dimension(found: &mut Vec<Dimension>, mut new: Dimension) {
    new.choose_free_name(found);
    if let Some(known) = found.iter_mut().find(|known| known.levels == new.levels) {
        known.couple_with(new);
    } else if new.level_count() > 1 && !new.spells_out(found) {
        found.push(new);
    }
}

impl Dimension {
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
        let is_part_of_stickiness = other.name == STICKINESS && self.name == SEND_TO_LEADER;
        let mut values = self.values.iter().zip(&other.values);
        let restates = self.kind.is_label()
            && values.all(|(label, value)| label_restates(label, &other.name, value));
        is_part_of_stickiness || restates
    }

    fn naming_drawbacks(&self) -> NamingDrawbacks {
        NamingDrawbacks {
            has_long_phrase: self.phrases.iter().any(|text| text.chars().count() > MAX_NAME_CHARS),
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

/// What speaks against naming coupled dimensions after one. The least wins, and earlier fields
/// count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct NamingDrawbacks {
    has_long_phrase: bool,
    is_no_label: bool,
    is_no_load: bool,
    kind: DimensionKind,
}

/// Whether a label only repeats the `value` that the same run has in a `dimension`. Labels are the
/// user's free text, so this goes by the usual ways to write a setting into a name.
fn label_restates(label: &str, dimension: &str, value: &str) -> bool {
    let is_assignment = label.contains('=') && ![URL, PATH, TOOL].contains(&dimension);
    let is_stickiness = dimension == STICKINESS && states_stickiness(label);
    let is_same_number =
        split_quantity(label).is_some_and(|(_, number)| value.parse() == Ok(number));
    label == value || is_assignment || is_stickiness || is_same_number
}
