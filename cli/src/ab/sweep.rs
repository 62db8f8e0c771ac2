//! `fwit ab --vary`: runs one experiment for each value.

use std::path::PathBuf;

use anyhow::{Result, anyhow, ensure};
use fwit_analysis::checks::Check;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::judged::ReportedMetric;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{OverallVerdict, analyze_experiments_together};
use fwit_analysis::full_store::describe_full_store;
use fwit_analysis::sweep::combinations;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, apply_settings, describe_settings};
use fwit_quantities::sides::Sides;
use fwit_quantities::units::Micros;
use fwit_view_model::answer::Answer;
use fwit_view_model::document::{
    Block, Document, DocumentTable, Headline, TableCell, number_column, text_block, text_column,
};
use fwit_view_model::experiment::{change_cells, experiment_headline};
use fwit_view_model::findings::Results;
use fwit_view_model::run::checks::describe_check;
use fwit_view_model::run::messages::format_planned_duration;
use serde_json::json;

use super::builds::VariantBuild;
use super::{AbContext, Comparison, print_summary_line, result_json};
use crate::checkpoint::CheckpointFile;
use crate::ci_reports::ReportedResult;
use crate::exit::ExitOutcome;
use crate::flags::AbFlags;
use crate::result_folder::ResultFolder;
use crate::sweep::{EarlyEnd, FullStoreError};
use crate::terminal::{self, TerminalTextBuilder};
use crate::{save, show};

const MAX_EXPERIMENT_NAME_CHARS: usize = 100;

pub struct AbSweep {
    rows: Vec<SweepRow>,
    folder: ResultFolder,
}

/// The experiment of a row, and its file unless `--no-save` is given.
struct FinishedRow {
    experiment: ExperimentFile,
    path: Option<PathBuf>,
}

impl AbSweep {
    pub fn new(flags: &AbFlags, plan: Option<&Plan>) -> Result<AbSweep> {
        for setting in &flags.vary {
            ensure!(
                !is_reserved(setting, plan),
                "--vary {}: `fwit ab` sets this itself. Vary something else",
                setting.name
            );
        }
        let rows = plan_rows(&flags.vary, plan).map_err(|problem| anyhow!("--vary {problem}"))?;
        let folder = ResultFolder::create(&flags.save, flags.verdict.report_paths())?;
        Ok(AbSweep { rows, folder })
    }

    pub fn checkpoint(&self) -> CheckpointFile {
        self.folder.checkpoint()
    }

    /// If the sweep ends early, the finished experiments are reported all the same.
    pub fn run(
        self,
        context: &AbContext,
        builds: Sides<VariantBuild>,
        checkpoint: &CheckpointFile,
    ) -> Result<ExitOutcome> {
        let flags = context.flags;
        let seconds_per_row = f64::from(2 * flags.pairs * flags.period);
        let duration =
            format_planned_duration(Micros::from_secs(seconds_per_row * self.rows.len() as f64));
        context.progress.print_line(&format!("The periods take {duration} in total."));

        let mut finished = Vec::new();
        let outcome = self.measure(context, builds, checkpoint, &mut finished);
        context.progress.finish_and_clear();
        if finished.is_empty() {
            return outcome.map(|()| ExitOutcome::Interrupted);
        }
        self.report(context, finished, outcome.as_ref().err())
    }

