//! Builds the experiment that the command line describes.

use std::path::Path;

use anyhow::{Result, bail, ensure};
use fwit_analysis::experiment::format::{ExperimentFile, VariantSpec};
use fwit_analysis::experiment::{PERIOD_RANGE_S, stickiness_experiment};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::{Plan, validate_plan};

use crate::files::{self, OpenedItem};
use crate::flags::ExperimentFlags;
use crate::targets::{SIMULATED_URLS_ERROR, Target, is_url_list, names_file};
use crate::validation::validation_error;

/// The fraction at the start of a period that is not measured.
const SETTLE_FRACTION: f64 = 0.25;

/// A plan becomes the “Sticky or not?” experiment.
pub fn load_experiment(flags: &ExperimentFlags) -> Result<(ExperimentFile, SuppliedInputs)> {
    let args = &flags.file;
    let sim = flags.sim_and_save.sim.as_deref();
    ensure!(
        flags.target.duration.is_none() && flags.target.requests.is_none(),
        "an experiment alternates between its variants: set its length with --pairs and --period"
    );
    if is_url_list(args) && flags.target.protocol.is_none() {
        return compare_urls(flags);
    }
    let opened = match &args[..] {
        [path] if names_file(path) => files::open_items(Path::new(path))?.pop(),
        _ => None,
    };
    let key_env = flags.browsers.key_env.as_deref();
    let name = args.first().map_or("", String::as_str);
    let mut file = match opened {
        Some(OpenedItem::Experiment(experiment)) if experiment.view.is_benchmark => {
            bail!("{name} has no plan: only `fwit ab --load` can repeat it")
        }
        Some(OpenedItem::Experiment(experiment)) => experiment.file,
        Some(OpenedItem::Run(_)) => bail!("{name} is a run, not an experiment"),
        // The file may be a pipe, so it is not read again.
        Some(OpenedItem::Plan(plan)) => stickiness_experiment(&plan),
        None => {
            let Target { plan, inputs } = Target::from_flags(args, &flags.target, sim, key_env)?;
            return Ok((stickiness_experiment(&plan), inputs));
        }
    };
    let base = validate_plan(&file.base)
        .map_err(|problems| validation_error(&format!("the base plan of {name}"), &problems))?;
    let Target { plan, inputs } =
        Target::from_plan(name, base.clone(), &flags.target, sim, key_env)?;
    // With --sim, the saved base lists the simulated nodes.
    if plan != base || sim.is_some() {
        file.base = to_plan_file(&plan);
    }
    Ok((file, inputs))
}

/// Applies `--pairs` and `--period`.
pub fn apply_design_flags(file: &mut ExperimentFile, flags: &ExperimentFlags) -> Result<()> {
    if let Some(pairs) = flags.pairs.filter(|pairs| *pairs != file.design.pairs) {
        // Pairs that are added after a look at the results need another analysis.
        ensure!(
            file.periods.is_empty(),
            "--pairs: this experiment began with {} pairs. Leave out --pairs to resume it, or add pairs in the page",
            file.design.pairs
        );
        file.design.pairs = pairs;
        // A saved order has one entry per pair. Validation draws a new one.
        file.design.order.clear();
    }
    if let Some(period_s) = flags.period.map(f64::from) {
        ensure!(PERIOD_RANGE_S.contains(&period_s), "--period: write a time from 2s to 1h");
        file.design.period_s = period_s;
        file.design.settle_s = period_s * SETTLE_FRACTION;
    }
    Ok(())
}

/// Each URL is a variant.
fn compare_urls(flags: &ExperimentFlags) -> Result<(ExperimentFile, SuppliedInputs)> {
    let key_env = flags.browsers.key_env.as_deref();
    let target = |url| Target::from_flags(std::slice::from_ref(url), &flags.target, None, key_env);
    let targets: Vec<Target> = flags.file.iter().map(target).collect::<Result<_>>()?;
    let [first, _, ..] = &targets[..] else {
        bail!(
            "an experiment needs a second URL to compare with, or --protocol to compare sticky clients with others. To compare loads: `fwit run URL --vary clients=10,50`"
        );
    };
    ensure!(flags.sim_and_save.sim.is_none(), SIMULATED_URLS_ERROR);
    ensure!(
        targets.iter().all(|other| other.inputs == first.inputs),
        "all URLs must have the same user and password"
    );

    let mut variants = Vec::new();
    for (index, Target { plan, .. }) in targets.iter().enumerate() {
        // URLs that differ only in a secret have the same name.
        let is_shared = targets.iter().filter(|other| other.plan.name == plan.name).count() > 1;
        let name = if is_shared { format!("URL {}", index + 1) } else { plan.name.clone() };
        variants.push(url_variant(name, plan, &first.plan)?);
    }
    let file = ExperimentFile {
        name: "Which URL is faster?".into(),
        variants,
        ..stickiness_experiment(&first.plan)
    };
    Ok((file, first.inputs.clone()))
}

/// The variant that has the cluster of `plan`. Operations are compared by their names, so they get
/// those of the `first` plan.
fn url_variant(name: String, plan: &Plan, first: &Plan) -> Result<VariantSpec> {
    let mut cluster = to_plan_file(plan).cluster;
    let operations = cluster.custom.iter_mut().flat_map(|protocol| &mut protocol.operations);
    for (operation, (first_name, _)) in operations.zip(&first.mix) {
        operation.name.clone_from(first_name);
    }
    let changes = [("cluster".to_string(), serde_json::to_value(cluster)?)].into();
    Ok(VariantSpec { name, changes })
}
