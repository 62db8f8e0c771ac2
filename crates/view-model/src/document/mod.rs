//! Results as format-independent documents, which the page, the HTML report, Markdown and the
//! terminal only render.
//!
//! Every document has the same frame: context, headline, reason, caveats, a board of tiles that
//! title their charts, and at most four tabs. All text is plain text that the renderers escape.
//!
//! Tests are in crates/export/tests; tests/e2e/tests/report.rs compares the four renderers.

mod board;
pub mod comparison;
mod events;
pub mod experiment;
pub mod flows;
pub mod frame_html;
pub mod html;
mod latency_groups;
pub mod live;
mod request_errors;
mod requests;
pub mod run;
pub mod summary;
mod table;
mod time_parts;
mod traffic;
pub mod trend;
pub mod watch;

pub use events::part_blocks;
pub use fwit_analysis::checks::CheckStatus;
pub use fwit_analysis::judgement::caveat::{Cause, Caveats};
pub use fwit_analysis::judgement::sentence::Headline;
use fwit_analysis::run::select::{RunSelection, SelectionView};
use fwit_analysis::run::view::{Measure, Percentile, RunView};
use fwit_chart::figure::ChartError;
use fwit_quantities::units::capitalize;

pub use self::board::{BoardColumn, MetricTile};
pub use self::table::{
    ColumnHeader, DocumentTable, IntervalPlot, RowKind, TableCell, number_column, text_column,
};
use crate::charts::OptionalChart;
use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::ResultTab;
use crate::run::endpoints::EndpointLabels;
use crate::run::latency_breakdown::LatencyBreakdownBar;
use crate::run::node_status::NodeStatusRow;
use crate::run::selection::{selection_label, time_origin_s};
use crate::statistical_methods::StatisticalMethod;
use crate::tone::ColorTone;

#[derive(Clone, Debug, Default)]
pub struct Document {
    pub title: String,
    /// The runs or groups, with their colours. Without any, the title is shown.
    pub keys: Vec<RunStyle>,
    /// Short phrases that describe what was run.
    pub facts: Vec<String>,
    /// RFC 3339.
    pub started_at: Option<String>,
    pub headline: Headline,
    pub caveats: Caveats,
    /// Whether a figure is undecided because of the browser, so that the page offers a remedy.
    pub is_limited_by_browser: bool,
    pub board: Vec<BoardColumn>,
    /// What Markdown and the terminal show in place of the board and the first tab, which they then
    /// move to the details. Empty if the first tab is short enough, or unless all tabs are built.
    pub brief: Vec<Block>,
    /// What Markdown and the terminal add below the main table.
    pub notes: Vec<Block>,
    pub tabs: Vec<ResultTab>,
    /// Those of the tabs that were built.
    pub sections: Vec<Section>,
    /// Explains the tables of the open tab.
    pub legend: Legend,
    /// The part of the time axis that charts over time show, s; `None` for all of it.
    pub time_range: Option<[f64; 2]>,
    /// The faults that the reader can choose from, and the index of the one that is shown. Empty
    /// unless there are several.
    pub faults: (Vec<String>, usize),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Legend {
    #[default]
    None,
    Noise,
    /// The load generator's own error leaves some changes undecided.
    NoiseOrDelay,
    /// Confidence intervals are shown from the start.
    Margins,
}

impl Legend {
    pub fn text(self) -> &'static str {
        match self {
            Legend::None => "",
            Legend::Noise => "Grey changes may be noise",
            Legend::NoiseOrDelay => "Grey changes may be noise or client-side delay",
            Legend::Margins => "Changes within the grey margin do not matter",
        }
    }
}

/// Which sections a document gets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BuiltTabs {
    #[default]
    All,
    /// Those of this tab, or of the nearest one.
    Only(ResultTab),
}

impl Document {
    pub fn new(title: &str, facts: Vec<String>, started_at: &str) -> Document {
        let has_start =
            !started_at.is_empty() && crate::run::import_source::has_start_time(started_at);
        Document {
            title: if title.is_empty() { "Without a name" } else { title }.into(),
            facts,
            started_at: has_start.then(|| started_at.into()),
            ..Document::default()
        }
    }

    /// Says in the title and the headline that it shows only this part of a sweep.
    pub fn name_scope(&mut self, scope: &str) {
        if !scope.is_empty() {
            self.title += &format!(", {scope}");
            self.headline.text.insert_str(0, &format!("At {scope}: "));
        }
    }

