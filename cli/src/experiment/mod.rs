//! `fwit experiment`: runs an experiment and reports its result.

mod source;

use anyhow::Result;
use fwit_analysis::experiment::Experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_plan::json;
use fwit_view_model::library::run_file_name;

use self::source::{apply_design_flags, load_experiment};
use crate::browsers::{self, BrowserOutcomes, BrowserStopHandle};
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::faults::ShellFaultInjector;
use crate::flags::ExperimentFlags;
use crate::interrupt::InterruptFlag;
use crate::load_interrupt::stop_load_on_interrupt;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::save::{check_outputs_writable, check_stdout_conflict, print_result, save_result};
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

pub fn run_experiment(mut flags: ExperimentFlags) -> Result<ExitOutcome> {
    let (mut file, inputs) = load_experiment(&flags)?;
    flags.sim_and_save.save.secret_templates = inputs.secret_templates.clone();
    flags.browsers.data.from_target = inputs;
    apply_design_flags(&mut file, &flags)?;

    check_stdout_conflict(flags.json, &flags.sim_and_save.save)?;
    let sender = &flags.native.sender;
    let faults = ShellFaultInjector::from_sender_flags(sender)?;
    let experiment = Experiment::from_file(&file)
        .map_err(|problems| validation_error("the experiment", &problems))?;
    faults.validate_for_plans(experiment.variants.iter().map(|variant| &variant.plan))?;
    check_outputs_writable(&flags.sim_and_save.save, flags.verdict.report_paths())?;

    let checkpoint = CheckpointFile::new(&flags.sim_and_save.save);
    let progress = ProgressReporter::with_metrics_server(&flags.metrics)?;
    let stop = BrowserStopHandle::default();
    let interrupt = stop_load_on_interrupt(&progress, &stop, &faults)?;

    let finished = if file.base.cluster.sim.is_some() {
        let result = simulate::run_simulated_experiment(&file, &interrupt, &progress)?;
        FinishedExperiment::without_browsers(result)
    } else if flags.native.native {
        let config = NativeClientConfig::new(sender, &flags.browsers)?
            .with_checkpoint(&checkpoint)
            .with_request_log(&flags.native.log)?
            .with_faults(faults);
        let result = native_load::run_experiment_natively(
            &file,
            &config,
            &|_| Ok(()),
            &interrupt,
            &progress,
        )?;
        FinishedExperiment::without_browsers(result)
    } else {
        let (file, browser_outcomes) =
            browsers::run_experiment_in_browsers(&file, &flags.browsers, &stop, &progress)?;
        let view = fwit_analysis::experiment::analyze_experiment(&file)?;
        FinishedExperiment { file, view, browser_outcomes }
    };
    progress.finish_and_clear();
    report_result(finished, &flags, &checkpoint, &interrupt, &progress)
}

/// Saves, evaluates and prints the experiment.
fn report_result(
    finished: FinishedExperiment,
    flags: &ExperimentFlags,
    checkpoint: &CheckpointFile,
    interrupt: &InterruptFlag,
    progress: &ProgressReporter,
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
    let written = flags.verdict.write_reports(&view);
    let saved = print_result(save_flags, flags.json, sheet, saved)?;
    written?;

    if flags.json {
        let fields = gate::json::experiment_json_fields(&view, saved.as_deref());
        gate::print_json_result(fields, &view.checks, exit)?;
    }
    progress.metrics.publish_variant_totals(&file.variants, &file.periods);
    progress.metrics.wait_for_final_scrape();
    Ok(exit)
}
