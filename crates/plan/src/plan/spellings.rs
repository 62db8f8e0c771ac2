//! The two spellings of a field: the one that the manual and the code use, such as `clients` and
//! `duration: 30s`, and the one that fwit saves, such as `entities` and `duration_s: 30`.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

use super::duration::{parse_duration_to_millis, parse_duration_to_seconds, parse_rate_per_second};
use super::fields::{OPEN_MODEL, PlanFieldKind, field_range, scalar_fields};
use super::file::PlanFile;
use super::problem::ValidationProblem;
use super::short_form::{ShortForm, add_load_defaults};
use crate::json::{self, JsonError};

/// How a value is converted for the saved field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Conversion {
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
pub(super) struct Spelling {
    /// The path of the object that has the field. `*` is any item of a list or a map.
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

pub(super) const PLAN_SPELLINGS: [Spelling; 14] = [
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
    define_spelling("load.flows.*", "rate", "rate_per_s", Conversion::Rate),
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
    /// A number in the field's unit, as people write it.
    pub(super) fn add_unit(self, value: Value) -> Value {
        match (self, value.as_f64()) {
            (Conversion::Seconds, Some(s)) if s >= 0.0 => format!("{s}s").into(),
            (Conversion::Milliseconds, Some(ms)) if ms > 0.0 && ms % 1e3 == 0.0 => {
                format!("{}s", ms / 1e3).into()
            }
            (Conversion::Milliseconds, Some(ms)) => format!("{ms}ms").into(),
            (_, Some(number)) if value.is_f64() && number >= 0.0 && number.fract() == 0.0 => {
                (number as u64).into()
            }
            _ => value,
        }
    }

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

/// The path that a setting or a variant's change names, in the manual's words. A field of `load` or
/// `cluster` needs no prefix, as in `clients`.
pub fn resolve_path(name: &str) -> String {
    let (parent, field) = name.rsplit_once('.').unwrap_or(("", name));
    let flow = parent.trim_start_matches("load.").strip_prefix("flows.");
    let of_section =
        |spelling: &&Spelling| spelling.written == name && !spelling.object.contains('*');
    let path = match (flow.filter(|flow| !flow.contains('.')), name) {
        (Some(flow), _) if field == "weight" => format!("mix.{flow}"),
        (Some(flow), _) => format!("load.flows.{flow}.{field}"),
        (_, "nodes") => "cluster.nodes".into(),
        (_, "requests" | "passes") => format!("load.{name}"),
        (_, "value_bytes") => "keys.value_bytes".into(),
        _ => join_path(PLAN_SPELLINGS.iter().find(of_section).map_or("", |it| it.object), name),
    };
    written_path(&path)
}

/// `load.entities` for `load.clients`.
pub fn saved_path(path: &str) -> String {
    respell_path(path, |spelling| (spelling.written, spelling.saved))
}

/// `load.clients` for `load.entities`.
pub fn written_path(path: &str) -> String {
    respell_path(path, |spelling| (spelling.saved, spelling.written))
}

/// The plan may be inside an experiment, so the path may have a prefix.
fn respell_path(path: &str, names: fn(&Spelling) -> (&'static str, &'static str)) -> String {
    let mut steps = Vec::from_iter(path.split('.'));
    // The names below these are the user's own, or belong to another format.
    let end = steps.iter().position(|step| ["sim", "custom", "mix", "data"].contains(step));
    for index in 0..end.unwrap_or(steps.len()) {
        let is_here = |spelling: &&Spelling| {
            let pattern = Vec::from_iter(spelling.object.split_terminator('.'));
            let parents = index.checked_sub(pattern.len()).map(|start| &steps[start..index]);
            names(spelling).0 == steps[index]
                && parents.is_some_and(|parents| {
                    pattern.iter().zip(parents).all(|(step, own)| *step == "*" || step == own)
                })
        };
        if let Some(spelling) = PLAN_SPELLINGS.iter().find(is_here) {
            steps[index] = names(spelling).1;
        }
    }
    steps.join(".")
}

/// How the written value of the field at `path` is converted.
pub(super) fn conversion_of(path: &str) -> Conversion {
    let saved = saved_path(path);
    let name = saved.rsplit('.').next().filter(|name| !path.ends_with(name));
    let spelling = PLAN_SPELLINGS.iter().find(|spelling| Some(spelling.saved) == name);
    spelling.map_or(Conversion::None, |spelling| spelling.conversion)
}

/// The text of a field's saved value for its written one, and the reverse.
pub fn translate_value<'a>(path: &str, text: &'a str) -> &'a str {
    match (conversion_of(path), text) {
        (Conversion::Negation, "true") => "false",
        (Conversion::Negation, "false") => "true",
        _ => text,
    }
}

