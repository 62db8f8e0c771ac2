//! Results as format-independent documents, which the page, the HTML report, Markdown and the
//! terminal only render.
//!
//! Every document has the same frame: context, headline, reason, caveats, a board of tiles that
//! title their charts, and at most four tabs. All text is plain text that the renderers escape.
//!
//! Tests are in crates/export/tests; tests/e2e/tests/report.rs compares the four renderers.

mod block;
mod caveats_line;
mod chart_blocks;
mod client_dots;
mod cluster;
pub mod comparison;
mod correctness;
mod enlarged;
mod errors;
pub mod experiment;
pub mod figure_list;
mod filters;
mod flow_table;
pub mod html;
mod latency_groups;
pub mod live;
mod node_costs;
mod plan_block;
mod request_groups;
mod rough_legend;
pub mod run;
mod slowest;
mod stats_table;
pub mod summary;
mod table;
mod text_layout;
mod traffic;
pub mod trend;
pub mod watch;

use std::collections::BTreeMap;

use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::ResultTab;
use crate::run::start_time::{format_utc, has_start_time};

pub use self::block::{
    Block, BoardColumn, ChartPanel, ChartSync, MetricTile, PageControl, Section, SectionLayout,
    StatusNote, TextStyle, hint_block, text_block,
};
pub use self::caveats_line::caveats_line;
pub use self::chart_blocks::charts_block;
pub use self::filters::{RunFilters, label_of_selection};
pub use self::table::{
    ColumnHeader, DocumentTable, IntervalPlot, RowKind, TableCell, number_column, text_column,
};
pub use self::traffic::part_blocks;
pub use crate::caveat_lines::Caveats;
pub use crate::headline::Headline;
pub use fwit_analysis::checks::CheckStatus;
pub use fwit_analysis::judgement::caveat::Cause;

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
    /// The usual columns that have given way to those of a finding. One stays while it is enlarged.
    pub spare_columns: Vec<BoardColumn>,
    /// Set by [`Document::as_viewed`].
    pub enlarged: Option<BoardColumn>,
    /// Their names, by the title of their chart. Set by [`Document::as_viewed`].
    pub hidden_series: BTreeMap<String, Vec<String>>,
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
    /// Whether it shows only a part of its runs.
    pub is_filtered: bool,
    /// The part of the time axis that charts over time show, s; `None` for all of it.
    pub time_range: Option<[f64; 2]>,
    pub faults: FaultChoice,
    /// Only with [`BuiltTabs::Figures`].
    pub figures: Option<figure_list::FigureList>,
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
    /// None. A comparison then has nothing but [`Document::figures`].
    Figures,
}

impl Document {
    pub fn new(title: &str, facts: Vec<String>, started_at: &str) -> Document {
        let has_start = !started_at.is_empty() && has_start_time(started_at);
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

    /// The page has room for one finding below the headline. The others end the summary.
    #[must_use]
    pub fn shortened_for_page(mut self) -> Document {
        if self.headline.further.len() > 1 {
            let blocks = vec![text_block(self.headline.further.split_off(1).join(" "))];
            let section =
                block::new_section(SectionLayout::Titled, "further", "Further findings", blocks);
            self.sections
                .push(Section { tab: self.tabs.first().copied().unwrap_or_default(), ..section });
        }
        self
    }

    /// The facts on one line, followed by the start time in UTC.
    pub fn byline(&self) -> String {
        let facts = self.facts.iter().cloned().chain(self.started_at.as_deref().map(format_utc));
        facts.collect::<Vec<_>>().join(" · ")
    }

    /// Whether a table has columns that the switch for intervals shows.
    pub fn has_intervals(&self) -> bool {
        self.sections.iter().flat_map(|section| &section.blocks).any(Block::has_intervals)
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
            BuiltTabs::Figures => Vec::new(),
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

/// The faults whose phases the reader can choose to see.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FaultChoice {
    /// Empty unless there are several faults.
    pub names: Vec<String>,
    /// The index of the one that is shown.
    pub shown: usize,
}
