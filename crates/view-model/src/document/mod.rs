//! Results as format-independent documents. A run, comparison or experiment is built once as a list
//! of blocks, which the page, the HTML report, Markdown and the terminal only render.
//!
//! Every document has the same order: the verdict, warnings on one line, the charts, the supporting
//! numbers, then the sections. All text in blocks is plain text that the renderers escape.
//!
//! Tests are in crates/export/tests; tests/e2e/tests/report.rs compares the four renderers.

pub mod comparison;
mod events;
pub mod experiment;
pub mod html;
mod latency_groups;
pub mod lead;
pub mod live;
mod requests;
pub mod run;
pub mod summary;
mod table;
mod traffic;
pub mod trend;

pub use fwit_analysis::checks::CheckStatus;
use fwit_chart::figure::ChartError;

pub use self::table::{ColumnHeader, DocumentTable, TableCell, number_column, text_column};
use crate::charts::OptionalChart;
use crate::charts::over_time::ChartWithNote;
use crate::comparison::differences::RunDifference;
use crate::page::view_state::ResultTab;
use crate::run::latency_breakdown::LatencyBreakdownBar;
use crate::run::node_status::NodeStatusRow;
use crate::statistical_methods::StatisticalMethod;
use crate::tone::ColorTone;
use fwit_analysis::judgement::caveat::{Cause, Caveats};
use fwit_analysis::judgement::sentence::Headline;
use fwit_analysis::run::select::SelectionView;
use fwit_analysis::run::view::{Measure, Percentile};

#[derive(Debug)]
pub struct Document {
    pub title: String,
    /// Short phrases that describe what was run.
    pub facts: Vec<String>,
    /// RFC 3339. The page shows it in local time.
    pub started_at: Option<String>,
    /// The blocks shown above the tabs.
    pub lead: Vec<Block>,
    pub sections: Vec<Section>,
    /// The part of the time axis that charts over time show, s; `None` for all of it.
    pub time_range: Option<[f64; 2]>,
}

impl Document {
    /// Says in the title and the headline that it shows only this part of a sweep.
    pub fn name_scope(&mut self, scope: &str) {
        if scope.is_empty() {
            return;
        }
        self.title += &format!(", {scope}");
        if let Some(Block::Text(_, headline)) = self.lead.first_mut() {
            headline.insert_str(0, &format!("At {scope}: "));
        }
    }

    pub fn headline(&self) -> Option<&str> {
        self.lead.iter().find_map(|block| match block {
            Block::Text(TextStyle::Verdict, text) => Some(text.as_str()),
            _ => None,
        })
    }

    /// The facts on one line, followed by the start time in UTC.
    pub fn byline(&self) -> String {
        let utc = |at: &String| at.chars().take(19).collect::<String>().replace('T', " ") + " UTC";
        let facts = self.facts.iter().cloned().chain(self.started_at.as_ref().map(utc));
        facts.collect::<Vec<_>>().join(" · ")
    }

    pub fn new(title: &str, facts: Vec<String>, started_at: &str, lead: Vec<Block>) -> Document {
        let has_start =
            !started_at.is_empty() && crate::run::import_source::has_start_time(started_at);
        Document {
            title: if title.is_empty() { "Without a name" } else { title }.into(),
            facts,
            started_at: has_start.then(|| started_at.into()),
            lead,
            sections: Vec::new(),
            time_range: None,
        }
    }

    fn with_time_range(self, seconds: Option<(u32, u32)>) -> Document {
        Document { time_range: seconds.map(|(from, to)| [from, to].map(f64::from)), ..self }
    }

    /// Sets the sections, omitting empty ones.
    fn with_sections(mut self, sections: Vec<Section>) -> Document {
        self.sections = sections;
        self.sections.retain(|section| !section.blocks.iter().all(Block::is_empty));
        self
    }
}

#[derive(Clone, Debug)]
pub struct Section {
    /// The anchor in the HTML report. External links use it, so it must not change.
    pub id: &'static str,
    pub tab: ResultTab,
    pub heading: &'static str,
    pub method: Option<StatisticalMethod>,
    /// Whether Markdown and the terminal show it.
    pub is_brief: bool,
    /// Whether the section shows the whole run even when a part of it is selected.
    pub ignores_selection: bool,
    pub blocks: Vec<Block>,
}

fn new_section(
    tab: ResultTab,
    id: &'static str,
    heading: &'static str,
    blocks: Vec<Block>,
) -> Section {
    Section { id, tab, heading, method: None, is_brief: false, ignores_selection: false, blocks }
}

