//! `fwit show`: prints the contents of result files of any supported tool.

use std::path::Path;

use anyhow::Result;
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::merge::PartJoiner;
use fwit_analysis::run::view::{LogHistogram, Percentile, RunView};
use fwit_page_forms::load::PlannedLoad;
use fwit_plan::plan::Plan;
use fwit_view_model::document::summary::{RunSummary, run_summary};
use fwit_view_model::document::{
    self, Block, BuiltTabs, CheckStatus, Document, TextStyle, experiment, run,
};
use fwit_view_model::{number_format, tone};
use serde_json::{Value, json};

use crate::file_groups::FileGroup;
use crate::files::{OpenedItem, join_parts};
use crate::flags::{ShowFlags, TextFlags};
use crate::gate::{experiment_json_fields, run_json_fields, with_checks};
use crate::skipped_files::{is_unrelated, report_skipped_files};
use crate::terminal::{
    self, TerminalCell, TerminalColumn, TerminalTable, TerminalTextBuilder, TerminalTone,
};

/// Prints files, one after the other, and then the runs whose parts they are.
///
/// # Errors
/// When a file can't be opened. All others have been printed.
pub fn run_show(flags: &ShowFlags) -> Result<()> {
    let mut last_error = None;
    let mut skipped = Vec::new();
    let mut has_items = false;
    let mut print = |item: &OpenedItem, path: &Path| {
        print_item(item, path, flags, !std::mem::replace(&mut has_items, true))
    };
    let mut parts = PartJoiner::default();
    let mut first_parts = Vec::new();
    for group in FileGroup::from_paths(&flags.files)? {
        let items = match group.open(&flags.read, &mut parts) {
            Ok(items) => items,
            Err(error) if is_unrelated(&error) && !group.is_named_in(&flags.files) => {
                skipped.push(group.skipped(&error));
                continue;
            }
            Err(error) => {
                // The last error is returned as the command's error; earlier ones are printed here.
                if let Some(error) = last_error.replace(error) {
                    terminal::print_stderr_line(&format!("fwit: {error:#}"));
                }
                continue;
            }
        };
        first_parts.resize(parts.run_count(), group.first_path().to_owned());
        items.iter().try_for_each(|item| print(item, group.first_path()))?;
    }
    for (run, path) in join_parts(parts)?.into_iter().zip(&first_parts) {
        print(&OpenedItem::Run(Box::new(run)), path)?;
    }
    report_skipped_files(&skipped);
    anyhow::ensure!(has_items || last_error.is_some(), "there are no results to show");
    last_error.map_or(Ok(()), Err)
}

fn print_item(item: &OpenedItem, path: &Path, flags: &ShowFlags, is_first: bool) -> Result<()> {
    if !flags.json {
        let separator = if is_first { "" } else { "\n" };
        return Ok(terminal::print_stdout(&format!("{separator}{}", item_text(item, flags.text)))?);
    }
    if let OpenedItem::Run(run) = item {
        run.warn_of_unread_data();
    }
    Ok(terminal::print_stdout(&format!("{}\n", item_json(item, path)))?)
}

fn item_text(item: &OpenedItem, text: TextFlags) -> String {
    let mut sheet = TerminalTextBuilder::new(terminal::prose_width());
    match item {
        OpenedItem::Run(run) => write_run(&mut sheet, &run.view, text),
        OpenedItem::Experiment(experiment) => write_experiment(&mut sheet, &experiment.view, text),
        OpenedItem::Plan(plan) => {
            sheet.add_paragraph(TerminalTone::Strong, &plan.name);
            sheet.add_paragraph(TerminalTone::Plain, &describe_plan(plan));
            sheet.add_paragraph(TerminalTone::Faint, "A plan: `fwit run` runs it.");
        }
    }
    sheet.into_text()
}

fn describe_plan(plan: &Plan) -> String {
    PlannedLoad::Run(plan.clone()).describe()
}

fn item_json(item: &OpenedItem, file: &Path) -> Value {
    match item {
        OpenedItem::Run(run) => {
            with_checks(run_json_fields(&run.view, Some(file)), &run.view.file.checks)
        }
        OpenedItem::Experiment(experiment) => with_checks(
            experiment_json_fields(&experiment.view, Some(file)),
            &experiment.view.checks,
        ),
        OpenedItem::Plan(plan) => {
            json!({ "answer": describe_plan(plan), "file": file.display().to_string() })
        }
    }
}

