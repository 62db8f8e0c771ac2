//! Caveats about the table of groups: missing runs, disagreeing repeats and too few samples.

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::Basis;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::groups::{GroupCell, GroupTable};
use fwit_stats::repeats::MIN_REPEATS_FOR_INTERVAL;

use crate::comparison::change::{format_number, format_value};
use crate::number_format::format_count_with_noun;

/// Repeats disagree above this ratio of their highest value to their lowest.
const MAX_REPEAT_RATIO: f64 = 2.0;

pub(super) fn add_limits_of_table(caveats: &mut Caveats, table: &GroupTable) {
    add_runs_left_out(caveats, table.grouping);
    caveats.add(Cause::Outliers, describe_disagreeing_repeats(table));
    caveats.add(Cause::MissingValues, describe_empty_cells(table.grouping));
    caveats.add(Cause::MissingValues, describe_too_few_samples(table));
    if lacks_repeats(table.grouping) {
        caveats.add(Cause::Unrepeated, advice_on_repeats(table.grouping));
    }
}

pub(super) fn add_runs_left_out(
    caveats: &mut Caveats,
    Grouping { copies, left_out, note, .. }: &Grouping,
) {
    caveats.add(Cause::RunsLeftOut, left_out.clone());
    caveats.add(Cause::MissingValues, note.clone());
    let duplicates = format_count_with_noun(*copies as u64, "duplicate run");
    caveats.add(Cause::Duplicates, (*copies > 0).then(|| format!("{duplicates} left out.")));
}

/// `sticky at 48 clients`, without the part that all cells share.
fn cell_name(grouping: &Grouping, row: usize, group: usize) -> String {
    let name = &grouping.names[group];
    let label = &grouping.rows[row].label;
    if label.is_empty() {
        name.clone()
    } else if grouping.names.len() == 1 {
        label.clone()
    } else {
        format!("{name} at {label}")
    }
}

/// The lowest and the highest value of the first metric, if the cell's repeats disagree.
fn disagreeing_range(cell: &GroupCell) -> Option<[f64; 2]> {
    let [low, high] = cell.metrics[0].range()?;
    (cell.is_disturbed || high > MAX_REPEAT_RATIO * low).then_some([low, high])
}

/// Names only the first such cell.
fn describe_disagreeing_repeats(table: &GroupTable) -> Option<String> {
    for (row, cells) in table.cells.iter().enumerate() {
        for (group, cell) in cells.iter().enumerate() {
            let Some([low, high]) = disagreeing_range(cell) else { continue };
            let metric = &table.metrics[0];
            return Some(format!(
                "The repeats of {} disagree, with {} from {} to {}.",
                cell_name(table.grouping, row, group),
                metric.name,
                format_number(metric, low),
                format_value(metric, high)
            ));
        }
    }
    None
}

fn describe_empty_cells(grouping: &Grouping) -> Option<String> {
    let mut empty = Vec::new();
    for (index, row) in grouping.rows.iter().enumerate() {
        for (group, runs) in row.runs.iter().enumerate() {
            if runs.is_empty() {
                empty.push(cell_name(grouping, index, group));
            }
        }
    }
    match &empty[..] {
        [] => None,
        [name] => Some(format!("There is no run of {name}.")),
        _ => Some(format!("{} cells have no run.", empty.len())),
    }
}

fn describe_too_few_samples(table: &GroupTable) -> Option<String> {
    let displayed = table.metrics.iter().find(|metric| metric.statistic == table.displayed);
    let main = displayed.unwrap_or(&table.metrics[0]);
    let mut changes = table.cells.iter().flatten().filter_map(|cell| cell.judged(main));
    let has_too_few = changes.any(|judged| judged.estimate.basis == Basis::TooFewSamples);
    has_too_few.then(|| format!("There are too few requests for a verdict on {}.", main.name))
}

fn lacks_repeats(grouping: &Grouping) -> bool {
    let mut sizes = grouping.rows.iter().flat_map(|row| &row.runs).map(Vec::len);
    grouping.names.len() > 1 && sizes.any(|size| (1..MIN_REPEATS_FOR_INTERVAL).contains(&size))
}

/// The dimension of the rows, if they are named by bare numbers and so may be repeats.
fn possible_repeats_dimension(grouping: &Grouping) -> Option<&String> {
    grouping.across.as_ref().filter(|across| {
        grouping.rows.iter().all(|row| row.label.parse::<u32>().is_ok())
            && grouping.repeats_options().any(|name| name == *across)
    })
}

fn advice_on_repeats(grouping: &Grouping) -> String {
    match possible_repeats_dimension(grouping) {
        Some(name) => {
            format!("If the rows are repeats, choose that under Repeats (--repeats {name}).")
        }
        None => format!(
            "A difference may be drift between the runs. Repeat each {MIN_REPEATS_FOR_INTERVAL} \
             times to confirm it."
        ),
    }
}
