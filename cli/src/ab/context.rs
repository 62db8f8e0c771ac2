//! Runs one comparison of `fwit ab`.

use anyhow::Result;
use fwit_analysis::experiment::analyze_experiment;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::judgement::sentence::Headline;
use fwit_plan::json;
use fwit_plan::plan::Plan;
use fwit_quantities::sides::Sides;
use fwit_view_model::experiment::experiment_headline;
use fwit_view_model::library::run_file_name;

use super::ab_run::{AbRun, BASELINE_VARIANT};
use super::design::{PeriodDesign, create_ab_experiment};
use super::result_json::result_json;
use super::summary_line::print_summary_line;
use super::variant_build::VariantBuild;
use crate::browsers::{self, BrowserStopHandle};
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::flags::AbFlags;
use crate::interrupt::InterruptFlag;
use crate::native::NativeClientConfig;
use crate::progress::ProgressReporter;
use crate::terminal::{self, TerminalTextBuilder};
use crate::{gate, save, show};

/// A finished experiment.
pub struct Comparison<'a> {
    /// Has the builds, which are still running.
    pub ab_run: AbRun<'a>,
    pub file: ExperimentFile,
    pub view: ExperimentView,
}

/// What all comparisons of one `fwit ab` share.
pub struct AbContext<'a> {
    pub flags: &'a AbFlags,
    pub client_config: &'a NativeClientConfig,
    /// `None` unless browsers send the load.
    pub browser_stop: Option<&'a BrowserStopHandle>,
    pub interrupt: &'a InterruptFlag,
    pub progress: &'a ProgressReporter,
}

impl<'a> AbContext<'a> {
    /// Runs one experiment, and leaves the builds running.
    pub fn compare(
        &self,
        builds: Sides<VariantBuild>,
        plan: Option<&Plan>,
        variables: Vec<(String, String)>,
    ) -> Result<Comparison<'a>> {
        let AbContext { flags, client_config, interrupt, progress, .. } = *self;
        let file = create_ab_experiment(
            plan,
            &builds,
            PeriodDesign { pairs: flags.pairs, period_s: flags.period, random_order: false },
        )?;
        let ab_run = AbRun::new(
            builds,
            &file,
            flags.one_at_a_time,
            &flags.load,
            client_config,
            interrupt,
            progress,
        )?
        .with_variables(variables);
        ab_run.ensure_builds_running(BASELINE_VARIANT)?;
        let (file, view) = if let Some(stop) = self.browser_stop {
            let (file, _) =
                browsers::run_experiment_in_browsers(&file, &flags.browsers, stop, progress)?;
            let view = analyze_experiment(&file)?;
            (file, view)
        } else {
            ab_run.run_remaining_periods(&file)?
        };
        Ok(Comparison { ab_run, file, view })
    }

    /// Runs one experiment, then saves, prints and evaluates it.
    pub fn compare_and_report(
        &self,
        builds: Sides<VariantBuild>,
        plan: Option<&Plan>,
        checkpoint: &CheckpointFile,
    ) -> Result<ExitOutcome> {
        let AbContext { flags, interrupt, progress, .. } = *self;
        let Comparison { ab_run, file, mut view } = self.compare(builds, plan, Vec::new())?;
        ab_run.stop_builds(view.problem.is_none());
        progress.finish_and_clear();

        let name = run_file_name(&view.name, &view.id);
        let saved =
            save::save_result(&flags.save, checkpoint, &name, &json::to_compact_string(&file));
        let exit = flags
            .verdict
            .apply_gate_to_experiment(&mut view)
            .override_if_interrupted(interrupt.is_interrupted());

        // The result is printed even if a file could not be written.
        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::write_experiment(&mut sheet, &view, flags.text);
        let written = flags.verdict.write_reports(&view);
        let saved = save::print_result(&flags.save, flags.json, sheet, saved);
        let Headline { text, reason } = experiment_headline(&view);
        let is_stdout_taken = flags.json || flags.save.writes_to_stdout();
        print_summary_line(format!("{text} {reason}").trim_end(), is_stdout_taken)?;
        written?;
        let saved = saved?;

        if flags.json {
            gate::print_json_result(result_json(&view, saved.as_deref()), &view.checks, exit)?;
        }
        if !view.is_benchmark {
            progress.metrics.publish_variant_totals(&file.variants, &file.periods);
        }
        progress.metrics.wait_for_final_scrape();
        Ok(exit)
    }
}
