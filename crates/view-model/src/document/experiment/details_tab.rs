//! The tab Details of an experiment.

use fwit_analysis::experiment::view::ExperimentView;

use crate::document::SectionLayout::{Folded, Main};
use crate::document::plan_block::plan_json_block;
use crate::document::section::new_section;
use crate::document::table::table_row;
use crate::document::{Block, DocumentTable, PageControl, Section, text_column};
use crate::number_format::format_elapsed;
use crate::run::latency_breakdown;
use crate::run::latency_breakdown::LatencyBreakdownBar;

pub(super) fn detail_sections(view: &ExperimentView) -> Vec<Section> {
    vec![
        new_section(Main, "labels", "Tags and note", vec![Block::Control(PageControl::Labels)]),
        new_section(Folded, "parts", "Where the time goes", vec![latency_breakdown_block(view)]),
        new_section(Folded, "excluded", "Excluded periods", excluded_period_blocks(view)),
        new_section(Folded, "plan", "Set-up", setup_blocks(view)),
    ]
}

/// One bar for each variant, and one for each of its operations.
fn latency_breakdown_block(view: &ExperimentView) -> Block {
    let runs = || view.variants.iter().filter_map(|v| Some((v.name.clone(), v.run.as_ref()?)));
    let mut bars = latency_breakdown::run_breakdown_bars(runs());
    for (name, run) in runs() {
        let rows = run.by_op.iter().filter_map(|row| Some((row.op.as_ref()?, row.parts?)));
        bars.extend(rows.map(|(op, p)| {
            LatencyBreakdownBar::new(format!("{name}, {op}"), &p, run.is_browser_run())
        }));
    }
    Block::LatencyBreakdown(bars)
}

/// Periods of incomplete pairs, and those that an earlier version of fwit has excluded.
fn excluded_period_blocks(view: &ExperimentView) -> Vec<Block> {
    let rows = view.periods.iter().filter_map(|p| {
        let variant = &view.variants.get(p.variant as usize)?.name;
        let at = format_elapsed(p.started_s);
        Some(table_row![
            (p.pair + 1).to_string(),
            p.attempt.to_string(),
            variant,
            at,
            p.excluded.as_ref()?
        ])
    });
    let heads = ["pair", "try", "variant", "at", "why"].map(text_column);
    let table = DocumentTable::new("Excluded periods, one by one", heads.into(), rows.collect());
    vec![table.into_block()]
}

fn setup_blocks(view: &ExperimentView) -> Vec<Block> {
    if view.is_benchmark {
        return vec![Block::Facts(view.environment.clone())];
    }
    let variants = view.variants.iter().map(|variant| {
        let changes = variant.changes.iter().map(|(path, value)| format!("{path} = {value}"));
        let changes = changes.collect::<Vec<_>>().join(", ");
        (
            variant.name.clone(),
            if changes.is_empty() { "the plan as it is".into() } else { changes },
        )
    });
    let settle = ("not measured".into(), format!("the first {} s of each period", view.settle_s));
    let facts = variants.chain([("id".into(), view.id.clone()), settle]);
    let facts = facts.chain(view.calibration.iter().chain(&view.environment).cloned());
    vec![Block::Facts(facts.collect()), plan_json_block(&view.plan)]
}
