//! The source of a plan: a document in the short or the long form, as the user wrote it. Settings,
//! the form and imports edit it, and the plan is compiled from it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::{parse_plan, parse_unvalidated_plan, to_plan_file};
use crate::json::{parse_object, to_compact_string};
use crate::plan::fields::{ROUTING_FIELDS, scalar_fields};
use crate::plan::file::{ClusterSection, LoadSection, NodeEntry, PlanFile};
use crate::plan::problem::ValidationProblem;
use crate::plan::routing::Routing;
use crate::plan::short_form::ShortForm;
use crate::plan::spellings::{
    Conversion, conversion_of, for_each_object, implied_load_fields, to_pointer, to_written_json,
    use_written_names,
};
use crate::plan::{Plan, validate_plan};
use crate::protocol::CUSTOM_PROTOCOL;
use crate::protocol::file::ProtocolFile;
use crate::secret::redact_with_supplied;

/// A JSON object whose fields have the manual's names, in the user's order. It has no comments, and
/// need not be a valid plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Map<String, Value>")]
pub struct PlanDocument(Value);

impl From<Map<String, Value>> for PlanDocument {
    fn from(fields: Map<String, Value>) -> PlanDocument {
        PlanDocument(fields.into())
    }
}

/// No nodes and no requests, and the load that a URL gets.
impl Default for PlanDocument {
    fn default() -> PlanDocument {
        let cluster = ClusterSection { protocol: CUSTOM_PROTOCOL.into(), ..Default::default() };
        let load = LoadSection::for_urls(false);
        PlanDocument::from_file(&PlanFile { cluster, load, ..PlanFile::default() })
    }
}

impl PlanDocument {
    /// `None` unless the text is a JSON object.
    pub(in crate::plan) fn from_json(json: &str) -> Option<PlanDocument> {
        let mut root = parse_object(json.as_bytes()).ok()?;
        use_written_names(&mut root, Conversion::add_unit);
        Some(PlanDocument(root))
    }

    /// With every field of the file.
    fn from_whole_file(file: &PlanFile) -> PlanDocument {
        let mut root = json!(file);
        use_written_names(&mut root, Conversion::add_unit);
        PlanDocument(root)
    }

    /// The long form, without the fields that have their default.
    pub fn from_file(file: &PlanFile) -> PlanDocument {
        let mut document = PlanDocument::from_whole_file(file);
        let values = to_written_json(file);
        for field in scalar_fields() {
            // Their defaults depend on other fields.
            let is_kept = ["load.warmup", "load.duration"].contains(&&*field.path);
            let value = values.pointer(&to_pointer(&field.path));
            if !is_kept && value == field.parse_value(field.default).ok().as_ref() {
                document.remove(&field.path);
            }
        }

        for limit in ["load.requests", "load.passes"] {
            let implied =
                implied_load_fields(limit).into_iter().filter(|_| document.get(limit).is_some());
            let is_implied =
                |(name, it): &(&str, Value)| values["load"][name].as_f64() == it.as_f64();
            for (name, _) in Vec::from_iter(implied.filter(is_implied)) {
                document.remove(&format!("load.{name}"));
            }
        }

        let has_default_mix = file.mix == BTreeMap::from_iter(file.default_weights());
        let simulated = file.cluster.sim.iter().flat_map(|sim| sim.to_plan_nodes());
        let urls = file.cluster.nodes.iter().map(|node| node.url.clone());
        let has_implied_nodes = simulated.map(|node| node.url.to_string()).eq(urls);
        document.set_nodes(if has_implied_nodes { &[] } else { &file.cluster.nodes });
        for path in ["format", "version", "cluster.custom.format"] {
            document.remove(path);
        }
        if has_default_mix {
            document.remove("mix");
        }
        for_each_object(&mut document.0, "", "", &mut |fields, _| {
            fields.retain(|_, value| ![Value::Null, json!([]), json!({})].contains(value));
        });
        document
    }

    /// # Errors
    /// All problems, each with its path in the document.
    pub fn compile(&self) -> Result<Plan, Vec<ValidationProblem>> {
        parse_plan(&to_compact_string(self))
    }

    /// The long form, of which only the names and the types of the fields are checked.
    pub fn expand(&self) -> Result<PlanFile, Vec<ValidationProblem>> {
        parse_unvalidated_plan(&to_compact_string(self))
    }

    pub fn is_short(&self) -> bool {
        ShortForm::main_field(&self.0).is_some()
    }

    /// For an edit that the short form can't express.
    pub fn use_long_form(&mut self) -> Result<(), String> {
        if self.is_short() {
            *self = PlanDocument::from_file(&self.expand().map_err(describe_problems)?);
        }
        Ok(())
    }

    pub fn json(&self) -> &Value {
        &self.0
    }

    /// The value must stay an object.
    pub fn json_mut(&mut self) -> &mut Value {
        &mut self.0
    }