/// Gives the fields of a plan the manual's names. `convert` gets the saved value of each.
pub(super) fn use_written_names(plan: &mut Value, convert: fn(Conversion, Value) -> Value) {
    for Spelling { object: parent, written, saved, conversion } in PLAN_SPELLINGS {
        let rename = |(name, value): (String, Value)| match value {
            _ if name != saved => (name, value),
            Value::Bool(is_off) if conversion == Conversion::Negation => {
                (written.into(), (!is_off).into())
            }
            value => (written.into(), convert(conversion, value)),
        };
        for_each_object(plan, "", parent, &mut |object, _| {
            *object = std::mem::take(object).into_iter().map(rename).collect();
        });
    }
}

/// The file's JSON with the manual's names. Numbers are in the units of their [fields](super::fields).
pub(super) fn to_written_json(file: &PlanFile) -> Value {
    let mut json = json!(file);
    use_written_names(&mut json, |_, value| value);
    json
}

fn written_name<'a>(saved: &'a str, spellings: &[Spelling]) -> &'a str {
    let found = spellings.iter().find(|spelling| spelling.saved == saved);
    found.map_or(saved, |spelling| spelling.written)
}

pub(super) fn to_pointer(path: &str) -> String {
    format!("/{}", path.replace('.', "/"))
}

fn join_path(parent: &str, name: &str) -> String {
    if parent.is_empty() || name.is_empty() {
        [parent, name].concat()
    } else {
        format!("{parent}.{name}")
    }
}

