//! Compares the work that the runs of two sides have done.

use fwit_quantities::sides::Sides;

use super::Side;
use crate::judgement::work::WorkDifference;

pub(super) fn compare_work(sides: Sides<&Side>) -> WorkDifference {
    if !sides.iter().all(|side| side.iter().any(|run| run.has_load())) {
        return WorkDifference::default();
    }
    let Sides { baseline, candidate } =
        sides.map(|side| Vec::from_iter(side.iter().map(|run| run.responses.clone())));
    // One stall does not count.
    let has_mostly_unsent =
        |side: &Side| 2 * side.iter().filter(|run| run.has_unsent_load).count() > side.len();
    let rates = sides.map(|side| side.first().and_then(|run| run.requested_rate.as_ref()));
    WorkDifference {
        latencies_include_failures: sides
            .into_iter()
            .flatten()
            .any(|run| run.latencies_include_failures),
        has_unsent_load: sides.map(has_mostly_unsent),
        rate_differs: rates.transpose().is_some_and(|rates| rates.baseline != rates.candidate),
        ..WorkDifference::between_responses(Sides::new(&baseline, &candidate))
    }
}
