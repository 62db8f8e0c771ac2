//! The sections that say where a run comes from.

use fwit_analysis::run::view::RunView;

use crate::document::SectionLayout::Folded;
use crate::document::plan_block::plan_json_block;
use crate::document::section::new_section;
use crate::document::{Block, Section, text_block};
use crate::run::health_facts::relevant_health_facts;
use crate::run::import_source;
use crate::run::import_source::missing_views::unavailable_views;

/// Where the run comes from.
pub(super) fn origin_sections(run: &RunView) -> Vec<Section> {
    let missing = unavailable_views(run).into_iter();
    let missing = Block::Facts(missing.map(|(view, reason)| (view.into(), reason)).collect());
    vec![
        new_section(Folded, "source", "About this file", import_source_blocks(run))
            .in_text_if(true),
        new_section(Folded, "missing", "What this file can't show", vec![missing]),
        new_section(Folded, "environment", "Environment", vec![environment_block(run)]),
        new_section(Folded, "plan", "Plan", plan_blocks(run)),
    ]
}

fn environment_block(run: &RunView) -> Block {
    let RunView { file, .. } = run;
    let mut facts = vec![("id".into(), file.id.clone())];
    facts.extend(
        import_source::has_start_time(&file.started_at)
            .then(|| ("started".into(), file.started_at.clone())),
    );
    let is_of_browser = file.source.is_none() && !run.is_simulated() && !run.is_native();
    facts.extend(is_of_browser.then(|| {
        let text = "A browser sends GETs with “Cache-Control: no-cache”, which may bypass a server's cache.";
        ("caching".to_string(), text.to_string())
    }));
    facts.extend(relevant_health_facts(run).into_iter().chain(file.environment.clone()));
    Block::Facts(facts)
}

fn import_source_blocks(run: &RunView) -> Vec<Block> {
    let Some(file) = &run.file.source else { return Vec::new() };
    let facts = import_source::source_badges(file)
        .into_iter()
        .map(|badge| (badge.text, badge.explanation.into()));
    vec![
        text_block(import_source::describe_latency_definition(file)),
        Block::Facts(facts.collect()),
    ]
}

fn plan_blocks(run: &RunView) -> Vec<Block> {
    if run.file.source.is_some() {
        return Vec::new();
    }
    vec![plan_json_block(&run.file.plan)]
}
