//! The dimensions that run files state: in their plans, tags, loads and import sources.

use std::collections::BTreeMap;

use fwit_plan::plan::ROUTING_FIELDS;
use fwit_plan::plan::fields::format_field_value;
use fwit_plan::plan::settings::short_name_of_path;
use fwit_run_file::text_format::format_count_with_noun;

use super::{
    CLIENTS, Dimension, DimensionKind, MISSING, PATH, RATE, SWEEP, TOOL, URL, joint_levels,
};
use crate::grouping::settings::{
    DifferingSetting, TEST_SETTING, is_generated_field, load_generator_name, tool_setting,
    tool_setting_names,
};
use crate::grouping::{MAX_NAME_CHARS, ROUTING_DIMENSION};
use crate::run::compare::{PlanDifference, diff_run_plans};
use crate::run::view::RunView;

/// A dimension with the `value` of each run.
fn stated_by(
    runs: &[&RunView],
    kind: DimensionKind,
    name: &str,
    value: &dyn Fn(&RunView) -> Option<String>,
) -> Dimension {
    Dimension::new(kind, name, runs.iter().map(|run| value(run).unwrap_or_default()).collect())
}

/// Fewer runs that each have their own URL probably compare different servers.
const MIN_RUNS_TO_IGNORE_PORTS: usize = 4;

/// The dimensions in the settings of other tools.
pub(super) fn import_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let mut dimensions = vec![url_dimension(runs)];
    if runs.iter().all(|run| imported_path(run).is_some()) {
        dimensions.push(stated_by(runs, DimensionKind::Setting, PATH, &imported_path));
    }
    for name in tool_setting_names() {
        let setting = stated_by(runs, DimensionKind::Setting, name, &|run| tool_setting(run, name));
        dimensions.push(setting.with_phrases(|value| {
            if name == TEST_SETTING { value.into() } else { format!("{name} {value}") }
        }));
    }
    dimensions
}

fn url_dimension(runs: &[&RunView]) -> Dimension {
    let urls = stated_by(runs, DimensionKind::Setting, URL, &imported_urls);
    if urls.level_count() != runs.len() || runs.len() < MIN_RUNS_TO_IGNORE_PORTS {
        return urls;
    }
    let values = urls.values.iter().map(|url| without_ephemeral_port(url)).collect();
    Dimension::new(urls.kind, URL, values)
}

fn imported_urls(run: &RunView) -> Option<String> {
    let nodes = run.file.plan.cluster.nodes.iter();
    let mut urls = Vec::from_iter(nodes.map(|node| node.url.trim_start_matches("http://")));
    urls.sort_unstable();
    run.file.source.is_some().then(|| urls.join(" "))
}

/// The operation of a tool that loads one URL is named after its path.
fn imported_path(run: &RunView) -> Option<String> {
    match &run.ops[..] {
        [(name, _)] if run.file.source.is_some() && name.starts_with('/') => Some(name.clone()),
        _ => None,
    }
}

/// A server that is started for each run often gets a new port from the system.
fn without_ephemeral_port(url: &str) -> String {
    const FIRST_EPHEMERAL_PORT: u16 = 10_000;
    let mut masked = String::new();
    for part in url.split_inclusive([':', '/', ' ']) {
        let number = part.trim_end_matches(['/', ' ']);
        let is_ephemeral = masked.ends_with(':')
            && number.parse().is_ok_and(|port: u16| port >= FIRST_EPHEMERAL_PORT);
        if is_ephemeral {
            masked.push_str(&part.replacen(number, "*", 1));
        } else {
            masked.push_str(part);
        }
    }
    masked
}

#[cfg(test)]
#[test]
fn only_ephemeral_ports_are_ignored() {
    assert_eq!(without_ephemeral_port("a:41234/40000 b:8080"), "a:*/40000 b:8080");
}

