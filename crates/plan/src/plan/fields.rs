//! The table of a plan's scalar fields. The form, error messages, defaults, ranges and the table in
//! docs/reference/plan.md are all derived from it.

use std::borrow::Cow;

use PlanFieldKind::{Choice, Integer, Nodes, Number, Seconds, Switch, Text};
use fwit_quantities::units::{Micros, format_planned_duration, parse_decimal};
use serde_json::{Value, json};

use super::address_list::{AddressListEntry, parse_address_list};
use super::duration::{parse_duration_to_millis, parse_duration_to_seconds, parse_rate_per_second};
use crate::url_parts::has_scheme;

/// The sections of the form.
pub const SECTION_LOAD: &str = "Load";
pub const SECTION_LOAD_MODEL: &str = "Load model";
const SECTION_MIX: &str = "Operation weights";
pub const SECTION_KEYS: &str = "Keys, events, seed";

/// The load models.
pub const CLOSED_MODEL: &str = "closed";
pub const OPEN_MODEL: &str = "open";

pub const READ_FROM_FIELD: &str = "read_from";
pub const WRITE_TO_FIELD: &str = "write_to";
pub(super) const SEND_TO_LEADER_FIELD: &str = "send_to_leader";
pub const STICKY_FIELD: &str = "sticky";
/// The fields that spell a routing.
pub const ROUTING_FIELDS: [&str; 4] =
    [STICKY_FIELD, READ_FROM_FIELD, WRITE_TO_FIELD, SEND_TO_LEADER_FIELD];

/// The option that leaves a field out of the file.
pub const NO_CHOICE: &str = "none";