    /// The facts on one line, followed by the start time in UTC.
    pub fn byline(&self) -> String {
        let utc = |at: &String| at.chars().take(19).collect::<String>().replace('T', " ") + " UTC";
        let facts = self.facts.iter().cloned().chain(self.started_at.as_ref().map(utc));
        facts.collect::<Vec<_>>().join(" · ")
    }

    /// The title on one line with the facts: `before → after · 4 clients`.
    pub fn text_title(&self) -> String {
        let title = match &self.keys[..] {
            [before, after] if self.title == format!("{} vs. {}", before.name, after.name) => {
                format!("{} → {}", before.name, after.name)
            }
            _ => self.title.clone(),
        };
        let facts = self.facts.iter().filter(|fact| !self.title.contains(*fact));
        Vec::from_iter([&title].into_iter().chain(facts).map(String::as_str)).join(" · ")
    }

    fn summary_blocks(&self) -> impl Iterator<Item = Block> {
        let summary = self
            .sections
            .iter()
            .filter(|section| section.is_brief && section.tab == ResultTab::Summary);
        summary.flat_map(|section| section.blocks.clone())
    }

    /// The frame for Markdown and the terminal: the headline, its reason, one table and the caveats.
    pub fn text_lead(&self) -> Vec<Block> {
        let mut blocks = vec![
            Block::Text(TextStyle::Verdict, self.headline.text.clone()),
            Block::Text(TextStyle::Lead, self.headline.reason.clone()),
        ];
        blocks.extend(self.brief.iter().cloned());
        blocks.extend(self.summary_blocks().filter(|_| self.brief.is_empty()));
        add_rough_value_legend(&mut blocks);
        blocks.extend(self.caveats.iter().map(|(cause, line)| match cause.is_warning() {
            true => {
                Block::Text(TextStyle::Warning, format!("{}: {line}", capitalize(cause.title())))
            }
            false => hint_block(line),
        }));
        blocks.extend(self.notes.iter().cloned());
        blocks
    }

    /// The headings and blocks of what [`Document::text_lead`] leaves out.
    pub fn text_details(&self) -> Vec<(&'static str, Vec<Block>)> {
        let tiles =
            Block::Tiles(self.board.iter().flat_map(|column| column.tiles.clone()).collect());
        let figures = (!self.brief.is_empty())
            .then(|| ("Figures", [tiles].into_iter().chain(self.summary_blocks()).collect()));
        let others = self
            .sections
            .iter()
            .filter(|section| section.is_brief && section.tab != ResultTab::Summary);
        figures
            .into_iter()
            .chain(others.map(|section| (section.heading, section.blocks.clone())))
            .collect()
    }

    /// Whether a table has columns that the switch for intervals shows.
    pub fn has_intervals(&self) -> bool {
        self.sections.iter().flat_map(|section| &section.blocks).any(Block::has_intervals)
    }

    /// The facts name the filter if the headline does not.
    fn with_selection(mut self, selection: &RunSelection, whole_runs: &[&RunView]) -> Document {
        let label = label_of_selection(selection, whole_runs);
        if !selection.is_whole_run() && !self.headline.text.contains(&format!("({label})")) {
            self.facts.push(format!("showing {label}"));
        }
        Document {
            time_range: selection.seconds.map(|(from, to)| [from, to].map(f64::from)),
            ..self
        }
    }

    /// Builds the sections of the tabs, omitting empty ones.
    fn with_tabs(
        mut self,
        tabs: Vec<ResultTab>,
        built: BuiltTabs,
        build: &dyn Fn(ResultTab) -> Vec<Section>,
    ) -> Document {
        let built = match built {
            BuiltTabs::All => tabs.clone(),
            BuiltTabs::Only(tab) => vec![tab.nearest_of(&tabs)],
        };
        for tab in built {
            let sections = build(tab)
                .into_iter()
                .filter(|section| !section.blocks.iter().all(Block::is_empty));
            self.sections.extend(sections.map(|section| Section { tab, ..section }));
        }
        Document { tabs, ..self }
    }
}

fn label_of_selection(selection: &RunSelection, whole_runs: &[&RunView]) -> String {
    let labels = EndpointLabels::new(whole_runs);
    let ops = selection.ops.iter().map(|op| labels.of(op).into()).collect();
    selection_label(&RunSelection { ops, ..selection.clone() }, time_origin_s(whole_runs))
}

/// People quote headlines, so they name the filter. Checks are of whole runs.
fn name_filter(headline: &mut Headline, selection: &RunSelection, whole_runs: &[&RunView]) {
    if !selection.is_whole_run() && headline.failure().is_none() {
        let label = label_of_selection(selection, whole_runs);
        headline.text = format!("{} ({label}).", headline.text.trim_end_matches('.'));
    }
}

