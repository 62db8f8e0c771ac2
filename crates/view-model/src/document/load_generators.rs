//! The table of the browsers or parts that sent the load of a run.

use fwit_analysis::run::view::RunView;

use super::table::table_row;
use super::{Block, DocumentTable, TableCell, number_column, text_block, text_column};
use crate::run::browser_table;
use crate::tone::ColorTone;

/// Empty unless the run was joined from parts.
pub fn part_blocks(run: &RunView) -> Vec<Block> {
    if run.file.joined.is_some() { load_generator_blocks(run, "Parts") } else { Vec::new() }
}

pub(super) fn browser_blocks(run: &RunView) -> Vec<Block> {
    if run.file.joined.is_none() { load_generator_blocks(run, "Browsers") } else { Vec::new() }
}

fn load_generator_blocks(run: &RunView, title: &str) -> Vec<Block> {
    let rows = browser_table::browser_rows(run).into_iter().map(|b| {
        let name = TableCell { tooltip: Some(b.environment), ..b.name.into() };
        let notes = TableCell::with_tone(
            b.status,
            if b.is_warning { ColorTone::Bad } else { ColorTone::Plain },
        );
        table_row![
            name,
            b.rate,
            b.errors,
            b.in_flight,
            b.service_p50,
            b.service_p99,
            b.start_offset,
            notes
        ]
    });
    let mut heads = vec![
        text_column(run.file.part_kind().noun()),
        number_column("successful/s"),
        number_column("errors"),
        number_column("in flight"),
    ];
    heads.extend(["service p50", "p99"].map(|name| number_column(name).with_unit("ms")));
    heads.extend([number_column("began").with_unit("s"), text_column("notes")]);
    let table = DocumentTable::new(title, heads, rows.collect());
    browser_table::browser_table_notes(run)
        .into_iter()
        .map(text_block)
        .chain([table.into_block()])
        .collect()
}
