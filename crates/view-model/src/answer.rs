//! The headline and the caveats of any result. Every command and view gets them here.

use fwit_analysis::judgement::caveat::Cause;
use fwit_analysis::run::view::RunView;

use crate::caveat_lines::Caveats;
use crate::comparison::focus::Focus;
use crate::findings::{
    self, FilteredRun, Finding, Findings, HeadlinePlace, Results, rank_findings,
};
use crate::headline::Headline;
use crate::run::endpoints::EndpointLabels;
use crate::wording::{
    Describe, Names, describe_caveats, describe_finding, describe_finding_of_run,
};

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

    pub fn from_run(run: &RunView) -> Answer {
        Answer::from_filtered_run(FilteredRun::whole(run))
    }

    /// Apart from [`Answer::new`], so that the first chart of a link does not wait for the code of
    /// comparisons.
    pub(crate) fn from_filtered_run(run: FilteredRun) -> Answer {
        let labels = EndpointLabels::new(&[run.whole]);
        Answer::from_findings(findings::run::rank(run), &describe_finding_of_run, &labels)
    }

    /// If it `is_for_page`, the caveats are beside the headline, so that on repeats stands for
    /// “(unconfirmed)”.
    pub(crate) fn build(results: Results, is_for_page: bool) -> Answer {
        let findings = rank_findings(results);
        let lacks_repeats =
            [Cause::Unrepeated, Cause::SingleRuns].iter().any(|cause| findings.caveats.has(*cause));
        let names = Names { omits_mark: is_for_page && lacks_repeats, ..Names::new(results) };
        let labels = match results {
            Results::Trend(trend) => &trend.labels,
            _ => &EndpointLabels::new(names.whole_runs),
        };
        Answer::from_findings(findings, &|finding| describe_finding(finding, names), labels)
    }

    fn from_findings(findings: Findings, describe: Describe, labels: &EndpointLabels) -> Answer {
        let Findings { leading, caveats, of_selection, focus } = findings;
        let sentences = Vec::from_iter(leading.iter().map(describe));
        let stated =
            leading.iter().zip(&sentences).filter(|(it, _)| matches!(it, Finding::Caveat(_)));
        Answer {
            headline: Headline {
                is_failure: leading.first().is_some_and(Finding::is_failed_check),
                ..sentences.iter().flatten().map(|sentence| labels.apply_to(sentence)).collect()
            },
            caveats: describe_caveats(caveats, describe),
            caveats_in_headline: stated.filter_map(|(_, sentence)| sentence.clone()).collect(),
            of_selection: of_selection.map(|index| sentences[..index].iter().flatten().count()),
            focus,
        }
    }
}

pub fn run_headline(run: &RunView, place: HeadlinePlace) -> Headline {
    Answer::from_filtered_run(FilteredRun { place, ..FilteredRun::whole(run) }).headline
}
