//! The third way beside stickiness and its absence: reads from followers, and their price.

use fwit_analysis::checks::{CheckKind, planned_checks};
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_plan::plan::{Plan, ReadRouting};

use super::browser::plans_of;
use super::stickiness::has_known_leader;
use crate::number_format::{format_integer, format_percent};

/// The plan to run after these, if they compare stickiness.
pub fn plan_with_reads_from_followers(runs: &[&RunView]) -> Option<Plan> {
    let [first, second] = runs else { return None };
    let can_route = |run: &&RunView| {
        let file = &run.file;
        has_known_leader(run)
            && file.nodes.len() > 1
            && file.plan.read_from.is_none()
            && file.capacity.is_none()
            && run.summary_of_kind(OperationKind::Read).is_some()
    };
    if first.is_sticky() == second.is_sticky() || !runs.iter().all(can_route) {
        return None;
    }
    let sticky = if first.is_sticky() { first } else { second };
    let plan = plans_of(&[sticky])?.pop()?.with_read_routing(ReadRouting::Followers);
    let mut verifying = plan.clone();
    verifying.switches.verify = true;
    let counts_stale_reads =
        planned_checks(&verifying).iter().any(|check| check.kind == CheckKind::ReadsAreFresh);
    Some(if counts_stale_reads { verifying } else { plan })
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct StaleReads {
    pub share: f64,
    checked: u64,
}

impl StaleReads {
    /// Of these repeats together. `None` if no read was checked.
    pub fn count<'a>(runs: impl IntoIterator<Item = &'a RunView>) -> Option<StaleReads> {
        let mut stale = 0.0;
        let mut checked = 0_u64;
        for reads in runs
            .into_iter()
            .flat_map(|run| &run.file.verification)
            .flat_map(|results| &results.reads)
        {
            stale += reads.stale as f64;
            checked = checked.saturating_add(reads.checked);
        }
        (checked > 0).then(|| StaleReads { share: stale / checked as f64, checked })
    }

    /// `1.20 % of 752`.
    pub fn describe(self) -> String {
        format!("{} of {}", format_percent(self.share), format_integer(self.checked))
    }
}

pub(crate) fn has_stale_routed_reads(run: &RunView) -> bool {
    run.file.plan.routes_reads_separately()
        && StaleReads::count([run]).is_some_and(|stale| stale.share > 0.0)
}

/// A caveat about runs that had stale reads. `names` lists them. Their shares are not pooled,
/// because their routings or loads may differ.
pub(crate) fn describe_stale_reads<'a>(
    names: &str,
    runs: impl Iterator<Item = &'a RunView>,
) -> Option<String> {
    let counts = Vec::from_iter(runs.filter_map(|run| StaleReads::count([run])));
    Some(format!("In {names}, {} checked reads returned a stale value.", describe_shares(&counts)?))
}

fn describe_shares(counts: &[StaleReads]) -> Option<String> {
    if let [only] = counts {
        return Some(only.describe());
    }
    let shares = counts.iter().map(|stale| stale.share);
    let lowest = format_percent(shares.clone().reduce(f64::min)?);
    let highest = format_percent(shares.reduce(f64::max)?);
    Some(if lowest == highest {
        format!("{lowest} of the")
    } else {
        format!("{lowest} to {highest} of the")
    })
}

/// Whether a run routes its reads, and the checked reads of every run returned the newest value.
pub(crate) fn has_only_fresh_routed_reads(runs: &[&RunView]) -> bool {
    let is_fresh =
        |run: &&RunView| StaleReads::count([*run]).is_some_and(|stale| stale.share == 0.0);
    runs.iter().any(|run| run.file.plan.routes_reads_separately()) && runs.iter().all(is_fresh)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stale_reads_of_several_runs_are_a_range() {
        let describe = |shares: &[f64]| {
            let counts =
                Vec::from_iter(shares.iter().map(|&share| StaleReads { share, checked: 800 }));
            describe_shares(&counts)
        };
        let [low, high] = [0.01, 0.4].map(format_percent);
        assert_eq!(describe(&[]), None);
        assert_eq!(describe(&[0.4]), Some(format!("{high} of 800")));
        assert_eq!(describe(&[0.4, 0.4]), Some(format!("{high} of the")));
        assert_eq!(describe(&[0.4, 0.01, 0.2]), Some(format!("{low} to {high} of the")));
    }
}
