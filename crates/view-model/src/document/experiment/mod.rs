//! Builds the document of an experiment.

mod board;
mod cells;
mod details_tab;
mod metric_choice;
mod metric_names;
mod nodes_tab;
mod statistics_tab;
mod summary_tab;

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::view::{Percentile, RunEndReason};

pub use self::board::pair_charts_block;
use self::details_tab::detail_sections;
pub use self::metric_choice::tested_percentiles;
use self::nodes_tab::node_sections;
use self::statistics_tab::statistics_sections;
use self::summary_tab::summary_blocks;
use super::section::new_section;
use super::{BuiltTabs, Document, Legend, SectionLayout};
use crate::experiment::charts::variant_styles;
use crate::experiment::experiment_headline;
use crate::page::view_state::ResultTab;
use crate::run::messages;

pub fn experiment_document(
    view: &ExperimentView,
    percentile: Percentile,
    built: BuiltTabs,
) -> Document {
    let runs = || view.variants.iter().filter_map(|variant| variant.run.as_ref());
    let tabs = [
        Some(ResultTab::Summary),
        (!view.comparisons.is_empty()).then_some(ResultTab::Statistics),
        runs().any(|run| !run.clients.is_empty()).then_some(ResultTab::Nodes),
        Some(ResultTab::Details),
    ];
    let document = Document {
        keys: variant_styles(view),
        headline: experiment_headline(view),
        caveats: view.caveats.clone(),
        board: board::experiment_board(view, percentile),
        is_limited_by_browser: view.is_limited_by_browser(),
        legend: Legend::Margins,
        ..Document::new(&view.name, facts_of(view), &view.started_at)
    };
    document.with_tabs(tabs.into_iter().flatten().collect(), built, &|tab| match tab {
        ResultTab::Statistics => statistics_sections(view),
        ResultTab::Nodes => node_sections(view),
        ResultTab::Details => detail_sections(view),
        _ => vec![
            new_section(SectionLayout::Main, "summary", "Summary", summary_blocks(view))
                .in_text_if(true),
        ],
    })
}

fn facts_of(view: &ExperimentView) -> Vec<String> {
    let mut facts = vec![
        if view.pairs_used == view.pairs {
            format!("{} pairs", view.pairs)
        } else {
            format!("{} of {} pairs valid", view.pairs_used, view.pairs)
        },
        if view.is_benchmark {
            "load by a command".into()
        } else {
            format!("periods of {} s", view.period_s)
        },
    ];
    facts.extend(view.is_simulated().then(|| "simulated".into()));
    let early_end = view.ended.filter(|ended| *ended != RunEndReason::Completed);
    facts.extend(early_end.map(|ended| messages::end_reason_label(ended).into()));
    let kept =
        Vec::from_iter(view.checks.iter().filter(|check| check.kind == CheckKind::WritesKept));
    if !kept.is_empty() && kept.iter().all(|check| check.status == CheckStatus::Passed) {
        facts.push("no lost writes".into());
    }
    facts
}
