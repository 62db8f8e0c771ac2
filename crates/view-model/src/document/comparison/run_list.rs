//! The table that identifies the compared runs.

use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;

use crate::document::table::table_row;
use crate::document::{Block, DocumentTable, text_column};
use crate::run::{import_source, messages};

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
