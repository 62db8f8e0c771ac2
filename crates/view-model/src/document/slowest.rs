//! The section with a run's slowest requests.

use fwit_analysis::run::view::RunView;

use super::{Block, ColumnHeader, DocumentTable, PageControl, RunFilters, TableCell, text_column};
use crate::run::slowest_requests;
use crate::run::time_origin::time_origin_s;
use crate::run::trace_links::{extract_trace_id, trace_viewer_url};

const MAX_SLOWEST_ROWS: usize = 20;
const MAX_SLOWEST_ROWS_IN_TEXT: usize = 5;
/// One for each of [`slowest_requests::SLOWEST_REQUEST_COLUMNS`].
const SLOWEST_HIDE_PRIORITIES: [u8; 7] = [0, 0, 0, 0, 1, 2, 3];

pub(super) fn slowest_request_blocks(run: &RunView, filters: RunFilters) -> Vec<Block> {
    let mut blocks = Vec::new();
    if run.file.slowest.iter().any(|slow| extract_trace_id(&slow.id).is_some()) {
        blocks.push(Block::Control(PageControl::TraceViewer));
    }
    let mut options = vec![slowest_requests_option(run, None, filters.trace_viewer)];
    for row in &run.by_op {
        options.push(slowest_requests_option(run, row.op.as_deref(), filters.trace_viewer));
    }
    blocks.push(Block::Alternatives("Requests of", options));
    blocks
}

/// The name and the table of one operation, or of all.
fn slowest_requests_option(
    run: &RunView,
    op: Option<&str>,
    trace_viewer: &str,
) -> (String, Vec<Block>) {
    let mut headers = Vec::new();
    let columns = slowest_requests::SLOWEST_REQUEST_COLUMNS;
    for ((name, is_number), hide_priority) in columns.into_iter().zip(SLOWEST_HIDE_PRIORITIES) {
        headers.push(ColumnHeader { is_number, hide_priority, ..text_column(name) });
    }

    let origin_s = time_origin_s(&[run]);
    let mut rows = Vec::new();
    for slow in slowest_requests::slowest_requests(run, op, MAX_SLOWEST_ROWS) {
        let mut cells = slowest_requests::slow_request_cells(slow, origin_s).map(TableCell::from);
        let [.., id] = &mut cells;
        id.link = trace_viewer_url(trace_viewer, &slow.id);
        rows.push(Vec::from(cells));
    }

    let name = op.unwrap_or("all operations");
    let mut table = DocumentTable::new(format!("Slowest requests of {name}"), headers, rows);
    table.max_brief_rows = Some(MAX_SLOWEST_ROWS_IN_TEXT);
    (name.to_owned(), vec![table.into_block()])
}
