//! What the page's form edits: a plan's document, and the texts in its fields.
//!
//! Fields are read from the expanded document, and written into the document itself.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::fields::{CLOSED_MODEL, OPEN_MODEL, PlanFieldKind, find_plan_field, scalar_fields};
use super::file::{NodeEntry, PlanFile, StageEntry};
use super::name::GeneratedNameParts;
use super::routing::Routing;
use super::serialization::document::describe_problems;
use super::spellings::{to_pointer, to_written_json};
use super::split::check_rate_per_part;
use super::{Plan, PlanDocument, PlanSource, SimCluster, ValidationProblem, stages, validate_plan};
use crate::json::{parse_json, to_pretty_string};
use crate::protocol::file::ProtocolFile;
use crate::protocol::{CUSTOM_PROTOCOL, Protocol, built_in_protocol, compile_protocol};

pub const KEY_PER_CLIENT_FIELD: &str = "key_per_client";
const MODEL_FIELD: &str = "load.model";
const STAGES_FIELD: &str = "load.stages";

/// The faults that the native engine injects by command, and whether each can be undone.
pub type NativeFaults = BTreeMap<String, bool>;

/// Its document can always be expanded, but need not be a valid plan. Problems have the paths of the
/// long form.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PlanDraft {
    #[serde(rename = "document")]
    contents: Arc<Contents>,
    /// By the paths of their fields.
    typed: BTreeMap<String, TypedText>,
    /// `None` if a browser sends the load.
    #[serde(skip)]
    pub native: Option<NativeFaults>,
}

/// The text in a field, such as `1,5 min`. It lapses when anything else changes the field.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct TypedText {
    text: String,
    /// The field's value since it was typed.
    value: Value,
    /// Why the text is not in the document.
    problem: Option<String>,
}

/// A document, and what follows from it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(try_from = "PlanDocument", into = "PlanDocument")]
struct Contents {
    document: PlanDocument,
    file: PlanFile,
    /// The file without its protocol, in the manual's names.
    settings: Value,
    plan: OnceLock<Result<Plan, Vec<ValidationProblem>>>,
    /// `None` if it has no secrets.
    masked: OnceLock<Option<Arc<Contents>>>,
}

impl Contents {
    fn new(document: PlanDocument, mut file: PlanFile) -> Contents {
        for (index, node) in file.cluster.nodes.iter_mut().enumerate() {
            if node.name.trim().is_empty() {
                node.name = format!("n{}", index + 1);
            }
        }
        let weights = Value::from_iter(file.sent_weights());
        let protocol = file.cluster.custom.take();
        let mut settings = to_written_json(&file);
        settings["mix"] = weights;
        file.cluster.custom = protocol;
        Contents { document, file, settings, plan: OnceLock::new(), masked: OnceLock::new() }
    }

    fn value_of(&self, path: &str) -> &Value {
        self.settings.pointer(&to_pointer(path)).unwrap_or(&Value::Null)
    }

    fn plan(&self) -> &Result<Plan, Vec<ValidationProblem>> {
        self.plan.get_or_init(|| {
            let source = PlanSource::new(Some(self.document.clone()));
            let mut plan = Plan { source, ..validate_plan(&self.file)? };
            if plan.name.is_empty() {
                plan.name = match plan.cluster.protocol.sends_status_requests() {
                    true => GeneratedNameParts::from_plan(&plan).name(),
                    false => plan.name_from_urls(),
                };
            }
            Ok(plan)
        })
    }
}

impl TryFrom<PlanDocument> for Contents {
    type Error = String;

    fn try_from(document: PlanDocument) -> Result<Contents, String> {
        let file = document.expand().map_err(describe_problems)?;
        Ok(Contents::new(document, file))
    }
}

impl From<Contents> for PlanDocument {
    fn from(contents: Contents) -> PlanDocument {
        contents.document
    }
}

impl Default for Contents {
    fn default() -> Contents {
        let document = PlanDocument::default();
        let file = document.expand().unwrap_or_default();
        Contents::new(document, file)
    }
}

impl PartialEq for Contents {
    fn eq(&self, other: &Contents) -> bool {
        // The order of the flows decides the names of their steps.
        self.document == other.document && self.file == other.file
    }
}

impl PlanDraft {
    /// Without a name of its own, a document is named after its settings.
    pub fn from_plan(plan: &Plan) -> PlanDraft {
        let mut document = plan.to_document();
        if plan.has_automatic_name() {
            document.remove("name");
        }
        let contents = Contents::try_from(document).unwrap_or_default();
        PlanDraft { contents: Arc::new(contents), typed: BTreeMap::new(), native: None }
    }

