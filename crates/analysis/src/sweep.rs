//! Changes fields of a plan, and plans a sweep: one run for each combination of values, in several
//! rounds.

use crate::run::view::{RunEndReason, RunFile};
use fwit_plan::json;
use fwit_plan::plan::field_range;
use fwit_plan::plan::serialization::{parse_plan, to_plan_file};
use fwit_plan::plan::spellings::saved_path;
use fwit_plan::plan::{OPEN_MODEL, Plan, PlanFieldKind, find_plan_field, name::GeneratedNameParts};
use fwit_plan::secret::redact_setting;
use fwit_quantities::units::Micros;
use fwit_stats::random::RandomStream;
use serde_json::Value;

use crate::experiment::apply_changes::set_value_at_path;

pub const MAX_SWEEP_RUNS: usize = 2_000;
const INSUFFICIENT_STORAGE: u16 = 507;
/// etcd sends it with the status 429, which otherwise means a rate limit.
const ETCD_FULL_MESSAGE: &str = "database space exceeded";

/// `sticky` is the opposite of its field.
const SHORT_NAMES: [&str; 10] = [
    "clients",
    "rate",
    "duration",
    "requests",
    "warmup",
    "think",
    "timeout",
    "sticky",
    "value_bytes",
    "nodes",
];

pub fn short_name_of_path(path: &str) -> &str {
    SHORT_NAMES.into_iter().find(|name| saved_path(name) == path).unwrap_or(path)
}

/// A field's path or short name, and its value as typed.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Setting {
    pub name: String,
    pub value: String,
}

impl std::str::FromStr for Setting {
    type Err = String;

    fn from_str(text: &str) -> Result<Setting, String> {
        let (name, value) = text
            .split_once('=')
            .filter(|(name, _)| !name.trim().is_empty())
            .ok_or("write NAME=VALUE, such as clients=8")?;
        Ok(Setting::new(name, value))
    }
}

/// Without its secrets.
impl std::fmt::Display for Setting {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}={}", self.name, redact_setting(&saved_path(&self.name), &self.value))
    }
}

impl Setting {
    pub fn new(name: &str, value: &str) -> Setting {
        Setting { name: name.trim().into(), value: value.trim().into() }
    }

    /// One setting for each of its comma-separated values. Commas inside JSON values don't
    /// separate.
    fn split_values(&self) -> Vec<Setting> {
        let json = json::parse_json::<Vec<Value>>(format!("[{}]", self.value).as_bytes())
            .ok()
            .filter(|_| self.value.contains(['[', '{', '"']));
        match json {
            Some(values) => values
                .iter()
                .map(|value| {
                    Setting::new(
                        &self.name,
                        &value
                            .as_str()
                            .map_or_else(|| json::to_compact_string(value), String::from),
                    )
                })
                .collect(),
            None => self.value.split(',').map(|value| Setting::new(&self.name, value)).collect(),
        }
    }

    fn parse_value(&self) -> Result<Value, String> {
        let text = self.value.as_str();
        match find_plan_field(&saved_path(&self.name)).filter(|_| !text.starts_with('[')) {
            Some(field) if field.kind == PlanFieldKind::Switch || self.name == "sticky" => {
                match text {
                    "true" | "yes" | "on" => Ok((self.name != "sticky").into()),
                    "false" | "no" | "off" => Ok((self.name == "sticky").into()),
                    _ => Err("write true or false".into()),
                }
            }
            Some(field) if field.unit == "ms" && text.ends_with(char::is_alphabetic) => {
                fwit_plan::plan::duration::parse_duration_to_seconds(text)
                    .map(|s| (1e3 * s).into())
                    .ok_or("write a time such as 500ms".into())
            }
            Some(field) => field.parse_value(
                text.strip_suffix("/s").filter(|_| field.unit == "/s").unwrap_or(text),
            ),
            None => Ok(json::parse_json(text.as_bytes()).unwrap_or_else(|_| text.into())),
        }
    }

