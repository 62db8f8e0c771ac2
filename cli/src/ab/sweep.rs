//! `fwit ab --vary`: one experiment for each value, and one verdict for all.

use std::path::PathBuf;

use anyhow::{Result, anyhow, ensure};
use fwit_analysis::checks::Check;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::view::{ExperimentView, MetricComparison};
use fwit_analysis::experiment::{OverallVerdict, analyze_experiments_together};
use fwit_analysis::full_store::describe_full_store;
use fwit_analysis::sweep::combinations;
use fwit_plan::plan::Plan;
use fwit_plan::plan::settings::{Setting, apply_settings, describe_settings, short_name_of_path};
use fwit_quantities::ratio::format_ratio_range;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::Micros;
use fwit_view_model::document::{
    Block, Document, DocumentTable, Headline, TableCell, number_column, text_block, text_column,
};
use fwit_view_model::experiment::{experiment_headline, format_metric_change, verdict_tone};
use fwit_view_model::run::checks::describe_check;
use fwit_view_model::run::messages::format_planned_duration;
use serde_json::json;

use super::variant_build::VariantBuild;
use super::{AbContext, print_summary_line, result_json};
use crate::checkpoint::CheckpointFile;
use crate::exit::ExitOutcome;
use crate::flags::AbFlags;
use crate::result_folder::ResultFolder;
use crate::sweep::{FullStoreError, incomplete_check};
use crate::terminal::{self, TerminalTextBuilder};
use crate::{gate, save, show};

const RESERVED_VARIABLES: [&str; 7] = ["HOST", "NODES", "PORT", "DATA", "SIDE", "PERIOD", "RESULT"];
const MAX_METRIC_COLUMNS: usize = 5;

pub struct AbSweep {
    rows: Vec<(Vec<Setting>, Option<Plan>)>,
    pub folder: ResultFolder,
}

fn variable_name(setting: &Setting) -> String {
    setting.name.to_ascii_uppercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_")
}

impl AbSweep {
    pub fn new(flags: &AbFlags, plan: Option<&Plan>) -> Result<AbSweep> {
        for setting in &flags.vary {
            let is_reserved = if plan.is_some() {
                ["duration", "warmup", "nodes"].contains(&short_name_of_path(&setting.name))
            } else {
                RESERVED_VARIABLES.contains(&variable_name(setting).as_str())
            };
            ensure!(
                !is_reserved,
                "--vary {}: `fwit ab` sets this itself. Vary something else",
                setting.name
            );
        }
        let row = |settings: Vec<Setting>| {
            plan.map(|plan| apply_settings(plan, &settings))
                .transpose()
                .map(|plan| (settings, plan))
        };
        let rows = combinations(&flags.vary)
            .and_then(|all| all.into_iter().map(row).collect())
            .map_err(|problem| anyhow!("--vary {problem}"))?;
        Ok(AbSweep {
            rows,
            folder: ResultFolder::create(
                &flags.save,
                [&flags.verdict.junit, &flags.verdict.markdown],
            )?,
        })
    }

    fn measure(
        &self,
        context: &AbContext,
        mut builds: Sides<VariantBuild>,
        checkpoint: &CheckpointFile,
        done: &mut Vec<(ExperimentFile, Option<PathBuf>)>,
    ) -> Result<()> {
        for (index, (settings, plan)) in self.rows.iter().enumerate() {
            let label = describe_settings(settings);
            context.progress.start_part(&format!(
                "Comparison {} of {}: {label}",
                index + 1,
                self.rows.len()
            ));
            let variables = settings
                .iter()
                .map(|setting| (format!("FWIT_{}", variable_name(setting)), setting.value.clone()));
            let (ab_run, mut file, _) =
                context.compare(builds, plan.as_ref(), variables.collect())?;
            file.name = format!("{label}: {}", file.name).chars().take(100).collect();
            let text = fwit_plan::json::to_compact_string(&file);
            let path = self.folder.save(checkpoint, index, &label, &file.id, &text)?;
            let full_store =
                file.periods.iter().find_map(|period| describe_full_store(&period.run));
            done.push((file, path));
            let is_last = context.interrupt.is_interrupted()
                || full_store.is_some()
                || done.len() == self.rows.len();
            // Each value gets fresh builds.
            ab_run.stop_builds(is_last && done.iter().all(|(file, _)| file.problem.is_none()));
            if is_last {
                return full_store.map_or(Ok(()), |message| Err(FullStoreError(message).into()));
            }
            builds = ab_run.into_builds();
        }
        Ok(())
    }

