//! The steps of a run's flows, and how many passes got through each.

use fwit_analysis::run::flows::has_only_flows;
use fwit_analysis::run::view::{Measure, Percentile, RunView, StatsRow};
use fwit_plan::protocol::StepState;
use fwit_quantities::statistic::Statistic;
use fwit_run_file::flows::{FlowResult, FlowStepResult};

use super::stats_table::value_cell;
use super::table::{
    DocumentTable, PassBar, RowKind, TableCell, number_column, table_row, text_column,
};
use super::{Block, hint_block};
use crate::number_format::{format_count_with_noun, format_integer, format_percent};
use crate::run::endpoints::EndpointLabels;
use crate::run::facts::{describe_flow_load, late_passes_note};
use crate::run::flows::common_error_status;
use crate::tone::ColorTone;

const PERCENTILES: [Percentile; 3] = [Percentile::P50, Percentile::P95, Percentile::P99];

/// In a comparison, the steps of a longer flow are hidden at first, unless it is notable.
const MAX_OPEN_STEPS: usize = 6;

pub(super) fn flow_heading(name: &str, steps: usize, is_notable: bool) -> TableCell {
    let text = format!("{name} ({})", format_count_with_noun(steps as u64, "step"));
    TableCell::heading(text, RowKind::Parent { is_open: is_notable || steps <= MAX_OPEN_STEPS })
}

fn step_heading(index: usize, op: &str, labels: &EndpointLabels) -> TableCell {
    TableCell {
        text: format!("{}. {}", index + 1, labels.step_label_of(op)),
        row: RowKind::Child,
        ..TableCell::endpoint(op, labels)
    }
}

/// Comparisons need the figures of each second, which an older file has only for the single tries.
pub(super) fn compared_step_heading(
    index: usize,
    step: &FlowStepResult,
    labels: &EndpointLabels,
) -> TableCell {
    let mut heading = step_heading(index, &step.op, labels);
    heading.text.extend(step.counts_each_try.then_some(", each try"));
    heading
}

/// Empty if the run has no flows, or is a capacity search, whose totals mix all rates.
pub(super) fn flow_blocks(run: &RunView) -> Vec<Block> {
    if run.file.capacity.as_ref().is_some_and(|search| !search.steps.is_empty()) {
        return Vec::new();
    }
    let flows = run.file.flows.iter().zip(&run.flows).zip(&run.flow_steps);
    let mut blocks = Vec::from_iter(
        flows.map(|((flow, passes), steps)| flow_table(run, flow, passes, steps).into_block()),
    );
    if !blocks.is_empty() {
        blocks.push(hint_block(describe_counting(run)));
    }
    blocks
}

fn describe_counting(run: &RunView) -> String {
    let mut sentences = Vec::new();
    if has_only_flows(run) {
        let rate = value_cell(Statistic::Throughput, &run.total, Measure::Cluster).text;
        sentences.push(format!(
            "{} in all, {rate}/s successful.",
            format_count_with_noun(run.total.issued, "request")
        ));
    }
    sentences.push("Times leave out pauses. A pass includes waits in the load generator.".into());
    if run.file.flows.iter().flat_map(|flow| &flow.steps).any(|step| step.tries.is_some()) {
        sentences.push(
            "A step with tries is one request, which lasts until its expected response.".into(),
        );
    }
    let cut_off = run.file.flows.iter().map(|flow| flow.cut_off).fold(0, u64::saturating_add);
    // Otherwise its warning says why they have ended.
    if cut_off > 0 && run.file.describe_withheld_load().is_none() {
        sentences.push(format!(
            "The end of the load or an aborted request cut off {}. That is no failure, but the time until then counts.",
            format_count_with_noun(cut_off, "pass")
        ));
    }
    sentences.extend(late_passes_note(run));
    if run.file.plan.load.is_open() {
        sentences
            .push("The plan's rate counts arrivals: each starts a pass, or a lone request.".into());
    }
    sentences.join(" ")
}

