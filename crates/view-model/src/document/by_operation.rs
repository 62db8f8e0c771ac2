//! The section with a run's statistics by operation.

use fwit_analysis::run::view::{Measure, RunView, available_measures};
use fwit_quantities::units::capitalize;

use super::stats_table::{latency_table, overhead_mark_legend};
use super::status_counts::describe_status_counts;
use super::{Block, DocumentTable, RunFilters, hint_block, text_block};
use crate::latency_format::censored_requests_note;
use crate::run::browser_overhead;

pub(super) fn by_operation_blocks(whole_run: &RunView, filters: RunFilters) -> Vec<Block> {
    let run = filters.selection.map_or(whole_run, |part| &part.run);
    let measure = filters.measure.unwrap_or(Measure::Cluster);
    let by_fwit = whole_run.file.source.is_none();
    let mut table = latency_table(run, &["operation"], &run.by_op, measure);
    if filters.selection.is_some_and(|part| part.selection.seconds.is_some()) {
        // Redirects are not recorded per second, so drop their column, which is the last.
        table.headers.pop();
    }
    let mut blocks = vec![table.into_block()];
    blocks.extend(
        describe_status_counts(run).filter(|_| filters.selection.is_none()).map(text_block),
    );
    blocks.push(hint_block(
        "Latencies in ms. ≈ is a rough value, – means too few samples or no value. Counts are of \
         requests sent in the measured time, and rates of responses that arrived in it.",
    ));
    blocks.extend(overhead_mark_legend(run, &run.by_op, measure));
    blocks.extend(
        browser_overhead::describe_browser_overhead(whole_run).filter(|_| by_fwit).map(hint_block),
    );
    blocks.extend(censored_requests_note(run.total.latency(measure)).map(hint_block));
    if filters.measure.is_none() && by_fwit {
        blocks.extend(available_measures(&[&run.total]).into_iter().skip(1).map(|measure| {
            let label = format!("{} time: {}", capitalize(measure.label()), measure.description());
            let table = latency_table(run, &["operation"], &run.by_op, measure);
            Block::Collapsible(label.clone(), vec![DocumentTable { label, ..table }.into_block()])
        }));
    }
    blocks
}
