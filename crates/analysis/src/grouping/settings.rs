//! The settings in which compared runs differ, as the user knows them from the form.

use fwit_plan::plan::ROUTING_FIELDS;
use fwit_plan::plan::fields::{field_label, format_field_value_with_unit};
use fwit_quantities::units::{Micros, capitalize, format_planned_duration};
use fwit_run_file::connection_settings::CONNECTION_SETTINGS;
use fwit_run_file::import_source::{IMPORTED_PROTOCOL, PLANNED_DURATION};
use fwit_run_file::text_format::format_count_with_noun;

use crate::run::compare::{PlanDifference, diff_run_plans};
use crate::run::view::{RunEndReason, RunView};

const RATE_PATH: &str = "load.rate";
const PROTOCOL_PATH: &str = "cluster.protocol";

/// The settings that differ, the load first. Faults are left out, because results report what was
/// injected instead of what was planned.
pub fn differing_settings(runs: &[&RunView]) -> Vec<DifferingSetting> {
    let mut settings = Vec::from_iter(differing_clients(runs));
    let differences = relevant_plan_differences(runs);
    settings.extend(differences.iter().map(|it| DifferingSetting::from_plans(it, runs)));
    settings.extend(tool_setting_names().filter_map(|name| differing_tool_setting(runs, name)));
    settings.extend(differing_duration(runs));
    settings
}

/// The clients are taken from the measurements, so that files of other tools have them too.
fn differing_clients(runs: &[&RunView]) -> Option<DifferingSetting> {
    let entries = runs.iter().map(|run| match u64::from(run.file.concurrency.clients) {
        0 => RunSetting { value: "unknown".into(), phrase: None },
        count => RunSetting {
            value: count.to_string(),
            phrase: Some(format_count_with_noun(count, "client")),
        },
    });
    let setting = DifferingSetting::if_different("Clients", entries.collect())?;
    Some(DifferingSetting { is_basic: true, ..setting })
}

/// `None` also if a run does not state it.
fn differing_tool_setting(runs: &[&RunView], name: &str) -> Option<DifferingSetting> {
    let mut entries = Vec::new();
    for run in runs {
        let value = tool_setting(run, name)?;
        let phrase = run.is_native().then(|| format!("{name} {value}"));
        entries.push(RunSetting { value, phrase });
    }
    DifferingSetting::if_different(&capitalize(name), entries)
}

/// Longer values are not shown outside the table of settings.
const MAX_SHORT_VALUE_CHARS: usize = 20;

/// The lists have one entry per run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DifferingSetting {
    pub label: String,
    /// Its path in a plan. `None` if it is taken from the measurements, or from another tool.
    pub field: Option<String>,
    pub values: Vec<String>,
    /// The value in a run's name: `20 clients`, `not sticky`. Empty if it does not name the run.
    pub phrases: Vec<String>,
    /// Whether it is the number of clients or the routing, which are the first choice for names.
    pub is_basic: bool,
}

/// A setting in one run.
struct RunSetting {
    value: String,
    /// `None` if the value does not name the run.
    phrase: Option<String>,
}

impl DifferingSetting {
    pub fn has_short_values(&self) -> bool {
        self.values.iter().all(|value| value.chars().count() <= MAX_SHORT_VALUE_CHARS)
    }

    pub fn is_seed(&self) -> bool {
        self.field.as_deref() == Some(SEED_PATH)
    }

    /// The operation whose weight it is.
    pub fn weighted_operation(&self) -> Option<&str> {
        self.field.as_deref()?.strip_prefix(MIX_PREFIX)
    }

    fn new(label: String, runs: Vec<RunSetting>) -> DifferingSetting {
        let (values, phrases) =
            runs.into_iter().map(|run| (run.value, run.phrase.unwrap_or_default())).unzip();
        DifferingSetting { label, field: None, values, phrases, is_basic: false }
    }

    /// `None` if all values are equal.
    fn if_different(label: &str, runs: Vec<RunSetting>) -> Option<DifferingSetting> {
        let differs = runs.windows(2).any(|pair| pair[0].value != pair[1].value);
        differs.then(|| DifferingSetting::new(label.into(), runs))
    }

    /// Words a plan's field for the name of a run. `difference` has a value for each of `runs`.
    pub(super) fn from_plans(difference: &PlanDifference, runs: &[&RunView]) -> DifferingSetting {
        let PlanDifference { field, values } = difference;
        let label = field_label(field);
        let is_routing = ROUTING_FIELDS.contains(&field.as_str());
        let routings =
            Vec::from_iter(runs.iter().filter(|_| is_routing).map(|run| run.routing_label()));
        // Both ways to stick to the leader have one label.
        let routings_differ = routings.windows(2).any(|pair| pair[0] != pair[1]);
        let runs = Vec::from_iter(values.iter().enumerate().map(|(run, value)| {
            let value = format_field_value_with_unit(field, value);
            let phrase = match routings_differ {
                true => routings.get(run).cloned(),
                false => describe_value(field, &label, &value),
            };
            RunSetting { phrase, value }
        }));
        DifferingSetting {
            field: Some(field.clone()),
            is_basic: routings_differ,
            ..DifferingSetting::new(label, runs)
        }
    }
}

#[derive(Clone, Copy)]
enum ValueKind {
    On,
    Off,
    Absent,
    Other,
}

