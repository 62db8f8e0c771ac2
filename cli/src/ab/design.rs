//! Creates the experiment that compares two builds.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use fwit_analysis::experiment::default_experiment_file;
use fwit_analysis::experiment::format::{ExperimentDesign, ExperimentFile, VariantSpec};
use fwit_plan::plan::{Plan, preset_plan};
use fwit_quantities::sides::Sides;
use serde_json::json;

use super::variant_build::VariantBuild;

/// The fraction at the start of a period that is not measured.
const SETTLE_FRACTION: f64 = 0.2;

/// Number, length and order of the periods.
#[derive(Clone, Copy, Debug)]
pub struct PeriodDesign {
    /// Pairs of periods.
    pub pairs: u32,
    /// Length of a period in seconds.
    pub period_s: u32,
    /// Whether each pair's order is random, which allows adding pairs after an interim analysis.
    pub random_order: bool,
}

/// Creates the experiment that runs the plan against the nodes of each build. Without a plan, the
/// experiment uses an external benchmark.
pub fn create_ab_experiment(
    plan: Option<&Plan>,
    builds: &Sides<VariantBuild>,
    design: PeriodDesign,
) -> Result<ExperimentFile> {
    let placeholder = Plan {
        name: "Benchmark".into(),
        seed: getrandom::u32()?.into(),
        ..preset_plan("quick").context("there is no default plan")?
    };
    let base = plan.unwrap_or(&placeholder);
    let mut file = default_experiment_file(
        base,
        &format!("{}: {} or {}", base.name, builds.baseline.name, builds.candidate.name),
        Vec::new(),
    );
    file.benchmark = plan.is_none().then(Default::default);
    let nodes = file.base.cluster.nodes.clone();
    for build in builds {
        let mut changes = BTreeMap::new();
        if plan.is_some() {
            file.base.cluster.nodes = build.remap_plan_nodes(&nodes);
            changes.insert("cluster.nodes".into(), json!(file.base.cluster.nodes));
        }
        file.variants.push(VariantSpec { name: build.name.clone(), changes });
    }
    let period_s = f64::from(design.period_s);
    file.design = ExperimentDesign {
        pairs: design.pairs,
        period_s,
        settle_s: period_s * SETTLE_FRACTION,
        extendable: design.random_order,
        ..ExperimentDesign::default()
    };
    Ok(file)
}
