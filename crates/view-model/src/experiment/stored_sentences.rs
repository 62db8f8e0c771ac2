//! The sentences that an experiment's file and `--json` have for other programs.

use fwit_analysis::experiment::caveat::ExperimentCaveat;
use fwit_analysis::experiment::format::ExperimentFile;
use fwit_analysis::experiment::judged::JudgedExperiment;
use fwit_analysis::experiment::view::ExperimentView;

use super::experiment_headline;
use crate::caveat::Caveat;
use crate::wording::{Names, describe_caveats, describe_finding};

/// Gives both the comparisons with their sentences. Every file that is saved passes through here.
pub fn with_sentences(
    (mut file, mut view): (ExperimentFile, ExperimentView),
) -> (ExperimentFile, ExperimentView) {
    let sentences = Vec::from_iter((1..).zip(&view.judged.variants).map(|(variant, judged)| {
        let caveats = [&judged.caveats, &view.judged.caveats].map(|it| describe(&view, it));
        (headline_against_first(&view, variant), caveats.concat())
    }));
    view.comparisons.set_sentences(sentences);
    file.comparisons.clone_from(&view.comparisons);
    (file, view)
}

/// The caveats of each variant, and then those of all.
pub fn list_warnings(view: &ExperimentView) -> Vec<String> {
    let of_variants = view.judged.variants.iter().map(|variant| &variant.caveats);
    of_variants.chain([&view.judged.caveats]).flat_map(|caveats| describe(view, caveats)).collect()
}

fn describe(view: &ExperimentView, caveats: &[ExperimentCaveat]) -> Vec<String> {
    let groups = &Vec::from_iter(view.variants.iter().map(|variant| variant.name.clone()));
    let caveats = caveats.iter().map(Caveat::OfExperiment).collect();
    let names = Names { groups, ..Names::default() };
    describe_caveats(caveats, &|caveat| describe_finding(caveat, names)).lines()
}

/// That of the experiment without its other variants.
fn headline_against_first(view: &ExperimentView, variant: usize) -> String {
    if view.variants.len() <= 2 {
        return experiment_headline(view).text;
    }
    let mut pair = view.clone();
    pair.variants = [0, variant].map(|index| view.variants[index].clone()).into();
    let is_of_pair = |name: &String| pair.variants.iter().any(|it| it.name == *name);
    pair.checks.retain(|check| check.variant.as_ref().is_none_or(is_of_pair));
    // Caveats refer to the variants by their former indexes.
    let mut judged = view.judged.variants[variant - 1].clone();
    judged.caveats.clear();
    pair.judged = JudgedExperiment { variants: vec![judged], ..JudgedExperiment::default() };
    experiment_headline(&pair).text
}
