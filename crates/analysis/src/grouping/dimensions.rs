//! Finds the dimensions of runs: the tags, folders, names and settings in which they differ.

use crate::run::compare::{PlanDifference, diff_run_plans};
use crate::run::view::{RunFile, RunView};
use crate::sweep::short_name_of_path;
use fwit_run_file::import_source::file_stem;
use serde::Serialize;

use super::MAX_NAME_CHARS;
use super::names::{
    independent_parts, level_count, levels_of, remove_job_numbers, remove_repeat_numbers,
    split_quantity, without_timestamps_and_seeds,
};
use super::settings::load_generator_name;
use super::settings::{DifferingSetting, IMPORTED_SETTINGS, is_generated_field};
use fwit_run_file::count_format::format_count_with_noun;

const MISSING: &str = "–";
/// Bounds the work for a hostile name.
const MAX_ANALYSED_CHARS: usize = 300;

/// In the order in which they are preferred for comparing and naming.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DimensionKind {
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
        let (levels, quantities) = (
            levels_of(&values),
            values.iter().map(|value| split_quantity(value)).collect::<Option<Vec<_>>>(),
        );
        let quantities = quantities.filter(|all| {
            all.iter().all(|(unit, _)| *unit == all[0].0 && unit != "v")
                && levels_of(all.iter().map(|(_, number)| number.to_bits())) == levels
        });
        let phrase = |value: &String| match value.as_str() {
            MISSING => format!("no {name}"),
            _ if kind == DimensionKind::Tag
                && (value.parse::<f64>().is_ok()
                    || ["on", "off", "true", "false", "yes", "no"].contains(&value.as_str())) =>
            {
                format!("{name} {value}")
            }
            _ => value.clone(),
        };
        Dimension {
            name: name.into(),
            phrases: values.iter().map(phrase).collect(),
            numbers: quantities.map(|all| all.into_iter().map(|(_, number)| number).collect()),
            coupled: Vec::new(),
            kind,
            levels,
            values,
        }
    }

    fn with_phrases(mut self, phrase: impl Fn(&str) -> String) -> Dimension {
        self.phrases
            .iter_mut()
            .zip(&self.values)
            .filter(|(_, value)| *value != MISSING)
            .for_each(|(text, value)| *text = phrase(value));
        self
    }

    /// Itself, followed by the coupled dimensions.
    pub fn members(&self) -> impl Iterator<Item = &Dimension> {
        [self].into_iter().chain(&self.coupled)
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
                || name.contains('=')
                || other.name == "sticky" && name.contains("sticky")
                || split_quantity(name).is_some_and(|(_, number)| value.parse() == Ok(number))
        };
        matches!(self.kind, DimensionKind::Name | DimensionKind::Folder)
            && self.values.iter().zip(&other.values).all(spells)
    }

    fn couple_with(&mut self, mut other: Dimension) {
        if self.members().any(|member| {
            other.restates(member) || (&*member.name, &*other.name) == ("sticky", "send_to_leader")
        }) {
            return;
        }
        let rank = |dimension: &Dimension| {
            (
                dimension.phrases.iter().any(|phrase| phrase.chars().count() > MAX_NAME_CHARS),
                dimension.kind > DimensionKind::Name,
                dimension.kind != DimensionKind::Load,
                dimension.kind,
            )
        };
        if rank(&other) < rank(self) {
            std::mem::swap(self, &mut other);
            self.coupled = std::mem::take(&mut other.coupled);
        }
        self.coupled.push(other);
    }
}

/// The path that says most about a run that was found in the file `opened`, which may be empty.
pub fn source_path<'a>(file: &'a RunFile, opened: &'a str) -> &'a str {
    let stated =
        file.opened_from.as_deref().or(file.source.as_ref().map(|source| source.file.as_str()));
    stated.filter(|_| opened.is_empty() || opened.ends_with(".html")).unwrap_or(opened)
}