    fn apply_to(&self, plan: &mut Value) -> Result<(), String> {
        let (path, value) = (&*saved_path(&self.name), self.parse_value()?);
        if !path.contains('.') && plan.get(path).is_none() && find_plan_field(path).is_none() {
            return Err(format!(
                "a plan has no such field. Use a path such as keys.space, or one of: {}",
                SHORT_NAMES.join(", ")
            ));
        }
        if ["clients", "rate", "duration"].contains(&short_name_of_path(path))
            && plan["load"]["stages"].as_array().is_some_and(|stages| !stages.is_empty())
        {
            return Err("the plan's stages decide this. Remove them".into());
        }
        if let Some(load) = plan["load"].as_object_mut() {
            if path == "load.rate_per_s" {
                load.insert("model".into(), OPEN_MODEL.into());
                load.retain(|field, _| !field.starts_with("think"));
            }
            if path == "load.requests" && value != 0 {
                load.insert("warmup_s".into(), 0.into());
                load.insert("duration_s".into(), field_range("load.duration_s")[1].into());
            }
            if path.starts_with("load.think")
                && load.get("model").is_some_and(|model| model == OPEN_MODEL)
            {
                return Err("a fixed rate has no think time".into());
            }
            if self.name == "think" {
                load.insert("think_jitter_ms".into(), 0.into());
            }
        }
        set_value_at_path(plan, path, &value)
    }
}

pub fn describe_settings(settings: &[Setting]) -> String {
    Vec::from_iter(settings.iter().map(Setting::to_string)).join(", ")
}

/// Like [`change_plan`], with the settings in the error.
pub fn apply_settings(plan: &Plan, settings: &[Setting]) -> Result<Plan, String> {
    change_plan(plan, settings)
        .map_err(|problem| format!("{}: {problem}", describe_settings(settings)))
}

/// A generated name follows the new settings.
pub fn change_plan(plan: &Plan, settings: &[Setting]) -> Result<Plan, String> {
    if settings.is_empty() {
        return Ok(plan.clone());
    }
    let mut file = serde_json::to_value(to_plan_file(plan)).map_err(|error| error.to_string())?;
    // A number of requests resets the duration, which another setting may give.
    let (first, others): (Vec<_>, Vec<_>) =
        settings.iter().partition(|setting| saved_path(&setting.name) == "load.requests");
    first.into_iter().chain(others).try_for_each(|setting| setting.apply_to(&mut file))?;
    let mut changed = parse_plan(&json::to_compact_string(&file))
        .map_err(|problems| Vec::from_iter(problems.iter().map(ToString::to_string)).join(" "))?;
    // Nodes that forward never make a client move, so it must start at the leader.
    if settings.iter().any(|setting| setting.name == "sticky")
        && settings.iter().all(|setting| setting.name != "send_to_leader")
    {
        changed.send_to_leader = !changed.disable_leader_stickiness
            && changed.cluster.protocol.supports_leader_discovery();
    }
    let generated_name = |plan: &Plan| GeneratedNameParts::from_plan(plan).name_with_stickiness();
    if changed
        .name
        .split(", ")
        .all(|part| generated_name(plan).split(", ").any(|known| known == part))
    {
        changed.name = generated_name(&changed);
    }
    Ok(changed)
}

/// Each of `varied` has a list of values.
pub fn combinations(varied: &[Setting]) -> Result<Vec<Vec<Setting>>, String> {
    let mut all = vec![Vec::new()];
    for (index, list) in varied.iter().enumerate() {
        let values = list.split_values();
        if all.len() * values.len() > MAX_SWEEP_RUNS {
            return Err(too_many_runs());
        }
        if varied[..index].iter().any(|other| saved_path(&other.name) == saved_path(&list.name)) {
            return Err(format!("{} is varied twice: put its values in one list", list.name));
        }
        if values
            .iter()
            .enumerate()
            .any(|(index, value)| value.value.is_empty() || values[..index].contains(value))
        {
            return Err(format!("{list}: a value is empty or comes twice"));
        }
        all = all
            .iter()
            .flat_map(|settings: &Vec<Setting>| {
                values.iter().map(move |value| [settings, std::slice::from_ref(value)].concat())
            })
            .collect();
    }
    Ok(all)
}

