//! Parses the texts of a draft into a plan file, which is validated afterwards.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{FOLLOWS_STICKINESS, PlanDraft, SEND_TO_LEADER_FIELD, scalar_fields_except_name};
use crate::plan::fields::find_plan_field;
use crate::plan::file::{ClusterSection, LoadSection, NodeEntry, PlanFile, StageEntry};
use crate::plan::{DataFileEntry, SimCluster, ValidationProblem, sim_node_index, stages};
use crate::protocol::file::ProtocolFile;
use crate::protocol::{CUSTOM_PROTOCOL, Protocol};

impl PlanDraft {
    /// A text that can't be parsed adds a problem, and its field gets a replacement value.
    pub(super) fn to_plan_file(&self, problems: &mut Vec<ValidationProblem>) -> PlanFile {
        let mut parser = DraftFieldParser { problems };
        let mix = self.parse_mix(&mut parser);
        let cluster = self.parse_cluster(&mut parser);
        let stages = parser.parse_stages(&self.stages, self.is_open_model());
        let has_chaos = !self.chaos.trim().is_empty();
        let file = PlanFile {
            name: self.name.clone(),
            cluster,
            load: LoadSection { stages, ..LoadSection::default() },
            mix,
            chaos: has_chaos.then(|| self.chaos.lines().map(ToString::to_string).collect()),
            thresholds: self.thresholds.lines().map(ToString::to_string).collect(),
            data: self.used_data_entries(),
            ..PlanFile::default()
        };

        // The other fields are known only by their paths, so they are set in the file's JSON.
        let mut json = serde_json::to_value(&file).unwrap_or_default();
        self.set_scalar_fields(&mut json, &mut parser);
        serde_json::from_value(json).unwrap_or_else(|error| {
            problems.push(ValidationProblem::new("", error.to_string()));
            file
        })
    }

    fn parse_mix(&self, parser: &mut DraftFieldParser<'_>) -> BTreeMap<String, u32> {
        let mut mix = BTreeMap::new();
        for (op, text) in &self.mix {
            let value = parser.parse_field(&format!("mix.{op}"), text);
            let weight = value.and_then(|value| u32::try_from(value.as_u64()?).ok());
            mix.insert(op.clone(), weight.unwrap_or(1));
        }
        mix
    }

    fn parse_cluster(&self, parser: &mut DraftFieldParser<'_>) -> ClusterSection {
        let mut cluster = ClusterSection {
            protocol: self.protocol.clone(),
            nodes: self.node_entries(),
            ..ClusterSection::default()
        };
        if self.is_simulated() {
            cluster.sim = parser.parse_sim_cluster(&self.sim);
        } else {
            cluster.trusted_origins = split_on_whitespace(&self.trusted_origins);
        }
        if self.protocol == CUSTOM_PROTOCOL {
            cluster.custom = parser.parse_custom_protocol(&self.custom);
        }
        cluster
    }

    fn node_entries(&self) -> Vec<NodeEntry> {
        let mut entries = Vec::new();
        for node in &self.nodes {
            // The draft keeps the addresses of a real cluster until that is selected again.
            if self.is_simulated() && sim_node_index(&node.url).is_none() {
                continue;
            }
            // Extra addresses only serve to get more connections from a browser.
            let extra_addresses = match self.native {
                Some(_) => Vec::new(),
                None => split_on_whitespace(&node.extra_addresses),
            };
            entries.push(NodeEntry {
                name: node.name.clone(),
                url: node.url.clone(),
                raft: node.raft.clone(),
                admin: node.admin.clone(),
                extra_addresses,
            });
        }
        entries
    }

    fn set_scalar_fields(&self, json: &mut Value, parser: &mut DraftFieldParser<'_>) {
        let model = self.load_model();
        for field in scalar_fields_except_name().filter(|field| field.applies_to_model(model)) {
            let text = self.texts.get(&*field.path).map_or(field.default, String::as_str);
            if field.path == SEND_TO_LEADER_FIELD && text == FOLLOWS_STICKINESS {
                continue;
            }
            let Some(value) = parser.parse_field(&field.path, text) else { continue };
            let (section, name) = match field.path.rsplit_once('.') {
                Some((section, name)) => (json.get_mut(section), name),
                None => (Some(&mut *json), &*field.path),
            };
            if let Some(Value::Object(section)) = section {
                section.insert(name.to_string(), value);
            }
        }
    }

    /// The draft keeps the entries of other files, in case an edit makes the protocol use them
    /// again.
    fn used_data_entries(&self) -> BTreeMap<String, DataFileEntry> {
        let mut data = self.data.clone();
        if !data.is_empty() {
            let protocol = self.resolve_protocol();
            let used = protocol.as_deref().map(Protocol::data_file_names).unwrap_or_default();
            data.retain(|name, _| used.contains(name.as_str()));
        }
        data
    }
}

fn split_on_whitespace(text: &str) -> Vec<String> {
    text.split_whitespace().map(ToString::to_string).collect()
}

struct DraftFieldParser<'a> {
    problems: &'a mut Vec<ValidationProblem>,
}

impl DraftFieldParser<'_> {
    /// The value of a field in the plan file.
    fn parse_field(&mut self, path: &str, text: &str) -> Option<Value> {
        let read = find_plan_field(path)?.parse_value(text);
        read.map_err(|message| self.problems.push(ValidationProblem::new(path, message))).ok()
    }

    fn parse_stages(&mut self, text: &str, is_open_model: bool) -> Vec<StageEntry> {
        match stages::parse_stages(text) {
            Ok(list) => list.iter().map(|s| StageEntry::from_stage(s, is_open_model)).collect(),
            Err(message) => {
                self.problems.push(ValidationProblem::new("load.stages", message));
                Vec::new()
            }
        }
    }

    fn parse_sim_cluster(&mut self, text: &str) -> Option<SimCluster> {
        if text.trim().is_empty() {
            return None;
        }
        match crate::json::parse_json(text.as_bytes()) {
            Ok(sim) => Some(sim),
            Err(e) => {
                self.problems
                    .push(ValidationProblem::new("cluster.sim", format!("can't be read: {e}")));
                None
            }
        }
    }

    fn parse_custom_protocol(&mut self, text: &str) -> Option<ProtocolFile> {
        match crate::json::parse_object(text.as_bytes()) {
            Ok(custom) => Some(custom),
            Err(e) => {
                self.problems
                    .push(ValidationProblem::new("cluster.custom", format!("can't be read: {e}")));
                None
            }
        }
    }
}