/// Repeats may differ in the first two. The others are among the dimensions of the load.
const IGNORED_PLAN_FIELDS: [&str; 4] = ["seed", "version", "load.clients", "load.rate"];

/// The dimensions in the plans of runs.
pub(super) fn plan_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let own_runs = Vec::from_iter(runs.iter().copied().filter(|run| run.file.source.is_none()));
    let mut differences = diff_run_plans(&own_runs);
    differences.retain(|PlanDifference { field, .. }| {
        !IGNORED_PLAN_FIELDS.contains(&field.as_str()) && !is_generated_field(field)
    });
    differences.sort_by_key(|difference| difference.field.starts_with("cluster."));
    let mut dimensions = differences.iter().map(|it| plan_dimension(runs, it)).collect();
    join_routings(runs, &mut dimensions);
    dimensions
}

/// Whether a dimension with this name is that of the routing.
pub(super) fn is_of_routing(name: &str) -> bool {
    ROUTING_FIELDS.contains(&name)
}

/// The fields that spell the routing are one choice. It has the name and the values of the first
/// field that tells all routings apart. If none does, its values are the routings' labels.
fn join_routings(runs: &[&RunView], dimensions: &mut Vec<Dimension>) {
    let Some(place) = dimensions.iter().position(|it| is_of_routing(&it.name)) else { return };
    let mut fields = Vec::from_iter(dimensions.extract_if(.., |it| is_of_routing(&it.name)));
    fields.sort_by_key(|it| ROUTING_FIELDS.iter().position(|name| *name == it.name));
    let levels = joint_levels(&fields, runs.len());
    let labelled = || {
        let label =
            |run: &RunView| run.file.source.is_none().then(|| run.file.plan.routing_label());
        Some(stated_by(runs, DimensionKind::Setting, &fields[0].name, &label))
            .filter(|labelled| labelled.levels == levels)
    };
    let Some(mut joined) = fields.iter().find(|it| it.levels == levels).cloned().or_else(labelled)
    else {
        dimensions.splice(place..place, fields);
        return;
    };
    let others = fields.into_iter().map(|field| field.name).filter(|name| *name != joined.name);
    joined.aliases = others.chain([ROUTING_DIMENSION.into()]).collect();
    dimensions.insert(place, joined);
    // A routing may replace the reads in the mix by local ones.
    dimensions.retain(|it| {
        !(it.name.starts_with("mix.") && it.levels != levels && it.is_determined_by(&levels))
    });
}

/// `difference` has values only for those `runs` that are not imported.
fn plan_dimension(runs: &[&RunView], difference: &PlanDifference) -> Dimension {
    let mut own_values = difference.values.iter().map(|value| without_zero_fraction(value));
    let mut values = Vec::new();
    for run in runs {
        let value = if run.file.source.is_none() { own_values.next() } else { None };
        values.push(value.unwrap_or(MISSING).to_owned());
    }
    let field = &difference.field;
    // Programs read the values from JSON and CSV, so they have no unit.
    let plain = Vec::from_iter(values.iter().map(|value| format_field_value(value)));
    let setting =
        DifferingSetting::from_plans(&PlanDifference { field: field.clone(), values }, runs);

    let mut dimension = Dimension::new(DimensionKind::Setting, &short_name_of_path(field), plain);
    for (run, phrase) in setting.phrases.into_iter().enumerate() {
        let fits = !phrase.is_empty() && phrase.chars().count() <= MAX_NAME_CHARS;
        if fits && dimension.values[run] != MISSING {
            dimension.phrases[run] = phrase;
        }
    }
    dimension
}

/// `8` for `8.0`.
fn without_zero_fraction(value: &str) -> &str {
    value.strip_suffix(".0").filter(|whole| whole.parse::<u64>().is_ok()).unwrap_or(value)
}

fn clients(RunView { file, .. }: &RunView) -> Option<String> {
    let count =
        if file.source.is_some() { file.concurrency.clients } else { file.plan.load.clients };
    (count > 0).then(|| count.to_string())
}

