//! Results as documents. A run, a comparison and an experiment are each built once, as blocks. The
//! page, the HTML report, Markdown and the terminal only write these blocks.
//!
//! Invariant: every document has the same order: the answer, warnings, the numbers that support
//! the answer, one chart, then sections. All text in blocks is plain text, which writers escape.
//! Tests: crates/export/tests; tests/e2e/tests/report.rs compares the four writers.

pub mod comparison;
mod events;
pub mod experiment;
mod groups;
pub mod html;
pub mod lead;
pub mod live;
mod requests;
pub mod run;
mod table;

use fwit_chart::figure::ChartError;
pub use fwit_report::checks::CheckStatus;

pub use self::table::{Cell, Head, Table, number, words};
use crate::charts::Drawn;
use crate::method::Method;
use crate::nodes::NodeLine;
use crate::parts::PartsBar;
use crate::view_state::Tab;

#[derive(Debug)]
pub struct Document {
    pub title: String,
    /// What was run, in a few words each.
    pub facts: Vec<String>,
    /// RFC 3339. The page shows it in local time.
    pub started_at: Option<String>,
    /// What comes before the tabs.
    pub lead: Vec<Block>,
    pub sections: Vec<Section>,
}

impl Document {
    /// The facts in one line, with the start in UTC.
    pub fn byline(&self) -> String {
        let utc = |at: &String| at.chars().take(19).collect::<String>().replace('T', " ") + " UTC";
        let facts = self.facts.iter().cloned().chain(self.started_at.as_ref().map(utc));
        facts.collect::<Vec<_>>().join(" · ")
    }

    fn new(title: &str, facts: Vec<String>, started_at: &str, lead: Vec<Block>) -> Document {
        let has_start = !started_at.is_empty() && crate::source::has_time(started_at);
        Document {
            title: if title.is_empty() { "Without a name" } else { title }.into(),
            facts,
            started_at: has_start.then(|| started_at.into()),
            lead,
            sections: Vec::new(),
        }
    }

    /// Adds the sections that have something to show.
    fn with(mut self, sections: Vec<Section>) -> Document {
        self.sections = sections;
        self.sections.retain(|section| !section.blocks.iter().all(Block::is_empty));
        self
    }
}

#[derive(Clone, Debug)]
pub struct Section {
    /// Its anchor in a report. People link to it, so it never changes.
    pub id: &'static str,
    pub tab: Tab,
    pub heading: &'static str,
    pub method: Option<Method>,
    /// Whether Markdown and the terminal show it.
    pub is_brief: bool,
    /// Whether it shows the whole run although a part is selected.
    pub ignores_selection: bool,
    pub blocks: Vec<Block>,
}

fn section(tab: Tab, id: &'static str, heading: &'static str, blocks: Vec<Block>) -> Section {
    Section { id, tab, heading, method: None, is_brief: false, ignores_selection: false, blocks }
}

impl Section {
    fn brief(self, is_brief: bool) -> Section {
        Section { is_brief, ..self }
    }

    fn whole_run(self) -> Section {
        Section { ignores_selection: true, ..self }
    }

    fn method(self, method: Method) -> Section {
        Section { method: Some(method), ..self }
    }
}

#[derive(Clone, Debug)]
pub enum Block {
    Text(Style, String),
    /// An item of a list of checks.
    Check(CheckStatus, String),
    Note(Note),
    Tiles(Vec<Tile>),
    Nodes(Vec<NodeLine>),
    Table(Table),
    /// Labels and their texts.
    Facts(Vec<(String, String)>),
    Parts(Vec<PartsBar>),
    /// Charts, side by side where there is room.
    Charts(Vec<Picture>),
    /// Blocks that the reader can expand. Markdown and the terminal omit them.
    Fold(String, Vec<Block>),
    /// Named alternatives. The page has a menu with this label, the report folds all but the first,
    /// and Markdown and the terminal show the first.
    Choice(&'static str, Vec<(String, Vec<Block>)>),
    /// The place of something that only the page can do.
    Control(Control),
}

impl Block {
    /// Tiles, nodes and facts as names and texts, for writers without a layout.
    pub fn as_list(&self) -> Vec<(String, String)> {
        let tile = |tile: &Tile| {
            let value = format!("{} {}", tile.value, tile.unit).replace(" /", "/");
            (tile.name.into(), format!("{} ({})", value.trim_end(), tile.note))
        };
        let node = |node: &NodeLine| {
            let parts = [node.role, &node.state, &node.requests]
                .into_iter()
                .filter(|part| !part.is_empty());
            (node.name.clone(), parts.collect::<Vec<_>>().join(", "))
        };
        match self {
            Block::Tiles(tiles) => tiles.iter().map(tile).collect(),
            Block::Nodes(nodes) => nodes.iter().map(node).collect(),
            Block::Facts(facts) => facts.clone(),
            _ => Vec::new(),
        }
    }

