//! Reports the finished experiments of `fwit ab --vary` as one result.

use std::path::PathBuf;

use anyhow::Result;
use fwit_analysis::checks::Check;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::experiment::{OverallVerdict, analyze_experiments_together};
use fwit_view_model::document::{Block, Document, Headline, text_block};
use fwit_view_model::experiment::experiment_headline;
use fwit_view_model::run::checks::describe_check;
use serde_json::json;

use super::headline::describe_verdicts;
use super::rows::SweepRow;
use super::table::changes_table;
use super::{AbSweep, FinishedRow};
use crate::ab::context::AbContext;
use crate::ab::result_json::result_json;
use crate::ab::summary_line::print_summary_line;
use crate::exit::ExitOutcome;
use crate::sweep_end::EarlyEnd;
use crate::terminal::{self, TerminalTextBuilder};
use crate::{gate, save, show};

impl AbSweep {
    /// Prints the result, and writes the reports. `error` has ended the sweep early.
    pub(super) fn report(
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
        let headline = describe_verdicts(&labels, &verdicts);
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
        show::document::write_document(&mut sheet, &document, flags.text, |_| ());
        save::print_result(&flags.save, flags.json, sheet, Ok(self.folder.path))?;
        print_summary_line(&headline, flags.json)?;
        let reports = flags.verdict.report_paths();
        gate::write_document_reports(reports, &document.title, &document, &checks, policy)?;
        if flags.json {
            let verdict = OverallVerdict::of_several(&verdicts);
            let rows = json_rows(&labels, &views, &paths);
            let fields = json!({ "verdict": verdict, "answer": headline, "rows": rows });
            gate::print_json_result(fields, &checks, exit)?;
        }
        context.progress.metrics.wait_for_final_scrape();
        Ok(exit)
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