impl ValueKind {
    /// A [`PlanDifference`] has its values only as text. `value` is from [`format_field_value_with_unit`].
    fn of_formatted(value: &str) -> ValueKind {
        match value {
            "yes" => ValueKind::On,
            "no" => ValueKind::Off,
            PlanDifference::ABSENT | "none" => ValueKind::Absent,
            _ => ValueKind::Other,
        }
    }
}

fn describe_value(field: &str, label: &str, value: &str) -> Option<String> {
    let label = label.to_lowercase();
    Some(match (field, ValueKind::of_formatted(value)) {
        (_, ValueKind::Absent) => return None,
        (_, ValueKind::On) => format!("{label} on"),
        (_, ValueKind::Off) => format!("{label} off"),
        (RATE_PATH | PROTOCOL_PATH, _) => value.into(),
        _ => format!("{label} {value}"),
    })
}

/// The clients and the duration are taken from the measurements instead.
const IGNORED_PATHS: [&str; 4] = ["load.clients", "load.duration", "version", "cluster.sim.leader"];
const SEED_PATH: &str = "seed";
const MIX_PREFIX: &str = "mix.";
const FAULTS_PREFIX: &str = "chaos";
const CLUSTER_PREFIX: &str = "cluster.";
const SIMULATION_PREFIX: &str = "cluster.sim";

/// Whether fwit derives a field from others. Extra addresses follow from the number of clients.
pub fn is_generated_field(field: &str) -> bool {
    field.starts_with("cluster.nodes.") && field.contains(".extra_addresses")
}

fn relevant_plan_differences(runs: &[&RunView]) -> Vec<PlanDifference> {
    let mut plans = diff_run_plans(runs);
    let has_real_run = runs.iter().any(|run| !run.is_simulated());
    plans.retain(|PlanDifference { field, .. }| {
        let is_reported_elsewhere =
            IGNORED_PATHS.contains(&field.as_str()) || field.starts_with(FAULTS_PREFIX);
        let is_simulation_only = has_real_run && field.starts_with(SIMULATION_PREFIX);
        !(is_reported_elsewhere || is_simulation_only || is_generated_field(field))
    });
    plans.sort_by_key(|difference| Relevance::of_field(&difference.field));
    plans
}

/// The most relevant comes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    Routing,
    Other,
    /// Two clusters differ in many details, which would hide a different load.
    Cluster,
    Seed,
}

impl Relevance {
    fn of_field(path: &str) -> Relevance {
        match path {
            _ if ROUTING_FIELDS.contains(&path) => Relevance::Routing,
            SEED_PATH => Relevance::Seed,
            _ if path.starts_with(CLUSTER_PREFIX) => Relevance::Cluster,
            _ => Relevance::Other,
        }
    }
}

/// The setting that names one of several tests of a tool.
pub(super) const TEST_SETTING: &str = "test";
/// The entries of an imported run's environment that are settings of its tool.
const IMPORTED_SETTINGS: [&str; 7] =
    [TEST_SETTING, "threads", "pipelining", "workers", "scale", "query mode", "payload"];

/// The settings of a load generator that no plan has.
pub(super) fn tool_setting_names() -> impl Iterator<Item = &'static str> {
    IMPORTED_SETTINGS.into_iter().chain(CONNECTION_SETTINGS.map(|setting| setting.label))
}

/// `None` if the run's load generator has no such setting, or does not state it.
pub(super) fn tool_setting(run: &RunView, name: &str) -> Option<String> {
    let stated = run.file.environment.get(name).cloned();
    if run.file.source.is_some() {
        return stated;
    }
    let setting =
        CONNECTION_SETTINGS.iter().find(|setting| setting.label == name && run.is_native())?;
    Some(stated.unwrap_or_else(|| setting.default.into()))
}

pub fn load_generator_name(run: &RunView) -> String {
    match &run.file.source {
        Some(source) => source.tool.clone(),
        None if run.is_simulated() => "simulation".into(),
        None if run.is_native() => "native client".into(),
        None => "browser".into(),
    }
}

/// Runs of one plan differ in their measured time by less than this factor.
const MAX_SAME_DURATION_RATIO: f64 = 1.1;

/// Finds out whether runs differ in their duration.
fn differing_duration(runs: &[&RunView]) -> Option<DifferingSetting> {
    let lengths_s = || runs.iter().map(|run| run.file.window.measured_s);
    // The duration of a number of requests is a result.
    let has_timed_run = runs.iter().any(|run| !run.file.plan.load.has_count_limit());
    let differs =
        lengths_s().any(|long| lengths_s().any(|short| long > MAX_SAME_DURATION_RATIO * short));
    // Without a plan, only the file can say that its duration was a setting.
    let is_unknown = runs.iter().any(|RunView { file, .. }| {
        file.plan.cluster.protocol == IMPORTED_PROTOCOL
            && !file.environment.contains_key(PLANNED_DURATION)
    });
    if !has_timed_run || !differs || is_unknown {
        return None;
    }

    let is_planned = runs.iter().all(|RunView { file, .. }| {
        file.source.is_none()
            && !file.plan.load.has_count_limit()
            && file.ended == RunEndReason::Completed
            && file.capacity.is_none()
    });
    let entries = lengths_s().map(|s| {
        let text = format_planned_duration(Micros::from_secs(if s < 1.0 { s } else { s.round() }));
        // A measured value names no run.
        RunSetting { phrase: is_planned.then(|| text.clone()), value: text }
    });
    DifferingSetting::if_different("Duration", entries.collect())
}
