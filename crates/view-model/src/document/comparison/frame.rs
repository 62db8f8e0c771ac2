//! Builds the first screen of a comparison, which is its document without the tabs.

use fwit_analysis::grouping::Grouping;
use fwit_analysis::judgement::groups::GroupTable;
use fwit_analysis::run::operation_aliases::unmatched_operations;
use fwit_quantities::sides::Sides;

use super::brief::brief_blocks;
use super::facts::facts_of;
use super::{BASELINE, Compared, ONLY_ROW, Shape, board};
use crate::comparison::changes::{ChangedSide, describe_changes};
use crate::comparison::compared_runs::MAX_NAMED_GROUPS;
use crate::document::filter_label::name_filter;
use crate::document::text_title::VERSUS;
use crate::document::{BuiltTabs, Caveats, Document, Headline, Legend, hint_block, trend};
use crate::library::trend::RunTrend;
use crate::number_format::format_count_with_noun;

const UNPAIRED_OPERATIONS_HINT: &str = "Operations are compared by name. Pair those with different \
                                        names with `fwit compare --pair`.";

/// The document without its tabs.
pub(super) fn first_screen(
    compared: &Compared,
    series: Option<&RunTrend>,
    caveats: Caveats,
) -> Document {
    let input = compared.input;
    let table = compared.figures.table;
    let mut cells = table.cells.iter().flatten();
    let mut document = Document {
        headline: displayed_headline(compared),
        caveats,
        is_limited_by_browser: cells.any(|cell| cell.judgement.work.browser_limit.is_some()),
        ..Document::new(&title_of(table.grouping), facts_of(input, input.groups()), "")
    };
    let operations = Vec::from_iter(input.runs.iter().map(|run| run.op_names()));
    if !unmatched_operations(&operations).is_empty() {
        document.notes.push(hint_block(UNPAIRED_OPERATIONS_HINT));
    }

    if let Some(series) = series {
        document.title = format_count_with_noun(input.styles.len() as u64, "run");
        document.board = trend::trend_board(series, input.percentile);
        return document;
    }
    document.keys.clone_from(&compared.figures.styles);
    document.board = board::comparison_board(compared);
    document.legend = legend_of(table);
    if input.tabs == BuiltTabs::All {
        document.brief = brief_blocks(compared);
    }
    document
}

/// The answer with the reader's filter, the labels of endpoints, and what was changed.
fn displayed_headline(compared: &Compared) -> Headline {
    let Compared { input, answer, labels, .. } = compared;
    let mut headline = answer.headline.clone();
    if !input.are_capacity_searches() {
        name_filter(&mut headline, input.selection, input.whole_runs);
    }
    headline.text = labels.apply_to(&headline.text);
    headline.reason = labels.apply_to(&headline.reason);

    if compared.shape != Shape::Sweep && !answer.is_of_step && answer.group != BASELINE {
        let grouping = compared.grouping();
        let runs_by_group = &grouping.rows[ONLY_ROW].runs;
        let sides = Sides::new(BASELINE, answer.group).map(|group| ChangedSide {
            name: &grouping.names[group],
            runs: runs_by_group[group].iter().map(|run| input.whole_runs[*run]).collect(),
        });
        headline.add_reason(describe_changes(&sides));
    }
    headline
}

fn legend_of(table: &GroupTable) -> Legend {
    let mut cells = table.cells.iter().flatten();
    if table.grouping.names.len() <= 1 {
        Legend::None
    } else if cells.any(|cell| cell.judgement.masked().next().is_some()) {
        Legend::NoiseOrDelay
    } else {
        Legend::Noise
    }
}

fn title_of(grouping: &Grouping) -> String {
    match grouping.names.len() {
        1 => grouping
            .across
            .as_ref()
            .map_or("Repeats".into(), |across| format!("Sweep across {across}")),
        2..=MAX_NAMED_GROUPS => grouping.names.join(VERSUS),
        count => format!("{count} groups"),
    }
}
