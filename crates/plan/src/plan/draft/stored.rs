//! Reads a draft from a tab's session storage.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::{NodeDraft, PlanDraft, scalar_fields_except_name, value_to_form_text};
use crate::plan::DataFileEntry;
use crate::plan::fields::{CLOSED_MODEL, OPEN_MODEL, PlanField};

/// A draft from a tab's session storage, possibly written by an earlier version.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct StoredDraft {
    name: String,
    dialect: String,
    nodes: Vec<NodeDraft>,
    trusted_origins: String,
    sim: String,
    custom: String,
    mix: Vec<(String, String)>,
    stages: String,
    thresholds: String,
    chaos: String,
    data: BTreeMap<String, DataFileEntry>,
    texts: BTreeMap<String, String>,
    /// Fields that earlier versions stored under individual names.
    #[serde(flatten)]
    legacy_fields: BTreeMap<String, Value>,
}

impl StoredDraft {
    fn field_text(&self, field: &PlanField) -> String {
        let stored = self.texts.get(&*field.path).cloned();
        stored.or_else(|| self.legacy_text(&field.path)).unwrap_or_else(|| field.default.into())
    }

    fn legacy_text(&self, path: &str) -> Option<String> {
        let name = match path {
            "load.model" => {
                let is_open = self.legacy_fields.get("open")? == &Value::Bool(true);
                return Some(if is_open { OPEN_MODEL } else { CLOSED_MODEL }.to_string());
            }
            "load.failover" => {
                let has_failover = self.legacy_fields.get("no_failover")? == &Value::Bool(false);
                return Some(has_failover.to_string());
            }
            "keys.space" => "key_space",
            "keys.known" => "known_keys",
            "keys.first" => "first_key",
            path => path.rsplit('.').next()?,
        };
        self.legacy_fields.get(name).map(value_to_form_text)
    }
}

impl From<StoredDraft> for PlanDraft {
    fn from(stored: StoredDraft) -> PlanDraft {
        let texts = scalar_fields_except_name()
            .map(|field| (field.path.to_string(), stored.field_text(field)))
            .collect();
        PlanDraft {
            texts,
            name: stored.name,
            protocol: stored.dialect,
            nodes: stored.nodes,
            trusted_origins: stored.trusted_origins,
            sim: stored.sim,
            custom: stored.custom,
            mix: stored.mix,
            stages: stored.stages,
            thresholds: stored.thresholds,
            chaos: stored.chaos,
            data: stored.data,
            native: None,
        }
    }
}
