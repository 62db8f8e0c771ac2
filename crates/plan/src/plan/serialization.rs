//! Converts a plan to JSON text, and back.

pub(super) mod document;
pub(super) mod plan_source;

use std::collections::BTreeMap;

use serde::Deserialize;

use super::fields::{CLOSED_MODEL, OPEN_MODEL};
use super::file::plan_format_name;
use super::spellings::WrittenFile;
use super::{
    ArrivalDistribution, BaseUrl, ClusterConfig, CountUnit, DEFAULT_QUEUE_CAPACITY, LoadConfig,
    LoadModel, LoadStage, NodeConfig, Plan, PlanDocument, PlanSource, StageRamp, ValidationProblem,
    validate_plan,
};
use crate::protocol::CUSTOM_PROTOCOL;

pub use super::file::*;

/// Parses a plan.
///
/// # Errors
/// All problems, each with the field's path in the file.
pub fn parse_plan(json: &str) -> Result<Plan, Vec<ValidationProblem>> {
    let plan = parse_and_convert(json, |file| validate_plan(&file))?;
    // Only the files that fwit has saved name their format.
    let document = PlanDocument::from_json(&crate::json::keep_digits_in_bodies(json));
    let mut document = document.filter(|document| document.get("format").is_none());
    document.iter_mut().for_each(|document| document.remove("version"));
    Ok(Plan { source: PlanSource::new(document), ..plan })
}

/// Checks only the names and types of the fields.
pub(super) fn parse_unvalidated_plan(json: &str) -> Result<PlanFile, Vec<ValidationProblem>> {
    parse_and_convert(json, Ok)
}

/// The problems that `convert` finds get their places in the text.
fn parse_and_convert<T>(
    json: &str,
    convert: fn(PlanFile) -> Result<T, Vec<ValidationProblem>>,
) -> Result<T, Vec<ValidationProblem>> {
    let json = &*crate::json::keep_digits_in_bodies(json);
    check_format_and_version(json).map_err(|problem| vec![problem])?;
    let mut written = WrittenFile::new(json.as_bytes());
    let file: PlanFile = written.read_plan().map_err(|problems| {
        let settings = crate::json::parse_json::<serde_json::Value>(json.as_bytes());
        super::problem::redact_problems(problems, &settings.unwrap_or_default())
    })?;
    convert(file).map_err(|problems| written.locate(problems))
}

/// Both fields may be left out. If they are wrong, the other problems of a file mean nothing.
fn check_format_and_version(json: &str) -> Result<(), ValidationProblem> {
    let head: FormatHeader = crate::json::parse_object(json.as_bytes())
        .map_err(|error| ValidationProblem::new("", format!("This is not JSON: {error}.")))?;

    let format = head.format.as_ref().map_or("fwit-plan", |f| f.as_str().unwrap_or("?"));
    if format != "fwit-plan" {
        let message = format!("This file is a “{format}”, not a “fwit-plan”.");
        return Err(ValidationProblem::new("format", message));
    }

    let Some(version) = &head.version else { return Ok(()) };
    let message = match version.as_u64() {
        None | Some(0) => format!(
            "{} is not a version: this fwit reads versions 1 to {PLAN_FORMAT_VERSION}.",
            crate::json::to_compact_string(version)
        ),
        Some(newer) if newer > u64::from(PLAN_FORMAT_VERSION) => format!(
            "This plan has version {newer}; this fwit reads up to {PLAN_FORMAT_VERSION}. Use a \
             newer fwit."
        ),
        Some(_) => return Ok(()),
    };
    Err(ValidationProblem::new("version", message))
}

/// The fields that every file of fwit has.
#[derive(Deserialize)]
struct FormatHeader {
    format: Option<serde_json::Value>,
    version: Option<serde_json::Value>,
}

pub fn to_plan_file(plan: &Plan) -> PlanFile {
    let mut file = PlanFile {
        format: plan_format_name(),
        version: PLAN_FORMAT_VERSION,
        name: plan.name.clone(),
        seed: plan.seed,
        value_seed: plan.value_seed.unwrap_or(0),
        cluster: to_cluster_section(&plan.cluster),
        load: to_load_section(&plan.load),
        mix: BTreeMap::from_iter(plan.mix.iter().cloned()),
        keys: plan.keys,
        subscribers: plan.subscribers,
        key_per_client: plan.cluster.protocol.has_key_per_client(),
        data: plan.data.clone(),
        chaos: (!plan.chaos.is_empty())
            .then(|| plan.chaos.iter().map(|c| c.text.clone()).collect()),
        thresholds: plan.thresholds.iter().map(|t| t.text.clone()).collect(),
        ..PlanFile::from_switches(plan.switches)
    };
    file.set_routing(&plan.routing);
    file
}