    /// The value that is written at a path such as `load.clients`.
    pub fn get(&self, path: &str) -> Option<&Value> {
        self.0.pointer(&to_pointer(path))
    }

    pub fn remove(&mut self, path: &str) {
        let (parent, name) = path.rsplit_once('.').unwrap_or(("", path));
        for_each_object(&mut self.0, "", parent, &mut |object, _| drop(object.shift_remove(name)));
    }

    /// Sets a field by its path in the long form, or in the document. A number is in the field's
    /// unit, and null removes the field. If the document has no place for it, it becomes the long form.
    ///
    /// # Errors
    /// The long form has no such path either.
    pub fn set(&mut self, path: &str, value: Value) -> Result<(), String> {
        let value = match conversion_of(path) {
            Conversion::None => value,
            conversion => conversion.add_unit(value),
        };
        let own_path = self.make_place_for(path)?;
        if own_path.is_none_or(|own| self.write(&own, &value).is_err()) {
            let file = self.expand().map_err(describe_problems)?;
            let file = validate_plan(&file).map_or(file, |plan| to_plan_file(&plan));
            let mut whole = PlanDocument::from_whole_file(&file);
            whole.write(path, &value)?;
            *self = whole.expand().map_or(whole, |file| PlanDocument::from_file(&file));
        }
        use_written_names(&mut self.0, Conversion::add_unit);
        Ok(())
    }

    fn write(&mut self, path: &str, value: &Value) -> Result<(), String> {
        set_value_at_path(&mut self.0, path, value)?;
        if value.is_null() {
            self.remove(path);
            let section = path.split_once('.').map(|(section, _)| section);
            if let Some(section) = section.filter(|name| self.0[name] == json!({})) {
                self.remove(section);
            }
        }
        Ok(())
    }

    /// Adds the sections that a path needs, and returns its spelling in this document. `None` if
    /// only the long form has it.
    fn make_place_for(&mut self, path: &str) -> Result<Option<String>, String> {
        let steps = Vec::from_iter(path.split('.'));
        let is_flow = |name| self.0["flows"].get(name).is_some();
        let own = match steps[..] {
            ["cluster", "nodes"] if self.is_short() => "url".into(),
            ["cluster", "custom", name @ ("headers" | "auth" | "login" | "cookies"), ..]
                if self.is_short() && self.get("protocol").is_none() =>
            {
                if name == "headers" && self.get("basic").is_some() {
                    return Ok(None);
                }
                steps[2..].join(".")
            }
            ["cluster", ..] if self.is_short() => return Ok(None),
            ["cluster", "sim", name, ..]
                if name != "preset" && self.get("cluster.sim.preset").is_some() =>
            {
                return Ok(None);
            }
            ["load", "flows", flow, field] if is_flow(flow) => {
                self.remove(&format!("flows.{flow}.weight"));
                format!("flows.{flow}.{field}")
            }
            ["mix", flow] if is_flow(flow) && self.get("mix").is_none() => {
                format!("flows.{flow}.weight")
            }
            ["mix", ..] => {
                // An operation that a mix leaves out has no weight.
                if steps.len() > 1 && self.get("mix").is_none_or(|mix| *mix == json!({})) {
                    let weights = self.expand().map_err(describe_problems)?.sent_weights();
                    self.0["mix"] = Value::from_iter(weights);
                }
                self.remove("flows.*.weight");
                path.into()
            }
            _ => path.into(),
        };

        let depth = match Vec::from_iter(own.split('.'))[..] {
            ["load", "flows", _, _] => 3,
            ["data", _, _] => 2,
            ["load" | "keys" | "data" | "headers", _] => 1,
            _ => 0,
        };
        let mut parent = self.0.as_object_mut();
        for name in own.split('.').take(depth) {
            parent = parent.and_then(|it| it.entry(name).or_insert(json!({})).as_object_mut());
        }
        Ok(Some(own))
    }

    /// A node that has only an address is written as that.
    pub fn set_nodes(&mut self, nodes: &[NodeEntry]) {
        let to_json = |(index, node): (usize, &NodeEntry)| {
            let NodeEntry { name, url, extra_addresses, raft, admin } = node;
            let name = Some(name).filter(|name| **name != format!("n{}", index + 1));
            let all = [
                ("name", json!(name)),
                ("url", json!(url)),
                ("extra_addresses", json!(extra_addresses)),
                ("raft", json!(raft)),
                ("admin", json!(admin)),
            ];
            let is_given = |(name, value): &(&str, Value)| {
                *name == "url" || ![Value::Null, json!(""), json!([])].contains(value)
            };
            match Vec::from_iter(all.into_iter().filter(is_given)) {
                only_url if only_url.len() == 1 => json!(url),
                fields => Value::from_iter(fields),
            }
        };
        let list = Vec::from_iter(nodes.iter().enumerate().map(to_json));
        match &list[..] {
            [url @ Value::String(_)] if self.is_short() => self.0["url"] = url.clone(),
            _ if self.is_short() => self.0["url"] = list.into(),
            [] => self.remove("cluster.nodes"),
            _ => self.0["cluster"]["nodes"] = list.into(),
        }
    }

