//! Checks that a part belongs to this run: it has the same plan, build and nodes, and its counts
//! add up.

use fwit_plan::plan::serialization::PlanFile;
use fwit_plan::secret::without_secrets;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_run_file::{RunFileError, validation};

use super::{MergeError, RunPart};
use crate::run::plan_fields::{AlignedField, PlanFields, align_fields};

/// The label of fwit's version in a run's environment.
const VERSION_ENVIRONMENT_KEY: &str = "fwit";

/// Properties of the first part, which all parts must share.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct SharedPartProperties {
    /// Its browser's name.
    browser: String,
    build: Option<String>,
}

/// Checks a part against its plan and the other parts.
pub(super) fn validate_part(
    part: &RunPart,
    plan: &PlanFile,
    common: Option<&SharedPartProperties>,
) -> Result<SharedPartProperties, MergeError> {
    let mismatch = |reason| MergeError::Mismatch { browser: part.name.clone(), reason };
    let run = &part.run;
    if let Some(PlanMismatch { field, found, expected }) = find_plan_mismatch(
        &without_browser_specific_fields(&without_secrets(run.plan.clone())),
        &without_browser_specific_fields(plan),
    ) {
        return Err(mismatch(format!("its plan has {found} as {field}, not {expected}")));
    }
    for node in &plan.cluster.nodes {
        match run.nodes.iter().find(|n| n.name == node.name) {
            Some(part_node) if part_node.url == node.url => {}
            Some(part_node) => {
                let text = format!("its node {} is {}, not {}", node.name, part_node.url, node.url);
                return Err(mismatch(text));
            }
            None => return Err(mismatch(format!("it knows no node {}", node.name))),
        }
    }
    let build = run.environment.get(VERSION_ENVIRONMENT_KEY).cloned();
    if let Some(common) = common
        && common.build != build
    {
        let name = |build: &Option<String>| build.clone().unwrap_or_else(|| "unknown".into());
        return Err(mismatch(format!(
            "it ran fwit {}, {} ran fwit {}",
            name(&build),
            common.browser,
            name(&common.build)
        )));
    }
    validate_counts(run)
        .and_then(|()| Ok(validation::validate_histogram_counts(run)?))
        .map_err(|error| MergeError::Damaged { browser: part.name.clone(), error })?;
    Ok(common
        .cloned()
        .unwrap_or_else(|| SharedPartProperties { browser: part.name.clone(), build }))
}

/// A plan without the fields that may differ: its name, which the page sets, the addresses that
/// each browser found, and the thresholds, which the merged run takes from the whole plan.
fn without_browser_specific_fields(plan: &PlanFile) -> PlanFile {
    let mut plan = plan.clone();
    plan.name.clear();
    plan.thresholds.clear();
    plan.cluster.trusted_origins.clear();
    plan.cluster.nodes.iter_mut().for_each(|node| node.extra_addresses.clear());
    plan
}

/// Checks that the outcomes add up to the issued requests, by operation and by node, and that every
/// entry belongs to an operation and a node of the run.
fn validate_counts(run: &RunFile) -> Result<(), RunFileError> {
    let broken =
        |location: String, reason: String| Err(RunFileError::Corrupt { location, message: reason });
    let by_op = run.totals.iter().map(|(op, counts)| ("totals", op, counts));
    let warmup = run.warmup_totals.iter().map(|(op, counts)| ("warmup_totals", op, counts));
    for (list, op, counts) in by_op.chain(warmup) {
        if !counts.outcomes_sum_to_issued() {
            return broken(format!("{list}.{op}"), describe_count_mismatch(counts));
        }
    }
    for (op, total) in &run.totals {
        let nodes = run.counts.iter().filter(|c| c.op == *op);
        let issued = nodes.fold(0_u64, |sum, c| sum.saturating_add(c.counts.issued));
        if issued != total.issued {
            let reason = format!("{} issued in all, {issued} at its nodes", total.issued);
            return broken(format!("totals.{op}"), reason);
        }
    }
    let known = |op: &str, node: &str| {
        run.operations.iter().any(|o| o.name == op) && run.nodes.iter().any(|n| n.name == node)
    };
    for (i, entry) in run.counts.iter().enumerate() {
        if !entry.counts.outcomes_sum_to_issued() {
            return broken(format!("counts[{i}]"), describe_count_mismatch(&entry.counts));
        }
        if !known(&entry.op, &entry.node) {
            let reason = format!("there is no operation {} at a node {}", entry.op, entry.node);
            return broken(format!("counts[{i}]"), reason);
        }
    }
    let latency = run.latency.iter().map(|e| (&e.op, &e.node));
    let op_nodes = latency.chain(run.censored.iter().map(|e| (&e.op, &e.node)));
    match op_nodes.chain(run.parts.iter().map(|e| (&e.op, &e.node))).find(|(o, n)| !known(o, n)) {
        Some((op, node)) => {
            broken("latency".into(), format!("there is no operation {op} at a node {node}"))
        }
        None => Ok(()),
    }
}

fn describe_count_mismatch(counts: &OutcomeCounts) -> String {
    let ended = counts.counts_by_outcome().iter().fold(0_u64, |sum, n| sum.saturating_add(*n));
    format!("{} issued, {ended} ended", counts.issued)
}

/// The value of a plan that lacks the field.
const ABSENT: &str = "nothing";

pub(super) struct PlanMismatch {
    pub field: String,
    pub found: String,
    pub expected: String,
}

pub(super) fn find_plan_mismatch(found: &PlanFile, expected: &PlanFile) -> Option<PlanMismatch> {
    if found == expected {
        return None;
    }
    let found = fields_of(found);
    let expected = fields_of(expected);
    align_fields(&[&found, &expected]).into_iter().find_map(|AlignedField { path, values }| {
        let [found, expected] = [0, 1].map(|plan| values[plan].unwrap_or(ABSENT));
        (found != expected).then(|| PlanMismatch {
            field: path.into(),
            found: found.into(),
            expected: expected.into(),
        })
    })
}

fn fields_of(plan: &PlanFile) -> PlanFields {
    serde_json::to_value(plan).map(|json| PlanFields::from_json(&json)).unwrap_or_default()
}