    pub fn document(&self) -> &PlanDocument {
        &self.contents.document
    }

    /// The expanded document. Every node has a name.
    pub fn file(&self) -> &PlanFile {
        &self.contents.file
    }

    /// # Errors
    /// The edit has failed, or the document can't be expanded after it. Nothing has changed then.
    pub fn edit(
        &mut self,
        edit: impl FnOnce(&mut PlanDocument) -> Result<(), String>,
    ) -> Result<(), String> {
        let mut document = self.document().clone();
        edit(&mut document)?;
        let contents = Contents::try_from(document)?;
        // An emptied name gives way to the automatic one.
        self.typed.retain(|path, typed| {
            *contents.value_of(path) == typed.value && (path != "name" || !typed.text.is_empty())
        });
        self.contents = Arc::new(contents);
        Ok(())
    }

    /// For an edit after which the document can certainly be expanded.
    fn edit_with_valid_types(&mut self, edit: impl FnOnce(&mut PlanDocument)) {
        drop(self.edit(|document| {
            edit(document);
            Ok(())
        }));
    }

    /// Sets a field to a value of its type. Null removes it.
    pub fn set(&mut self, path: &str, value: impl Serialize) {
        self.edit_with_valid_types(|document| drop(document.set(path, json!(value))));
    }

    pub fn nodes(&self) -> &[NodeEntry] {
        &self.file().cluster.nodes
    }

    pub fn edit_nodes(&mut self, edit: impl FnOnce(&mut Vec<NodeEntry>)) {
        let mut nodes = self.nodes().to_vec();
        edit(&mut nodes);
        if nodes != self.nodes() {
            self.edit_with_valid_types(|document| document.set_nodes(&nodes));
        }
    }

    pub fn set_routing(&mut self, routing: &Routing) {
        self.edit_with_valid_types(|document| document.set_routing(routing));
    }

    /// The name of the protocol.
    pub fn protocol(&self) -> &str {
        &self.file().cluster.protocol
    }

    /// The plan's own requests; `None` for a built-in protocol.
    pub fn protocol_file(&self) -> Option<&ProtocolFile> {
        self.file().cluster.custom.as_ref()
    }

    /// The protocol that it refers to, if that is valid.
    pub fn resolve_protocol(&self) -> Option<Arc<Protocol>> {
        match (self.protocol_file(), self.contents.plan()) {
            (None, _) => built_in_protocol(self.protocol()),
            (Some(_), Ok(plan)) => Some(plan.cluster.protocol.clone()),
            (Some(file), Err(_)) => {
                compile_protocol(CUSTOM_PROTOCOL, file.clone()).ok().map(Arc::new)
            }
        }
    }

    pub fn is_simulated(&self) -> bool {
        self.file().is_simulated()
    }

    pub fn is_open_model(&self) -> bool {
        self.file().load.is_open()
    }

    pub fn load_model(&self) -> &str {
        if self.is_open_model() { OPEN_MODEL } else { CLOSED_MODEL }
    }

    pub fn is_switch_on(&self, path: &str) -> bool {
        self.field_text(path) == "true"
    }

    /// The text that the form shows in a field.
    pub fn field_text(&self, path: &str) -> String {
        self.typed.get(path).map_or_else(|| self.value_text(path), |typed| typed.text.clone())
    }

    /// The text of the value that a field has in the document, or by default.
    pub fn value_text(&self, path: &str) -> String {
        let file = self.file();
        match (path, self.contents.value_of(path)) {
            ("name", _) if file.name.is_empty() => {
                self.contents.plan().as_ref().map(|plan| plan.name.clone()).unwrap_or_default()
            }
            (STAGES_FIELD, _) => stages::format_stage_entries(&file.load),
            ("cluster.sim", _) => {
                file.cluster.sim.as_ref().map(to_pretty_string).unwrap_or_default()
            }
            // A fixed rate that is chosen in the form means the same as `--rate`.
            ("load.arrivals", _) if !self.is_open_model() => "constant".into(),
            (_, Value::Null) => find_plan_field(path).map_or("", |field| field.default).into(),
            (_, Value::Array(lines)) => Vec::from_iter(lines.iter().map(scalar_text)).join("\n"),
            (_, value) => scalar_text(value),
        }
    }

    /// Writes the text's value into the document. A text that has none is a problem of the draft.
    pub fn set_field_text(&mut self, path: &str, text: impl Into<String>) {
        let text = text.into();
        let problem = self.write_text(path, &text).err();
        let value = self.contents.value_of(path).clone();
        self.typed.insert(path.into(), TypedText { text, value, problem });
    }

