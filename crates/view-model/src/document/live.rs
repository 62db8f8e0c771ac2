//! Builds the document of a run in progress. Its tiles are where those of the result will be.

mod board;
mod headline;
mod tabs;

use fwit_analysis::run::view::{LiveRunPhase, LiveSnapshot, PerSecondView, RunEndReason, RunView};

use self::board::live_board;
use self::headline::live_headline;
use self::tabs::{detail_sections, node_sections};
use super::SectionLayout::Main;
use super::run::ShownRun;
use super::run::caveats::list_caveats;
use super::run::facts::facts_beside_name;
use super::run::summary_tab::summary_sections;
use super::section::new_section;
use super::{Block, BuiltTabs, Cause, Caveats, Document, Headline, RunFilters};
use crate::comparison::compared_runs::RunStyle;
use crate::page::view_state::ResultTab;

#[derive(Clone, Copy, Debug)]
pub struct LiveInput<'a> {
    pub live: &'a LiveSnapshot,
    pub previous: &'a LiveSnapshot,
    /// Every second so far.
    pub seconds: &'a [PerSecondView],
    /// The planned duration, including the warm-up.
    pub total_s: f64,
    pub style: &'a RunStyle,
    /// What a sweep or an experiment has found so far. It takes the place of the main table.
    pub findings: &'a [Block],
}

pub fn live_document(input: LiveInput, built: BuiltTabs) -> Document {
    let run = &input.live.view;
    let mut caveats = list_caveats(run);
    // Checks are decided when the run ends.
    caveats.remove(Cause::UndecidedChecks);
    if !matches!(input.live.phase, LiveRunPhase::Measuring | LiveRunPhase::Draining) {
        caveats = Caveats::default();
    }
    let document = Document {
        keys: vec![input.style.clone()],
        headline: Headline { text: live_headline(input), reason: run.headlines.join(" ") },
        caveats,
        board: live_board(input),
        ..Document::new(&run.file.name, planned_facts(input), "")
    };
    let tabs = vec![ResultTab::Summary, ResultTab::Nodes, ResultTab::Details];
    document.with_tabs(tabs, built, &|tab| match tab {
        ResultTab::Nodes => node_sections(input),
        ResultTab::Details => detail_sections(input),
        _ if input.findings.is_empty() => {
            summary_sections(&ShownRun::new(run, RunFilters::default()), built)
        }
        _ => vec![new_section(Main, "findings", "So far", input.findings.to_vec())],
    })
}

/// The facts that the result will have.
fn planned_facts(input: LiveInput) -> Vec<String> {
    let mut planned = input.live.view.file.clone();
    planned.window.measured_s = input.total_s - planned.plan.load.warmup_s;
    planned.ended = RunEndReason::Completed;
    if planned.nodes.is_empty() { Vec::new() } else { facts_beside_name(&RunView::new(planned)) }
}