impl Section {
    fn with_shown_in_text_reports(self, is_brief: bool) -> Section {
        Section { is_brief, ..self }
    }

    fn ignoring_selection(self) -> Section {
        Section { ignores_selection: true, ..self }
    }

    fn with_method(self, method: StatisticalMethod) -> Section {
        Section { method: Some(method), ..self }
    }
}

#[derive(Clone, Debug)]
pub enum Block {
    Text(TextStyle, String),
    /// An item of a list of checks.
    Check(CheckStatus, String),
    Note(StatusNote),
    /// What differs between compared runs, on one line.
    Differences(Vec<RunDifference>),
    Tiles(Vec<MetricTile>),
    Nodes(Vec<NodeStatusRow>),
    Table(DocumentTable),
    /// Stands in for a chart in Markdown and the terminal.
    ChartText(Vec<(String, String)>),
    /// Label-value pairs.
    Facts(Vec<(String, String)>),
    LatencyBreakdown(Vec<LatencyBreakdownBar>),
    /// Charts, side by side where there is room.
    Charts(Vec<ChartPanel>),
    /// Blocks that the reader can expand. Markdown and the terminal omit them.
    Collapsible(String, Vec<Block>),
    /// Named alternatives. The page shows the selector, the HTML report collapses all but
    /// the first, and Markdown and the terminal show only the first.
    Alternatives(Selector, Vec<(String, Vec<Block>)>),
    /// Placeholder for an interactive control that only the page renders.
    Control(PageControl),
}

impl Block {
    /// Flattens tiles, nodes and facts for renderers that have no layout.
    pub fn to_label_value_pairs(&self) -> Vec<(String, String)> {
        let tile = |tile: &MetricTile| {
            let value = format!("{} {}", tile.value, tile.unit).replace(" /", "/");
            (tile.name.into(), format!("{} ({})", value.trim_end(), tile.note).replace(" ()", ""))
        };
        let node = |node: &NodeStatusRow| {
            let parts = [node.role, &node.state, &node.requests]
                .into_iter()
                .filter(|part| !part.is_empty());
            (node.name.clone(), parts.collect::<Vec<_>>().join(", "))
        };
        match self {
            Block::Tiles(tiles) => tiles.iter().map(tile).collect(),
            Block::Nodes(nodes) => nodes.iter().map(node).collect(),
            Block::Facts(facts) | Block::ChartText(facts) => facts.clone(),
            Block::Differences(list) => {
                list.iter().map(|d| (d.label.clone(), d.text.clone())).collect()
            }
            _ => Vec::new(),
        }
    }

