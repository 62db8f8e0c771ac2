//! Applies the split that explains one run's slow requests to both runs of a comparison, to tell a
//! group that has grown from one that has become slower.

use fwit_quantities::sides::Sides;
use fwit_run_file::explanation::{Explanation, RequestGroup, Term};
use fwit_stats::distributions::clopper_pearson_interval;

use super::groups::measure_groups;
use crate::run::view::RunView;

/// A share or a median has changed from this factor on.
const MIN_FACTOR: f64 = 1.25;
/// With fewer sampled requests, a group has no median to compare.
const MIN_REQUESTS: u32 = 20;
const CONFIDENCE_LEVEL: f64 = 0.99;

#[derive(Clone, Debug, PartialEq)]
pub struct GroupChanges {
    pub op: String,
    /// Each has requests on at least one side. The first has the slow ones.
    pub groups: Vec<Sides<RequestGroup>>,
    /// The sampled requests of all groups.
    sampled: Sides<u32>,
    pub is_approximate: bool,
}

impl GroupChanges {
    /// `None` unless a condition explains the slow requests of a run, and both runs have its groups.
    pub fn find(runs: Sides<&RunView>) -> Option<GroupChanges> {
        let explained = [runs.candidate, runs.baseline].map(explanation_of);
        let explanation = explained.into_iter().flatten().find(|it| !it.condition.is_empty())?;
        let named = explanation.groups.iter().filter(|group| !group.condition.is_empty());
        let conditions = Vec::from_iter(named.map(|group| group.condition.clone()));
        let Sides { baseline, candidate } =
            runs.map(|run| groups_in(run, &explanation.op, &conditions)).transpose()?;
        let sampled = Sides::new(&baseline, &candidate)
            .map(|groups| groups.iter().map(|it| it.sampled).sum());
        let pairs =
            baseline.into_iter().zip(candidate).map(|(before, after)| Sides::new(before, after));
        let groups =
            Vec::from_iter(pairs.filter(|pair| pair.iter().any(|group| group.sampled > 0)));
        let is_partial = |run: &RunView| {
            !run.file.sample.is_complete()
                || explanation_of(run).is_some_and(|it| it.is_approximate)
        };
        let is_approximate = runs.into_iter().any(is_partial);
        sampled.iter().all(|count| *count > 0).then(|| GroupChanges {
            op: explanation.op.clone(),
            groups,
            sampled,
            is_approximate,
        })
    }

    /// Whether the slow group has another share, or any group another median.
    pub fn has_change(&self) -> bool {
        self.groups.first().is_some_and(|group| self.has_other_share(group))
            || self.groups.iter().any(|group| has_other_median(group) == Some(true))
    }

    /// Whether the confidence intervals of its shares are apart, and the change is large.
    pub fn has_other_share(&self, group: &Sides<RequestGroup>) -> bool {
        let interval_of = |(group, sampled): (&RequestGroup, u32)| {
            clopper_pearson_interval(
                (group.share * f64::from(sampled)).round() as u64,
                sampled.into(),
                CONFIDENCE_LEVEL,
            )
        };
        let Sides { baseline: before, candidate: after } =
            group.as_ref().zip(self.sampled).map(interval_of);
        (before[1] < after[0] || after[1] < before[0])
            && is_large(group.as_ref().map(|it| it.share))
    }
}

/// Whether a group's median has changed by much. `None` if a side has too few of its requests.
pub fn has_other_median(group: &Sides<RequestGroup>) -> Option<bool> {
    let has_medians = group.iter().all(|side| side.sampled >= MIN_REQUESTS);
    has_medians.then(|| is_large(group.as_ref().map(|side| side.p50_us as f64)))
}

fn is_large(Sides { baseline, candidate }: Sides<f64>) -> bool {
    baseline.max(candidate) >= MIN_FACTOR * baseline.min(candidate)
}

fn explanation_of(run: &RunView) -> Option<&Explanation> {
    run.file.explanations.slow.as_ref().map(|(_, explanation)| explanation)
}

/// One for each condition, and a last one for the others. A link has only its own groups.
fn groups_in(run: &RunView, op: &str, conditions: &[Vec<Term>]) -> Option<Vec<RequestGroup>> {
    if !run.file.sample.is_empty() {
        let requests =
            run.file.sample.requests.iter().filter(|it| *it.op == *op && it.outcome.is_success());
        return Some(measure_groups(&Vec::from_iter(requests), conditions));
    }
    let stored = &explanation_of(run).filter(|it| it.op == op && !it.groups.is_empty())?.groups;
    stored
        .iter()
        .all(|it| it.condition.is_empty() || conditions.contains(&it.condition))
        .then_some(())?;
    let find = |condition: &[Term]| stored.iter().find(|it| it.condition == condition).cloned();
    let named = conditions.iter().map(|condition| find(condition));
    named.chain([Some(find(&[]).unwrap_or_default())]).collect()
}