/// The fields in the form's order. For the weights of operations, see [`mix_weight_field`].
static FIELDS: [PlanField; 32] = [
    PlanField::new("load.clients", "Clients", Integer)
        .in_section(SECTION_LOAD)
        .with_default("50")
        .with_range(1.0, 10_000.0)
        .with_description("Concurrent clients. Each has a home node."),
    PlanField::new("load.duration", "Duration", Seconds)
        .in_section(SECTION_LOAD)
        .with_unit(FieldUnit::Seconds)
        .with_default("600")
        .with_range(1.0, 86_400.0)
        .with_description("The measured window, after the warm-up."),
    PlanField::new("name", "Name", Text)
        .in_section(SECTION_LOAD)
        .with_description("Shown wherever the run is shown."),
    PlanField::new(STICKY_FIELD, "Leader-sticky", Switch).with_default("true").with_description(
        "When false, clients keep sending to their own node, and are redirected each time.",
    ),
    PlanField::new(SEND_TO_LEADER_FIELD, "Send to the leader", Switch)
        .with_default("false")
        .with_description(
            "When true, sticky clients send everything to the leader that the nodes name, \
             also if no node redirects them.",
        ),
    PlanField::new(READ_FROM_FIELD, "Read from", PlanFieldKind::Target)
        .with_default(NO_CHOICE)
        .with_description(
            "Where reads go: leader, home, followers, nearest, round_robin, least_busy, or names of nodes.",
        ),
    PlanField::new(WRITE_TO_FIELD, "Write to", PlanFieldKind::Target)
        .with_default(NO_CHOICE)
        .with_description("Where writes go: leader, home, round_robin, least_busy, or names of nodes."),
    PlanField::new("load.think", "Think time", Number)
        .in_section(SECTION_LOAD_MODEL)
        .for_model(CLOSED_MODEL)
        .with_unit(FieldUnit::Milliseconds)
        .with_default("10")
        .with_range(0.0, 3_600_000.0)
        .with_description("Pause after each response."),
    PlanField::new("load.think_jitter", "Think time, jitter", Number)
        .in_section(SECTION_LOAD_MODEL)
        .for_model(CLOSED_MODEL)
        .with_unit(FieldUnit::Milliseconds)
        .with_default("10")
        .with_range(0.0, 3_600_000.0)
        .with_description("Up to this much more, at random."),
    PlanField::new("load.rate", "Rate", Number)
        .in_section(SECTION_LOAD_MODEL)
        .for_model(OPEN_MODEL)
        .with_unit(FieldUnit::PerSecond)
        .with_default("100")
        .with_range(0.01, 200_000_000.0).with_description("Total requests per second across all nodes. One browser or part sends at most 100,000."),
    PlanField::new("load.queue_max", "Queue", Integer)
        .in_section(SECTION_LOAD_MODEL)
        .for_model(OPEN_MODEL)
        .with_unit(FieldUnit::Requests)
        .with_default("100000")
        .with_range(1.0, 1_000_000.0)
        .with_description(
            "Maximum number of queued requests. Further ones are dropped and counted.",
        ),
    PlanField::new(
        "load.arrivals",
        "Arrivals",
        Choice(&[("poisson", "Poisson (independent)"), ("constant", "constant (equal gaps)")]),
    )
    .in_section(SECTION_LOAD_MODEL)
    .for_model(OPEN_MODEL)
    .with_default("poisson")
    .with_description("How the requests are spaced."),
    PlanField::new("load.warmup", "Warm-up", Seconds)
        .in_section(SECTION_LOAD_MODEL)
        .with_unit(FieldUnit::Seconds)
        .with_default("10")
        .with_range(0.0, 86_400.0)
        .with_description("Load before measuring starts. Not in the results."),
    PlanField::new("load.requests", "Requests", Integer)
        .in_section(SECTION_LOAD_MODEL)
        .with_default("0")
        .with_range(0.0, 1e9)
        .with_description(
            "The load ends after exactly this many requests, unless the duration ends first. 0 \
             is no limit.",
        ),
    PlanField::new("load.passes", "Passes", Integer)
        .in_section(SECTION_LOAD_MODEL)
        .with_default("0")
        .with_range(0.0, 1e9)
        .with_description(
            "The load ends after exactly this many whole passes, unless the duration ends first. 0 \
             is no limit.",
        ),
    PlanField::new("load.timeout", "Timeout", Number)
        .in_section(SECTION_LOAD_MODEL)
        .with_unit(FieldUnit::Milliseconds)
        .with_default("10000")
        .with_range(1.0, 600_000.0)
        .with_description("Requests without a response within this time count as failed."),
    PlanField::new("load.failover", "Failover", Switch).with_default("true").with_description(
        "When true, clients pause after a failed connection, for up to a second. If the \
             protocol has status requests and no leader, they use another node until their own \
             responds again.",
    ),
    PlanField::new("keys.space", "Keys", Integer)
        .in_section(SECTION_KEYS)
        .with_default("1000")
        .with_range(1.0, 1_000_000.0)
        .with_description("Number of distinct keys for set and cache operations."),
    PlanField::new("keys.known", "Known keys", Integer)
        .in_section(SECTION_KEYS)
        .with_default("100")
        .with_range(1.0, 10_000.0)
        .with_description("Keys a client remembers for get and delete."),
    PlanField::new("keys.value_bytes", "Value size", Integer)
        .in_section(SECTION_KEYS)
        .with_unit(FieldUnit::Bytes)
        .with_default("18")
        .with_range(1.0, 1_048_576.0)
        .with_description("Size of each value that is written."),
    PlanField::new(
        "keys.distribution",
        "Key distribution",
        Choice(&[
            ("uniform", "uniform"),
            ("zipfian", "Zipfian (hot keys)"),
            ("scrambled_zipfian", "scrambled Zipfian (YCSB)"),
        ]),
    )
    .in_section(SECTION_KEYS)
    .with_default("uniform")
    .with_description("How often each key is used. Zipfian makes the first keys hot."),
    PlanField::new("keys.exponent", "Zipfian exponent", Number)
        .in_section(SECTION_KEYS)
        .with_default("0.99")
        .with_range(0.01, 10.0)
        .with_description("Higher values concentrate the load on fewer keys."),
    PlanField::new("keys.preload", "Preload keys", Switch)
        .in_section(SECTION_KEYS)
        .with_default("false")
        .with_description("Every key is written before the load, and reads use all keys."),
    PlanField::new("keys.first", "First key", Integer)
        .with_default("0")
        .with_range(0.0, 1e9)
        .with_description(
            "Number of the first key and counter, so that browsers that share a plan use \
             different ones.",
        ),
    PlanField::new("subscribers", "Subscribers", Integer)
        .in_section(SECTION_KEYS)
        .with_default("0")
        .with_range(0.0, 100.0)
        .with_description("Clients that receive events and check that each one arrives."),
    PlanField::new("seed", "Seed", Integer)
        .in_section(SECTION_KEYS)
        .with_default("1")
        .with_range(0.0, u64::MAX as f64)
        .with_description("The same seed gives the same home nodes, operations and think times."),
    PlanField::new("value_seed", "Value seed", Integer)
        .in_section(SECTION_KEYS)
        .with_default("0")
        .with_range(0.0, u32::MAX as f64)
        .with_description(
            "With 0, each run has new keys and generated values. To repeat those of an earlier \
             run, enter the value seed of its result.",
        ),
    PlanField::new("verify", "Check correctness", Switch)
        .in_section(SECTION_LOAD)
        .with_default("false")
        .with_description(
            "Each read is compared with the writes acknowledged before it, and every key and \
             counter is read back after the load. Finds lost writes, stale reads and wrong \
             counters.",
        ),
    PlanField::new(
        "cleanup",
        "Clean up",
        Choice(&[
            (NO_CHOICE, "fwit's own keys"),
            ("true", "all that the run created"),
            ("false", "nothing"),
        ]),
    )
    .in_section(SECTION_LOAD)
    .with_default(NO_CHOICE)
    .with_description(
        "After the load, fwit deletes the keys that it has named. When true, it also deletes the \
         other records that the run created, and checks the result. When false, it deletes nothing.",
    ),
    PlanField::new("key_per_client", "An API key per client", Switch)
        .in_section(SECTION_KEYS)
        .with_default("false")
        .with_description(
            "For insi: fwit creates a key for each client through the admin API, raises its \
             limits, and deletes it afterwards.",
        ),
    PlanField::new("cluster.traceparent", "Trace requests", Switch)
        .in_section(SECTION_KEYS)
        .with_default("false")
        .with_description(
            "Each request has a traceparent header, so that your tracing system finds it. The \
             nodes must allow the header: check the connections first.",
        ),
    PlanField::new(
        "load.model",
        "Load model",
        Choice(&[(CLOSED_MODEL, "Fixed clients"), (OPEN_MODEL, "Fixed rate")]),
    )
    .with_default(CLOSED_MODEL)
    .with_description(
        "Fixed clients (closed): each client sends its next request after a response. Fixed \
             rate (open): requests are sent on a schedule.",
    ),
];

