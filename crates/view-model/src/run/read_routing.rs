//! The third way beside stickiness and its absence: reads from followers, and their price.

use fwit_analysis::checks::{CheckKind, planned_checks};
use fwit_analysis::run::view::{OperationKind, RunView};
use fwit_plan::plan::{Plan, Routing, Target};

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
            && file.plan.routing().is_stickiness()
            && file.capacity.is_none()
            && run.summary_of_kind(OperationKind::Read).is_some()
    };
    if first.is_sticky() == second.is_sticky() || !runs.iter().all(can_route) {
        return None;
    }
    let sticky = if first.is_sticky() { first } else { second };
    Some(checking_stale_reads(
        plans_of(&[sticky])?.pop()?.with_routing(Routing::from_reads(Target::Followers)),
    ))
}

/// The plan with verification, if that counts its stale reads.
pub fn checking_stale_reads(plan: Plan) -> Plan {
    let mut verifying = plan.clone();
    verifying.switches.verify = true;
    let counts_stale_reads =
        planned_checks(&verifying).iter().any(|check| check.kind == CheckKind::ReadsAreFresh);
    if counts_stale_reads { verifying } else { plan }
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

    /// Of those repeats that route their reads separately.
    pub fn count_routed<'a>(runs: impl IntoIterator<Item = &'a RunView>) -> Option<StaleReads> {
        StaleReads::count(runs.into_iter().filter(|run| run.file.plan.routing().routes_reads()))
    }

    /// `1.20 % of 752`.
    pub fn describe(self) -> String {
        format!("{} of {}", format_percent(self.share), format_integer(self.checked))
    }
}

/// Those of the named groups that had any, with the highest share first. `None` if none had.
pub(crate) fn rank_stale_reads(
    groups: impl IntoIterator<Item = (String, StaleReads)>,
) -> Option<Vec<(String, StaleReads)>> {
    let mut groups = Vec::from_iter(groups.into_iter().filter(|(_, stale)| stale.share > 0.0));
    groups.sort_by(|(_, a), (_, b)| b.share.total_cmp(&a.share));
    (!groups.is_empty()).then_some(groups)
}

/// Whether its checked reads all returned the newest value. That says nothing about followers if they
/// may have forwarded the reads, or have not got them.
pub(crate) fn proves_fresh_reads(run: &RunView) -> bool {
    StaleReads::count([run]).is_some_and(|stale| stale.share == 0.0)
        && run.file.plan.routed_forwarded_read().is_none()
        && run.file.describe_missed_routing().is_none()
}

/// Whether a run routes its reads, and every run proves that its reads were fresh.
pub(crate) fn has_only_fresh_routed_reads(runs: &[&RunView]) -> bool {
    runs.iter().any(|run| run.file.plan.routing().routes_reads())
        && runs.iter().all(|run| proves_fresh_reads(run))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_groups_with_the_most_stale_reads_are_named() {
        let group =
            |(name, share): (&str, f64)| (name.to_string(), StaleReads { share, checked: 800 });
        assert!(rank_stale_reads([group(("a", 0.0))]).is_none());

        let groups =
            [("a", 0.0), ("b", 0.1), ("c", 0.4), ("d", 0.2), ("e", 0.3), ("f", 0.1)].map(group);
        let caveat = crate::caveat::Caveat::StaleReads(rank_stale_reads(groups).unwrap());
        let finding = crate::findings::Finding::Caveat(caveat);
        let text = crate::wording::describe_finding(&finding, Default::default()).unwrap();
        let first = format!("value in “c” ({} of 800 checked reads), “e” ", format_percent(0.4));
        assert!(text.contains(&first), "{text}");
        assert!(text.ends_with(") and 2 more groups."), "{text}");
    }
}
