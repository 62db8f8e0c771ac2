//! Gives a dimension a name of its own.

use super::Dimension;
use super::phrases::phrase_with_key;
use crate::grouping::names::split_quantity;

impl Dimension {
    /// Gives it a name that no `known` dimension has. Names of files and folders may supply one:
    /// the key of `engine=oak`, or the unit of `8users`.
    pub(super) fn choose_free_name(&mut self, known: &[Dimension]) {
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
            let assignments = self.values.iter().filter_map(|value| value.split_once('='));
            self.phrases = assignments.map(|(key, value)| phrase_with_key(key, value)).collect();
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
}

/// The key that all values have, as in `engine=oak`.
fn common_key(values: &[String]) -> Option<&str> {
    let key = values.first()?.split_once('=')?.0;
    let has_key = |value: &String| {
        value.split_once('=').is_some_and(|(own, rest)| own == key && !rest.contains('='))
    };
    (!key.is_empty() && values.iter().all(has_key)).then_some(key)
}
