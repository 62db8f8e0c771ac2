//! What differs between compared runs besides their speed: settings and leaders.

use fwit_analysis::grouping::settings::{
    DifferingSetting, differing_settings, load_generator_name,
};
use fwit_analysis::run::view::{Outage, RunView};

/// With more runs, only the distinct values are listed.
const MAX_RUNS_WITH_VALUES: usize = 2;
/// Long enough for an address.
const MAX_VALUE_CHARS: usize = 48;
const MAX_LISTED_LEADERS: usize = 3;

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

/// `None` unless the runs that have a leader had different ones.
pub fn describe_other_leaders(runs: &[&RunView]) -> Option<String> {
    let leaders = Vec::from_iter(runs.iter().filter_map(|run| describe_leaders(run)));
    Some(format!("The leaders were {}.", join_if_different(&leaders)?))
}

fn join_if_different(values: &[String]) -> Option<String> {
    values.windows(2).any(|pair| pair[0] != pair[1]).then(|| join_values(values))
}

pub(super) fn longest_outage(run: &RunView) -> Option<&Outage> {
    run.outages.iter().max_by_key(|outage| outage.duration())
}

/// `50 → 20` for two runs; for more, their distinct values.
pub fn join_values(values: &[String]) -> String {
    if values.len() <= MAX_RUNS_WITH_VALUES {
        return values.join(" → ");
    }
    let distinct = values.iter().enumerate().filter(|(i, value)| !values[..*i].contains(value));
    distinct.map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(" / ")
}

/// `n1`, or `n1, then n3`.
fn describe_leaders(run: &RunView) -> Option<String> {
    let spans = run.file.leadership.iter().flat_map(|leadership| &leadership.spans);
    let measured = spans.filter(|span| span.until_s >= run.file.window.warmup_s);
    let mut names: Vec<&str> = measured.filter_map(|span| span.node.as_deref()).collect();
    names.dedup();
    if names.is_empty() {
        names
            .extend(run.file.nodes.iter().find(|n| n.leads == Some(true)).map(|n| n.name.as_str()));
    }
    match names.len() {
        0 => None,
        1..=MAX_LISTED_LEADERS => Some(names.join(", then ")),
        count => Some(format!("{count} in turn")),
    }
}