fn flow_table(
    run: &RunView,
    flow: &FlowResult,
    passes: &StatsRow,
    steps: &[StatsRow],
) -> DocumentTable {
    let own_load = run.file.plan.load.flows.get(&flow.name);
    let own_load = own_load.map(|load| format!(" ({})", describe_flow_load(load)));
    let title = format!("Steps of {}{}", flow.name, own_load.unwrap_or_default());
    let mut headers = vec![text_column(&title), number_column("reached"), number_column("failed")];
    headers.push(number_column("mean tries").with_hide_priority(1));
    // The highest percentile is hidden first.
    for (percentile, hide_priority) in PERCENTILES.into_iter().zip(0..) {
        headers.push(
            number_column(&percentile.statistic().name())
                .with_unit("ms")
                .with_hide_priority(hide_priority),
        );
    }
    headers.push(text_column("share of the passes").with_hide_priority(1));

    let labels = EndpointLabels::new(&[run]);
    let mut rows = Vec::new();
    let mut remaining = flow.ended();
    for (index, (step, times)) in flow.steps.iter().zip(steps).enumerate() {
        remaining = remaining.saturating_sub(step.failed);
        let heading = TableCell { row: RowKind::Plain, ..step_heading(index, &step.op, &labels) };
        let mut cells = table_row![
            heading,
            step.reached.map(format_integer).unwrap_or_default(),
            TableCell::from_failure_count(step.failed.saturating_add(step.failed_later)),
            format_mean_tries(step).unwrap_or_default()
        ];
        cells.extend(time_cells(times));
        cells.push(bar_cell(flow, remaining, step));
        rows.push(cells);
    }
    for (position, op) in list_steps_that_are_off(run, flow) {
        let mut cells = Vec::from(
            [labels.step_label_of(op), "off"]
                .map(|text| TableCell::with_tone(text, ColorTone::Faint)),
        );
        cells.resize(headers.len(), TableCell::default());
        rows.insert(position.min(rows.len()), cells);
    }

    let rate = value_cell(Statistic::Throughput, passes, Measure::Response).text;
    let mut total =
        table_row![format!("Completed passes, {rate}/s"), format_integer(flow.completed), "", ""];
    total.extend(time_cells(passes));
    total.push(bar_cell(flow, flow.completed, &FlowStepResult::default()));
    DocumentTable { total: Some(total), ..DocumentTable::new(title, headers, rows) }
        .without_empty_columns()
}

/// Their positions among all steps, and their operations.
fn list_steps_that_are_off<'a>(run: &'a RunView, flow: &FlowResult) -> Vec<(usize, &'a str)> {
    let Some(protocol) = &run.file.plan.cluster.custom else { return Vec::new() };
    let steps = protocol.flows.get(&flow.name).map_or(&[][..], Vec::as_slice);
    let states = StepState::list(protocol, steps);
    steps
        .iter()
        .map(|step| step.operation())
        .enumerate()
        .filter(|(position, _)| !states[*position].is_on())
        .collect()
}

fn format_mean_tries(step: &FlowStepResult) -> Option<String> {
    let (tries, reached) = step.tries.zip(step.reached).filter(|(_, reached)| *reached > 0)?;
    Some(format!("{:.1}", tries as f64 / reached as f64))
}

fn time_cells(row: &StatsRow) -> [TableCell; 3] {
    PERCENTILES.map(|percentile| value_cell(percentile.statistic(), row, Measure::Cluster))
}

fn bar_cell(flow: &FlowResult, passed: u64, step: &FlowStepResult) -> TableCell {
    let [passed, failed] =
        [passed, step.failed].map(|count| count as f64 / flow.ended().max(1) as f64);
    let label = Vec::from_iter(
        [format_percent(failed)]
            .into_iter()
            .chain(common_error_status(step).map(|status| format!("HTTP {status}"))),
    )
    .join(" · ");
    TableCell {
        pass_bar: (flow.ended() > 0).then_some(PassBar { passed, failed, label }),
        ..TableCell::default()
    }
}