    pub fn run(
        self,
        context: &AbContext,
        builds: Sides<VariantBuild>,
        checkpoint: &CheckpointFile,
    ) -> Result<ExitOutcome> {
        let flags = context.flags;
        let mut done = Vec::new();
        let duration =
            Micros::from_secs(f64::from(2 * flags.pairs * flags.period) * self.rows.len() as f64);
        context.progress.line_printer()(&format!(
            "The periods take {} in total.",
            format_planned_duration(duration)
        ));
        let outcome = self.measure(context, builds, checkpoint, &mut done);
        context.progress.finish_and_clear();
        if done.is_empty() {
            return outcome.map(|()| ExitOutcome::Interrupted);
        }
        let (experiments, files): (Vec<_>, Vec<_>) = done.into_iter().unzip();
        let mut views = analyze_experiments_together(&experiments)?;
        let labels =
            Vec::from_iter(self.rows.iter().map(|(settings, _)| describe_settings(settings)));
        let mut checks =
            Vec::from_iter(incomplete_check(views.len(), labels.len(), outcome.as_ref().err()));
        let mut exit = flags
            .verdict
            .policy
            .exit_outcome(&checks)
            .override_if_interrupted(context.interrupt.is_interrupted());
        let mut rows = Vec::new();
        let mut notes = Vec::from_iter(
            checks.iter().map(|check| Block::Check(check.status, describe_check(check))),
        );
        for ((view, file), label) in views.iter_mut().zip(&files).zip(&labels) {
            exit = exit.max(flags.verdict.apply_gate_to_experiment(view));
            checks.extend(view.checks.iter().map(|check| Check {
                name: format!("{} at {label}", check.name),
                ..check.clone()
            }));
            notes.push(text_block(format!("{label}: {}", experiment_headline(view).text)));
            let mut row = result_json(view, file.as_deref());
            row["settings"] = json!(label);
            rows.push(row);
        }
        let (verdict, answer) = overall_verdict(&labels, &views);
        let facts = vec![
            format!("{} pairs for each value", flags.pairs),
            "changes with 95 % confidence intervals".into(),
        ];
        let document = Document {
            headline: Headline::new(&answer),
            notes: [vec![changes_table(&labels, &views)], notes].concat(),
            ..Document::new("B against A", facts, "")
        };
        let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
        show::document::write_document(&mut sheet, &document, flags.text, |_| ());
        save::print_result(&flags.save, flags.json, sheet, Ok(self.folder.path))?;
        print_summary_line(&answer, flags.json)?;
        gate::write_document_reports(
            [&flags.verdict.junit, &flags.verdict.markdown],
            &document.title,
            &document,
            &checks,
            flags.verdict.policy,
        )?;
        if flags.json {
            gate::print_json_result(
                json!({ "verdict": verdict, "answer": answer, "rows": rows }),
                &checks,
                exit,
            )?;
        }
        Ok(exit)
    }
}

/// The verdict of all values, and its headline. Labels without a view were not measured.
fn overall_verdict(labels: &[String], views: &[ExperimentView]) -> (OverallVerdict, String) {
    let mut verdicts = Vec::from_iter(views.iter().map(OverallVerdict::of_experiment));
    verdicts.resize(labels.len(), OverallVerdict::NotChecked);
    let describe = |verdict: OverallVerdict| {
        let matching = labels.iter().zip(&verdicts).filter(|(_, other)| **other == verdict);
        let place = match Vec::from_iter(matching.map(|(label, _)| label))[..] {
            [] => return None,
            [label] => format!("at {label}"),
            ref all if all.len() == labels.len() => "throughout".into(),
            ref some => format!("at {} of {} values", some.len(), labels.len()),
        };
        let finding = match verdict {
            OverallVerdict::Mixed => "B is partly worse",
            OverallVerdict::Worse => "B is worse",
            OverallVerdict::NotChecked => "Not checked",
            OverallVerdict::Inconclusive => "Not decided",
            OverallVerdict::Better => "B is better",
            OverallVerdict::NoRelevantDifference => "No relevant difference",
        };
        Some(format!("{finding} {place}"))
    };
    let first = verdicts.iter().copied().min().unwrap_or(OverallVerdict::NotChecked);
    let gain = describe(OverallVerdict::Better).filter(|_| first != OverallVerdict::Better);
    let answer = Vec::from_iter(describe(first).into_iter().chain(gain)).join(", but ") + ".";
    (OverallVerdict::of_several(&verdicts), answer)
}

fn changes_table(labels: &[String], views: &[ExperimentView]) -> Block {
    fn metrics(view: &ExperimentView) -> impl Iterator<Item = &MetricComparison> {
        view.comparisons.iter().flat_map(|comparison| &comparison.primaries)
    }
    let mut all = Vec::from_iter(views.iter().flat_map(metrics));
    all.sort_by_key(|metric| !metric.verdict.is_difference());
    let mut names = Vec::new();
    for metric in all {
        if names.len() < MAX_METRIC_COLUMNS && !names.contains(&&metric.name) {
            names.push(&metric.name);
        }
    }
    let cells = |metric: &MetricComparison| {
        let interval =
            metric.ci95.map_or("–".into(), |[low, high]| format_ratio_range(low, high));
        [TableCell::with_tone(format_metric_change(metric), verdict_tone(metric)), interval.into()]
    };
    let rows = labels.iter().zip(views).map(|(label, view)| {
        let found = names.iter().map(|name| metrics(view).find(|metric| metric.name == **name));
        let changes = found.flat_map(|metric| metric.map_or(["–".into(), "–".into()], cells));
        [label.into()].into_iter().chain(changes).collect()
    });
    let columns = (0..).zip(&names).flat_map(|(index, name)| {
        [name, "95 % CI"].map(|text| number_column(text).with_hide_priority(index))
    });
    let headers = [text_column("value")].into_iter().chain(columns);
    DocumentTable::new("By value", headers.collect(), rows.collect()).into_block()
}