    pub fn is_empty(&self) -> bool {
        match self {
            Block::Text(_, text) => text.is_empty(),
            Block::Nodes(lines) => lines.is_empty(),
            Block::Table(table) => table.rows.is_empty() && table.total.is_none(),
            Block::Facts(facts) | Block::ChartText(facts) => facts.is_empty(),
            Block::Differences(list) => list.is_empty(),
            Block::LatencyBreakdown(bars) => bars.is_empty(),
            Block::Charts(pictures) => pictures.is_empty(),
            Block::Collapsible(_, blocks) => blocks.iter().all(Block::is_empty),
            Block::Alternatives(_, options) => {
                options.iter().flat_map(|o| &o.1).all(Block::is_empty)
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

/// A key metric, displayed prominently.
#[derive(Clone, Debug)]
pub struct MetricTile {
    pub name: &'static str,
    pub value: String,
    pub unit: &'static str,
    pub note: String,
    pub tone: ColorTone,
}

#[derive(Clone)]
pub struct ChartPanel {
    pub chart: Result<OptionalChart, String>,
    /// Height of the plot in CSS pixels.
    pub height: f64,
    pub link: ChartSync,
    /// Shown below the chart: where it deviates from the filter.
    pub note: String,
}

impl std::fmt::Debug for ChartPanel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChartPanel").field("height", &self.height).finish_non_exhaustive()
    }
}

/// The state that a chart shares with the rest of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ChartSync {
    None,
    /// The cursor and the selected seconds.
    Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PageControl {
    /// Starts “Sticky or not?”.
    NearReads,
    /// Suggests fixes for an overloaded browser.
    Remedies,
    /// Offers a load that the browser can send.
    LighterLoad,
    /// Offers other importers for another tool's file.
    ImporterChoice,
    /// The filter bar.
    Filter,
    /// Describes the slowest request of the second at the cursor.
    SlowestAtCursor,
    TraceViewer,
    /// Saves the contradiction with this index.
    Contradiction(usize),
    MorePairs,
    /// Pairs operations that have different names in the compared runs.
    PairOperations,
    /// Chooses how compared runs are grouped.
    Grouping,
    /// Changes the running load.
    Load,
}

pub fn text_block(text: impl Into<String>) -> Block {
    Block::Text(TextStyle::Plain, text.into())
}

pub fn hint_block(text: impl Into<String>) -> Block {
    Block::Text(TextStyle::Hint, text.into())
}

fn note_block(tone: ColorTone, line: impl Into<String>, reasons: Vec<Block>) -> Block {
    Block::Note(StatusNote { tone, line: line.into(), reasons, ..StatusNote::default() })
}

fn headline_blocks(Headline { text, reason }: Headline) -> Vec<Block> {
    vec![Block::Text(TextStyle::Verdict, text), Block::Text(TextStyle::Lead, reason)]
}

/// The titles on one line, which expands to the line of each.
fn caveats_block(caveats: &Caveats) -> Option<Block> {
    let tone =
        if caveats.causes().next()?.is_warning() { ColorTone::Warn } else { ColorTone::Plain };
    let titles = Vec::from_iter(caveats.causes().map(Cause::title)).join("; ");
    let lines = caveats.lines().into_iter().map(text_block);
    Some(note_block(tone, format!("Caveats: {titles}."), lines.collect()))
}

/// Combines notes into one line: the most serious one, with the others among its reasons.
fn fold_notes(mut notes: Vec<StatusNote>) -> Option<Block> {
    notes.sort_by_key(|note| (note.tone != ColorTone::Bad, note.health.is_none()));
    // Inaccurate timing affects every number, and the checks decide the result, so the line always
    // names both.
    let essentials =
        String::from_iter(notes.iter().skip(1).map(|note| match note.reasons.first() {
            _ if note.health.is_some() => format!(" {}", note.prefix),
            Some(Block::Check(..)) => format!(" {}", note.line),
            _ => String::new(),
        }));
    let mut notes = notes.into_iter();
    let mut first = notes.next()?;
    first.line += &essentials;
    if notes.len() > 0 {
        first.line += &format!(" ({} more)", notes.len());
        first.is_expanded = false;
        first.reasons.extend(notes.map(Block::Note));
    }
    Some(Block::Note(first))
}

/// Combines several warnings into one note that shows the first and collapses the rest.
fn combined_note_block(tone: ColorTone, lines: &[String]) -> Option<Block> {
    let (first, others) = lines.split_first()?;
    let more = if others.is_empty() { String::new() } else { format!(" ({} more)", others.len()) };
    Some(note_block(tone, format!("{first}{more}"), others.iter().map(text_block).collect()))
}

/// A block of the charts that have something to draw.
pub fn charts_block(
    height: f64,
    sync: ChartSync,
    charts: Vec<Result<OptionalChart, ChartError>>,
) -> Block {
    annotated_charts_block(
        height,
        sync,
        charts.into_iter().map(|chart| (chart, String::new())).collect(),
    )
}

fn annotated_charts_block(height: f64, link: ChartSync, charts: Vec<ChartWithNote>) -> Block {
    let drawn = charts.into_iter().filter(|(chart, _)| !matches!(chart, Ok(None)));
    let panel = |(chart, note): ChartWithNote| ChartPanel {
        chart: chart.map_err(|error| error.to_string()),
        height,
        link,
        note,
    };
    Block::Charts(drawn.map(panel).collect())
}

/// How the page offers [`Block::Alternatives`], with the control's label.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Selector {
    Menu(&'static str),
    Buttons(&'static str),
}

/// Height of the two charts on the first screen, CSS pixels. They fit into a window of 1280 × 800.
const MAIN_CHART_HEIGHT: f64 = 290.0;

fn chart_block(height: f64, chart: Result<OptionalChart, ChartError>) -> Block {
    charts_block(height, ChartSync::None, vec![chart])
}

/// A plan as JSON, without the secrets in its headers.
fn plan_json_block(plan: &fwit_plan::plan::serialization::PlanFile) -> Block {
    let json = fwit_plan::json::to_pretty_string(plan);
    Block::Text(TextStyle::Code, fwit_plan::secret::redact_secrets_in_json_text(&json).into_owned())
}

/// What the reader has selected in the page.
#[derive(Clone, Copy, Debug, Default)]
pub struct RunFilters<'a> {
    /// `None` outside the page: the document then has tables of all latencies.
    pub measure: Option<Measure>,
    pub selection: Option<&'a SelectionView>,
    /// `None` for p50.
    pub percentile: Option<Percentile>,
    /// The address of a trace viewer, with `{trace_id}`.
    pub trace_viewer: &'a str,
}