/// The fields with a single value, in the form's order.
pub fn scalar_fields() -> impl Iterator<Item = &'static PlanField> {
    FIELDS.iter()
}

/// The fields of a section of the form, for a load of this model.
pub fn fields_in_section(
    section: &str,
    load_model: &str,
) -> impl Iterator<Item = &'static PlanField> {
    let has = move |field: &&PlanField| {
        field.section == Some(section) && field.applies_to_model(load_model)
    };
    FIELDS.iter().filter(has)
}

/// The range of a numeric field. For any other path, it has only 0.
pub fn field_range(path: &str) -> FieldRange {
    find_plan_field(path).and_then(|field| field.range).unwrap_or_default()
}

/// The default of a field with a number.
pub(super) fn numeric_field_default(path: &str) -> f64 {
    find_plan_field(path).and_then(|field| field.default.parse().ok()).unwrap_or_default()
}

/// All nodes in one field, to replace the plan's cluster by another.
static NODES_FIELD: PlanField = PlanField::new("cluster.nodes", "Nodes", Nodes)
    .in_section("Cluster")
    .with_description("Addresses of another cluster, in any list.");

/// The field for the weight of an operation.
fn mix_weight_field(operation: &str) -> PlanField {
    PlanField {
        path: Cow::Owned(format!("mix.{operation}")),
        section: Some(SECTION_MIX),
        model: None,
        label: Cow::Owned(operation.to_string()),
        unit: None,
        description: "",
        kind: Integer,
        default: "1",
        range: Some(FieldRange { min: 0.0, max: 1_000_000.0 }),
    }
}

/// The field with this path.
pub fn find_plan_field(path: &str) -> Option<PlanField> {
    match path.strip_prefix("mix.") {
        Some(operation) => Some(mix_weight_field(operation)),
        None if path == NODES_FIELD.path => Some(NODES_FIELD.clone()),
        None => FIELDS.iter().find(|f| f.path == path).cloned(),
    }
}

