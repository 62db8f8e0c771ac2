//! Lists the settings that differ between compared runs.

use fwit_analysis::grouping::settings::{
    DifferingSetting, differing_settings, load_generator_name,
};
use fwit_analysis::grouping::{Dimension, Grouping};
use fwit_analysis::run::view::RunView;

/// With more runs, only the distinct values are listed.
const MAX_RUNS_WITH_VALUES: usize = 2;
/// Long enough for an address.
const MAX_VALUE_CHARS: usize = 48;

/// The label and the values of each setting that differs between whole runs.
pub fn list_differences(runs: &[&RunView]) -> Vec<(String, String)> {
    let generators = Vec::from_iter(runs.iter().map(|run| load_generator_name(run)));
    let generators = join_if_different(&generators).map(|values| ("Measured by".into(), values));
    let settings = listed_settings(runs).map(|setting| {
        let fits = setting.values.iter().all(|value| value.chars().count() <= MAX_VALUE_CHARS);
        let values = if fits { join_values(&setting.values) } else { "differs".into() };
        (setting.label, values)
    });
    generators.into_iter().chain(settings).collect()
}

/// Without the fields of list entries, whose labels are only paths, such as `outages.0.at_s`.
pub(super) fn listed_settings(runs: &[&RunView]) -> impl Iterator<Item = DifferingSetting> + use<> {
    let is_of_list_entry = |label: &str| label.split('.').any(|part| part.parse::<usize>().is_ok());
    differing_settings(runs).into_iter().filter(move |setting| !is_of_list_entry(&setting.label))
}

pub(super) fn join_if_different(values: &[String]) -> Option<String> {
    values.windows(2).any(|pair| pair[0] != pair[1]).then(|| join_values(values))
}

/// `50 → 20` for two runs; for more, their distinct values.
pub fn join_values(values: &[String]) -> String {
    if values.len() <= MAX_RUNS_WITH_VALUES {
        return values.join(" → ");
    }
    let distinct = values.iter().enumerate().filter(|(i, value)| !values[..*i].contains(value));
    distinct.map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(" / ")
}

/// The names and values of what else differs between the compared groups.
pub(crate) fn side_effects(grouping: &Grouping) -> impl Iterator<Item = (&str, String)> {
    /// Longer values would not leave room for a sentence on the headline's second line.
    const MAX_VALUES_CHARS: usize = 70;
    let dimensions = grouping.dimensions.iter().flat_map(Dimension::members);
    dimensions.filter(|dimension| dimension.name != grouping.by).filter_map(|dimension| {
        let text = join_values(&differing_values(grouping, dimension)?);
        let text = if text.len() <= MAX_VALUES_CHARS { text } else { "differs".into() };
        Some((dimension.name.as_str(), text))
    })
}

/// The value of each group, in the first row in which they differ.
fn differing_values(grouping: &Grouping, dimension: &Dimension) -> Option<Vec<String>> {
    for row in &grouping.rows {
        let first_runs = row.runs.iter().filter_map(|group| group.first());
        let values = Vec::from_iter(first_runs.map(|run| dimension.values[*run].clone()));
        if values.iter().any(|value| *value != values[0]) {
            return Some(values);
        }
    }
    None
}
