//! Applies the split that explains one run's slow requests to both sides of a comparison, to tell a
//! group that has grown from one that has become slower.

use fwit_quantities::sides::Sides;
use fwit_run_file::explanation::{MeasuredSplit, RequestGroup, Split};
use fwit_run_file::format::RunFile;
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

/// That of the last run whose slow requests a condition explains.
pub fn choose_split(runs: &[&RunView]) -> Option<Split> {
    let explanations = runs.iter().filter_map(|run| run.file.explanations.slow.as_ref());
    let (_, explanation) = explanations.rev().find(|(_, it)| !it.condition.is_empty())?;
    let conditions = explanation.groups.iter().map(|group| group.condition.clone());
    let conditions = conditions.filter(|condition| !condition.is_empty()).collect();
    Some(Split { op: explanation.op.clone(), conditions })
}

/// `None` if the run lacks the operation, or has no sample. A link has the figures of one split.
pub(crate) fn measure_split(file: &RunFile, split: &Split) -> Option<MeasuredSplit> {
    let requests = file.sample.requests.iter();
    let requests =
        Vec::from_iter(requests.filter(|it| *it.op == *split.op && it.outcome.is_success()));
    if requests.is_empty() {
        return file.explanations.compared.clone().filter(|stored| {
            let conditions = stored.groups.iter().map(|group| &group.condition);
            conditions.eq(split.conditions.iter().chain([&Vec::new()]))
        });
    }
    let groups = measure_groups(&requests, &split.conditions);
    Some(MeasuredSplit { groups, is_approximate: requests.iter().any(|it| it.weight > 1.0) })
}

/// Of repeats, a group has the mean share, and the percentiles of the run with the middle median.
fn combine_repeats(repeats: &[MeasuredSplit], group: usize) -> RequestGroup {
    let mut of_runs = Vec::from_iter(repeats.iter().map(|repeat| &repeat.groups[group]));
    of_runs.sort_by_key(|it| it.p50_us);
    let without_requests = of_runs.iter().filter(|it| it.sampled == 0).count();
    RequestGroup {
        sampled: of_runs.iter().fold(0, |sum, it| sum.saturating_add(it.sampled)),
        share: of_runs.iter().map(|it| it.share).sum::<f64>() / of_runs.len() as f64,
        ..of_runs[(without_requests + of_runs.len() - 1) / 2].clone()
    }
}

impl GroupChanges {
    /// `None` unless each side has runs, and all of them have the split.
    pub fn find(split: &Split, runs: Sides<Vec<&RunView>>) -> Option<GroupChanges> {
        let measure = |runs: Vec<&RunView>| {
            let repeats = runs.iter().map(|run| measure_split(&run.file, split));
            repeats.collect::<Option<Vec<_>>>().filter(|repeats| !repeats.is_empty())
        };
        let sides = runs.map(measure).transpose()?;
        let groups = (0..=split.conditions.len())
            .map(|group| sides.as_ref().map(|repeats| combine_repeats(repeats, group)))
            .filter(|pair| pair.iter().any(|group| group.sampled > 0));
        let count = |repeats: &Vec<MeasuredSplit>| {
            let groups = repeats.iter().flat_map(|repeat| &repeat.groups);
            groups.fold(0, |sum: u32, group| sum.saturating_add(group.sampled))
        };
        Some(GroupChanges {
            op: split.op.clone(),
            groups: groups.collect(),
            sampled: sides.as_ref().map(count),
            is_approximate: sides.iter().any(|it| it.len() > 1 || it[0].is_approximate),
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