    fn write_text(&mut self, path: &str, text: &str) -> Result<(), String> {
        let words = || Vec::from_iter(text.split_whitespace().map(String::from));
        let list = |items: Vec<Value>| if items.is_empty() { Value::Null } else { items.into() };
        let value = match Vec::from_iter(path.split('.'))[..] {
            ["cluster", "nodes", index, field] => {
                let optional = || Some(text.trim().to_owned()).filter(|text| !text.is_empty());
                self.edit_nodes(|nodes| {
                    let node = index.parse().ok().and_then(|index: usize| nodes.get_mut(index));
                    node.into_iter().for_each(|node| match field {
                        "name" => node.name = text.into(),
                        "raft" => node.raft = optional(),
                        "admin" => node.admin = optional(),
                        _ => node.extra_addresses = words(),
                    });
                });
                return Ok(());
            }
            ["load", "model"] => return self.switch_model(text),
            ["load", "stages"] => {
                let stages = stages::parse_stages(text)?;
                let entry = |stage| json!(StageEntry::from_stage(stage, self.is_open_model()));
                list(stages.iter().map(entry).collect())
            }
            // Empty lines stay, because problems name their line.
            ["thresholds" | "chaos"] => list(text.trim_end().lines().map(Value::from).collect()),
            ["cluster", "trusted_origins"] => list(words().into_iter().map(Value::from).collect()),
            ["cluster", "sim"] if text.trim().is_empty() => Value::Null,
            ["cluster", "sim"] => json!(
                parse_json::<SimCluster>(text.as_bytes())
                    .map_err(|error| format!("can't be read: {error}"))?
            ),
            _ => {
                let field = find_plan_field(path).ok_or("is not a field")?;
                // It applies again when the user returns to the other model.
                if !field.applies_to_model(self.load_model()) {
                    return Ok(());
                }
                let value = field.parse_value(text)?;
                let is_left_out = field.kind == PlanFieldKind::Switch && text == field.default
                    || field.kind == PlanFieldKind::Text && text.trim().is_empty();
                if is_left_out { Value::Null } else { value }
            }
        };
        let is_unchanged = value.is_null() && self.contents.value_of(path).is_null();
        self.edit(|document| if is_unchanged { Ok(()) } else { document.set(path, value) })
    }

    /// The fields of each model keep their texts, and the stages their levels.
    fn switch_model(&mut self, model: &str) -> Result<(), String> {
        let of_models = scalar_fields().filter(|field| field.model.is_some());
        let paths = of_models.map(|field| &*field.path).chain([STAGES_FIELD]);
        let texts = Vec::from_iter(paths.map(|path| (path, self.field_text(path))));
        self.edit(|document| {
            texts.iter().for_each(|(path, _)| document.remove(path));
            document.set(MODEL_FIELD, json!((model == OPEN_MODEL).then_some(model)))
        })?;
        for (path, text) in texts {
            self.typed.remove(path);
            if self.value_text(path) != text {
                self.set_field_text(path, text);
            }
        }
        Ok(())
    }

    /// Enters the texts that the user has typed into `other`, except those about its nodes and
    /// requests.
    pub fn adopt_typed_settings(&mut self, other: &PlanDraft) {
        let mut texts = Vec::from_iter(&other.typed);
        texts.sort_by_key(|(path, _)| *path != MODEL_FIELD);
        for (path, TypedText { text, .. }) in texts {
            let is_of_requests = ["cluster.", "mix."].iter().any(|start| path.starts_with(start));
            if !is_of_requests && self.field_text(path) != *text {
                self.set_field_text(path, text);
            }
        }
    }

    /// Turns off the features that its protocol lacks, and forgets the data files that it does not use.
    pub fn adapt_to_protocol(&mut self) {
        let Some(protocol) = self.resolve_protocol() else { return };
        let routing = self.file().routing();
        let has_keys_per_client = crate::protocol::with_key_per_client(&protocol).is_some();
        let supported = [
            ("subscribers", protocol.supports_event_subscriptions()),
            ("keys.preload", protocol.preload_operation().is_some()),
            (KEY_PER_CLIENT_FIELD, has_keys_per_client),
        ];
        for (path, is_supported) in supported {
            if !is_supported && self.document().get(path).is_some() {
                self.set(path, Value::Null);
            }
        }
        for name in Vec::from_iter(self.file().data.keys().cloned()) {
            if !protocol.data_file_names().contains(name.as_str()) {
                self.set(&format!("data.{name}"), Value::Null);
            }
        }
        if !self.file().has_leader() && (routing.needs_leader() || routing.is_stickiness()) {
            self.set_routing(&Routing::HOME);
        }
    }