pub fn write_run(sheet: &mut TerminalTextBuilder, view: &RunView, text: TextFlags) {
    let built = run::run_document(view, fwit_view_model::document::RunFilters::default());
    write_document(sheet, &built, text, |sheet| {
        write_latency_histogram(sheet, view);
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
    write_heading(sheet, &head);
    write_blocks(sheet, &head.notes);
    write_latency_histogram(sheet, view);
    sheet.add_blank_line();
    write_blocks(sheet, &figures);
    for (mark, tone, texts) in
        [("!", TerminalTone::Warn, warnings), ("-", TerminalTone::Faint, notes)]
    {
        texts.iter().for_each(|text| sheet.add_list_item(mark, tone, text));
    }
}

pub fn write_experiment(sheet: &mut TerminalTextBuilder, view: &ExperimentView, text: TextFlags) {
    write_document(
        sheet,
        &experiment::experiment_document(view, Percentile::P50, BuiltTabs::All),
        text,
        |_| (),
    );
}

/// `chart` adds what the details show in place of the main chart.
pub fn write_document(
    sheet: &mut TerminalTextBuilder,
    document: &Document,
    TextFlags { details }: TextFlags,
    chart: impl FnOnce(&mut TerminalTextBuilder),
) {
    if details {
        write_heading(sheet, document);
    } else {
        sheet.add_paragraph(TerminalTone::Faint, &document.text_title());
        sheet.add_blank_line();
    }
    write_blocks(sheet, &document.text_lead());
    if !details {
        return;
    }
    chart(sheet);
    for (heading, blocks) in document.text_details() {
        sheet.add_blank_line();
        sheet.add_paragraph(TerminalTone::Strong, &heading);
        write_blocks(sheet, &blocks);
    }
    sheet.add_blank_line();
}

fn write_heading(sheet: &mut TerminalTextBuilder, document: &Document) {
    sheet.add_paragraph(TerminalTone::Strong, &document.title);
    sheet.add_paragraph(TerminalTone::Faint, &document.byline());
    sheet.add_blank_line();
}

fn to_terminal_tone(tone: tone::ColorTone) -> TerminalTone {
    match tone {
        tone::ColorTone::Plain => TerminalTone::Plain,
        tone::ColorTone::Faint => TerminalTone::Faint,
        tone::ColorTone::Good => TerminalTone::Good,
        tone::ColorTone::Warn => TerminalTone::Warn,
        tone::ColorTone::Bad => TerminalTone::Bad,
    }
}

pub fn write_blocks(sheet: &mut TerminalTextBuilder, blocks: &[Block]) {
    for block in blocks.iter().filter(|block| !block.is_empty()) {
        match block {
            Block::Text(style, text) => write_text(sheet, *style, text),
            Block::Check(status, text) => write_check(sheet, *status, text),
            Block::Note(note) => {
                let tone = to_terminal_tone(note.tone);
                let mark =
                    if matches!(tone, TerminalTone::Warn | TerminalTone::Bad) { "!" } else { "-" };
                sheet.add_blank_line();
                sheet.add_list_item(
                    mark,
                    tone,
                    format!("{} {}", note.prefix, note.line).trim_start(),
                );
                write_blocks(sheet, &note.reasons);
                sheet.add_blank_line();
            }
            Block::Tiles(_) | Block::Nodes(_) | Block::Facts(_) | Block::LatencyBreakdown(_) => {
                sheet.add_blank_line();
                for (name, text) in block.to_label_value_pairs() {
                    sheet.add_list_item(" ", TerminalTone::Plain, &format!("{name}: {text}"));
                }
                sheet.add_blank_line();
            }
            Block::Table(content) => {
                let (tables, omitted) = content.to_text_tables();
                tables.iter().for_each(|table| write_table(sheet, table));
                omitted.iter().for_each(|text| sheet.add_paragraph(TerminalTone::Faint, text));
            }
            Block::Alternatives(..)
            | Block::Charts(_)
            | Block::Collapsible(..)
            | Block::Control(_) => {}
        }
    }
}

fn write_text(sheet: &mut TerminalTextBuilder, style: TextStyle, text: &str) {
    match style {
        TextStyle::Verdict | TextStyle::Heading => sheet.add_paragraph(TerminalTone::Strong, text),
        TextStyle::Lead | TextStyle::Plain => sheet.add_paragraph(TerminalTone::Plain, text),
        TextStyle::Hint => sheet.add_paragraph(TerminalTone::Faint, text),
        TextStyle::Warning => sheet.add_list_item("!", TerminalTone::Warn, text),
        TextStyle::Error => sheet.add_paragraph(TerminalTone::Bad, text),
        TextStyle::Code => {}
    }
}

fn write_check(sheet: &mut TerminalTextBuilder, status: CheckStatus, text: &str) {
    match status {
        CheckStatus::Passed => sheet.add_list_item("✓", TerminalTone::Good, text),
        CheckStatus::Failed => sheet.add_list_item("✗", TerminalTone::Bad, text),
        CheckStatus::Inconclusive | CheckStatus::NotChecked => {
            sheet.add_list_item("?", TerminalTone::Warn, &format!("{text} [{}]", status.label()));
        }
    }
}

fn write_table(sheet: &mut TerminalTextBuilder, content: &document::DocumentTable) {
    let columns = content.headers.iter().map(|head| {
        if head.is_number {
            TerminalColumn::right_aligned(&head.text)
        } else {
            TerminalColumn::left_aligned(&head.text)
        }
        .with_hide_priority(head.hide_priority)
        .with_whole_texts(head.is_never_cut)
    });
    let mut table = TerminalTable::new(columns.collect());
    for row in content.rows.iter().chain(&content.total) {
        table.add_row(
            row.iter()
                .map(|cell| TerminalCell::new(&cell.text, to_terminal_tone(cell.tone)))
                .collect(),
        );
    }
    sheet.add_blank_line();
    sheet.add_table(&table);
    sheet.add_blank_line();
}

const MAX_BARS: usize = 8;
/// Fewer bars show no shape.
const MIN_BARS: usize = 3;
/// Latencies below this share one bar, because clocks can't distinguish them.
const MIN_RESOLVED_LATENCY_US: f64 = 10.0;
/// Length of the longest bar, in columns.
const MAX_BAR_WIDTH: usize = 36;
/// Of the two columns beside the bars, with their gaps.
const BAR_LABELS_WIDTH: usize = 20;

/// A bin of the histogram, or several neighbouring ones.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Bar {
    from_us: f64,
    count: u64,
}

/// Adds the latencies of all operations, if the run has them.
fn write_latency_histogram(sheet: &mut TerminalTextBuilder, run: &RunView) {
    let Some(all) = run.histograms.iter().find(|h| h.op.is_none()) else { return };
    let bars = merge_bins_into_bars(all);
    let max_count = bars.iter().map(|bar| bar.count).max().unwrap_or(0);
    if bars.len() < MIN_BARS || max_count == 0 {
        return;
    }
    // The table of a flow has response times, which also include the wait in the client.
    let measure = if run.file.flows.is_empty() { "" } else { "cluster latency" };
    let mut table = TerminalTable::new(vec![
        TerminalColumn::right_aligned("from ms"),
        TerminalColumn::left_aligned(measure),
        TerminalColumn::right_aligned("responses"),
    ]);
    let max_length = MAX_BAR_WIDTH.min(terminal::prose_width() - BAR_LABELS_WIDTH);
    for Bar { from_us, count } in bars {
        let length = max_length as f64 * count as f64 / max_count as f64;
        table.add_row(vec![
            number_format::format_ms(from_us).into(),
            TerminalCell::new(&render_bar(length), TerminalTone::Good),
            number_format::format_integer(count).into(),
        ]);
    }
    sheet.add_blank_line();
    sheet.add_table(&table);
    sheet.add_blank_line();
}

/// Merges neighbouring bins into a few bars.
fn merge_bins_into_bars(histogram: &LogHistogram) -> Vec<Bar> {
    let mut unresolved = Bar { from_us: 0.0, count: 0 };
    let mut bins = Vec::new();
    for (&from_us, &count) in histogram.edges_us.iter().zip(&histogram.counts) {
        if from_us < MIN_RESOLVED_LATENCY_US {
            unresolved.count += count;
        } else {
            bins.push(Bar { from_us, count });
        }
    }

    // Leave out the empty bins at both ends.
    let first = bins.iter().position(|bin| bin.count > 0).unwrap_or(0);
    let end = bins.iter().rposition(|bin| bin.count > 0).map_or(first, |last| last + 1);
    let bins = &bins[first..end];

    let mut bars = Vec::new();
    if unresolved.count > 0 {
        bars.push(unresolved);
    }
    for group in bins.chunks(bins.len().div_ceil(MAX_BARS).max(1)) {
        let count = group.iter().map(|bin| bin.count).sum();
        bars.push(Bar { from_us: group[0].from_us, count });
    }
    bars
}

/// A bar in steps of an eighth of a column, rounded up so that a small count is visible.
fn render_bar(width_in_columns: f64) -> String {
    let eighths = (width_in_columns * 8.0).ceil() as usize;
    let rest = match eighths % 8 {
        0 => "",
        1 => "▏",
        2 => "▎",
        3 => "▍",
        4 => "▌",
        5 => "▋",
        6 => "▊",
        _ => "▉",
    };
    "█".repeat(eighths / 8) + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bars_preserve_counts_and_show_small_ones() {
        let counts: Vec<u64> = vec![3, 0, 1, 5, 9, 2, 0, 0, 7, 3, 1, 1, 4, 1, 0];
        let edges_us = (0..16).map(|i| f64::from(i) * 10.0).collect();
        let bars = merge_bins_into_bars(&LogHistogram {
            edges_us,
            counts: counts.clone(),
            ..LogHistogram::default()
        });
        assert_eq!(bars.iter().map(|bar| bar.count).sum::<u64>(), counts.iter().sum::<u64>());
        assert_eq!(
            (bars.len(), bars[0], bars[1]),
            (7, Bar { from_us: 0.0, count: 3 }, Bar { from_us: 20.0, count: 6 })
        );
        assert_eq!(
            (render_bar(0.0), render_bar(0.01), render_bar(2.5)),
            (String::new(), "▏".into(), "██▌".into())
        );
    }
}