    /// Replaces both targets, with as few fields as spell them.
    pub fn set_routing(&mut self, routing: &Routing) {
        // An invalid field is reported when the document is compiled.
        let mut file = self.expand().unwrap_or_default();
        file.set_routing(routing);
        let defaults = PlanFile::default().routing_fields();
        for (field, default) in file.routing_fields().into_iter().zip(defaults) {
            if field == default {
                self.remove(field.0);
            } else {
                self.0[field.0] = field.1;
            }
        }
    }

    /// Writes the plan's own protocol in the long form.
    pub fn set_protocol_file(&mut self, protocol: &ProtocolFile) -> Result<(), String> {
        self.use_long_form()?;
        self.0["cluster"]["protocol"] = CUSTOM_PROTOCOL.into();
        self.0["cluster"]["custom"] = json!(protocol);
        self.remove("cluster.custom.format");
        Ok(())
    }

    /// Replaces the nodes, the requests and their weights by those of `other`. The load stays.
    pub fn replace_requests(&mut self, other: &PlanDocument) -> Result<(), String> {
        if !other.is_short() {
            self.use_long_form()?;
        } else if self.get("load.requests").or(self.get("load.passes")).is_none() {
            let implied = PlanDocument::default();
            for_each_object(&mut self.0, "", "load", &mut |load, _| {
                load.retain(|name, value| implied.0["load"][name] != *value);
            });
        }
        self.remove("load.flows");
        if self.get("load.clients") == Some(&json!(0)) {
            self.remove("load.clients");
        }
        let is_of_requests =
            |name: &str| ShortForm::FIELDS.contains(&name) || ["cluster", "mix"].contains(&name);
        let requests =
            other.0.as_object().into_iter().flatten().filter(|(name, _)| is_of_requests(name));
        let settings = self.0.as_object().into_iter().flatten().filter(|(name, value)| {
            !is_of_requests(name)
                && !ROUTING_FIELDS.contains(&name.as_str())
                && **value != json!({})
        });
        self.0 =
            requests.chain(settings).map(|(name, value)| (name.clone(), value.clone())).collect();
        Ok(())
    }

    /// Masks every value that its long form masks. `supplied` are credentials beside the plan. If
    /// only the long form shows that a value is secret, the result is the long form.
    #[must_use]
    pub fn without_secrets(&self, supplied: &[String]) -> PlanDocument {
        /// A shorter value also occurs by chance.
        const MIN_SEARCHED_BYTES: usize = 6;
        let mask = |mut json: Value| (redact_with_supplied(&mut json, supplied), json);
        let masked = PlanDocument(mask(self.0.clone()).1);
        let Ok(file) = self.expand() else { return masked };
        let (secrets, long) = mask(PlanDocument::from_file(&file).0);
        if secrets.is_empty() {
            return masked;
        }

        let [text, long_text] = [&masked.0, &long].map(to_compact_string);
        let has_copy = secrets.iter().any(|secret| {
            let is_searched = secret.value.len() >= MIN_SEARCHED_BYTES;
            is_searched && text.contains(&secret.value) && !long_text.contains(&secret.value)
        });
        let is_complete =
            !has_copy && masked.expand().is_ok_and(|file| mask(json!(file)).0.is_empty());
        if is_complete { masked } else { PlanDocument(long) }
    }
}

pub(in crate::plan) fn describe_problems(problems: Vec<ValidationProblem>) -> String {
    Vec::from_iter(problems.into_iter().map(|problem| problem.to_string())).join("; ")
}

/// The last segment of a path may be new, because plan files may omit fields. Its parents must
/// exist.
pub fn set_value_at_path(plan: &mut Value, path: &str, value: &Value) -> Result<(), String> {
    let mut current = plan;
    let (parents, last) = path.rsplit_once('.').unwrap_or(("", path));
    for name in parents.split('.').filter(|p| !p.is_empty()) {
        let child = match current {
            Value::Object(map) => map.get_mut(name),
            Value::Array(list) => name.parse::<usize>().ok().and_then(|i| list.get_mut(i)),
            _ => None,
        };
        current = child.ok_or_else(|| format!("there is no “{name}” in the plan"))?;
    }
    match current {
        Value::Object(map) if !last.is_empty() => {
            map.insert(last.to_string(), value.clone());
            Ok(())
        }
        Value::Array(list) => {
            let element = last.parse::<usize>().ok().and_then(|i| list.get_mut(i));
            *element.ok_or_else(|| format!("there is no number “{last}” in that list"))? =
                value.clone();
            Ok(())
        }
        _ => Err("is not a field path in a plan file, such as “load.clients”".into()),
    }
}

#[cfg(test)]
mod tests;
