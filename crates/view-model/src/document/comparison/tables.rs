//! The tables in the details of a comparison.

use fwit_analysis::grouping::settings::is_generated_field;
use fwit_analysis::run::compare::{MetricAcrossRuns, PlanDifference, RunComparison};
use fwit_analysis::run::view::RunView;
use fwit_plan::plan::field_labels::{field_label, format_field_value};
use fwit_quantities::units::Micros;

use crate::comparison::change::ChangeDescription;
use crate::document::table::table_row;
use crate::document::{Block, DocumentTable, TableCell, number_column, text_column};
use crate::run::table_cells::{collapsed_and_visible_differences, format_compared_metric};
use crate::run::{import_source, messages};

/// Each run after the first has its change and that change's confidence interval.
pub(super) fn metrics_table(
    c: &RunComparison,
    label: &str,
    should_include: impl Fn(&MetricAcrossRuns) -> bool,
) -> Block {
    let mut heads = vec![text_column("metric")];
    for (index, run) in c.runs.iter().enumerate() {
        heads.push(number_column(&run.label));
        heads.extend(["change", "95 % CI"].map(number_column).into_iter().filter(|_| index > 0));
    }
    let rows = c.metrics.iter().filter(|metric| should_include(metric)).map(|metric| {
        let op = metric.op.as_ref().map(|op| format!("{op} ")).unwrap_or_default();
        // Programs read these metrics' names from JSON, so they can't be renamed there.
        let name = match metric.id.as_str() {
            "concurrency" => "requests in flight",
            "waiting" => "waiting for a connection",
            _ => &metric.name,
        };
        let cells = (0..c.runs.len()).flat_map(|run| {
            let judged =
                metric.changes.get(run).and_then(Option::as_ref).map(|change| &change.judged);
            let changes = ChangeDescription::cells(judged).into_iter().filter(move |_| run > 0);
            [format_compared_metric(metric, run).into()].into_iter().chain(changes)
        });
        [TableCell::from(op + name)].into_iter().chain(cells).collect()
    });
    DocumentTable::new(label, heads, rows.collect()).without_empty_columns().into_block()
}

pub(super) fn run_metadata_table(runs: &[&RunView], names: &[String]) -> Block {
    let rows = runs.iter().zip(names).map(|(RunView { file, .. }, name)| {
        let length = messages::format_planned_duration(Micros::from_secs(file.window.measured_s));
        let start =
            if import_source::has_start_time(&file.started_at) { &file.started_at } else { "–" };
        table_row![name, &file.name, &file.id, length, start]
    });
    let mut heads =
        vec![text_column("run"), text_column("name"), text_column("id").with_hide_priority(1)];
    heads.extend(["duration", "started"].map(|name| text_column(name).with_hide_priority(2)));
    DocumentTable::new("The runs", heads, rows.collect()).into_block()
}

pub(super) fn plan_difference_blocks(c: &RunComparison) -> Vec<Block> {
    let table = |name: &str, differences: Vec<&PlanDifference>| {
        let heads = [text_column("setting")]
            .into_iter()
            .chain(c.runs.iter().map(|run| text_column(&run.label)));
        let rows = differences.into_iter().filter(|d| !is_generated_field(&d.field)).map(|d| {
            let values = d.values.iter().map(|value| format_field_value(&d.field, value));
            [field_label(&d.field)].into_iter().chain(values).map(TableCell::from).collect()
        });
        DocumentTable::new(name, heads.collect(), rows.collect()).into_block()
    };
    let (parameters, settings) = collapsed_and_visible_differences(c);
    let name = "Parameters of the simulation";
    vec![
        table("Settings", settings),
        Block::Collapsible(name.into(), vec![table(name, parameters)]),
    ]
}
