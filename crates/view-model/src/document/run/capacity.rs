//! The board and the table of a capacity search. Its totals would mix all rates, so both show its
//! steps.

use fwit_analysis::run::view::{CapacityResult, CapacityStep};

use super::ShownRun;
use super::tiles::errors_tile;
use crate::charts::ChartWithNote;
use crate::charts::capacity::latency_by_rate_chart;
use crate::charts::over_time::TimeCharts;
use crate::document::table::table_row;
use crate::document::{
    BoardColumn, ChartSync, DocumentTable, MetricTile, RowKind, TableCell, number_column,
    text_column,
};
use crate::number_format::{format_ms, format_percent};
use crate::run::capacity::rate_format::{format_failed_rate, format_sustained_rate};
use crate::run::capacity::step_near_capacity;

/// `None` without a finished step.
pub(super) fn capacity_board(
    shown: &ShownRun,
    search: &CapacityResult,
    charts: &TimeCharts,
) -> Option<Vec<BoardColumn>> {
    let step = step_near_capacity(search)?;
    let rate = format_step_rate(search, step, step.delivered_per_s());
    let latency =
        MetricTile::new("Latency", &format!("p99 at {rate}/s"), format_latency(step.p99_us), "ms");
    let qualifier =
        if search.sustained_step().is_some() { "sustained" } else { "of the lowest step" };
    let tiles =
        vec![MetricTile::new("Throughput", qualifier, rate, "/s"), errors_tile(shown.whole)];
    let latency = BoardColumn::new(
        vec![latency],
        ChartSync::None,
        ChartWithNote::without_note(latency_by_rate_chart(search)),
    );
    Some(vec![
        BoardColumn { is_wide: true, ..latency },
        BoardColumn::new(tiles, ChartSync::Time, charts.throughput())
            .with_explorer(charts.explore_throughput()),
    ])
}

fn format_step_rate(search: &CapacityResult, step: &CapacityStep, per_s: f64) -> String {
    if search.has_passed(step) { format_sustained_rate(per_s) } else { format_failed_rate(per_s) }
}

/// A step without a response has 0.
fn format_latency(us: u64) -> String {
    if us == 0 { "–".into() } else { format_ms(us as f64) }
}

/// The step that the headline names and its neighbours. The others are folded.
pub(super) fn steps_table(search: &CapacityResult) -> DocumentTable {
    let mut steps = Vec::from_iter(&search.steps);
    steps.sort_by(|a, b| a.rate_per_s.total_cmp(&b.rate_per_s));
    let named = step_near_capacity(search)
        .and_then(|named| steps.iter().position(|step| *step == named))
        .unwrap_or_default();
    let row = |step: &CapacityStep, kind| {
        table_row![
            TableCell::heading(format_step_rate(search, step, step.rate_per_s), kind),
            format_step_rate(search, step, step.successes_per_s),
            format_latency(step.p50_us),
            format_latency(step.p99_us),
            format_percent(step.late),
            TableCell::passed_if(search.has_passed(step)),
        ]
    };
    let folded = |steps: &[&CapacityStep], side: &str| {
        if steps.len() < 2 {
            return Vec::from_iter(steps.iter().map(|step| row(step, RowKind::Plain)));
        }
        let result = match steps.iter().filter(|step| search.has_passed(step)).count() {
            0 => TableCell::passed_if(false),
            passed if passed == steps.len() => TableCell::passed_if(true),
            passed => format!("{passed} passed").into(),
        };
        let heading = TableCell::heading(
            format!("{} {side} rates", steps.len()),
            RowKind::Parent { is_open: false },
        );
        let children = steps.iter().map(|step| row(step, RowKind::Child));
        [table_row![heading, "", "", "", "", result]].into_iter().chain(children).collect()
    };
    let near = named.saturating_sub(1)..steps.len().min(named + 2);
    let mut rows = folded(&steps[..near.start], "lower");
    rows.extend(near.clone().map(|index| {
        row(steps[index], if index == named { RowKind::Highlighted } else { RowKind::Plain })
    }));
    rows.extend(folded(&steps[near.end..], "higher"));
    let headers = vec![
        text_column("Sent per second"),
        number_column("successful").with_unit("/s").with_hide_priority(2),
        number_column("p50").with_unit("ms").with_hide_priority(1),
        number_column("p99").with_unit("ms"),
        number_column("late or failed").with_hide_priority(3),
        number_column("result"),
    ];
    DocumentTable::new("Steps of the search", headers, rows)
}
