//! Converts a plan to JSON text, and back.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::file::plan_format_name;
pub use super::file::*;
use super::spellings::WrittenFile;
use super::{
    ArrivalDistribution, BaseUrl, DEFAULT_QUEUE_CAPACITY, LoadModel, LoadStage, Plan, StageRamp,
    ValidationProblem, validate_plan,
};
use crate::protocol::CUSTOM_PROTOCOL;

/// Parses a plan.
///
/// # Errors
/// All problems, each with the field's path in the file.
pub fn parse_plan(json: &str) -> Result<Plan, Vec<ValidationProblem>> {
    let json = &*crate::json::keep_digits_in_bodies(json);
    let problem = |field: &str, message: String| vec![ValidationProblem::new(field, message)];
    let head: FormatHeader = crate::json::parse_object(json.as_bytes())
        .map_err(|e| problem("", format!("This is not JSON: {e}.")))?;
    let format = head.format.as_ref().map_or("fwit-plan", |f| f.as_str().unwrap_or("?"));
    if format != "fwit-plan" {
        return Err(problem("format", format!("This file is a “{format}”, not a “fwit-plan”.")));
    }
    match head.version.as_ref().map(|v| (v.as_u64(), v)) {
        Some((None | Some(0), v)) => {
            let text = crate::json::to_compact_string(v);
            return Err(problem(
                "version",
                format!(
                    "{text} is not a version: this fwit reads versions 1 to {PLAN_FORMAT_VERSION}."
                ),
            ));
        }
        Some((Some(v), _)) if v > u64::from(PLAN_FORMAT_VERSION) => {
            let text = format!(
                "This plan has version {v}; this fwit reads up to {PLAN_FORMAT_VERSION}. Use a newer fwit."
            );
            return Err(problem("version", text));
        }
        _ => {}
    }
    let mut written = WrittenFile::new(json.as_bytes());
    let file: PlanFile = written.read_plan()?;
    validate_plan(&file).map_err(|problems| written.locate(problems))
}

/// The fields that every file of fwit has.
#[derive(Deserialize)]
struct FormatHeader {
    format: Option<serde_json::Value>,
    version: Option<serde_json::Value>,
}

pub fn to_plan_file(plan: &Plan) -> PlanFile {
    let (model, think, jitter, rate, arrivals) = match plan.load.model {
        LoadModel::Closed { think, jitter } => {
            ("closed", Some(think.as_millis()), Some(jitter.as_millis()), None, None)
        }
        LoadModel::Open { rate_per_s, arrivals } => {
            let name = match arrivals {
                ArrivalDistribution::Poisson => "poisson",
                ArrivalDistribution::Constant => "constant",
            };
            ("open", None, None, Some(rate_per_s), Some(name.to_string()))
        }
    };
    let file = PlanFile {
        format: plan_format_name(),
        version: PLAN_FORMAT_VERSION,
        name: plan.name.clone(),
        seed: plan.seed,
        cluster: ClusterSection {
            protocol: plan.cluster.protocol.name().into(),
            nodes: plan
                .cluster
                .nodes
                .iter()
                .map(|n| NodeEntry {
                    name: n.name.clone(),
                    url: n.url.to_string(),
                    raft: n.raft.clone(),
                    admin: n.admin.as_ref().map(ToString::to_string),
                    extra_addresses: n.extra_addresses.iter().map(ToString::to_string).collect(),
                })
                .collect(),
            trusted_origins: plan.cluster.trusted_origins.iter().map(BaseUrl::origin).collect(),
            traceparent: plan.cluster.traceparent,
            sim: plan.cluster.sim.clone(),
            custom: (plan.cluster.protocol.name() == CUSTOM_PROTOCOL)
                .then(|| plan.cluster.protocol.source_file().clone()),
        },
        load: LoadSection {
            model: model.into(),
            clients: plan.load.clients,
            think_ms: think,
            think_jitter_ms: jitter,
            rate_per_s: rate,
            arrivals,
            warmup_s: plan.load.warmup.as_secs(),
            duration_s: plan.load.duration.as_secs(),
            requests: plan.load.requests.unwrap_or(0),
            timeout_ms: plan.load.timeout.as_millis(),
            queue_max: Some(plan.load.queue_max)
                .filter(|queue| model == "open" && *queue != DEFAULT_QUEUE_CAPACITY),
            failover: Some(plan.load.failover),
            stages: plan
                .load
                .stages
                .iter()
                .map(|s| StageEntry::from_stage(s, model == "open"))
                .collect(),
        },
        mix: BTreeMap::from_iter(plan.mix.iter().cloned()),
        keys: plan.keys,
        disable_leader_stickiness: plan.disable_leader_stickiness,
        send_to_leader: plan.send_to_leader,
        subscribers: plan.subscribers,
        verify: plan.verify,
        cleanup: plan.cleanup,
        key_per_client: plan.cluster.protocol.has_key_per_client(),
        data: plan.data.clone(),
        chaos: (!plan.chaos.is_empty())
            .then(|| plan.chaos.iter().map(|c| c.text.clone()).collect()),
        thresholds: plan.thresholds.iter().map(|t| t.text.clone()).collect(),
    };
    PlanFile { version: file.min_format_version(), ..file }
}

/// The plan as indented JSON text.
pub fn plan_to_json(plan: &Plan) -> String {
    // Strings, numbers and lists can always be serialized.
    crate::json::to_pretty_string(&to_plan_file(plan))
}

impl PlanFile {
    /// The same plan with every omitted field set to its default, so that equal plans compare
    /// equal. A plan that this release can't run is returned as it is.
    pub fn with_defaults(&self) -> PlanFile {
        validate_plan(self).map_or_else(|_| self.clone(), |plan| to_plan_file(&plan))
    }
}

impl StageEntry {
    pub fn from_stage(stage: &LoadStage, is_open_model: bool) -> StageEntry {
        StageEntry {
            duration_s: stage.duration.as_secs(),
            clients: (!is_open_model).then_some(stage.target),
            rate_per_s: is_open_model.then_some(stage.target),
            ramp: if stage.ramp == StageRamp::Linear { "linear" } else { "step" }.into(),
        }
    }
}