/// The description of one scalar field of a plan.
#[derive(Clone, Debug, PartialEq)]
pub struct PlanField {
    /// Its path, with the names that the manual uses.
    pub path: Cow<'static, str>,
    /// The form section that shows the field. `None` if it is not in the form.
    pub section: Option<&'static str>,
    /// The load model that the field applies to. `None` if it applies to both.
    pub model: Option<&'static str>,
    pub label: Cow<'static, str>,
    pub unit: Option<FieldUnit>,
    /// One sentence for the form and the manual.
    pub description: &'static str,
    pub kind: PlanFieldKind,
    /// The text of its default.
    pub default: &'static str,
    /// `None` unless it has a number.
    pub range: Option<FieldRange>,
}

/// The type of a field's value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlanFieldKind {
    /// Any text.
    Text,
    Integer,
    Number,
    /// A number of seconds. Its text may have a unit: `2m`.
    Seconds,
    /// True or false.
    Switch,
    /// Addresses of nodes, in any list format.
    Nodes,
    /// A keyword such as `leader`, or the names of nodes.
    Target,
    /// One of these options: the value in the file, and its label.
    Choice(&'static [(&'static str, &'static str)]),
}

/// The unit of a field's value in the plan file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldUnit {
    Seconds,
    Milliseconds,
    PerSecond,
    Requests,
    Bytes,
}

/// The valid values of a field, with both ends.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct FieldRange {
    pub min: f64,
    pub max: f64,
}

impl PlanField {
    /// Whether the field applies to this load model.
    pub fn applies_to_model(&self, load_model: &str) -> bool {
        self.model.is_none_or(|model| model == load_model)
    }

    /// What the form shows after the value.
    pub fn unit_symbol(&self) -> &'static str {
        match self.unit {
            Some(FieldUnit::Seconds) => "s",
            Some(FieldUnit::Milliseconds) => "ms",
            Some(FieldUnit::PerSecond) => "/s",
            Some(FieldUnit::Requests) => "requests",
            Some(FieldUnit::Bytes) => "bytes",
            None => "",
        }
    }

    /// Parses a text to the field's value in the plan file.
    ///
    /// # Errors
    /// The same message that the plan form shows.
    pub(super) fn parse_value(&self, text: &str) -> Result<Value, String> {
        match self.kind {
            PlanFieldKind::Text => Ok(text.into()),
            PlanFieldKind::Integer => self.parse_integer(text).map(Value::from),
            PlanFieldKind::Number | PlanFieldKind::Seconds => {
                self.parse_quantity(text).map(Value::from)
            }
            PlanFieldKind::Switch => parse_switch(text).map(Value::from),
            PlanFieldKind::Nodes => parse_nodes(text),
            PlanFieldKind::Target => Ok(parse_target(text.trim())),
            PlanFieldKind::Choice(options) => parse_choice(text.trim(), options),
        }
    }

    /// Only the file's type limits the number here: it has 32 bits, unless the range needs more.
    fn parse_integer(&self, text: &str) -> Result<u64, String> {
        let is_wide = self.range.is_some_and(|range| range.max > f64::from(u32::MAX));
        let limit = if is_wide { u64::MAX } else { u64::from(u32::MAX) };
        let number = text.trim().parse::<u64>().ok().filter(|n| *n <= limit);
        number.ok_or_else(|| format!("“{}” is not a whole number from 0 up", text.trim()))
    }

    /// A number in the field's unit. The text may name a unit of its own, or have a decimal comma.
    fn parse_quantity(&self, text: &str) -> Result<f64, String> {
        const DURATION: &str = "a duration such as 500ms, 30s or 2m";
        let plain = text.trim().replace(',', ".");
        let (converted, expected) = match self.unit {
            Some(FieldUnit::Seconds) => (parse_duration_to_seconds(&plain), DURATION),
            Some(FieldUnit::Milliseconds) => (parse_duration_to_millis(&plain), DURATION),
            Some(FieldUnit::PerSecond) => {
                (parse_rate_per_second(&plain), "a rate such as 500, 500/s or 60/m")
            }
            Some(FieldUnit::Requests | FieldUnit::Bytes) | None => (None, "a number"),
        };
        let number = converted.or_else(|| parse_decimal(&text.replace(',', ".")));
        number.ok_or_else(|| format!("“{}” is not {expected}", text.trim()))
    }
}

