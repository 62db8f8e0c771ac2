//! The table of a plan's scalar fields. The form, error messages, defaults, ranges and the table in
//! docs/reference/plan.md are all derived from it.

mod field;
mod parse;

use std::borrow::Cow;

use self::PlanFieldKind::{Choice, Integer, Nodes, Number, Seconds, Switch, Text};
pub use self::field::{FieldRange, FieldUnit, PlanField, PlanFieldKind};

/// The sections of the form.
pub const SECTION_LOAD: &str = "Load";
pub const SECTION_LOAD_MODEL: &str = "Load model";
const SECTION_MIX: &str = "Operation weights";
pub const SECTION_KEYS: &str = "Keys, events, seed";

/// The load models.
pub const CLOSED_MODEL: &str = "closed";
pub const OPEN_MODEL: &str = "open";

/// The fields in the form's order. For the weights of operations, see [`mix_weight_field`].
static FIELDS: [PlanField; 28] = [
    PlanField::new("load.entities", "Clients", Integer)
        .in_section(SECTION_LOAD)
        .with_default("50")
        .with_range(1.0, 10_000.0)
        .with_description("Concurrent clients. Each picks a node at random."),
    PlanField::new("load.duration_s", "Duration", Seconds)
        .in_section(SECTION_LOAD)
        .with_unit(FieldUnit::Seconds)
        .with_default("600")
        .with_range(1.0, 86_400.0)
        .with_description("The measured window, after the warm-up."),
    PlanField::new("name", "Name", Text)
        .in_section(SECTION_LOAD)
        .with_description("Shown wherever the run is shown."),
    PlanField::new(
        "disable_leader_stickiness",
        "Leader-sticky",
        Choice(&[("false", "on"), ("true", "off")]),
    )
    .in_section(SECTION_LOAD)
    .with_default("false")
    .with_description(
        "When true, clients keep sending to their own node, and are redirected each time.",
    ),
    PlanField::new("send_to_leader", "Send to the leader", Switch)
        .with_default("false")
        .with_description(
            "When true, leader-sticky clients send everything to the leader that the nodes name, \
             also if no node redirects them.",
        ),
    PlanField::new("load.think_ms", "Think time", Number)
        .in_section(SECTION_LOAD_MODEL)
        .for_model(CLOSED_MODEL)
        .with_unit(FieldUnit::Milliseconds)
        .with_default("10")
        .with_range(0.0, 3_600_000.0)
        .with_description("Pause after each response."),
    PlanField::new("load.think_jitter_ms", "Think time, jitter", Number)
        .in_section(SECTION_LOAD_MODEL)
        .for_model(CLOSED_MODEL)
        .with_unit(FieldUnit::Milliseconds)
        .with_default("10")
        .with_range(0.0, 3_600_000.0)
        .with_description("Up to this much more, at random."),
    PlanField::new("load.rate_per_s", "Rate", Number)
        .in_section(SECTION_LOAD_MODEL)
        .for_model(OPEN_MODEL)
        .with_unit(FieldUnit::PerSecond)
        .with_default("100")
        .with_range(0.01, 100_000.0)
        .with_description("Total requests per second across all nodes."),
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
    PlanField::new("load.warmup_s", "Warm-up", Seconds)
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
    PlanField::new("load.timeout_ms", "Timeout", Number)
        .in_section(SECTION_LOAD_MODEL)
        .with_unit(FieldUnit::Milliseconds)
        .with_default("10000")
        .with_range(1.0, 600_000.0)
        .with_description("Requests without a response within this time count as failed."),
    PlanField::new("load.failover", "Failover", Switch).with_default("true").with_description(
        "When true, clients pause after a failed connection, for up to a second. If the \
             protocol has no leader, they use another node until their own responds again.",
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
        .with_description("The same seed gives the same operations, keys and think times."),
    PlanField::new("verify", "Check correctness", Switch)
        .in_section(SECTION_LOAD)
        .with_default("false")
        .with_description(
            "Each read is compared with the writes acknowledged before it, and every key and \
             counter is read back after the load. Finds lost writes, stale reads and wrong \
             counters.",
        ),
    PlanField::new("cleanup", "Clean up", Switch)
        .in_section(SECTION_LOAD)
        .with_default("false")
        .with_description("Afterwards, fwit deletes the keys and items that this run created."),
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
pub(super) fn scalar_fields() -> impl Iterator<Item = &'static PlanField> {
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

#[cfg(test)]
mod tests {
    use super::super::{PlanDraft, preset_plan};
    use super::*;

    #[test]
    fn every_field_has_its_default_and_is_the_same_in_form_and_file() {
        let closed = preset_plan("quick").unwrap();
        let mut open = closed.clone();
        open.load.model = super::super::LoadModel::Open {
            rate_per_s: 5.0,
            arrivals: super::super::ArrivalDistribution::Constant,
        };
        let defaults =
            serde_json::to_value(super::super::serialization::PlanFile::default()).unwrap();
        let at = |path: &str| format!("/{}", path.replace('.', "/"));
        for (plan, model) in [(closed, CLOSED_MODEL), (open, OPEN_MODEL)] {
            let draft = PlanDraft::from_plan(&plan);
            let file =
                serde_json::to_value(super::super::serialization::to_plan_file(&plan)).unwrap();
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
                let text = draft.field_text(&field.path).expect("a text");
                // Files leave out some defaults, and what the other model has.
                let Some(value) = file.pointer(&at(&field.path)) else { continue };
                assert!(field.applies_to_model(model), "{}", field.path);
                assert_eq!(field.parse_value(&text).as_ref(), Ok(value), "{}", field.path);
                in_file += 1;
            }
            assert_eq!(in_file, 16 + plan.mix.len());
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
                Switch => "true, false".into(),
                Choice(all) => all.iter().map(|(value, _)| *value).collect::<Vec<_>>().join(", "),
                Integer | Number | Seconds => numbers(),
            };
            let model = match field.model {
                None => String::new(),
                Some(model) => format!("{} model. ", fwit_quantities::units::capitalize(model)),
            };
            let spellings = super::super::spellings::PLAN_SPELLINGS.iter();
            let mut spellings = spellings.filter(|spelling| spelling.object == "load");
            let spelling =
                spellings.find(|spelling| field.path == format!("load.{}", spelling.saved));
            let unit = match field.unit {
                Some(FieldUnit::Requests | FieldUnit::Bytes) => "",
                _ => field.unit_symbol(),
            };
            let (path, saved, default, description) = match spelling {
                Some(super::super::spellings::Spelling { written, saved, .. }) => (
                    format!("load.{written}"),
                    *saved,
                    format!("{}{unit}", field.default),
                    field.description,
                ),
                None if field.path == "disable_leader_stickiness" => (
                    "sticky".into(),
                    "disable_leader_stickiness",
                    "true".into(),
                    "When false, clients keep sending to their own node, and are redirected each time. It is saved as its opposite.",
                ),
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
}