    /// What the browser may store. The user is asked for the secrets before anything is sent.
    #[must_use]
    pub fn without_secrets(&self) -> PlanDraft {
        let masked = self.contents.masked.get_or_init(|| {
            let document = self.document().without_secrets(&[]);
            (document != *self.document())
                .then(|| Arc::new(Contents::try_from(document).unwrap_or_default()))
        });
        PlanDraft { contents: masked.as_ref().unwrap_or(&self.contents).clone(), ..self.clone() }
    }

    /// Compiles the document.
    pub fn to_plan(&self) -> Result<Plan, Vec<ValidationProblem>> {
        let refused = self.typed.iter().filter_map(|(path, typed)| {
            Some(ValidationProblem::new(path, typed.problem.as_ref()?))
        });
        let mut problems = Vec::from_iter(refused);
        let mut plan = match self.contents.plan() {
            Ok(plan) => plan.clone(),
            Err(more) => {
                // Such a field still has its earlier value.
                let more =
                    more.iter().filter(|it| problems.iter().all(|own| own.field != it.field));
                return Err([problems.clone(), more.cloned().collect()].concat());
            }
        };

        let commands = self.native.as_ref().filter(|_| !self.is_simulated());
        problems.extend(plan.unsupported_fault_problems(|name| commands?.get(name).copied()));
        if let Err(error) = check_rate_per_part(&plan, 1) {
            problems.push(ValidationProblem::new("load.rate", error.to_string()));
        }
        if self.native.is_some() {
            // Extra addresses only serve to get more connections from a browser.
            plan.cluster.nodes.iter_mut().for_each(|node| node.extra_addresses.clear());
        } else {
            problems.extend(plan.browser_problems());
        }
        if problems.is_empty() { Ok(plan) } else { Err(problems) }
    }
}

fn scalar_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        // 10.0 is written as 10.
        Value::Number(n) if n.is_f64() => n.as_f64().unwrap_or_default().to_string(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::super::{PLAN_PRESETS, preset_plan};
    use super::*;

    fn quick() -> PlanDraft {
        PlanDraft::from_plan(&preset_plan("quick").unwrap())
    }

    #[test]
    fn durations_have_units() {
        let mut draft = quick();
        for (text, seconds) in
            [("90", 90.0), ("2m", 120.0), ("1m500ms", 60.5), ("1,5 min", 90.0), (" 45s ", 45.0)]
        {
            draft.set_field_text("load.duration", text);
            assert_eq!(draft.to_plan().unwrap().load.duration.as_secs(), seconds, "{text}");
            assert_eq!(draft.field_text("load.duration"), text);
        }
        draft.set_field_text("load.duration", "soon");
        assert!(draft.to_plan().unwrap_err()[0].message.contains("not a duration"));
        draft.set("load.duration", 7);
        assert_eq!(draft.field_text("load.duration"), "7");
        assert!(draft.to_plan().is_ok());
    }

    #[test]
    fn a_plan_opens_unchanged() {
        for p in PLAN_PRESETS {
            let plan = preset_plan(p.name).unwrap().with_generated_name_if_unnamed();
            assert_eq!(PlanDraft::from_plan(&plan).to_plan(), Ok(plan));
        }
    }

    #[test]
    fn a_stored_draft_keeps_its_refused_texts() {
        let mut draft = quick();
        draft.set_field_text("load.clients", "many");
        draft.set_field_text("load.timeout", "0,1");
        assert_eq!(parse_json(crate::json::to_compact_string(&draft).as_bytes()), Ok(draft));
    }

    #[test]
    fn reports_parse_and_range_errors_together() {
        let mut draft = quick();
        draft.set_field_text("load.clients", "many");
        draft.set_field_text("load.duration", "0");
        draft.set_field_text("load.think", "1,5");
        let fields: Vec<_> = draft.to_plan().unwrap_err().into_iter().map(|p| p.field).collect();
        assert_eq!(fields, ["load.clients", "load.duration"]);
    }

    #[test]
    fn the_other_model_leaves_nothing_in_the_document_and_its_texts_return() {
        let mut draft = quick();
        draft.set_field_text("load.think", "7");
        draft.set_field_text(STAGES_FIELD, "5 for 10s");
        let closed = draft.to_plan().unwrap();
        draft.set_field_text(MODEL_FIELD, OPEN_MODEL);
        assert_eq!(draft.document().get("load.think"), None);
        assert_eq!(draft.to_plan().unwrap().load.model.rate_per_s(), Some(5.0));
        draft.set_field_text(MODEL_FIELD, CLOSED_MODEL);
        assert_eq!(draft.to_plan(), Ok(closed));
    }
}
