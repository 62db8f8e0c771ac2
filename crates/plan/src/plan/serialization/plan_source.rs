//! Keeps a plan together with the document that it was compiled from.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use super::{plan_to_json, to_plan_file, to_result_plan_file};
use crate::json::to_compact_string;
use crate::plan::file::{PLAN_FORMAT_VERSION, PlanFile};
use crate::plan::spellings::to_written_json;
use crate::plan::{Plan, PlanDocument, ValidationProblem, validate_plan};
use crate::secret::{MissingSecret, with_secrets};

/// Empty for a preset, and for a plan that fwit has saved. Plans are equal whatever their sources.
#[derive(Clone, Default)]
pub struct PlanSource(Option<Arc<PlanDocument>>);

impl PlanSource {
    pub fn new(document: Option<PlanDocument>) -> PlanSource {
        PlanSource(document.map(Arc::new))
    }
}

impl PartialEq for PlanSource {
    fn eq(&self, _: &PlanSource) -> bool {
        true
    }
}

impl std::fmt::Debug for PlanSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PlanSource").finish_non_exhaustive()
    }
}

impl Plan {
    /// The document that compiles to this plan: its source, or else its long form.
    pub fn to_document(&self) -> PlanDocument {
        self.current_source().unwrap_or_else(|| PlanDocument::from_file(&to_plan_file(self)))
    }

    /// For the engine that runs it. It has the secrets.
    pub fn to_source_json(&self) -> String {
        self.current_source().map_or_else(|| plan_to_json(self), |it| to_compact_string(&it))
    }

    /// For a link or the browser's storage. A later fwit needs the version to read it.
    pub fn to_json_without_secrets(&self) -> String {
        let Some(source) = self.current_source() else {
            return to_compact_string(&to_result_plan_file(self));
        };
        let mut masked = source.without_secrets(&[]);
        masked.json_mut()["version"] = PLAN_FORMAT_VERSION.into();
        to_compact_string(&masked)
    }

    /// What a result saves. `supplied` are the credentials beside the plan.
    pub fn source_for_result(&self, supplied: &[String]) -> Option<PlanDocument> {
        let mut document = self.current_source()?;
        if self.has_automatic_name() {
            document.remove("name");
        }
        Some(document.without_secrets(supplied))
    }

    /// The source with the settings that fwit has chosen since, such as the name, a sweep's seed or
    /// the sizes of data files. `None` unless that compiles to this plan.
    fn current_source(&self) -> Option<PlanDocument> {
        let mut document = PlanDocument::clone(self.source.0.as_ref()?);
        let (before, now) = (to_plan_file(&document.compile().ok()?), to_plan_file(self));
        if before == now {
            return Some(document);
        }

        let mut changes = Vec::new();
        list_changes("", &to_written_json(&before), &to_written_json(&now), &mut changes);
        for (path, value) in changes {
            match path.as_str() {
                "cluster.nodes" => document.set_nodes(&now.cluster.nodes),
                path => document.set(path, value).ok()?,
            }
        }
        (to_plan_file(&document.compile().ok()?) == now).then_some(document)
    }

    /// The plan of `file`, which is a changed copy of this plan's.
    pub fn with_file(&self, file: &PlanFile) -> Result<Plan, Vec<ValidationProblem>> {
        Ok(Plan { source: self.source.clone(), ..validate_plan(file)? })
    }

    /// Puts secrets in the places of their masks. `None` if the plan is invalid with these values.
    pub fn with_secrets(&self, secrets: &BTreeMap<MissingSecret, String>) -> Option<Plan> {
        let plan = validate_plan(&with_secrets(&to_plan_file(self), secrets).ok()?).ok()?;
        let source = self.source.0.as_deref().and_then(|it| with_secrets(it, secrets).ok());
        Some(Plan { source: PlanSource::new(source), ..plan })
    }
}

/// Adds the path and the new value of each field of a section that differs.
fn list_changes(section: &str, before: &Value, now: &Value, changes: &mut Vec<(String, Value)>) {
    let names = [before, now].into_iter().filter_map(Value::as_object).flat_map(|it| it.keys());
    for name in BTreeSet::from_iter(names).into_iter().filter(|name| before[name] != now[name]) {
        let path = format!("{section}{name}");
        if ["load", "keys", "cluster", "cluster.custom"].contains(&path.as_str()) {
            list_changes(&format!("{path}."), &before[name], &now[name], changes);
        } else {
            changes.push((path, now[name].clone()));
        }
    }
}
