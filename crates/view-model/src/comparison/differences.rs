//! Lists the settings that differ between compared runs.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::grouping::settings::{
    DifferingSetting, differing_settings, load_generator_name,
};
use fwit_analysis::run::view::RunView;

use super::setting_labels::is_field_of_list_entry;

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
    let requests =
        changed_requests(runs).into_iter().map(|op| (format!("Request “{op}”"), "differs".into()));
    generators.into_iter().chain(settings).chain(requests).collect()
}

/// Without the fields of list entries, which have no readable labels.
pub(super) fn listed_settings(runs: &[&RunView]) -> impl Iterator<Item = DifferingSetting> + use<> {
    differing_settings(runs).into_iter().filter(|setting| !is_field_of_list_entry(setting))
}

/// The operations that have the same name in another run, but another request. Runs of plain URLs
/// are left out, because their names show the requests.
pub(super) fn changed_requests<'a>(runs: &[&'a RunView]) -> BTreeSet<&'a str> {
    let protocols = runs.iter().flat_map(|run| &run.file.plan.cluster.custom);
    let operations = protocols
        .filter(|protocol| !protocol.no_status_requests)
        .flat_map(|protocol| &protocol.operations);
    let mut first_requests = BTreeMap::new();
    let changed = operations
        .filter(|spec| **first_requests.entry(&spec.name).or_insert(&spec.request) != spec.request);
    changed.map(|spec| spec.name.as_str()).collect()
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