/// Visits the objects at a path, in which `*` is any item of a list or a map.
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
        ("*", Value::Object(items)) => {
            for (name, item) in items {
                for_each_object(item, &join_path(path, name), rest, visit);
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

/// The fields of `load` that a shorthand sets besides its own, by its short name or path.
/// docs/reference/plan.md has the table. A file gets them only where it has no value of its own.
pub(super) fn implied_load_fields(shorthand: &str) -> Vec<(&'static str, Value)> {
    match shorthand {
        "load.rate" => vec![("model", OPEN_MODEL.into())],
        "load.requests" | "load.passes" => {
            let max_duration_s = field_range("load.duration").max;
            vec![("warmup", 0.into()), ("duration", max_duration_s.into())]
        }
        "load.stages" => vec![("warmup", 0.into())],
        "think" => vec![("think_jitter", 0.into())],
        _ => Vec::new(),
    }
}

/// A file that people may have written, with all spellings replaced.
#[derive(Debug)]
pub struct WrittenFile<'t> {
    text: &'t [u8],
    /// Saved and written paths, outer ones first. Each saved path has the saved names of its
    /// parents.
    renamed: Vec<(String, String)>,
    is_changed: bool,
    is_short: bool,
    problems: Vec<ValidationProblem>,
}

impl<'t> WrittenFile<'t> {
    pub fn new(text: &'t [u8]) -> WrittenFile<'t> {
        WrittenFile {
            text,
            renamed: Vec::new(),
            is_changed: false,
            is_short: false,
            problems: Vec::new(),
        }
    }

    /// Reads the text as a plan file.
    pub(super) fn read_plan<T: DeserializeOwned>(&mut self) -> Result<T, Vec<ValidationProblem>> {
        self.read(|file, root| file.normalize_plan(root, ""))
    }

    /// Reads the text as an experiment file.
    pub fn read_experiment<T: DeserializeOwned>(&mut self) -> Result<T, Vec<ValidationProblem>> {
        self.read(|file, root| {
            file.remove_schema(root);
            EXPERIMENT_SPELLINGS.iter().for_each(|spelling| file.respell(root, "", spelling));
            if let Some(base) = root.get_mut("base") {
                file.normalize_plan(base, "base");
            }
            for_each_object(root, "", "arms.*.changes", &mut |changes, path| {
                file.normalize_changes(changes, path);
            });
        })
    }

    fn read<T: DeserializeOwned>(
        &mut self,
        normalize: impl FnOnce(&mut Self, &mut Value),
    ) -> Result<T, Vec<ValidationProblem>> {
        let mut root: Value = json::parse_object(self.text).map_err(|error| {
            vec![ValidationProblem::new("", format!("This is not JSON: {error}."))]
        })?;
        normalize(self, &mut root);
        // `root` has only the last of two equal keys.
        if let Some(field) =
            self.is_changed.then(|| json::find_duplicate_field(self.text)).flatten()
        {
            self.problems
                .push(ValidationProblem::new(to_dotted(&field), "is given twice: remove one"));
        }
        let problems = std::mem::take(&mut self.problems);
        if !problems.is_empty() {
            return Err(self.locate_saved(problems));
        }
        let read =
            if self.is_changed { json::from_value(&root) } else { json::parse_json(self.text) };
        read.map_err(|mut error| {
            if self.is_short && error.valid_fields.iter().any(|name| name == "cluster") {
                error.valid_fields.extend(ShortForm::FIELDS.map(String::from));
            }
            self.locate_saved(vec![describe_json_error(error)])
        })
    }

    /// Gives the problems the names and the lines that their fields have in the text.
    pub fn locate(&self, mut problems: Vec<ValidationProblem>) -> Vec<ValidationProblem> {
        problems.iter_mut().for_each(|problem| problem.field = saved_path(&problem.field));
        self.locate_saved(problems)
    }

    fn locate_saved(&self, mut problems: Vec<ValidationProblem>) -> Vec<ValidationProblem> {
        /// Each line costs a pass over the text.
        const MAX_LOCATED_PROBLEMS: usize = 100;
        let has_lines = self.text.trim_ascii_end().contains(&b'\n');
        for problem in problems.iter_mut().take(MAX_LOCATED_PROBLEMS) {
            for (saved, written) in self.renamed.iter().rev() {
                let rest = problem.field.strip_prefix(saved.as_str());
                if let Some(rest) = rest.filter(|rest| rest.is_empty() || rest.starts_with('.')) {
                    problem.field = format!("{written}{rest}");
                }
            }
            let name = problem.field.rsplit('.').next().unwrap_or_default();
            if memchr::memmem::find(self.text, name.as_bytes()).is_none() {
                problem.field = written_path(&problem.field);
            }
            problem.line = json::line_of_field(self.text, &problem.field).filter(|_| has_lines);
        }
        // The steps of a flow repeat its headers.
        problems.dedup();
        problems
    }

    fn remove_schema(&mut self, root: &mut Value) {
        self.is_changed |=
            root.as_object_mut().and_then(|root| root.shift_remove("$schema")).is_some();
    }

    fn normalize_plan(&mut self, plan: &mut Value, prefix: &str) {
        self.remove_schema(plan);
        self.is_short = ShortForm::main_field(plan).is_some();
        if self.is_short
            && let Err(mut problem) = self.expand_short_form(plan, prefix)
        {
            problem.field = join_path(prefix, &problem.field);
            return self.problems.push(problem);
        }
        let stages = plan.pointer("/load/stages").and_then(Value::as_array).into_iter().flatten();
        let has_rate = stages.chain(plan.get("load")).any(|part| part.get("rate").is_some());
        PLAN_SPELLINGS.iter().for_each(|spelling| self.respell(plan, prefix, spelling));
        for path in ["cluster.nodes", "thresholds", "chaos"] {
            if let Some(list) = plan.pointer_mut(&to_pointer(path)) {
                self.normalize_list(path, list);
            }
        }
        self.normalize_whole_numbers(plan);

        let Some(Value::Object(load)) = plan.get_mut("load") else { return };
        if has_rate {
            self.add_implied_fields(load, "load.rate");
        }
        for limit in ["requests", "passes"] {
            if load.get(limit).is_some_and(|count| count != 0) {
                self.add_implied_fields(load, &format!("load.{limit}"));
            }
        }
        let has_stages =
            load.get("stages").and_then(Value::as_array).is_some_and(|it| !it.is_empty());
        if has_stages && !load.contains_key("warmup_s") {
            self.add_implied_fields(load, "load.stages");
        }
        if self.is_short {
            add_load_defaults(load);
        }
    }

    fn expand_short_form(
        &mut self,
        plan: &mut Value,
        prefix: &str,
    ) -> Result<(), ValidationProblem> {
        let short: ShortForm =
            json::from_value(ShortForm::check_layout(plan)?).map_err(describe_json_error)?;
        let sources = short.expand(plan)?.into_iter();
        self.renamed.extend(
            sources
                .map(|(saved, written)| (join_path(prefix, &saved), join_path(prefix, &written))),
        );
        self.is_changed = true;
        Ok(())
    }

    /// Programs may write a whole number as `10.0`.
    fn normalize_whole_numbers(&mut self, plan: &mut Value) {
        for field in scalar_fields().filter(|field| field.kind == PlanFieldKind::Integer) {
            let value = plan.pointer_mut(&to_pointer(&saved_path(&field.path)));
            if let Some(value) = value.filter(|value| value.is_f64())
                && let Ok(whole) = value.as_f64().unwrap_or_default().to_string().parse::<u32>()
            {
                *value = whole.into();
                self.is_changed = true;
            }
        }
    }

    fn add_implied_fields(&mut self, load: &mut Map<String, Value>, shorthand: &str) {
        for (field, value) in implied_load_fields(shorthand) {
            let path = saved_path(&format!("load.{field}"));
            load.entry(path.trim_start_matches("load.")).or_insert(value);
        }
        self.is_changed = true;
    }

    /// A node may be a URL. YAML reads an unquoted `at 5s: pause leader` as an object.
    fn normalize_list(&mut self, path: &str, list: &mut Value) {
        for item in list.as_array_mut().into_iter().flatten() {
            *item = match (path, &*item) {
                ("cluster.nodes", Value::String(url)) => json!({ "url": url }),
                ("thresholds" | "chaos", Value::Object(pair)) => match pair.iter().next() {
                    Some((when, Value::String(what))) if pair.len() == 1 => {
                        format!("{when}: {what}").into()
                    }
                    _ => continue,
                },
                _ => continue,
            };
            self.is_changed = true;
        }
    }

    fn respell(&mut self, root: &mut Value, prefix: &str, spelling: &Spelling) {
        let Spelling { object: pattern, written, saved, conversion } = *spelling;
        for_each_object(root, prefix, pattern, &mut |object, path| {
            self.rename(object, path, written, saved, conversion);
            // The saved name may have a unit in its value too: `"duration_s": "2m"`.
            if object.get(saved).is_some_and(Value::is_string)
                && !matches!(conversion, Conversion::None | Conversion::Negation)
            {
                self.rename(object, path, saved, saved, conversion);
            }
        });
    }

    fn rename(
        &mut self,
        object: &mut Map<String, Value>,
        path: &str,
        written: &str,
        saved: &str,
        conversion: Conversion,
    ) {
        let Some(value) = object.shift_remove(written) else { return };
        self.is_changed = true;
        let converted = match object.contains_key(saved) {
            true => Err(format!("is the same setting as “{saved}”: remove one of them")),
            false => conversion.apply(&value),
        };
        match converted {
            Ok(value) => {
                object.insert(saved.into(), value);
                self.renamed.push((join_path(path, saved), join_path(path, written)));
            }
            Err(message) => {
                self.problems.push(ValidationProblem::new(join_path(path, written), message));
            }
        }
    }

    /// The keys of a variant's changes are paths.
    fn normalize_changes(&mut self, changes: &mut Map<String, Value>, path: &str) {
        let has_rate = ["rate", "load.rate"].iter().any(|name| changes.contains_key(*name));
        for written in Vec::from_iter(changes.keys().cloned()) {
            let resolved = resolve_path(&written);
            let saved = saved_path(&resolved);
            if saved != written {
                self.rename(changes, path, &written, &saved, conversion_of(&resolved));
            }
        }
        if has_rate {
            changes.entry("load.model").or_insert(OPEN_MODEL.into());
        }
        changes.iter_mut().for_each(|(path, value)| self.normalize_list(path, value));
    }
}

/// Names that other tools use, and the paths of the fields that fwit has for them.
const SYNONYMS: [(&[&str], &str); 7] = [
    (&["vus", "users", "concurrency", "connections", "threads", "workers"], "load.clients"),
    (&["rps", "qps", "arrival_rate", "arrivalRate"], "load.rate"),
    (&["requests"], "load.requests"),
    (&["passes", "iterations"], "load.passes"),
    (&["nodes", "url", "urls", "host", "hosts", "target", "targets", "endpoints"], "cluster.nodes"),
    (&["stages", "phases"], "load.stages"),
    (&["headers"], "cluster.custom.headers"),
];

/// For an unknown field, suggests the spelling that the manual uses.
fn describe_json_error(error: JsonError) -> ValidationProblem {
    let field = to_dotted(&error.path);
    let spellings = [PLAN_SPELLINGS.as_slice(), EXPERIMENT_SPELLINGS.as_slice()].concat();
    if !error.valid_fields.is_empty() {
        let advice = advise_on_unknown_field(&field, &error.valid_fields, &spellings);
        return ValidationProblem::new(field, format!("is not a field: {advice}"));
    }

    // serde reports a missing field only as text.
    let missing = |name: &str| format!("missing field “{name}”");
    match spellings.iter().find(|spelling| error.message == missing(spelling.saved)) {
        Some(spelling) => ValidationProblem::new(field, missing(spelling.written)),
        None => ValidationProblem::new(field, error.message),
    }
}

/// What to write instead of `field`. `valid_fields` are the saved names that its object may have.
fn advise_on_unknown_field(field: &str, valid_fields: &[String], spellings: &[Spelling]) -> String {
    let (parent, name) = field.rsplit_once('.').unwrap_or(("", field));
    let section = parent.trim_start_matches("base").trim_start_matches('.');
    if ["", "load", "cluster"].contains(&section)
        && let Some(path) = find_intended_path(name, spellings)
    {
        return match path.rsplit_once('.') {
            Some((object, name)) if parent.ends_with(object) => format!("write “{name}”"),
            Some((object, name)) => format!("write “{name}” inside “{object}”"),
            None => format!("write “{path}” at the top level"),
        };
    }

    let written = Vec::from_iter(valid_fields.iter().map(|saved| written_name(saved, spellings)));
    let all = written.iter().copied().chain(valid_fields.iter().map(String::as_str));
    match json::closest_name(name, all) {
        Some(closest) => format!("write “{closest}”"),
        None => format!("choose one of: {}", written.join(", ")),
    }
}

/// The written path for a name that another tool uses, or that belongs into another object.
fn find_intended_path(name: &str, spellings: &[Spelling]) -> Option<String> {
    if let Some((_, path)) = SYNONYMS.iter().find(|(names, _)| names.contains(&name)) {
        return Some(path.to_string());
    }
    let misplaced = spellings.iter().find(|spelling| {
        !spelling.object.contains('*') && (spelling.written == name || spelling.saved == name)
    })?;
    Some(join_path(misplaced.object, misplaced.written))
}

/// `nodes[0].url` becomes `nodes.0.url`.
fn to_dotted(path: &str) -> String {
    path.replace('[', ".").replace(']', "")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use crate::plan::Plan;
    use crate::plan::serialization::{parse_plan, plan_to_json};
    use crate::plan::source::{WrittenKind, detect_written_kind, to_plain_json};

    fn read(text: &str) -> Result<Plan, String> {
        let json = String::from_utf8(to_plain_json(text.as_bytes())?).unwrap();
        parse_plan(&json)
            .map_err(|problems| Vec::from_iter(problems.iter().map(ToString::to_string)).join("\n"))
    }

    const SAVED: &str = r#"{
  "cluster": { "dialect": "insi", "nodes": [{ "url": "http://a:1" }, { "name": "b", "url": "http://b:1" }] },
  "load": { "entities": 20, "duration_s": 90, "warmup_s": 2, "timeout_ms": 1500, "think_ms": 0.5 },
  "disable_leader_stickiness": true,
  "chaos": ["at 5s: pause leader for 2s"],
  "thresholds": ["get.cluster.p95 < 200ms", "abort: cluster.p99.9 < 1s"]
}"#;

    const YAML: &str = "# nightly
$schema: plan.schema.json
cluster:
  protocol: insi
  nodes:
    - http://a:1
    - { name: b, url: 'http://b:1' }
load:
  clients: 20
  duration: 1m30s
  warmup: 2
  timeout: 1.5s
  think_ms: 0.50
sticky: false
chaos:
- at 5s: pause leader for 2s
thresholds:
- get.p95 < 200ms
- abort: p(99.9) < 1s
";

    const JSON: &str = r#"// nightly
{
  "cluster": { "protocol": "insi", "nodes": ["http://a:1", { "name": "b", "url": "http://b:1" },] },
  /* "load": {}, */
  "load": { "clients": 20, "duration_s": "90s", "warmup": "2000ms", "timeout": "1500ms", "think": "0.5ms" },
  "sticky": false,
  "chaos": ["at 5s: pause leader for 2s"],
  "thresholds": ["get.p95 < 200ms", "abort: p99.9 < 1s"], // limits
}"#;

    #[test]
    fn all_spellings_are_saved_with_the_released_names() {
        let saved = plan_to_json(&parse_plan(SAVED).unwrap());
        for text in [SAVED, YAML, JSON] {
            assert_eq!(detect_written_kind(text.as_bytes()), Some(WrittenKind::Plan));
            assert_eq!(plan_to_json(&read(text).unwrap()), saved);
            assert_eq!(plan_to_json(&read(&text.replace('\n', "\r\n")).unwrap()), saved);
        }
    }

    #[test]
    fn paths_are_translated_only_where_the_names_are_fwits_own() {
        for (written, saved) in [
            ("base.load.clients", "base.load.entities"),
            ("cluster.nodes.0.extra_addresses.1", "cluster.nodes.0.lanes.1"),
            ("load.flows.rate.rate", "load.flows.rate.rate_per_s"),
            ("load.flows.a.clients", "load.flows.a.clients"),
            ("mix.sticky", "mix.sticky"),
            ("protocol", "protocol"),
        ] {
            assert_eq!([super::written_path(saved), super::saved_path(written)], [written, saved]);
        }
    }

    #[test]
    fn a_rate_selects_the_open_model_and_a_count_lifts_the_default_times() {
        let load = |load: &str| {
            read(&format!("cluster: {{protocol: etcd, nodes: ['http://a:1']}}\nload: {load}"))
                .unwrap()
                .load
        };
        assert_eq!(load("{rate: 120/min}"), load("{model: open, rate_per_s: 2}"));
        assert_eq!(
            load("{stages: [{duration: 1m, rate: 5}]}"),
            load("{model: open, stages: [{duration_s: 60, rate_per_s: 5}]}")
        );
        let stages = "stages: [{duration: 20s, clients: 2}]";
        assert_eq!(load(&format!("{{{stages}}}")), load(&format!("{{{stages}, warmup: 0}}")));
        assert_eq!(load("{requests: 7}"), load("{requests: 7, warmup_s: 0, duration_s: 86400}"));
    }

    #[test]
    fn errors_name_the_written_field_its_line_and_the_remedy() {
        for (text, from, to, expected) in [
            (YAML, "clients: 20", "clients: 0", "load.clients (line 9): 0 is out of range"),
            (
                YAML,
                "clients: 20",
                "clints: 20",
                "load.clints (line 9): is not a field: write “clients”",
            ),
            (YAML, "clients: 20", "vus: 20", "load.vus (line 9): is not a field: write “clients”"),
            (
                YAML,
                "clients: 20",
                "clients: many",
                "load.clients (line 9): expected a whole number",
            ),
            (
                YAML,
                "warmup: 2",
                "entities: 2",
                "load.clients (line 9): is the same setting as “entities”",
            ),
            (YAML, "warmup: 2", "clients: 2", "line 11: “clients” is given twice"),
            (YAML, "1.5s", "1500", "load.timeout (line 12): expected a duration with its unit"),
            (YAML, "1m30s", "1m30", "load.duration (line 10): expected a duration"),
            (
                YAML,
                "sticky: false",
                "duration: 5s",
                "duration (line 14): is not a field: write “duration” inside “load”",
            ),
            (YAML, "sticky: false", "sticky: no", "sticky (line 14): expected true or false"),
            (YAML, "sticky: false", "---\na: 1", "line 15: a second document"),
            (YAML, "insi", "etdc", "cluster.protocol (line 4): “etdc” is not known; write “etcd”"),
            (YAML, "- http://a:1", "- 5", "cluster.nodes.0 (line 6): expected an object, not 5"),
            (YAML, "get.p95", "get.p97", "thresholds.0 (line 18): "),
            (
                JSON,
                r#""sticky": false"#,
                r#""verify": true, "verify": false"#,
                "verify (line 6): is given twice",
            ),
            (
                JSON,
                r#""sticky": false"#,
                r#""keys": {"distribution": "zipfan"}"#,
                "(line 6): unknown value “zipfan” (write “zipfian”)",
            ),
            (JSON, r#""sticky": false,"#, r#""sticky": false"#, "line 7"),
            (
                SAVED,
                "disable_leader_stickiness",
                "stiky",
                "stiky (line 4): is not a field: write “sticky”",
            ),
        ] {
            let error = read(&text.replacen(from, to, 1)).unwrap_err();
            assert!(error.contains(expected), "{to}: {error}");
        }
    }

    proptest! {
        #[test]
        fn no_error_names_a_rust_type(
            field in "cluster|load|keys|mix|data|chaos|thresholds|verify|seed|name",
            inner in "|nodes|sim|custom|stages|clients|space|distribution|x",
            value in r#"-1|1\.5|x|true|\[\]|\[1\]|\[\[\]\]|\{\}|\{a: 1\}|\[\{\}\]"#,
        ) {
            let value = if inner.is_empty() { value } else { format!("{{{inner}: {value}}}") };
            let cluster = if field == "cluster" { "" } else { "cluster: {protocol: etcd, nodes: ['http://a:1']}\n" };
            let error = read(&format!("{cluster}{field}: {value}\n")).err().unwrap_or_default();
            for word in ["struct", "enum ", "u32", "u64", "f64", "sequence", "map", "variant", "`"] {
                prop_assert!(!error.contains(word), "{error}");
            }
        }
    }
}