    fn measure(
        &self,
        context: &AbContext,
        mut builds: Sides<VariantBuild>,
        checkpoint: &CheckpointFile,
        finished: &mut Vec<FinishedRow>,
    ) -> Result<()> {
        let count = self.rows.len();
        for (index, row) in self.rows.iter().enumerate() {
            let label = row.label();
            context.progress.start_part(&format!("Comparison {} of {count}: {label}", index + 1));
            let Comparison { ab_run, mut file, .. } =
                context.compare(builds, row.plan.as_ref(), row.variables())?;

            let name = format!("{label}: {}", file.name);
            file.name = name.chars().take(MAX_EXPERIMENT_NAME_CHARS).collect();
            let text = fwit_plan::json::to_compact_string(&file);
            let path = self.folder.save(checkpoint, index, &label, &file.id, &text)?;
            let full_store =
                file.periods.iter().find_map(|period| describe_full_store(&period.run));
            finished.push(FinishedRow { experiment: file, path });

            let is_last =
                context.interrupt.is_interrupted() || full_store.is_some() || index + 1 == count;
            let all_succeeded = finished.iter().all(|row| row.experiment.problem.is_none());
            // Each value gets fresh builds.
            ab_run.stop_builds(is_last && all_succeeded);
            if let Some(message) = full_store {
                return Err(FullStoreError(message).into());
            }
            if is_last {
                break;
            }
            builds = ab_run.into_builds();
        }
        Ok(())
    }

    /// Prints the result, and writes the reports. `error` has ended the sweep early.
    fn report(
        self,
        context: &AbContext,
        finished: Vec<FinishedRow>,
        error: Option<&anyhow::Error>,
    ) -> Result<ExitOutcome> {
        let flags = context.flags;
        let policy = flags.verdict.policy;
        let (experiments, paths): (Vec<_>, Vec<_>) =
            finished.into_iter().map(|row| (row.experiment, row.path)).unzip();
        let mut views = analyze_experiments_together(&experiments)?;
        let labels = Vec::from_iter(self.rows.iter().map(SweepRow::label));

        let incomplete = EarlyEnd::find(views.len(), labels.len(), error).map(|end| end.to_check());
        let mut checks = Vec::from_iter(incomplete.clone());
        let mut exit = policy
            .exit_outcome(&checks)
            .override_if_interrupted(context.interrupt.is_interrupted());
        for (view, label) in views.iter_mut().zip(&labels) {
            exit = exit.max(flags.verdict.apply_gate_to_experiment(view));
            for check in &view.checks {
                checks.push(Check { name: format!("{} at {label}", check.name), ..check.clone() });
            }
        }

        let verdicts = verdicts_by_row(&views, labels.len());
        let headline =
            Answer::new(Results::ByValue { values: &labels, verdicts: &verdicts }).headline.text;
        let facts = vec![
            format!("{} pairs for each value", flags.pairs),
            "changes with 95 % confidence intervals".into(),
        ];
        let document = Document {
            headline: Headline::new(&headline),
            notes: result_blocks(&labels, &views, incomplete.as_ref()),
            ..Document::new("B against A", facts, "")
        };

        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::write_document(&mut sheet, &document, flags.text, |_| ());
        save::print_result(&flags.save, flags.json, sheet, Ok(self.folder.path))?;
        print_summary_line(&headline, flags.json)?;
        let verdict = OverallVerdict::of_several(&verdicts);
        let rows = json_rows(&labels, &views, &paths);
        let fields = json!({ "verdict": verdict, "answer": headline, "rows": rows });
        context.reports.set_result(ReportedResult::from_document(
            &document.title,
            &document,
            &checks,
            fields,
        ));
        context.progress.metrics.wait_for_final_scrape();
        Ok(exit)
    }
}

/// What `fwit ab` sets itself: fields of a plan, and a benchmark's variables without `FWIT_`.
const RESERVED_FIELDS: [&str; 3] = ["duration", "warmup", "nodes"];
const RESERVED_VARIABLES: [&str; 7] = ["HOST", "NODES", "PORT", "DATA", "SIDE", "PERIOD", "RESULT"];

/// One combination of the varied values.
struct SweepRow {
    settings: Vec<Setting>,
    /// With the settings applied. `None` for a benchmark.
    plan: Option<Plan>,
}

impl SweepRow {
    fn label(&self) -> String {
        describe_settings(&self.settings)
    }