fn rate(RunView { file, .. }: &RunView) -> Option<String> {
    let rate = if file.source.is_some() {
        file.concurrency.offered_per_s
    } else {
        file.plan.load.rate_per_s
    };
    rate.filter(|_| file.capacity.is_none()).map(|rate| rate.to_string())
}

/// `500/s` for a fixed rate, or else `8 clients`. Empty if the run states neither.
pub(in crate::grouping) fn describe_load(run: &RunView) -> String {
    let clients = clients(run)
        .map(|count| format_count_with_noun(count.parse().unwrap_or_default(), "client"));
    rate(run).map(|rate| format!("{rate}/s")).or(clients).unwrap_or_default()
}

pub(super) fn load_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    vec![
        stated_by(runs, DimensionKind::Load, CLIENTS, &clients).with_phrases(|count| {
            format_count_with_noun(count.parse().unwrap_or_default(), "client")
        }),
        stated_by(runs, DimensionKind::Load, RATE, &rate).with_phrases(|rate| format!("{rate}/s")),
        stated_by(runs, DimensionKind::Setting, TOOL, &|run| Some(load_generator_name(run))),
        stated_by(runs, DimensionKind::Setting, "limit", &|run| {
            Some(run.file.capacity.as_ref()?.limit.clone())
        }),
    ]
}

/// The sweeps in the order of their starts. `None` unless runs of two would otherwise be repeats.
pub(super) fn sweep_dimension(runs: &[&RunView], others: &[Dimension]) -> Option<Dimension> {
    let id_of = |run: &RunView| run.file.sweep.as_ref().map(|sweep| sweep.id.clone());
    let mut sweep_by_group = BTreeMap::new();
    let mut members = joint_levels(others, runs.len()).into_iter().zip(runs);
    let are_pooled = members.any(|(group, run)| {
        id_of(run).is_some_and(|id| *sweep_by_group.entry(group).or_insert(id.clone()) != id)
    });
    let mut by_start = are_pooled.then(|| runs.to_vec())?;
    by_start.sort_by_key(|run| &run.file.started_at);
    let mut numbers = BTreeMap::new();
    for id in by_start.into_iter().filter_map(id_of) {
        let next = numbers.len() + 1;
        numbers.entry(id).or_insert(next);
    }
    let name = |run: &RunView| Some(format!("{SWEEP} {}", numbers[&id_of(run)?]));
    // They are versions, and no points of a curve.
    Some(Dimension { numbers: None, ..stated_by(runs, DimensionKind::Name, SWEEP, &name) })
}

/// Tags with these keys only tell repeats apart.
const IGNORED_TAG_KEYS: [&str; 8] = ["", "seed", "date", "time", "run", "repeat", "rep", "round"];

/// The keys and values of a run's `key=value` tags.
fn tags(run: &RunView) -> impl Iterator<Item = (&str, &str)> {
    let pairs = run.file.labels.tags.iter().filter_map(|tag| tag.split_once('='));
    pairs.map(|(key, value)| (key.trim(), value.trim()))
}

/// The dimensions in the tags of runs.
pub(super) fn tag_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let mut dimensions = Vec::<Dimension>::new();
    for (key, _) in runs.iter().flat_map(|run| tags(run)) {
        if IGNORED_TAG_KEYS.contains(&key) || dimensions.iter().any(|known| known.name == key) {
            continue;
        }
        let values = runs.iter().map(|run| tag_value(run, key)).collect();
        dimensions.push(Dimension::new(DimensionKind::Tag, key, values));
    }
    dimensions
}

/// `a+b` if the run has several tags with this key.
fn tag_value(run: &RunView, key: &str) -> String {
    let values = tags(run).filter(|(own_key, _)| *own_key == key).map(|(_, value)| value);
    Vec::from_iter(values).join("+")
}
