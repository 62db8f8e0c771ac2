//! Describes how much the control differs from the first run.

use fwit_quantities::ratio::format_ratio_short;

use crate::run::columns::StatColumn;
use crate::run::compare::{ControlRun, RunComparison};
use crate::run::view::Percentile;

/// How much results vary without a change. `None` if the control has no intervals.
pub(super) fn describe_control(comparison: &RunComparison, control: &ControlRun) -> Option<String> {
    let [p50, p99] = [Percentile::P50, Percentile::P99].map(StatColumn::Percentile);
    let change = |column: StatColumn| {
        let changes = &comparison.metric(None, column)?.changes;
        let ratio = changes.iter().flatten().find_map(|change| change.control)?;
        Some(format!("{} {}", column.id(), format_ratio_short(ratio)))
    };
    let changes = Vec::from_iter([StatColumn::Rate, p50, p99].into_iter().filter_map(change));
    let compared = control.run.and_then(|run| comparison.runs.get(run));
    let name = compared.map_or(&control.name, |run| &run.label);
    let first = &comparison.runs.first()?.label;
    (!changes.is_empty()).then(|| {
        format!("“{name}” has the settings of “{first}”, and differs by {}.", changes.join(", "))
    })
}