fn too_many_runs() -> String {
    format!("a sweep has at most {MAX_SWEEP_RUNS} runs: use fewer values or repeats")
}

#[derive(Clone, Debug)]
pub struct SweepRun {
    pub plan: Plan,
    pub settings: Vec<Setting>,
    /// The index of its settings among the [`combinations`].
    pub combination: usize,
}

/// Whether a run counts for its sweep, which then continues: it ran to its end, or a threshold
/// ended it, and the store is not full.
pub fn is_finished_sweep_run(run: &RunFile) -> bool {
    let was_ended_by_threshold = run.thresholds.iter().any(|threshold| threshold.stopped);
    (run.ended == RunEndReason::Completed || was_ended_by_threshold)
        && describe_full_store(run).is_none()
}

/// The store's report that it is full, with the next step. More load would only fail.
pub fn describe_full_store(run: &RunFile) -> Option<String> {
    const ADVICE: &str = "Free space in it before you send more load.";
    const ETCD_ADVICE: &str = "etcd refuses writes until you run `etcdctl compact REVISION`, `etcdctl defrag --cluster` and `etcdctl alarm disarm`.";
    let mut messages = run.errors.iter().map(|group| group.text.as_str());
    let (message, advice) = match messages.clone().find(|text| text.contains(ETCD_FULL_MESSAGE)) {
        Some(message) => (message, ETCD_ADVICE),
        // The number of distinct messages in a run is limited.
        None if run.statuses.contains_key(&INSUFFICIENT_STORAGE) => {
            (messages.find(|text| text.starts_with("HTTP 507")).unwrap_or("HTTP 507"), ADVICE)
        }
        None => return None,
    };
    Some(format!("The store is full: “{message}”. {advice}"))
}

/// The runs in order. Each round has all combinations in a new random order, so that a drifting
/// system favours none, and the next seed of the plan.
pub fn plan_sweep(
    plan: &Plan,
    varied: &[Setting],
    repeats: u32,
    order_seed: u64,
) -> Result<Vec<SweepRun>, String> {
    let (mut round, mut runs) = (Vec::new(), Vec::new());
    for (combination, settings) in combinations(varied)?.into_iter().enumerate() {
        let mut changed = apply_settings(plan, &settings)?;
        let unnamed = Vec::from_iter(
            settings
                .iter()
                .filter(|setting| {
                    !["clients", "sticky"].iter().any(|word| {
                        short_name_of_path(&setting.name) == *word
                            && changed.name.contains(word.trim_end_matches('s'))
                    }) && setting.value.len() < 20
                        && !setting.name.starts_with("cluster.custom")
                })
                .cloned(),
        );
        if !unnamed.is_empty() {
            changed.name = format!("{}, {}", changed.name, describe_settings(&unnamed))
                .chars()
                .take(100)
                .collect();
        }
        round.push(SweepRun { plan: changed, settings, combination });
    }
    if round.len().saturating_mul(repeats as usize) > MAX_SWEEP_RUNS {
        return Err(too_many_runs());
    }
    for index in 0..repeats {
        RandomStream::new(order_seed, "sweep", index.into()).shuffle(&mut round);
        runs.extend(round.iter().cloned());
        round.iter_mut().for_each(|run| run.plan.seed = run.plan.seed.wrapping_add(1));
    }
    Ok(runs)
}

/// Without preloading, verification and cleanup.
pub fn total_duration(runs: &[SweepRun]) -> Micros {
    Micros(runs.iter().map(|run| run.plan.load.total_duration().0).sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sticky_means_sticky() {
        for (value, is_sticky) in [("true", true), ("off", false)] {
            let plan = apply_settings(
                &fwit_plan::plan::preset_plan("quick").unwrap(),
                &[Setting::new("sticky", value)],
            )
            .unwrap();
            assert_eq!(
                (!plan.disable_leader_stickiness, plan.send_to_leader),
                (is_sticky, is_sticky)
            );
        }
    }
}
