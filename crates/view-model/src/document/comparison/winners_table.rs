//! The table of a sweep of three or four groups: one line for each load, with its winner.

use fwit_analysis::judgement::Metric;
use fwit_analysis::judgement::standings::{Lead, Standings};
use fwit_quantities::units::capitalize;

use super::main_table::{checks_cell, row_heading};
use super::{Compared, Shape};
use crate::comparison::change::unit_label;
use crate::comparison::compared_runs::MAX_NAMED_GROUPS;
use crate::document::{ColumnHeader, DocumentTable, TableCell, number_column, text_column};
use crate::number_format::{format_percent, join_some_with_and};
use crate::run::read_routing::StaleReads;
use crate::tone::ColorTone;

/// `None` unless some group leads somewhere, and the window has room for all groups.
pub(super) fn winners_table(compared: &Compared) -> Option<DocumentTable> {
    let Compared { figures, focus, board_metrics, .. } = compared;
    if compared.shape != Shape::Sweep
        || focus.standings.is_empty()
        || figures.styles.len() > MAX_NAMED_GROUPS
    {
        return None;
    }
    // The board has the other latencies.
    let is_shown = |(index, metric): &(usize, &Metric)| *index == 0 || !metric.is_latency();
    let metrics =
        Vec::from_iter(board_metrics.iter().enumerate().filter(is_shown).map(|(_, it)| it));

    let across = compared.grouping().across.as_deref().unwrap_or("load");
    let mut headers = vec![text_column(&capitalize(across))];
    for style in &figures.styles {
        let values = metrics.iter().map(|it| number_column(&it.name).with_unit(unit_label(it)));
        let group = Some((style.name.clone(), String::new()));
        let columns = values.chain([number_column("stale")]);
        headers.extend(columns.map(|it| ColumnHeader {
            group: group.clone(),
            color: Some(style.color()),
            ..it
        }));
    }
    headers.extend([text_column("best"), number_column("checks")]);

    let line = |(row, standings): (usize, &Standings)| {
        let of_grouping = &compared.grouping().rows[row];
        let mut cells = vec![row_heading(compared, row, &of_grouping.label, row == focus.row)];
        for (group, runs) in of_grouping.runs.iter().enumerate() {
            let tone = if standings.best() == [group] { ColorTone::Good } else { ColorTone::Plain };
            cells.extend(
                metrics.iter().map(|it| TableCell { tone, ..figures.value_cell(row, group, it) }),
            );
            let stale = StaleReads::count(runs.iter().map(|run| compared.input.whole_runs[*run]));
            cells.push(stale.map(|it| format_percent(it.share)).unwrap_or_default().into());
        }
        cells.extend([
            winner_cell(compared, standings),
            checks_cell(compared, &of_grouping.runs.concat()),
        ]);
        cells
    };
    let lines = focus.standings.iter().enumerate().map(line).collect();
    Some(DocumentTable::new("By load", headers, lines).without_empty_columns())
}

fn winner_cell(compared: &Compared, standings: &Standings) -> TableCell {
    let names =
        Vec::from_iter(standings.best().iter().map(|best| &compared.grouping().names[*best]));
    match standings.lead {
        _ if standings.order.len() < 2 => {
            TableCell::with_tone("nothing to compare", ColorTone::Faint)
        }
        Lead::Nobody => TableCell::with_tone("no clear difference", ColorTone::Faint),
        Lead::TradeOff(_) => "none in everything".into(),
        Lead::Best(_) if names.len() == 1 => {
            TableCell::with_tone(format!("✓ {}", names[0]), ColorTone::Good)
        }
        Lead::Best(_) => join_some_with_and(&names, MAX_NAMED_GROUPS).into(),
    }
}
