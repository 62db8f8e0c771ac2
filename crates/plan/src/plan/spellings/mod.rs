//! The spellings that people may write in plans and experiments, such as `clients` and
//! `"duration": "30s"`. Reading replaces them by the names that fwit saves, so no other code knows
//! them.

mod advice;
mod written_file;

use serde_json::{Map, Value};

pub use self::written_file::WrittenFile;
use super::duration::{parse_duration_to_millis, parse_duration_to_seconds, parse_rate_per_second};
use super::fields::{OPEN_MODEL, field_range};

/// How a value is converted for the saved field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Conversion {
    None,
    /// From a duration, which may be a number of seconds.
    Seconds,
    /// From a duration with a unit.
    Milliseconds,
    /// From a number, or a text such as `500/s`.
    Rate,
    Negation,
}

/// Another name for a field.
#[derive(Clone, Copy, Debug)]
pub struct Spelling {
    /// The path of the object that has the field. `*` is any item of a list.
    pub object: &'static str,
    /// The name that people write.
    pub written: &'static str,
    /// The name that fwit saves.
    pub saved: &'static str,
    pub conversion: Conversion,
}

const fn define_spelling(
    object: &'static str,
    written: &'static str,
    saved: &'static str,
    conversion: Conversion,
) -> Spelling {
    Spelling { object, written, saved, conversion }
}

pub const PLAN_SPELLINGS: [Spelling; 13] = [
    define_spelling("", "sticky", "disable_leader_stickiness", Conversion::Negation),
    define_spelling("cluster", "protocol", "dialect", Conversion::None),
    define_spelling("cluster.nodes.*", "extra_addresses", "lanes", Conversion::None),
    define_spelling("load", "clients", "entities", Conversion::None),
    define_spelling("load", "rate", "rate_per_s", Conversion::Rate),
    define_spelling("load", "duration", "duration_s", Conversion::Seconds),
    define_spelling("load", "warmup", "warmup_s", Conversion::Seconds),
    define_spelling("load", "timeout", "timeout_ms", Conversion::Milliseconds),
    define_spelling("load", "think", "think_ms", Conversion::Milliseconds),
    define_spelling("load", "think_jitter", "think_jitter_ms", Conversion::Milliseconds),
    define_spelling("load.stages.*", "clients", "entities", Conversion::None),
    define_spelling("load.stages.*", "rate", "rate_per_s", Conversion::Rate),
    define_spelling("load.stages.*", "duration", "duration_s", Conversion::Seconds),
];

const EXPERIMENT_SPELLINGS: [Spelling; 3] = [
    define_spelling("", "variants", "arms", Conversion::None),
    define_spelling("design", "period", "period_s", Conversion::Seconds),
    define_spelling("design", "settle", "settle_s", Conversion::Seconds),
];

impl Conversion {
    fn apply(self, value: &Value) -> Result<Value, String> {
        let converted = match (self, value) {
            (Conversion::None, _) | (Conversion::Seconds | Conversion::Rate, Value::Number(_)) => {
                Some(value.clone())
            }
            (Conversion::Seconds, Value::String(text)) => {
                parse_duration_to_seconds(text.trim()).map(Value::from)
            }
            (Conversion::Milliseconds, Value::String(text)) => {
                parse_duration_to_millis(text.trim()).map(Value::from)
            }
            (Conversion::Milliseconds, zero) if zero.as_f64() == Some(0.0) => Some(zero.clone()),
            (Conversion::Rate, Value::String(text)) => parse_rate_per_second(text).map(Value::from),
            (Conversion::Negation, Value::Bool(is_on)) => Some((!is_on).into()),
            _ => None,
        };
        converted.ok_or_else(|| {
            let expected = match self {
                Conversion::Seconds => "a duration such as 30s or 2m",
                Conversion::Milliseconds => "a duration with its unit, such as 500ms or 5s",
                Conversion::Rate => "requests per second, such as 500",
                Conversion::None | Conversion::Negation => "true or false",
            };
            format!("expected {expected}, not {value}")
        })
    }
}

/// The saved path of a written one. A field of `load` or `cluster` needs no prefix, as in
/// `clients`.
fn find_spelling(path: &str) -> Option<(String, Conversion)> {
    let (parent, name) = path.rsplit_once('.').unwrap_or(("", path));
    let is_index = |step: &str| step.parse::<usize>().is_ok();
    let pattern =
        Vec::from_iter(parent.split('.').map(|step| if is_index(step) { "*" } else { step }))
            .join(".");

    let found = PLAN_SPELLINGS.iter().find(|spelling| {
        let is_short_name = parent.is_empty() && !spelling.object.contains('*');
        spelling.written == name && (spelling.object == pattern || is_short_name)
    });
    if let Some(spelling) = found {
        let parent = if parent.is_empty() { spelling.object } else { parent };
        return Some((join_path(parent, spelling.saved), spelling.conversion));
    }

    // These short names differ from their paths only by the prefix.
    let saved = match path {
        "nodes" => "cluster.nodes",
        "requests" => "load.requests",
        "value_bytes" => "keys.value_bytes",
        _ => return None,
    };
    Some((saved.into(), Conversion::None))
}

/// The path in a saved plan of a path or short name, as in `--set` and an experiment's changes.
pub fn saved_path(path: &str) -> String {
    find_spelling(path).map_or_else(|| path.into(), |(saved, _)| saved)
}

/// A saved path in the manual's words: `load.clients` for `load.entities`.
pub fn written_path(path: &str) -> String {
    // The names below these are the user's own, or belong to another format.
    if ["cluster.sim", "cluster.custom", "mix"].iter().any(|start| path.starts_with(start)) {
        return path.into();
    }
    let steps = path.split('.').map(|step| written_name(step, &PLAN_SPELLINGS));
    Vec::from_iter(steps).join(".")
}

fn written_name<'a>(saved: &'a str, spellings: &[Spelling]) -> &'a str {
    let found = spellings.iter().find(|spelling| spelling.saved == saved);
    found.map_or(saved, |spelling| spelling.written)
}

fn join_path(parent: &str, name: &str) -> String {
    if parent.is_empty() || name.is_empty() {
        [parent, name].concat()
    } else {
        format!("{parent}.{name}")
    }
}

/// Visits the objects at a path, in which `*` is any item of a list.
pub(super) fn for_each_object(
    value: &mut Value,
    path: &str,
    pattern: &str,
    visit: &mut dyn FnMut(&mut Map<String, Value>, &str),
) {
    let (step, rest) = pattern.split_once('.').unwrap_or((pattern, ""));
    match (step, value) {
        ("", Value::Object(object)) => visit(object, path),
        ("*", Value::Array(items)) => {
            for (index, item) in items.iter_mut().enumerate() {
                for_each_object(item, &join_path(path, &index.to_string()), rest, visit);
            }
        }
        (_, Value::Object(object)) => {
            if let Some(child) = object.get_mut(step) {
                for_each_object(child, &join_path(path, step), rest, visit);
            }
        }
        _ => {}
    }
}

/// The fields of `load` that a shorthand sets besides its own, by its short name or saved path.
/// docs/reference/plan.md has the table. A file gets them only where it has no value of its own.
pub(super) fn implied_load_fields(shorthand: &str) -> Vec<(&'static str, Value)> {
    match shorthand {
        "load.rate_per_s" => vec![("model", OPEN_MODEL.into())],
        "load.requests" => {
            let max_duration_s = field_range("load.duration_s").max;
            vec![("warmup_s", 0.into()), ("duration_s", max_duration_s.into())]
        }
        "think" => vec![("think_jitter_ms", 0.into())],
        _ => Vec::new(),
    }
}