/// How a section is set within its tab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SectionLayout {
    /// The main content, whose heading only screen readers get.
    Main,
    /// Beside the main content.
    Aside,
    Titled,
    /// Closed until it is clicked.
    Folded,
}

impl SectionLayout {
    pub fn css_class(self) -> &'static str {
        match self {
            SectionLayout::Main => "section-main",
            SectionLayout::Aside => "section-aside",
            SectionLayout::Titled => "section-titled",
            SectionLayout::Folded => "section-folded",
        }
    }
}

#[derive(Clone, Debug)]
pub struct Section {
    /// The anchor in the HTML report. External links use it, so it must not change.
    pub id: &'static str,
    pub tab: ResultTab,
    pub heading: &'static str,
    pub layout: SectionLayout,
    pub method: Option<StatisticalMethod>,
    /// Whether Markdown and the terminal have it.
    pub is_brief: bool,
    /// Whether the section shows the whole run even when a part of it is selected.
    pub ignores_selection: bool,
    pub blocks: Vec<Block>,
}

fn new_section(
    layout: SectionLayout,
    id: &'static str,
    heading: &'static str,
    blocks: Vec<Block>,
) -> Section {
    let tab = ResultTab::default();
    Section {
        id,
        tab,
        heading,
        layout,
        method: None,
        is_brief: false,
        ignores_selection: false,
        blocks,
    }
}

impl Section {
    fn in_text_if(self, is_brief: bool) -> Section {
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

    fn has_intervals(&self) -> bool {
        match self {
            Block::Table(table) => table.headers.iter().any(|header| header.is_interval),
            Block::Collapsible(_, blocks) => blocks.iter().any(Block::has_intervals),
            Block::Alternatives(_, options) => {
                options.iter().flat_map(|option| &option.1).any(Block::has_intervals)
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

#[derive(Clone)]
pub struct ChartPanel {
    pub chart: Result<OptionalChart, String>,
    /// The least height of the chart in CSS pixels. The page adds the free height of its window.
    pub height: f64,
    pub link: ChartSync,
    /// Where the chart deviates from the filter, or why there is none.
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
    /// Its points are runs, which a click opens.
    Runs,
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

/// Explains `≈` below the last table that has this mark.
fn add_rough_value_legend(blocks: &mut Vec<Block>) {
    let is_rough = |row: &Vec<TableCell>| row.iter().any(|cell| cell.text.starts_with('≈'));
    let has_mark = |block: &Block| match block {
        Block::Table(table) => table.rows.iter().chain(&table.total).any(is_rough),
        _ => false,
    };
    if let Some(index) = blocks.iter().rposition(has_mark) {
        blocks.insert(index + 1, hint_block("≈ marks a rough value."));
    }
}

pub fn hint_block(text: impl Into<String>) -> Block {
    Block::Text(TextStyle::Hint, text.into())
}

fn note_block(tone: ColorTone, line: impl Into<String>, reasons: Vec<Block>) -> Block {
    Block::Note(StatusNote { tone, line: line.into(), reasons, ..StatusNote::default() })
}

/// The titles on one line. `None` without caveats.
pub fn caveats_line(caveats: &Caveats) -> Option<String> {
    let titles = Vec::from_iter(caveats.causes().map(Cause::title));
    (!titles.is_empty()).then(|| format!("Caveats: {}.", titles.join("; ")))
}

/// A chart, and where it deviates from the filter because a file lacks the detail.
pub type ChartWithNote = (Result<OptionalChart, ChartError>, String);

impl ChartPanel {
    /// The style sheet sets the free height where charts take it.
    pub fn css_height(&self) -> String {
        match self.chart.iter().flatten().any(|chart| chart.has_fixed_height()) {
            true => format!("{}px", self.height),
            false => format!("calc({}px + var(--free-height, 0px))", self.height),
        }
    }

    fn new(height: f64, link: ChartSync, (chart, note): ChartWithNote) -> ChartPanel {
        let drawn = chart.iter().flatten().next();
        let height = height + drawn.map_or(0.0, |chart| chart.extra_height());
        ChartPanel { chart: chart.map_err(|error| error.to_string()), height, link, note }
    }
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
    Block::Charts(drawn.map(|chart| ChartPanel::new(height, link, chart)).collect())
}

/// Of the charts in tabs, CSS pixels.
const TAB_CHART_HEIGHT: f64 = 220.0;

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
    pub tabs: BuiltTabs,
    /// The index of the fault whose phases are shown; `None` for the worst.
    pub fault: Option<usize>,
}