/// The path of an item that was imported from the file `opened`. An archive counts as a folder.
pub fn entry_path(opened: &str, entry: &str) -> String {
    match [".zip", ".tar", ".tgz", ".tar.gz", ".tar.zst"]
        .iter()
        .find_map(|extension| opened.strip_suffix(extension))
    {
        Some(archive) => format!("{archive}/{entry}"),
        None => {
            opened.trim_end_matches(|c| c != '/' && c != '\\').to_string()
                + entry.rsplit(['/', '\\']).next().unwrap_or(entry)
        }
    }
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

pub(super) fn find_dimensions(runs: &[&RunView], paths: &[String]) -> Vec<Dimension> {
    if runs.iter().all(|run| run.file.source.is_some()) {
        let others = find_dimensions_except(runs, paths, "clients");
        if are_clients_measured(runs, &joint_levels(&others, runs.len())) {
            return others;
        }
    }
    find_dimensions_except(runs, paths, "")
}

/// At a fixed arrival rate, a file has the peak number of users, which is a result and no setting.
/// It then varies slightly between runs of the same level.
fn are_clients_measured(runs: &[&RunView], levels: &[usize]) -> bool {
    const MAX_RATIO: f64 = 1.2;
    let mut counts =
        Vec::from_iter(levels.iter().zip(runs.iter().map(|run| run.file.concurrency.clients)));
    counts.sort_unstable();
    counts.dedup();
    counts.array_windows().any(|[(a, fewer), (b, more)]| {
        a == b
            && f64::from(*more) < MAX_RATIO * f64::from(*fewer)
            && (fewer % 5, more % 5) != (0, 0)
    })
}

fn find_dimensions_except(
    runs: &[&RunView],
    paths: &[String],
    ignored_load: &str,
) -> Vec<Dimension> {
    let mut found = Vec::new();
    for dimension in [
        tag_dimensions(runs),
        load_dimensions(runs).into_iter().filter(|load| load.name != ignored_load).collect(),
        plan_dimensions(runs),
        import_dimensions(runs),
    ]
    .concat()
    {
        add_dimension(&mut found, dimension);
    }
    let paths =
        Vec::from_iter(runs.iter().enumerate().map(|(index, run)| {
            source_path(&run.file, paths.get(index).map_or("", String::as_str))
        }));
    let file_name = |(run, path): (&&RunView, &&str)| {
        let stem = file_stem(path).trim_end_matches(".fwit");
        // The default file name consists of the run's name and ID.
        if stem.ends_with(&format!("-{}", run.file.id)) { "" } else { stem }.to_string()
    };
    let own_name = |run: &&RunView| match &run.file.source {
        Some(source) => {
            let test = run.file.environment.get("test").map(|test| format!(" ({test})"));
            let name = run.file.name.trim_start_matches(&format!("{}: ", source.tool));
            test.and_then(|test| name.strip_suffix(&test)).unwrap_or(name).to_string()
        }
        // A generated name only repeats the setting.
        None => run.file.name.replace(", not sticky", "").replace(", sticky", ""),
    };
    let names = [
        ("name", runs.iter().map(own_name).collect()),
        ("file", runs.iter().zip(&paths).map(file_name).collect()),
    ];
    let has_folder_per_run = level_count(&levels_of(
        paths.iter().map(|path| path.rsplit_once(['/', '\\']).map(|(folder, _)| folder)),
    )) == runs.len();
    let folders = folder_columns(&paths);
    let last_folder = folders.len().saturating_sub(1);
    for (index, (label, column)) in
        folders.into_iter().map(|column| ("folder", column)).chain(names).enumerate()
    {
        let kind = if label == "folder" { DimensionKind::Folder } else { DimensionKind::Name };
        let names_run = kind == DimensionKind::Name || has_folder_per_run && index == last_folder;
        let mut column = Vec::from_iter(
            column
                .iter()
                .map(|name| String::from_iter(name.chars().take(MAX_ANALYSED_CHARS)))
                .map(|name| if names_run { without_timestamps_and_seeds(&name) } else { name }),
        );
        remove_job_numbers(&mut column, &joint_levels(&found, runs.len()));
        remove_repeat_numbers(&mut column, &joint_levels(&found, runs.len()), !names_run);
        for part in independent_parts(&column) {
            add_dimension(&mut found, Dimension::new(kind, label, part));
        }
    }
    found.sort_by_key(|dimension| dimension.kind);
    found
}

fn add_dimension(found: &mut Vec<Dimension>, mut new: Dimension) {
    let is_name = matches!(new.kind, DimensionKind::Folder | DimensionKind::Name);
    let is_taken =
        |name: &String| found.iter().flat_map(Dimension::members).any(|known| known.name == *name);
    let unit = new
        .numbers
        .as_ref()
        .and_then(|_| split_quantity(new.values.first()?))
        .map(|(unit, _)| unit)
        .filter(|unit| is_name && !unit.is_empty());
    new.name = unit
        .into_iter()
        .chain([new.name.clone()])
        .chain((2..).map(|number| format!("{}{number}", new.name)))
        .find(|name| !is_taken(name))
        .unwrap_or_default();
    // A name that spells out a combination of other dimensions adds nothing.
    let is_derived = is_name
        && new.is_determined_by(&joint_levels(
            found.iter().filter(|known| known.level_count() < new.level_count()),
            new.levels.len(),
        ));
    match found.iter_mut().find(|known| known.levels == new.levels) {
        Some(known) => known.couple_with(new),
        None if new.level_count() > 1 && !is_derived => found.push(new),
        None => {}
    }
}

/// One column for each depth, if all paths are equally deep.
fn folder_columns(paths: &[&str]) -> Vec<Vec<String>> {
    let folders = Vec::from_iter(paths.iter().map(|path| {
        let mut parts =
            Vec::from_iter(path.split(['/', '\\']).filter(|part| !["", "."].contains(part)));
        parts.pop();
        parts
    }));
    let depth = folders.iter().map(Vec::len).min().unwrap_or_default();
    if folders.iter().all(|parts| parts.len() == depth) {
        return (0..depth)
            .map(|index| folders.iter().map(|parts| parts[index].into()).collect())
            .collect();
    }
    let shared = (0..depth.saturating_sub(1))
        .take_while(|index| folders.iter().all(|parts| parts[*index] == folders[0][*index]))
        .count();
    vec![folders.iter().map(|parts| parts[shared..].join("/")).collect()]
}

fn tag_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    fn tags(run: &RunView) -> impl Iterator<Item = (&str, &str)> {
        run.file
            .labels
            .tags
            .iter()
            .filter_map(|tag| tag.split_once('='))
            .map(|(key, value)| (key.trim(), value.trim()))
    }
    let mut keys = vec!["", "seed", "date", "time", "run", "repeat", "rep", "round"];
    let mut dimensions = Vec::new();
    for (key, _) in runs.iter().flat_map(|run| tags(run)) {
        if !keys.contains(&key) {
            keys.push(key);
            dimensions.push(Dimension::new(
                DimensionKind::Tag,
                key,
                runs.iter()
                    .map(|run| {
                        Vec::from_iter(tags(run).filter(|tag| tag.0 == key).map(|tag| tag.1))
                            .join("+")
                    })
                    .collect(),
            ));
        }
    }
    dimensions
}

