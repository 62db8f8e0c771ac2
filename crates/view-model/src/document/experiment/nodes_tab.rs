//! The tab “Nodes and clients” of an experiment.

use fwit_analysis::experiment::view::ExperimentView;
use fwit_analysis::run::select::RunSelection;

use crate::document::SectionLayout::{Folded, Main};
use crate::document::client_dots::clients_block;
use crate::document::section::new_section;
use crate::document::served::served_section;
use crate::document::{Section, latency_groups};
use crate::experiment::charts::variant_styles;
use crate::statistical_methods;

pub(super) fn node_sections(view: &ExperimentView) -> Vec<Section> {
    let variants = view.variants.iter().zip(variant_styles(view));
    let (runs, styles): (Vec<_>, Vec<_>) =
        variants.filter_map(|(variant, style)| Some((variant.run.as_ref()?, style))).unzip();
    let all = RunSelection::default();
    let groups = runs
        .iter()
        .zip(&styles)
        .flat_map(|(run, style)| latency_groups::group_blocks_with_heading(&style.name, run));
    vec![
        // A variant's run has the clients of all its periods, so a diagram would count them repeatedly.
        new_section(Main, "entities", "Clients", vec![clients_block(&runs, &styles, &all)]),
        served_section(&runs, &styles, &all),
        new_section(Folded, "camps", "Latency groups", groups.collect())
            .with_method(statistical_methods::GROUPS),
    ]
}
