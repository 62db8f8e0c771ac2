//! The headline and the caveats of any result. Every command and view gets them here.

use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::run::view::RunView;

use crate::caveat_lines::Caveats;
use crate::findings::{
    FilteredRun, Finding, Findings, Focus, HeadlinePlace, Results, rank_findings,
};
use crate::headline::Headline;
use crate::run::endpoints::EndpointLabels;
use crate::wording::{Names, describe_caveats, describe_finding};

#[derive(Debug)]
pub struct Answer {
    /// The first finding, and the next ones as its second line.
    pub headline: Headline,
    /// Without those that the headline has.
    pub caveats: Caveats,
    pub caveats_in_headline: Vec<String>,
    /// The index of the headline's sentence that is about the reader's selection.
    pub of_selection: Option<usize>,
    pub focus: Focus,
}

impl Answer {
    pub fn new(results: Results) -> Answer {
        Answer::build(results, false)
    }

    pub fn of_run(run: &RunView) -> Answer {
        Answer::new(Results::Run(FilteredRun::whole(run)))
    }

    /// If it `is_for_page`, the caveats are beside the headline, so that on repeats stands for
    /// “(unconfirmed)”.
    pub(crate) fn build(results: Results, is_for_page: bool) -> Answer {
        let Findings { leading, caveats, of_selection, focus } = rank_findings(results);
        let lacks_repeats = caveats.has(Cause::Unrepeated) || caveats.has(Cause::SingleRuns);
        let names = Names { omits_mark: is_for_page && lacks_repeats, ..Names::of(results) };
        let sentences = Vec::from_iter(leading.iter().map(|it| describe_finding(it, names)));
        let stated =
            leading.iter().zip(&sentences).filter(|(it, _)| matches!(it, Finding::Caveat(_)));
        let of_runs = EndpointLabels::new(names.whole_runs);
        let labels = match results {
            Results::Run(run) => &EndpointLabels::new(&[run.whole]),
            Results::Trend(trend) => &trend.labels,
            _ => &of_runs,
        };
        Answer {
            headline: Headline {
                is_failure: leading.first().is_some_and(Finding::is_failed_check),
                ..sentences.iter().flatten().map(|sentence| labels.apply_to(sentence)).collect()
            },
            caveats: describe_caveats(caveats, names),
            caveats_in_headline: stated.filter_map(|(_, sentence)| sentence.clone()).collect(),
            of_selection: of_selection.map(|index| sentences[..index].iter().flatten().count()),
            focus,
        }
    }
}

pub fn run_headline(run: &RunView, place: HeadlinePlace) -> Headline {
    Answer::new(Results::Run(FilteredRun { place, ..FilteredRun::whole(run) })).headline
}