/// The builder of the table's entries.
impl PlanField {
    /// A field for both load models, which is in no section of the form.
    const fn new(path: &'static str, label: &'static str, kind: PlanFieldKind) -> PlanField {
        PlanField {
            path: Cow::Borrowed(path),
            section: None,
            model: None,
            label: Cow::Borrowed(label),
            unit: None,
            description: "",
            kind,
            default: "",
            range: None,
        }
    }

    const fn in_section(mut self, section: &'static str) -> PlanField {
        self.section = Some(section);
        self
    }

    const fn for_model(mut self, model: &'static str) -> PlanField {
        self.model = Some(model);
        self
    }

    const fn with_unit(mut self, unit: FieldUnit) -> PlanField {
        self.unit = Some(unit);
        self
    }

    const fn with_default(mut self, default: &'static str) -> PlanField {
        self.default = default;
        self
    }

    const fn with_description(mut self, description: &'static str) -> PlanField {
        self.description = description;
        self
    }

    const fn with_range(mut self, min: f64, max: f64) -> PlanField {
        self.range = Some(FieldRange { min, max });
        self
    }
}

pub(super) fn parse_switch(text: &str) -> Result<bool, String> {
    match text {
        "true" | "yes" | "on" => Ok(true),
        "false" | "no" | "off" => Ok(false),
        _ => Err("write true or false".into()),
    }
}

/// An option such as `true` is no string in the file.
fn parse_choice(text: &str, options: &[(&str, &str)]) -> Result<Value, String> {
    let values = Vec::from_iter(options.iter().map(|(value, _)| *value));
    if !values.contains(&text) {
        return Err(format!("“{text}” is not known; choose {}", values.join(" or ")));
    }
    if text == NO_CHOICE {
        return Ok(Value::Null);
    }
    Ok(crate::json::parse_json(text.as_bytes()).unwrap_or_else(|_| text.into()))
}

/// A shell removes the quotes from a list such as `["n1","n2"]`.
fn parse_target(text: &str) -> Value {
    match text.strip_prefix('[').and_then(|list| list.strip_suffix(']')) {
        Some(list) => list
            .split(',')
            .map(|name| name.trim().trim_matches('"'))
            .filter(|name| !name.is_empty())
            .collect(),
        None if text == NO_CHOICE => Value::Null,
        None => text.into(),
    }
}

/// Nodes from a list of addresses, or from the JSON of a plan file.
fn parse_nodes(text: &str) -> Result<Value, String> {
    if let Ok(Value::Array(all)) = crate::json::parse_json(text.as_bytes())
        && all.iter().all(Value::is_object)
    {
        return Ok(Value::Array(all));
    }
    let node = |(i, listed): (usize, AddressListEntry)| {
        let AddressListEntry { name, address } = listed;
        let url = if has_scheme(&address) { address } else { format!("http://{address}") };
        json!({ "name": name.unwrap_or_else(|| format!("n{}", i + 1)), "url": url })
    };
    let all: Vec<Value> = parse_address_list(text).into_iter().enumerate().map(node).collect();
    if all.is_empty() {
        return Err("needs addresses, such as 10.0.0.1:7101, 10.0.0.2:7101".into());
    }
    Ok(all.into())
}

/// Formats the JSON value of a plan field. Booleans become yes and no.
pub fn format_field_value(value: &str) -> String {
    match value {
        "true" => "yes",
        "false" => "no",
        "null" => "none",
        other => other,
    }
    .into()
}

/// Like [`format_field_value`], with the unit of a time or a size: `1 s` for a timeout of `1000.0`.
pub fn format_field_value_with_unit(field: &str, value: &str) -> String {
    let unit = find_plan_field(field).and_then(|field| field.unit);
    match (unit, value.parse::<f64>()) {
        (Some(FieldUnit::Seconds), Ok(s)) => format_planned_duration(Micros::from_secs(s)),
        (Some(FieldUnit::Milliseconds), Ok(ms)) => {
            format_planned_duration(Micros::from_secs(ms / 1e3))
        }
        (Some(FieldUnit::PerSecond), Ok(rate)) => format!("{rate}/s"),
        (Some(FieldUnit::Bytes), Ok(bytes)) => format!("{bytes} bytes"),
        _ => format_field_value(value),
    }
}

