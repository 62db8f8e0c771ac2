//! A run's result for one screen of a terminal. Each figure appears once, and the verdict is last.

mod figures;
mod remarks;
mod verdict;

use fwit_analysis::run::view::RunView;

use self::figures::figure_blocks;
use self::remarks::{list_notes, list_warnings};
pub use self::verdict::verdict_blocks;
use super::block::note_block;
use super::rolling_table::rolling_table;
use super::{Block, Document, text_block};
use crate::run::browser_limit::describe_browser_limit;
use crate::run::setup_facts::run_setup_facts;
use crate::run::verdict::run_verdict;
use crate::tone::ColorTone;

/// The parts of a summary, in order. A histogram may go between the first two.
#[derive(Debug)]
pub struct RunSummary {
    /// The title, and findings that the table does not show.
    pub head: Document,
    pub figures: Vec<Block>,
    pub warnings: Vec<String>,
    pub notes: Vec<String>,
}

pub fn run_summary(run: &RunView) -> RunSummary {
    let facts = run_setup_facts(run).into_iter().map(|fact| fact.text).collect();
    RunSummary {
        head: Document {
            notes: finding_blocks(run),
            ..Document::new(&run.file.name, facts, &run.file.started_at)
        },
        figures: figure_blocks(run),
        warnings: list_warnings(run),
        notes: list_notes(run),
    }
}

fn finding_blocks(run: &RunView) -> Vec<Block> {
    let mut blocks = Vec::new();
    if let Some(limit) = describe_browser_limit(&[run]) {
        blocks.push(note_block(ColorTone::Warn, limit, Vec::new()));
    }
    let verdict = run_verdict(run);
    if !verdict.states_only_medians {
        blocks.push(text_block(verdict.headline));
    }
    blocks.extend(verdict.cause.map(text_block));
    blocks.extend(rolling_table(run));
    blocks
}