fn to_cluster_section(cluster: &ClusterConfig) -> ClusterSection {
    let is_custom = cluster.protocol.name() == CUSTOM_PROTOCOL;
    ClusterSection {
        protocol: cluster.protocol.name().into(),
        nodes: cluster.nodes.iter().map(to_node_entry).collect(),
        trusted_origins: cluster.trusted_origins.iter().map(BaseUrl::origin).collect(),
        traceparent: cluster.traceparent,
        sim: cluster.sim.clone(),
        custom: is_custom.then(|| cluster.protocol.source_file().clone()),
    }
}

fn to_node_entry(node: &NodeConfig) -> NodeEntry {
    NodeEntry {
        name: node.name.clone(),
        url: node.url.to_string(),
        raft: node.raft.clone(),
        admin: node.admin.as_ref().map(ToString::to_string),
        extra_addresses: node.extra_addresses.iter().map(ToString::to_string).collect(),
    }
}

/// The fields of the other load model are left out.
fn to_load_section(load: &LoadConfig) -> LoadSection {
    // A capacity search leaves the clients of flows as they are. Its file must be a valid plan.
    let closed_flow = load.flows.values().map(|flow| flow.model).find(|model| !model.is_open());
    let model = closed_flow.unwrap_or(load.model);
    let is_open = model.is_open();
    let count_of = |unit| load.limit.filter(|it| it.unit == unit).map_or(0, |it| it.count);
    let mut section = LoadSection {
        model: if is_open { OPEN_MODEL } else { CLOSED_MODEL }.into(),
        clients: load.clients,
        think_ms: None,
        think_jitter_ms: None,
        rate_per_s: None,
        arrivals: None,
        queue_max: None,
        failover: Some(load.failover),
        warmup_s: load.warmup.as_secs(),
        duration_s: load.duration.as_secs(),
        requests: count_of(CountUnit::Requests),
        passes: count_of(CountUnit::Passes),
        flows: load.flows.iter().map(|(name, flow)| (name.clone(), flow.to_entry())).collect(),
        timeout_ms: load.timeout.as_millis(),
        stages: load.stages.iter().map(|stage| StageEntry::from_stage(stage, is_open)).collect(),
    };
    match model {
        LoadModel::Closed { think, jitter } => {
            section.think_ms = Some(think.as_millis());
            section.think_jitter_ms = Some(jitter.as_millis());
        }
        LoadModel::Open { rate_per_s, arrivals } => {
            let arrivals = match arrivals {
                ArrivalDistribution::Poisson => "poisson",
                ArrivalDistribution::Constant => "constant",
            };
            section.rate_per_s = Some(rate_per_s);
            section.arrivals = Some(arrivals.to_string());
            section.queue_max = Some(load.queue_max).filter(|max| *max != DEFAULT_QUEUE_CAPACITY);
        }
    }
    section
}

/// The plan as indented JSON text.
pub fn plan_to_json(plan: &Plan) -> String {
    // Strings, numbers and lists can always be serialized.
    crate::json::to_pretty_string(&to_plan_file(plan))
}

/// The plan as a result contains it.
pub fn to_result_plan_file(plan: &Plan) -> PlanFile {
    crate::secret::without_secrets(to_plan_file(plan))
}

impl PlanFile {
    /// What two runs must have in common to be repeats of one test, with their names and seeds. Runs
    /// of earlier releases may have secrets, and what is deleted after a run does not change it.
    pub fn comparable_settings(&self) -> PlanFile {
        let mut plan = PlanFile { cleanup: None, ..self.with_defaults() };
        // The hash of a user who was typed into the page is salted anew after each reload.
        plan.data.values_mut().for_each(|entry| entry.sha256.clear());
        crate::secret::without_secrets(plan)
    }

    /// The same plan with every omitted field set to its default, so that equal plans compare
    /// equal. A plan that this release can't run is returned as it is.
    pub fn with_defaults(&self) -> PlanFile {
        validate_plan(self).map_or_else(|_| self.clone(), |plan| to_plan_file(&plan))
    }
}

impl StageEntry {
    pub(super) fn from_stage(stage: &LoadStage, is_open_model: bool) -> StageEntry {
        StageEntry {
            duration_s: stage.duration.as_secs(),
            clients: (!is_open_model).then_some(stage.target),
            rate_per_s: is_open_model.then_some(stage.target),
            ramp: if stage.ramp == StageRamp::Linear { "linear" } else { "step" }.into(),
        }
    }
}
