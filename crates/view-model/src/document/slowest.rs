//! The section with a run's slowest requests.

use fwit_analysis::run::view::{RunView, SlowRequest};

use super::{Block, ColumnHeader, DocumentTable, PageControl, RunFilters, TableCell, text_column};
use crate::run::slowest_requests::{
    SlowRequestColumn, extract_trace_id, slowest_requests, trace_viewer_url,
};
use crate::run::time_origin::time_origin_s;

const MAX_SLOWEST_ROWS: usize = 20;
const MAX_SLOWEST_ROWS_IN_TEXT: usize = 5;

pub(super) fn slowest_request_blocks(
    run: &RunView,
    requests: &[SlowRequest],
    filters: RunFilters,
) -> Vec<Block> {
    let mut blocks = Vec::new();
    if requests.iter().any(|slow| extract_trace_id(&slow.id).is_some()) {
        blocks.push(Block::Control(PageControl::TraceViewer));
    }
    let mut options = vec![slowest_requests_option(run, requests, None, filters.trace_viewer)];
    for row in &run.by_op {
        options.push(slowest_requests_option(
            run,
            requests,
            row.op.as_deref(),
            filters.trace_viewer,
        ));
    }
    blocks.push(Block::Alternatives("Requests of", options));
    blocks
}

/// The name and the table of one operation, or of all.
fn slowest_requests_option(
    run: &RunView,
    requests: &[SlowRequest],
    op: Option<&str>,
    trace_viewer: &str,
) -> (String, Vec<Block>) {
    let headers = SlowRequestColumn::ALL.map(column_header).into();
    let origin_s = time_origin_s(&[run]);
    let mut rows = Vec::new();
    for slow in slowest_requests(requests, op, MAX_SLOWEST_ROWS) {
        let cell = |column: SlowRequestColumn| {
            let link = match column {
                SlowRequestColumn::KeyAndId => trace_viewer_url(trace_viewer, &slow.id),
                _ => None,
            };
            TableCell { link, ..column.text(slow, origin_s).into() }
        };
        rows.push(Vec::from(SlowRequestColumn::ALL.map(cell)));
    }

    let name = op.unwrap_or("all operations");
    let mut table = DocumentTable::new(format!("Slowest requests of {name}"), headers, rows);
    table.max_brief_rows = Some(if op.is_none() { MAX_SLOWEST_ROWS_IN_TEXT } else { 0 });
    (name.to_owned(), vec![table.into_block()])
}

fn column_header(column: SlowRequestColumn) -> ColumnHeader {
    let hide_priority = match column {
        SlowRequestColumn::Client => 1,
        SlowRequestColumn::Cause => 2,
        SlowRequestColumn::KeyAndId => 3,
        _ => 0,
    };
    ColumnHeader { is_number: column.is_number(), hide_priority, ..text_column(column.heading()) }
}
