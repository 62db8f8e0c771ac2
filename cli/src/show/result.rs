//! Writes a run or an experiment for a terminal.

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::{Percentile, RunView};
use fwit_view_model::document::summary::{RunSummary, run_summary};
use fwit_view_model::document::{BuiltTabs, experiment, run};

use super::{document, histogram};
use crate::flags::TextFlags;
use crate::terminal::{TerminalTextBuilder, TerminalTone};

pub fn write_run(sheet: &mut TerminalTextBuilder, view: &RunView, text: TextFlags) {
    let built = run::run_document(view, fwit_view_model::document::RunFilters::default());
    document::write_document(sheet, &built, text, |sheet| {
        histogram::write_latency_histogram(sheet, view);
    });
    if let Some(source) = view.file.source.as_ref().filter(|source| !source.readings.is_empty()) {
        let readings = source.readings.join(", ");
        sheet.add_list_item(
            "!",
            TerminalTone::Warn,
            &format!("Use --read-as to interpret the file differently: {readings}."),
        );
    }
}

/// Everything before the verdict.
pub fn write_run_summary(sheet: &mut TerminalTextBuilder, view: &RunView) {
    let RunSummary { head, figures, warnings, notes } = run_summary(view);
    document::write_heading(sheet, &head);
    document::write_blocks(sheet, &head.notes);
    histogram::write_latency_histogram(sheet, view);
    sheet.add_blank_line();
    document::write_blocks(sheet, &figures);
    for (mark, tone, texts) in
        [("!", TerminalTone::Warn, warnings), ("-", TerminalTone::Faint, notes)]
    {
        texts.iter().for_each(|text| sheet.add_list_item(mark, tone, text));
    }
}

pub fn write_experiment(sheet: &mut TerminalTextBuilder, view: &ExperimentView, text: TextFlags) {
    document::write_document(
        sheet,
        &experiment::experiment_document(view, Percentile::P50, BuiltTabs::All),
        text,
        |_| (),
    );
}
