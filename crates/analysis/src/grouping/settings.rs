//! The settings in which compared runs differ, as the user knows them from the form.

mod load_generator;

use fwit_plan::plan::field_labels::{field_label, format_field_value};
use fwit_quantities::units::{Micros, capitalize, format_planned_duration};
use fwit_run_file::count_format::format_count_with_noun;

pub use self::load_generator::load_generator_name;
pub(super) use self::load_generator::{TEST_SETTING, tool_setting, tool_setting_names};
use crate::generated_names::{NOT_STICKY, STICKY};
use crate::run::compare::{PlanDifference, diff_run_plans};
use crate::run::view::{RunEndReason, RunView};

const STICKINESS_PATH: &str = "disable_leader_stickiness";
const CLIENTS_PATH: &str = "load.entities";
/// Longer values are not shown outside the table of settings.
const MAX_SHORT_VALUE_CHARS: usize = 20;
/// Runs of one plan differ in their measured time by less than this factor.
const MAX_SAME_DURATION_RATIO: f64 = 1.1;

/// The lists have one entry per run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DifferingSetting {
    pub label: String,
    pub values: Vec<String>,
    /// The value in a run's name: `20 clients`, `not sticky`.
    pub phrases: Vec<String>,
    /// Whether it is the number of clients or stickiness, which are the first choice for names.
    pub is_basic: bool,
}

impl DifferingSetting {
    pub fn has_short_values(&self) -> bool {
        self.values.iter().all(|value| value.chars().count() <= MAX_SHORT_VALUE_CHARS)
    }

    /// `entries` has the value and the phrase of each run. `None` if all values are equal.
    fn if_different(label: &str, entries: Vec<(String, String)>) -> Option<DifferingSetting> {
        let (values, phrases): (Vec<String>, Vec<String>) = entries.into_iter().unzip();
        let differs = values.windows(2).any(|pair| pair[0] != pair[1]);
        differs.then(|| DifferingSetting { label: label.into(), values, phrases, is_basic: false })
    }

    pub(super) fn from_plans(difference: &PlanDifference) -> DifferingSetting {
        let PlanDifference { field, values } = difference;
        let label = field_label(field);
        let values: Vec<String> = values.iter().map(|v| format_field_value(field, v)).collect();
        let phrase = |value: &String| match (field.as_str(), value.as_str()) {
            (STICKINESS_PATH, "yes") => STICKY.to_string(),
            (STICKINESS_PATH, _) => NOT_STICKY.into(),
            (_, "–" | "none") => String::new(),
            (_, "yes") => format!("{} on", label.to_lowercase()),
            (_, "no") => format!("{} off", label.to_lowercase()),
            ("load.rate_per_s", _) => format!("{}/s", value.strip_suffix(".0").unwrap_or(value)),
            ("cluster.dialect", _) => value.clone(),
            _ => format!("{} {value}", label.to_lowercase()),
        };
        DifferingSetting {
            phrases: values.iter().map(phrase).collect(),
            is_basic: field == STICKINESS_PATH,
            label,
            values,
        }
    }
}

/// Whether fwit derives a field from others. Extra addresses follow from the number of clients.
pub fn is_generated_field(field: &str) -> bool {
    field.starts_with("cluster.nodes.") && field.contains(".lanes")
}

/// The settings that differ, the load first. Faults are left out, because results report what was
/// injected instead of what was planned.
pub fn differing_settings(runs: &[&RunView]) -> Vec<DifferingSetting> {
    let mut settings = Vec::from_iter(differing_clients(runs));
    settings.extend(relevant_plan_differences(runs).iter().map(DifferingSetting::from_plans));
    settings.extend(tool_setting_names().filter_map(|name| differing_tool_setting(runs, name)));
    settings.extend(differing_duration(runs));
    settings
}

fn relevant_plan_differences(runs: &[&RunView]) -> Vec<PlanDifference> {
    let mut plans = diff_run_plans(runs);
    let has_real_run = runs.iter().any(|run| !run.is_simulated());
    plans.retain(|PlanDifference { field, .. }| {
        let is_reported_elsewhere =
            [CLIENTS_PATH, "load.duration_s", "version", "cluster.sim.leader"]
                .contains(&field.as_str())
                || field.starts_with("chaos");
        let is_simulation_only = has_real_run && field.starts_with("cluster.sim");
        !(is_reported_elsewhere || is_simulation_only || is_generated_field(field))
    });
    // Two clusters differ in many details, which would hide a different load.
    plans.sort_by_key(|d| {
        (d.field != STICKINESS_PATH, d.field == "seed", d.field.starts_with("cluster."))
    });
    plans
}

/// The clients are taken from the measurements, so that files of other tools have them too.
fn differing_clients(runs: &[&RunView]) -> Option<DifferingSetting> {
    let entries = runs.iter().map(|run| match u64::from(run.file.concurrency.clients) {
        0 => ("–".into(), String::new()),
        count => (count.to_string(), format_count_with_noun(count, "client")),
    });
    let setting = DifferingSetting::if_different("Clients", entries.collect())?;
    Some(DifferingSetting { is_basic: true, ..setting })
}

/// `None` also if a run does not state it.
fn differing_tool_setting(runs: &[&RunView], name: &str) -> Option<DifferingSetting> {
    let mut entries = Vec::new();
    for run in runs {
        let value = tool_setting(run, name)?;
        let phrase = if run.is_native() { format!("{name} {value}") } else { String::new() };
        entries.push((value, phrase));
    }
    DifferingSetting::if_different(&capitalize(name), entries)
}

fn differing_duration(runs: &[&RunView]) -> Option<DifferingSetting> {
    let lengths_s = || runs.iter().map(|run| run.file.window.measured_s);
    // The duration of a number of requests is a result.
    let has_timed_run = runs.iter().any(|run| run.file.plan.load.requests == 0);
    let differs =
        lengths_s().any(|long| lengths_s().any(|short| long > MAX_SAME_DURATION_RATIO * short));
    if !has_timed_run || !differs {
        return None;
    }

    let is_planned = runs.iter().all(|RunView { file, .. }| {
        file.source.is_none()
            && file.plan.load.requests == 0
            && file.ended == RunEndReason::Completed
            && file.capacity.is_none()
    });
    let entries = lengths_s().map(|s| {
        let text = format_planned_duration(Micros::from_secs(if s < 1.0 { s } else { s.round() }));
        // A measured value names no run.
        let phrase = if is_planned { text.clone() } else { String::new() };
        (text, phrase)
    });
    DifferingSetting::if_different("Duration", entries.collect())
}
