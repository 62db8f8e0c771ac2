//! Finds the dimensions of runs: the tags, folders, names and settings in which they differ.

use fwit_plan::plan::settings::short_name_of_path;
use fwit_run_file::count_format::format_count_with_noun;
use serde::Serialize;

use super::MAX_NAME_CHARS;
use super::labels::{chosen_file_name, own_name};
use super::names::{
    independent_parts, level_count, levels_of, remove_job_numbers, remove_repeat_numbers,
    split_quantity, without_timestamps_and_seeds,
};
use super::paths::{RunPath, folder_columns};
use super::pattern::{PathMatch, REPEAT_NAME};
use super::settings::load_generator_name;
use super::settings::{DifferingSetting, is_generated_field, tool_setting, tool_setting_names};
use crate::run::compare::{PlanDifference, diff_run_plans};
use crate::run::view::RunView;

const MISSING: &str = "–";
/// Bounds the work for a hostile name.
const MAX_ANALYSED_CHARS: usize = 300;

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
        let quantities =
            values.iter().map(|value| split_quantity(value)).collect::<Option<Vec<_>>>();
        let quantities = quantities.filter(|all| {
            all.iter().all(|(unit, _)| *unit == all[0].0 && unit != "v")
                && levels_of(all.iter().map(|(_, number)| number.to_bits())) == levels
        });
        let phrase = |value: &String| match value.as_str() {
            MISSING => format!("no {name}"),
            _ if kind == DimensionKind::Tag => phrase_with_key(name, value),
            _ => value.clone(),
        };
        Dimension {
            name: name.into(),
            phrases: values.iter().map(phrase).collect(),
            numbers: quantities.map(|all| all.into_iter().map(|(_, number)| number).collect()),
            coupled: Vec::new(),
            replaced_name: None,
            aliases: Vec::new(),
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

    fn couple_with(&mut self, mut other: Dimension) {
        if self.members().any(|member| {
            other.restates(member) || (&*member.name, &*other.name) == ("sticky", "send_to_leader")
        }) {
            self.aliases.extend(other.replaced_name.into_iter().chain([other.name]));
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

/// The lists have one entry per run.
pub(super) struct GroupedFiles<'a> {
    pub runs: &'a [&'a RunView],
    pub paths: &'a [String],
    /// The names of the user's pattern, and what it has matched.
    pub matched: Option<(&'a [String], Vec<PathMatch>)>,
    /// Whether the user compares by or across the clients.
    pub needs_clients: bool,
}

pub(super) fn find_dimensions(files: &GroupedFiles) -> Vec<Dimension> {
    if files.runs.iter().all(|run| run.file.source.is_some()) {
        let others = find_dimensions_except(files, "clients");
        if are_clients_measured(files.runs, &others)
            || !files.needs_clients && are_clients_incomplete(files.runs, &others)
        {
            return others;
        }
    }
    find_dimensions_except(files, "")
}

/// At a fixed arrival rate, a file has the peak number of users, which is a result and no setting.
/// It is then no round number. It varies slightly between repeats, or follows no single dimension.
fn are_clients_measured(runs: &[&RunView], others: &[Dimension]) -> bool {
    const MAX_RATIO: f64 = 1.2;
    let clients = Vec::from_iter(runs.iter().map(|run| run.file.concurrency.clients));
    let levels = joint_levels(others, runs.len());
    let mut counts = Vec::from_iter(levels.iter().zip(&clients));
    counts.sort_unstable();
    counts.dedup();
    let varies_slightly = counts.array_windows().any(|[(a, fewer), (b, more)]| {
        a == b
            && f64::from(**more) < MAX_RATIO * f64::from(**fewer)
            && (*fewer % 5, *more % 5) != (0, 0)
    });
    let follows = |levels: &[usize]| levels_of(levels.iter().zip(&clients)) == levels;
    let is_irregular = clients.iter().any(|count| *count > 10 && count % 5 != 0 && count % 4 != 0);
    varies_slightly
        || is_irregular && follows(&levels) && !others.iter().any(|other| follows(&other.levels))
}

/// Whether only some files state their clients, and these tell no further runs apart.
fn are_clients_incomplete(runs: &[&RunView], others: &[Dimension]) -> bool {
    let levels = joint_levels(others, runs.len());
    let clients =
        levels.iter().zip(runs).map(|(level, run)| (*level, run.file.concurrency.clients));
    let known = Vec::from_iter(clients.filter(|(_, count)| *count > 0));
    !others.is_empty()
        && known.len() < runs.len()
        && levels_of(&known) == levels_of(known.iter().map(|(level, _)| level))
}

fn find_dimensions_except(files: &GroupedFiles, ignored_load: &str) -> Vec<Dimension> {
    let runs = files.runs;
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
    match &files.matched {
        None => add_name_dimensions(&mut found, runs, files.paths, files.paths),
        Some((names, matches)) => {
            let mut repeats = vec![String::new(); runs.len()];
            for (index, name) in names.iter().enumerate() {
                let values =
                    Vec::from_iter(matches.iter().map(|matched| matched.values[index].clone()));
                match name.as_str() {
                    REPEAT_NAME => repeats = values,
                    _ => {
                        add_dimension(&mut found, Dimension::new(DimensionKind::Tag, name, values));
                    }
                }
            }
            let above = matches.iter().map(|matched| matched.above.clone());
            add_name_column(&mut found, DimensionKind::Folder, "folder", above.collect(), false);
            // What the pattern does not name counts only if it is needed to tell runs apart.
            if level_count(&levels_of(joint_levels(&found, runs.len()).iter().zip(repeats)))
                < runs.len()
            {
                let unnamed = Vec::from_iter(matches.iter().map(|matched| matched.unnamed.clone()));
                add_name_dimensions(&mut found, runs, files.paths, &unnamed);
            }
        }
    }
    found.sort_by_key(|dimension| dimension.kind);
    found
}

/// `parts` has the part of each path that may name dimensions.
fn add_name_dimensions(
    found: &mut Vec<Dimension>,
    runs: &[&RunView],
    paths: &[String],
    parts: &[String],
) {
    let parts = Vec::from_iter(parts.iter().map(|path| RunPath::new(path)));
    let has_folder_per_run =
        level_count(&levels_of(parts.iter().map(|path| &path.folders))) == runs.len();
    let folders = folder_columns(&parts);
    let depth = folders.len();
    for (level, column) in (1..).zip(folders) {
        add_name_column(
            found,
            DimensionKind::Folder,
            "folder",
            column,
            has_folder_per_run && level == depth,
        );
    }
    // Beside runs of fwit, an imported run keeps the name of its file.
    let has_own_runs = runs.iter().any(|run| run.file.source.is_none());
    let name_of = |(run, path): (&&RunView, &String)| match own_name(run, path) {
        name if name.is_empty() && has_own_runs && run.file.source.is_some() => {
            RunPath::new(path).file.into()
        }
        name => name,
    };
    let names = Vec::from_iter(runs.iter().zip(paths).map(name_of));
    let files = parts.iter().zip(runs).map(|(path, run)| chosen_file_name(run, path));
    // Imported runs are named after their files.
    let file_label = if runs.iter().all(|run| run.file.source.is_some())
        && level_count(&levels_of(&names)) == 1
    {
        "name"
    } else {
        "file"
    };
    let is_generated =
        |name: &String| [" client", "/s", "://"].iter().any(|part| name.contains(part));
    let prefers_files =
        runs.iter().all(|run| run.file.source.is_none()) && names.iter().all(is_generated);
    let mut columns = [("name", names), (file_label, files.collect())];
    if prefers_files {
        columns.reverse();
    }
    for (label, column) in columns {
        add_name_column(found, DimensionKind::Name, label, column, true);
    }
}

/// `names_run` is false for a folder with several runs, whose timestamp or number names them all.
fn add_name_column(
    found: &mut Vec<Dimension>,
    kind: DimensionKind,
    label: &str,
    names: Vec<String>,
    names_run: bool,
) {
    let mut column = Vec::from_iter(
        names
            .into_iter()
            .map(|name| String::from_iter(name.chars().take(MAX_ANALYSED_CHARS)))
            .map(|name| if names_run { without_timestamps_and_seeds(&name) } else { name }),
    );
    let context = joint_levels(found.iter(), column.len());
    remove_job_numbers(&mut column, &context);
    remove_repeat_numbers(&mut column, &context, !names_run);
    for part in independent_parts(&column) {
        add_dimension(found, Dimension::new(kind, label, part));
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

fn add_dimension(found: &mut Vec<Dimension>, mut new: Dimension) {
    let is_name = matches!(new.kind, DimensionKind::Folder | DimensionKind::Name);
    let is_free = |name: &String| {
        !found
            .iter()
            .flat_map(Dimension::members)
            .any(|known| known.name == *name || known.replaced_name.as_ref() == Some(name))
    };
    let unit = new
        .numbers
        .as_ref()
        .and_then(|_| split_quantity(new.values.first()?))
        .map(|(unit, _)| unit);
    let given_name = new.name.clone();
    new.name = unit
        .filter(|unit| is_name && !unit.is_empty())
        .into_iter()
        .chain([given_name.clone()])
        .chain((2..).map(|number| format!("{given_name}{number}")))
        .find(is_free)
        .unwrap_or_default();
    if let Some(key) =
        common_key(&new.values).map(String::from).filter(|key| is_name && is_free(key))
    {
        new.phrases =
            new.values.iter().map(|value| phrase_with_key(&key, &value[key.len() + 1..])).collect();
        new.replaced_name = Some(std::mem::replace(&mut new.name, key));
    }
    // A name that spells out a combination of other dimensions adds nothing.
    let is_derived = is_name
        && new.values.iter().any(|value| value.contains(|c: char| c.is_ascii_digit() || c == ','))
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
pub(super) fn describe_load(run: &RunView) -> String {
    let clients = clients(run)
        .map(|count| format_count_with_noun(count.parse().unwrap_or_default(), "client"));
    rate(run).map(|rate| format!("{rate}/s")).or(clients).unwrap_or_default()
}

fn load_dimensions(runs: &[&RunView]) -> Vec<Dimension> {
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
    for name in tool_setting_names() {
        dimensions.push(
            stated_by(runs, DimensionKind::Setting, name, &|run| tool_setting(run, name))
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