    /// The settings as environment variables of a benchmark.
    fn variables(&self) -> Vec<(String, String)> {
        let variable =
            |setting: &Setting| (format!("FWIT_{}", variable_name(setting)), setting.value.clone());
        self.settings.iter().map(variable).collect()
    }
}

fn variable_name(setting: &Setting) -> String {
    setting.name.to_ascii_uppercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

fn plan_rows(varied: &[Setting], base: Option<&Plan>) -> Result<Vec<SweepRow>, String> {
    let mut rows = Vec::new();
    for settings in combinations(varied)? {
        let plan = base.map(|base| apply_settings(base, &settings)).transpose()?;
        rows.push(SweepRow { settings, plan });
    }
    Ok(rows)
}

/// Whether `fwit ab` sets this itself. Without a plan, a setting is a benchmark's variable.
fn is_reserved(setting: &Setting, plan: Option<&Plan>) -> bool {
    match plan {
        Some(_) => RESERVED_FIELDS.iter().any(|name| setting.is_for(name)),
        None => RESERVED_VARIABLES.contains(&variable_name(setting).as_str()),
    }
}

/// The rows after the last view were not measured.
fn verdicts_by_row(views: &[ExperimentView], row_count: usize) -> Vec<OverallVerdict> {
    let mut verdicts = Vec::from_iter(views.iter().map(OverallVerdict::of_experiment));
    verdicts.resize(row_count, OverallVerdict::NotChecked);
    verdicts
}

/// The table, why the sweep has ended early, and the headline of each experiment.
fn result_blocks(
    labels: &[String],
    views: &[ExperimentView],
    incomplete: Option<&Check>,
) -> Vec<Block> {
    let mut blocks = vec![changes_table(labels, views)];
    if let Some(check) = incomplete {
        blocks.push(Block::Check(check.status, describe_check(check)));
    }
    for (label, view) in labels.iter().zip(views) {
        blocks.push(text_block(format!("{label}: {}", experiment_headline(view).text)));
    }
    blocks
}

fn json_rows(
    labels: &[String],
    views: &[ExperimentView],
    paths: &[Option<PathBuf>],
) -> Vec<serde_json::Value> {
    let mut rows = Vec::new();
    for ((label, view), path) in labels.iter().zip(views).zip(paths) {
        let mut row = result_json(view, path.as_deref());
        row["settings"] = json!(label);
        rows.push(row);
    }
    rows
}

const MAX_METRIC_COLUMNS: usize = 5;

/// The table of changes, with one row for each value.
fn changes_table(labels: &[String], views: &[ExperimentView]) -> Block {
    let names = table_metric_names(views);

    let mut headers = vec![text_column("value")];
    for (hide_priority, name) in (0..).zip(&names) {
        headers.push(number_column(name).with_hide_priority(hide_priority));
        headers.push(number_column("95 % CI").with_hide_priority(hide_priority));
    }

    let mut rows = Vec::new();
    for (label, view) in labels.iter().zip(views) {
        let mut row: Vec<TableCell> = vec![label.into()];
        for name in &names {
            let metric = primary_metrics(view).find(|it| it.metric().name == *name);
            row.extend(metric.map_or(["–".into(), "–".into()], change_cells));
        }
        rows.push(row);
    }
    DocumentTable::new("By value", headers, rows).into_block()
}

fn primary_metrics(view: &ExperimentView) -> impl Iterator<Item = &ReportedMetric> {
    view.judged.variants.iter().flat_map(|variant| &variant.primaries)
}

/// The names of the metrics that get a column. Those that have changed come first.
fn table_metric_names(views: &[ExperimentView]) -> Vec<&str> {
    let mut all = Vec::from_iter(views.iter().flat_map(primary_metrics));
    all.sort_by_key(|metric| !metric.tests.verdict.is_difference());
    let mut names = Vec::new();
    for metric in all {
        let name = metric.metric().name.as_str();
        if names.len() < MAX_METRIC_COLUMNS && !names.contains(&name) {
            names.push(name);
        }
    }
    names
}
