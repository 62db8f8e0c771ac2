//! `fwit experiment`: runs an experiment and reports its result.

use std::path::Path;

use anyhow::{Result, bail, ensure};
use fwit_analysis::experiment::format::{ExperimentFile, VariantSpec};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{Experiment, PERIOD_RANGE_S, stickiness_experiment};
use fwit_plan::data::SuppliedInputs;
use fwit_plan::json;
use fwit_plan::plan::serialization::to_plan_file;
use fwit_plan::plan::split::check_rate_per_part;
use fwit_plan::plan::{Plan, validate_plan};
use fwit_view_model::experiment::stored_sentences::with_sentences;
use fwit_view_model::library::run_file_name;

use crate::browsers::{self, BrowserOutcomes, BrowserStopHandle};
use crate::checkpoint::CheckpointFile;
use crate::ci_reports::{CiReports, ReportedResult};
use crate::exit::ExitOutcome;
use crate::experiment_secrets::{apply_secret_flags, require_all_secrets};
use crate::faults::ShellFaultInjector;
use crate::files::{self, OpenedItem};
use crate::flags::ExperimentFlags;
use crate::interrupt::{InterruptFlag, stop_load_on_interrupt};
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::save::{
    check_outputs_writable, check_stdout_conflict, print_result, save_result, saved_path,
};
use crate::targets::{SIMULATED_URLS_ERROR, Target, is_url_list, names_file};
use crate::terminal::{self, TerminalTextBuilder};
use crate::validation::validation_error;
use crate::{gate, native_load, show, simulate};

struct FinishedExperiment {
    file: ExperimentFile,
    view: ExperimentView,
    browser_outcomes: BrowserOutcomes,
}

impl FinishedExperiment {
    fn without_browsers((file, view): (ExperimentFile, ExperimentView)) -> FinishedExperiment {
        FinishedExperiment { file, view, browser_outcomes: BrowserOutcomes::default() }
    }
}

pub fn run_experiment(mut flags: ExperimentFlags, reports: &CiReports) -> Result<ExitOutcome> {
    let (mut file, inputs) = load_experiment(&flags)?;
    flags.browsers.data.from_target = inputs;
    apply_design_flags(&mut file, &flags)?;
    require_all_secrets(&file)?;

    check_stdout_conflict(flags.json, &flags.sim_and_save.save)?;
    let sender = &flags.native.sender;
    let faults = ShellFaultInjector::from_sender_flags(sender)?;
    let experiment = Experiment::from_file(&file)
        .map_err(|problems| validation_error("the experiment", &problems))?;
    faults.validate_for_plans(experiment.variants.iter().map(|variant| &variant.plan))?;
    experiment.variants.iter().try_for_each(|variant| check_rate_per_part(&variant.plan, 1))?;
    check_outputs_writable(&flags.sim_and_save.save, flags.verdict.report_paths())?;

    let checkpoint = CheckpointFile::new(&flags.sim_and_save.save);
    let progress = ProgressReporter::with_metrics_server(&flags.metrics)?;
    let stop = BrowserStopHandle::default();
    let interrupt = stop_load_on_interrupt(&progress, &stop, &faults)?;

    let finished = if file.base.cluster.sim.is_some() {
        simulate::run_simulated_experiment(&file, &interrupt, &progress)
            .map(FinishedExperiment::without_browsers)
    } else if flags.native.native {
        run_natively(&file, &flags, &checkpoint, faults, &interrupt, &progress)
    } else {
        run_in_browsers(&file, &flags, &stop, &progress)
    }?;
    progress.finish_and_clear();
    report_result(finished, &flags, &checkpoint, &interrupt, &progress, reports)
}

fn run_natively(
    file: &ExperimentFile,
    flags: &ExperimentFlags,
    checkpoint: &CheckpointFile,
    faults: ShellFaultInjector,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
) -> Result<FinishedExperiment> {
    let config = NativeClientConfig::new(&flags.native.sender, &flags.browsers)?
        .with_checkpoint(checkpoint)
        .with_request_log(&flags.native.log)?
        .with_faults(faults);
    native_load::run_experiment_natively(file, &config, &|_| Ok(()), interrupt, progress)
        .map(FinishedExperiment::without_browsers)
}

fn run_in_browsers(
    file: &ExperimentFile,
    flags: &ExperimentFlags,
    stop: &BrowserStopHandle,
    progress: &ProgressReporter,
) -> Result<FinishedExperiment> {
    let (file, browser_outcomes) =
        browsers::run_experiment_in_browsers(file, &flags.browsers, stop, progress)?;
    let view = fwit_analysis::experiment::analyze_experiment(&file)?;
    let (file, view) = with_sentences((file, view));
    Ok(FinishedExperiment { file, view, browser_outcomes })
}

/// Saves, evaluates and prints the experiment.
fn report_result(
    finished: FinishedExperiment,
    flags: &ExperimentFlags,
    checkpoint: &CheckpointFile,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
    reports: &CiReports,
) -> Result<ExitOutcome> {
    let FinishedExperiment { file, mut view, browser_outcomes } = finished;
    let save_flags = &flags.sim_and_save.save;
    let name = run_file_name(&view.name, &view.id);
    let saved = save_result(save_flags, checkpoint, &name, &json::to_compact_string(&file));
    let exit = flags
        .verdict
        .apply_gate_to_experiment(&mut view)
        .override_if_interrupted(interrupt.is_interrupted());

    // The result is printed even if a file could not be written.
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    show::write_experiment(&mut sheet, &view, flags.text);
    browsers::write_browser_outcomes(&mut sheet, &browser_outcomes);
    let fields = gate::experiment_json_fields(&view, saved_path(&saved));
    reports.set_result(ReportedResult::from_experiment(&view, fields));
    print_result(save_flags, flags.json, sheet, saved)?;
    progress.metrics.publish_variant_totals(&file.variants, &file.periods);
    progress.metrics.wait_for_final_scrape();
    Ok(exit)
}

/// The fraction at the start of a period that is not measured.
const SETTLE_FRACTION: f64 = 0.25;

/// A plan becomes the “Sticky or not?” experiment.
fn load_experiment(flags: &ExperimentFlags) -> Result<(ExperimentFile, SuppliedInputs)> {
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
    apply_secret_flags(&mut file, &flags.secret)?;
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
fn apply_design_flags(file: &mut ExperimentFile, flags: &ExperimentFlags) -> Result<()> {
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