/// The label of a field in the page.
pub fn field_label(field: &str) -> String {
    let parts: Vec<&str> = field.split('.').collect();
    let number =
        |i: &str| i.parse::<usize>().map_or_else(|_| i.to_string(), |i| (i + 1).to_string());
    match parts.as_slice() {
        ["cluster", "nodes", i, "url"] => format!("Node {}, address", number(i)),
        ["cluster", "nodes", i, "raft"] => format!("Node {}, Raft address", number(i)),
        ["cluster", "nodes", i, "admin"] => format!("Node {}, admin address", number(i)),
        ["cluster", "nodes", i, "name"] => format!("Node {}, name", number(i)),
        ["cluster", "nodes", i, "extra_addresses", j] => {
            format!("Node {}, extra address {}", number(i), number(j))
        }
        ["cluster", "nodes", i, ..] => format!("Node {}, extra addresses", number(i)),
        ["cluster", "custom"] => "Protocol".into(),
        ["cluster", "custom", rest @ ..] => format!("Protocol, {}", rest.join(".")),
        ["cluster", "sim"] => "Simulated cluster".into(),
        ["cluster", "sim", rest @ ..] => format!("Simulated cluster, {}", rest.join(".")),
        ["cluster", "trusted_origins"] => "Trusted origins".into(),
        ["cluster", "trusted_origins", i, ..] => format!("Trusted origin {}", number(i)),
        ["data", name, rest @ ..] if !rest.is_empty() => format!("Data {name}, {}", rest.join(".")),
        ["load", "flows", flow, ..] => format!("Load of {flow}"),
        ["mix", op] => format!("Weight of {op}"),
        ["mix"] => "Operation weights".into(),
        ["thresholds", i] => format!("Threshold {}", number(i)),
        ["chaos", i] => format!("Faults and notes, line {}", number(i)),
        _ => match field {
            "" => "Plan".into(),
            "cluster.protocol" => "Protocol".into(),
            "cluster.nodes" => "Nodes".into(),
            "thresholds" => "Thresholds".into(),
            "chaos" => "Faults and notes".into(),
            "load.stages" => "Stages".into(),
            other => find_plan_field(other).map_or_else(|| other.into(), |f| f.label.into_owned()),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{PlanDraft, find_plan_field, preset_plan};

    #[test]
    fn every_field_has_its_default_and_is_the_same_in_form_and_file() {
        let closed = crate::plan::Plan { name: "Mine".into(), ..preset_plan("quick").unwrap() };
        let mut open = closed.clone();
        open.load.model = crate::plan::LoadModel::Open {
            rate_per_s: 5.0,
            arrivals: crate::plan::ArrivalDistribution::Constant,
        };
        let written = |file: &_| crate::plan::spellings::to_written_json(file);
        let defaults = written(&crate::plan::serialization::PlanFile::default());
        let at = |path: &str| format!("/{}", path.replace('.', "/"));
        for (plan, model) in [(closed, CLOSED_MODEL), (open, OPEN_MODEL)] {
            let draft = PlanDraft::from_plan(&plan);
            let file = written(&crate::plan::serialization::to_plan_file(&plan));
            let weights = plan.mix.iter().map(|(op, _)| mix_weight_field(op));
            let mut in_file = 0;
            for field in FIELDS.iter().cloned().chain(weights) {
                assert_eq!(find_plan_field(&field.path), Some(field.clone()));
                if let Some(default) = defaults.pointer(&at(&field.path)) {
                    assert_eq!(
                        field.parse_value(field.default).as_ref(),
                        Ok(default),
                        "{}",
                        field.path
                    );
                }
                if ROUTING_FIELDS.contains(&&*field.path) {
                    continue;
                }
                let text = draft.field_text(&field.path);
                // Files leave out some defaults, and what the other model has.
                let Some(value) = file.pointer(&at(&field.path)) else { continue };
                assert!(field.applies_to_model(model), "{}", field.path);
                assert_eq!(field.parse_value(&text).as_ref(), Ok(value), "{}", field.path);
                in_file += 1;
            }
            assert_eq!(in_file, 15 + plan.mix.len());
        }
    }

    /// Compares the table in the manual. `UPDATE_GOLDEN=1` rewrites it.
    #[test]
    fn the_manual_has_the_table_of_fields() {
        let mut table = String::from(
            "| field | type | meaning | default | saved as |\n| --- | --- | --- | --- | --- |\n",
        );
        for field in &FIELDS {
            let FieldRange { min, max } = field.range.unwrap_or_default();
            let numbers = || match (format_with_commas(min), format_with_commas(max)) {
                _ if field.path == "seed" => "whole number".into(),
                (min, max) => format!("{min}–{max}"),
            };
            let kind = match field.kind {
                Text | Nodes => "text".into(),
                PlanFieldKind::Target => "[target](../concepts.md#routing)".into(),
                Switch => "true, false".into(),
                Choice(all) => all
                    .iter()
                    .map(|(value, _)| *value)
                    .filter(|value| *value != NO_CHOICE)
                    .collect::<Vec<_>>()
                    .join(", "),
                Integer | Number | Seconds => numbers(),
            };
            let model = match field.model {
                None => String::new(),
                Some(model) => format!("{} model. ", fwit_quantities::units::capitalize(model)),
            };
            let spellings = crate::plan::spellings::PLAN_SPELLINGS.iter();
            let mut spellings = spellings.filter(|spelling| spelling.object == "load");
            let spelling =
                spellings.find(|spelling| field.path == format!("load.{}", spelling.written));
            let unit = match field.unit {
                Some(FieldUnit::Requests | FieldUnit::Bytes) => "",
                _ => field.unit_symbol(),
            };
            let (path, saved, default, description) = match spelling {
                Some(crate::plan::spellings::Spelling { written, saved, .. }) => (
                    format!("load.{written}"),
                    *saved,
                    format!("{}{unit}", field.default),
                    field.description,
                ),
                None if field.path == STICKY_FIELD => (
                    "sticky".into(),
                    "disable_leader_stickiness",
                    "true".into(),
                    "When false, clients keep sending to their own node, and are redirected each time. It is saved as its opposite.",
                ),
                None if field.default == NO_CHOICE => {
                    (field.path.to_string(), "", String::new(), field.description)
                }
                None => (field.path.to_string(), "", field.default.into(), field.description),
            };
            let [default, saved] = [&default, saved]
                .map(|text| if text.is_empty() { String::new() } else { format!("`{text}`") });
            let kind = format!("{kind} {unit}");
            table += &format!(
                "| `{path}` | {} | {model}{description} | {default} | {saved} |\n",
                kind.trim_end()
            );
        }
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/plan.md");
        let text = std::fs::read_to_string(page).unwrap();
        let (before, rest) = text.split_once("<!-- plan fields -->\n").unwrap();
        let (old, after) = rest.split_once("<!-- end -->\n").unwrap();
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            let new = format!("{before}<!-- plan fields -->\n{table}<!-- end -->\n{after}");
            std::fs::write(page, new).unwrap();
        } else {
            assert_eq!(old, table, "UPDATE_GOLDEN=1 cargo test -p fwit-plan");
        }
    }

    fn format_with_commas(n: f64) -> String {
        let digits = n.to_string();
        let groups = digits.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy);
        if digits.contains('.') { digits } else { groups.collect::<Vec<_>>().join(",") }
    }

    #[test]
    fn nodes_are_read_from_a_list_or_from_json() {
        let field = find_plan_field("cluster.nodes").unwrap();
        let listed = field.parse_value("a=10.0.0.1:7101; https://b.example").unwrap();
        let expected = json!([
            { "name": "a", "url": "http://10.0.0.1:7101" }, { "name": "n2", "url": "https://b.example" }
        ]);
        assert_eq!(listed, expected);
        assert_eq!(field.parse_value(&expected.to_string()), Ok(expected));
        assert!(field.parse_value("none").unwrap_err().contains("needs addresses"));
    }

    #[test]
    fn parse_errors_match_the_form_messages() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        for (path, text) in [("load.clients", "many"), ("mix.get", "-1"), ("load.think", "x")] {
            draft.set_field_text(path, text);
            let message = find_plan_field(path).unwrap().parse_value(text).unwrap_err();
            let problems = draft.to_plan().unwrap_err();
            assert!(
                problems.iter().any(|p| p.field == path && p.message == message),
                "{problems:?}"
            );
        }
        assert_eq!(
            find_plan_field("load.arrivals").unwrap().parse_value("rare").unwrap_err(),
            "“rare” is not known; choose poisson or constant"
        );
        assert_eq!(find_plan_field("load.think").unwrap().parse_value("2,5"), Ok(2.5.into()));
    }
}