fn stated_by(
    runs: &[&RunView],
    kind: DimensionKind,
    name: &str,
    value: &dyn Fn(&RunView) -> Option<String>,
) -> Dimension {
    Dimension::new(kind, name, runs.iter().map(|run| value(run).unwrap_or_default()).collect())
}

fn load_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let clients = |RunView { file, .. }: &RunView| {
        Some(if file.source.is_some() { file.concurrency.clients } else { file.plan.load.clients })
            .filter(|count| *count > 0)
            .map(|count| count.to_string())
    };
    let rate = |RunView { file, .. }: &RunView| {
        if file.source.is_some() {
            file.concurrency.offered_per_s
        } else {
            file.plan.load.rate_per_s
        }
        .filter(|_| file.capacity.is_none())
        .map(|rate| rate.to_string())
    };
    vec![
        stated_by(runs, DimensionKind::Load, "clients", &clients).with_phrases(|count| {
            format_count_with_noun(count.parse().unwrap_or_default(), "client")
        }),
        stated_by(runs, DimensionKind::Load, "rate", &rate)
            .with_phrases(|rate| format!("{rate}/s")),
        stated_by(runs, DimensionKind::Setting, "tool", &|run| Some(load_generator_name(run))),
        stated_by(runs, DimensionKind::Setting, "limit", &|run| {
            Some(run.file.capacity.as_ref()?.limit.clone())
        }),
    ]
}

