//! The table of the steps of a rolling fault.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::RollingStep;

use super::{Block, DocumentTable};
use crate::number_format::format_integer;
use crate::run::rolling::rolling_steps;

/// A row per node.
pub(crate) fn rolling_table(run: &RunView) -> Option<Block> {
    let time = |us: Option<u64>| us.map_or_else(|| "–".into(), |us| Micros(us).to_string());
    let row = |step: &RollingStep| {
        let role = if step.was_leader { " (leader)" } else { "" };
        let downtime = Some(step.downtime_us).filter(|us| *us > 0);
        let cells = [
            time(downtime),
            time(step.outage_us),
            format_integer(step.errors),
            time(step.p50_before_us),
            time(step.p50_after_us),
        ];
        (format!("{}{role}", step.node), cells.into())
    };
    let rows: Vec<_> = rolling_steps(run).map(row).collect();
    let headers =
        ["downtime", "write outage", "errors", "p50 before", "p50 after"].map(|name| (name, ""));
    (!rows.is_empty()).then(|| {
        DocumentTable::from_named_rows("Steps of the rolling fault", "node", &headers, rows)
            .into_block()
    })
}
