//! The blocks that a document's sections consist of.

use fwit_analysis::checks::CheckStatus;
use fwit_analysis::judgement::caveat::Cause;

use super::table::DocumentTable;
use super::{ChartPanel, MetricTile};
use crate::run::latency_breakdown::LatencyBreakdownBar;
use crate::run::node_status::NodeStatusRow;
use crate::tone::ColorTone;

#[derive(Clone, Debug)]
pub enum Block {
    Text(TextStyle, String),
    /// An item of a list of checks.
    Check(CheckStatus, String),
    Note(StatusNote),
    Tiles(Vec<MetricTile>),
    Nodes(Vec<NodeStatusRow>),
    Table(DocumentTable),
    /// Label-value pairs.
    Facts(Vec<(String, String)>),
    LatencyBreakdown(Vec<LatencyBreakdownBar>),
    /// Charts, side by side where there is room.
    Charts(Vec<ChartPanel>),
    /// Blocks that the reader can expand. Markdown and the terminal omit them.
    Collapsible(String, Vec<Block>),
    /// Named alternatives. The page shows a menu with this label, the HTML report collapses all but
    /// the first, and Markdown and the terminal show only the first.
    Alternatives(&'static str, Vec<(String, Vec<Block>)>),
    /// Placeholder for an interactive control that only the page renders.
    Control(PageControl),
}

impl Block {
    /// Flattens tiles, nodes and facts for renderers that have no layout.
    pub fn to_label_value_pairs(&self) -> Vec<(String, String)> {
        let node = |node: &NodeStatusRow| {
            let parts = [node.role, &node.state, &node.requests]
                .into_iter()
                .filter(|part| !part.is_empty());
            (node.name.clone(), parts.collect::<Vec<_>>().join(", "))
        };
        match self {
            Block::Tiles(tiles) => tiles.iter().map(MetricTile::label_and_value).collect(),
            Block::Nodes(nodes) => nodes.iter().map(node).collect(),
            Block::Facts(facts) => facts.clone(),
            _ => Vec::new(),
        }
    }

    pub(super) fn has_intervals(&self) -> bool {
        match self {
            Block::Table(table) => table.headers.iter().any(|header| header.is_interval),
            Block::Collapsible(_, blocks) => blocks.iter().any(Block::has_intervals),
            Block::Alternatives(_, options) => {
                options.iter().flat_map(|(_, blocks)| blocks).any(Block::has_intervals)
            }
            _ => false,
        }
    }

    pub fn is_empty(&self) -> bool {
        match self {
            Block::Text(_, text) => text.is_empty(),
            Block::Nodes(lines) => lines.is_empty(),
            Block::Table(table) => table.rows.is_empty() && table.total.is_none(),
            Block::Facts(facts) => facts.is_empty(),
            Block::LatencyBreakdown(bars) => bars.is_empty(),
            Block::Charts(panels) => panels.is_empty(),
            Block::Collapsible(_, blocks) => blocks.iter().all(Block::is_empty),
            Block::Alternatives(_, options) => {
                options.iter().flat_map(|(_, blocks)| blocks).all(Block::is_empty)
            }
            Block::Check(..) | Block::Note(_) | Block::Control(_) => false,
            Block::Tiles(tiles) => tiles.is_empty(),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TextStyle {
    /// The headline that the reader acts on.
    Verdict,
    /// The sentence that supports the verdict.
    Lead,
    Heading,
    Plain,
    Hint,
    /// Only in Markdown and the terminal.
    Warning,
    Error,
    Code,
}

/// A one-line verdict or warning with expandable reasons.
#[derive(Clone, Debug, Default)]
pub struct StatusNote {
    pub tone: ColorTone,
    /// Emphasized text before the line, such as “Healthy.”
    pub prefix: &'static str,
    pub line: String,
    pub reasons: Vec<Block>,
    /// The name of the run's health verdict, if the note reports it.
    pub health: Option<&'static str>,
    /// Whether the reasons are visible without a click.
    pub is_expanded: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PageControl {
    /// Offers what removes a caveat.
    Remedy(Cause),
    /// The tags and the note.
    Labels,
    /// Describes the slowest request of the second at the cursor.
    SlowestAtCursor,
    TraceViewer,
    /// Saves the contradiction with this index.
    Contradiction(usize),
    /// Pairs operations that have different names in the compared runs.
    PairOperations,
}

pub fn text_block(text: impl Into<String>) -> Block {
    Block::Text(TextStyle::Plain, text.into())
}

pub fn hint_block(text: impl Into<String>) -> Block {
    Block::Text(TextStyle::Hint, text.into())
}

pub(super) fn note_block(tone: ColorTone, line: impl Into<String>, reasons: Vec<Block>) -> Block {
    Block::Note(StatusNote { tone, line: line.into(), reasons, ..StatusNote::default() })
}

impl DocumentTable {
    pub fn into_block(self) -> Block {
        Block::Table(self)
    }
}