fn plan_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let own = Vec::from_iter(runs.iter().copied().filter(|run| run.file.source.is_none()));
    let mut differences = diff_run_plans(&own);
    differences.retain(|difference| {
        !["seed", "version", "load.entities", "load.rate_per_s"]
            .contains(&difference.field.as_str())
            && !is_generated_field(&difference.field)
    });
    differences.sort_by_key(|difference| difference.field.starts_with("cluster."));
    let convert = |PlanDifference { field, values }| {
        let mut values = values.iter().map(|value| {
            value.strip_suffix(".0").filter(|whole| whole.parse::<u64>().is_ok()).unwrap_or(value)
        });
        let values = runs
            .iter()
            .map(|run| {
                run.file.source.is_none().then(|| values.next()).flatten().unwrap_or(MISSING).into()
            })
            .collect();
        let difference = PlanDifference { field, values };
        let setting = DifferingSetting::from_plans(&difference);
        let mut dimension = Dimension::new(
            DimensionKind::Setting,
            short_name_of_path(&difference.field),
            setting.values,
        );
        for ((phrase, value), known) in
            dimension.phrases.iter_mut().zip(&dimension.values).zip(setting.phrases)
        {
            if value != MISSING && !known.is_empty() && known.chars().count() <= MAX_NAME_CHARS {
                *phrase = known;
            }
        }
        dimension
    };
    differences.into_iter().map(convert).collect()
}

/// A server that is started for each run often gets a new port from the system.
fn without_ephemeral_port(url: &str) -> String {
    const FIRST_EPHEMERAL_PORT: u16 = 10_000;
    url.split_inclusive([':', '/', ' '])
        .scan(false, |is_port, part| {
            let number = part.trim_end_matches(['/', ' ']);
            let is_ephemeral = std::mem::replace(is_port, part.ends_with(':'))
                && number.parse().is_ok_and(|port: u16| port >= FIRST_EPHEMERAL_PORT);
            Some(if is_ephemeral { part.replacen(number, "*", 1) } else { part.into() })
        })
        .collect()
}

fn import_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
    let url = |run: &RunView| {
        let mut urls = Vec::from_iter(
            run.file.plan.cluster.nodes.iter().map(|node| node.url.trim_start_matches("http://")),
        );
        urls.sort_unstable();
        run.file.source.as_ref().map(|_| urls.join(" "))
    };
    let mut urls = stated_by(runs, DimensionKind::Setting, "url", &url);
    if urls.level_count() == runs.len() && runs.len() > 3 {
        urls = Dimension::new(
            urls.kind,
            "url",
            urls.values.iter().map(|url| without_ephemeral_port(url)).collect(),
        );
    }
    // The operation of a tool that loads one URL is named after its path.
    let path = |run: &RunView| match &run.ops[..] {
        [(name, _)] if run.file.source.is_some() && name.starts_with('/') => Some(name.clone()),
        _ => None,
    };
    let mut dimensions = vec![urls];
    if runs.iter().all(|run| path(run).is_some()) {
        dimensions.push(stated_by(runs, DimensionKind::Setting, "path", &path));
    }
    for name in IMPORTED_SETTINGS {
        dimensions.push(
            stated_by(runs, DimensionKind::Setting, name, &|run| {
                run.file.source.as_ref().and(run.file.environment.get(name).cloned())
            })
            .with_phrases(|value| {
                if name == "test" { value.into() } else { format!("{name} {value}") }
            }),
        );
    }
    dimensions
}

#[cfg(test)]
#[test]
fn only_ephemeral_ports_are_ignored() {
    assert_eq!(without_ephemeral_port("a:41234/40000 b:8080"), "a:*/40000 b:8080");
}