    pub fn is_empty(&self) -> bool {
        match self {
            Block::Text(_, text) => text.is_empty(),
            Block::Nodes(lines) => lines.is_empty(),
            Block::Table(table) => table.rows.is_empty() && table.total.is_none(),
            Block::Facts(facts) => facts.is_empty(),
            Block::Parts(bars) => bars.is_empty(),
            Block::Charts(pictures) => pictures.is_empty(),
            Block::Fold(_, blocks) => blocks.iter().all(Block::is_empty),
            Block::Choice(_, options) => options.iter().flat_map(|o| &o.1).all(Block::is_empty),
            Block::Check(..) | Block::Note(_) | Block::Tiles(_) | Block::Control(_) => false,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// The sentence to act on.
    Answer,
    /// The sentence that supports an answer.
    Lead,
    Heading,
    Plain,
    Hint,
    Wrong,
    Code,
}

/// The meaning of a colour. The words next to it say the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tone {
    #[default]
    Plain,
    Faint,
    Good,
    Warn,
    Bad,
}

impl Tone {
    /// Its name in style sheets.
    pub fn name(self) -> &'static str {
        match self {
            Tone::Plain => "plain",
            Tone::Faint => "faint",
            Tone::Good => "good",
            Tone::Warn => "warn",
            Tone::Bad => "bad",
        }
    }
}

/// A verdict or warning in one line, with its reasons. A bad one shows its reasons at once.
#[derive(Clone, Debug, Default)]
pub struct Note {
    pub tone: Tone,
    /// A word before the line, such as “Healthy.”
    pub word: &'static str,
    pub line: String,
    pub reasons: Vec<Block>,
    /// The name of the run's health, if the note is about that.
    pub health: Option<&'static str>,
    /// Whether its reasons are shown at once, although it is not bad.
    pub is_open: bool,
}

impl Note {
    /// Whether its reasons are visible without a click.
    pub fn shows_reasons(&self) -> bool {
        self.is_open || self.tone == Tone::Bad
    }
}

/// A main number.
#[derive(Clone, Debug)]
pub struct Tile {
    pub name: &'static str,
    pub value: String,
    pub unit: &'static str,
    pub note: String,
    pub tone: Tone,
}

#[derive(Clone)]
pub struct Picture {
    pub chart: Result<Drawn, String>,
    /// Of the plot, CSS pixels.
    pub height: f64,
    pub link: Link,
}

impl std::fmt::Debug for Picture {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Picture").field("height", &self.height).finish_non_exhaustive()
    }
}

/// What a chart shares with the rest of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Link {
    None,
    /// The cursor and the selected seconds.
    Time,
    /// The selected clients.
    Clients,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Control {
    /// Starts “Sticky or not?”.
    NearReads,
    /// Remedies for a browser that can't keep up.
    Remedies,
    /// Other ways to read another tool's file.
    Readings,
    Selection,
    Measure,
    Clients,
    TraceViewer,
    /// Saves the contradiction with this index.
    Contradiction(usize),
    Multiples,
    MorePairs,
    /// Pairs operations that have different names in the compared runs.
    PairOperations,
    /// Changes the running load.
    Load,
}

pub fn text(text: impl Into<String>) -> Block {
    Block::Text(Style::Plain, text.into())
}

pub fn hint(text: impl Into<String>) -> Block {
    Block::Text(Style::Hint, text.into())
}

fn note(tone: Tone, line: impl Into<String>, reasons: Vec<Block>) -> Block {
    Block::Note(Note { tone, line: line.into(), reasons, ..Note::default() })
}

/// Several warnings in one line: the first, which folds the others.
fn notes(tone: Tone, lines: &[String]) -> Option<Block> {
    let (first, others) = lines.split_first()?;
    let more = if others.is_empty() { String::new() } else { format!(" ({} more)", others.len()) };
    Some(note(tone, format!("{first}{more}"), others.iter().map(text).collect()))
}

/// Those of the charts that have something to draw.
pub fn pictures(height: f64, link: Link, charts: Vec<Result<Drawn, ChartError>>) -> Block {
    let drawn = charts.into_iter().filter(|chart| !matches!(chart, Ok(None)));
    let drawn = drawn.map(|chart| chart.map_err(|error| error.to_string()));
    Block::Charts(drawn.map(|chart| Picture { chart, height, link }).collect())
}

fn picture(height: f64, chart: Result<Drawn, ChartError>) -> Block {
    pictures(height, Link::None, vec![chart])
}

/// A plan as JSON, without the secrets in its headers.
fn plan_text(plan: &fwit_model::plan::wire::PlanFile) -> Block {
    let json = fwit_model::json::pretty(plan);
    Block::Text(Style::Code, fwit_model::secret::without_secrets(&json).into_owned())
}
