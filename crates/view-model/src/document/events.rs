//! The blocks that show what happened in the cluster during a run.

use fwit_analysis::run::view::{EventImpact, RunView};

use super::table::table_row;
use super::{Block, DocumentTable, hint_block, text_block, text_column};
use crate::run::event_descriptions;
use crate::run::leadership::describe_leadership;
use crate::run::memory_growth::describe_memory_growth;

pub(super) fn cluster_event_blocks(run: &RunView) -> Vec<Block> {
    let sentences = run.file.leadership.iter().flat_map(describe_leadership);
    let memory = run.file.vitals.iter().flat_map(describe_memory_growth);
    let mut blocks: Vec<Block> = sentences.chain(memory).map(text_block).collect();
    if !run.event_impacts.is_empty() {
        blocks.push(event_impacts_table(&run.event_impacts));
        blocks.push(hint_block(
            "Before and after are up to 30 s each. The cluster has recovered when three seconds \
             together reach 90 % of the rate before.",
        ));
    }
    blocks
}

fn event_impacts_table(events: &[EventImpact]) -> Block {
    let row = |event: &EventImpact| {
        table_row![
            &event.description,
            event_descriptions::format_event_time_range(event),
            event_descriptions::format_range_metrics(event.before.as_ref()),
            event_descriptions::format_range_metrics(event.during.as_ref()),
            event_descriptions::format_range_metrics(event.after.as_ref()),
            event_descriptions::recovery_label(event),
        ]
    };
    let headers = vec![
        text_column("what"),
        text_column("when"),
        text_column("before").with_hide_priority(2),
        text_column("during").with_hide_priority(1),
        text_column("after").with_hide_priority(3),
        text_column("recovered"),
    ];
    DocumentTable::new("What happened", headers, events.iter().map(row).collect()).into_block()
}
