//! The routings that the form runs, and those that it offers.

use fwit_plan::plan::routing::FollowerReads;
use fwit_plan::plan::{PlanDraft, Routing, Target};
use fwit_view_model::page::plan_form::has_leader;
use serde::{Deserialize, Serialize};

/// Each is a variant of the load. With fewer than two, the draft's own routing runs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedRoutings(Vec<Routing>);

/// The answers to “Stick to the leader”.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StickinessChoice {
    Yes,
    No,
    Both,
}

impl StickinessChoice {
    pub fn routings(self) -> Vec<Routing> {
        match self {
            Self::Yes => vec![Routing::LEADER],
            Self::No => vec![Routing::HOME],
            Self::Both => vec![Routing::HOME, Routing::LEADER],
        }
    }

    /// `None` if no answer means these routings.
    pub fn from_routings(routings: &[Routing]) -> Option<StickinessChoice> {
        let stay_home = routings.iter().map(|it| it.is_stickiness().then(|| it.stays_home()));
        match stay_home.collect::<Option<Vec<_>>>()?[..] {
            [false] => Some(Self::Yes),
            [true] => Some(Self::No),
            [first, second] if first != second => Some(Self::Both),
            _ => None,
        }
    }
}

impl ComparedRoutings {
    /// Keeps the first of equal routings.
    pub fn new(routings: impl IntoIterator<Item = Routing>) -> ComparedRoutings {
        let mut distinct = Vec::new();
        for routing in routings {
            if !distinct.contains(&routing) {
                distinct.push(routing);
            }
        }
        ComparedRoutings(if distinct.len() > 1 { distinct } else { Vec::new() })
    }

    /// Without and with stickiness if `is_compared`, and otherwise none.
    pub fn for_stickiness(is_compared: bool) -> ComparedRoutings {
        ComparedRoutings::new(StickinessChoice::Both.routings().into_iter().filter(|_| is_compared))
    }

    /// Those that run: at least one.
    pub fn list(&self, draft: &PlanDraft) -> Vec<Routing> {
        let has_leader = has_leader(draft);
        let possible =
            Vec::from_iter(self.0.iter().filter(|it| has_leader || !it.needs_leader()).cloned());
        match possible.len() {
            2.. => possible,
            _ => vec![draft.file().routing()],
        }
    }

    /// An empty list changes nothing.
    pub fn choose(&mut self, draft: &mut PlanDraft, routings: Vec<Routing>) {
        // The draft's routing must not replace the reads of the other variants.
        let Some(own) = routings.iter().rfind(|it| !it.names_reads()).or(routings.first()) else {
            return;
        };
        draft.set_routing(own);
        *self = ComparedRoutings::new(routings);
    }
}

/// The usual routings and those that are `chosen`, each with its label.
pub fn offered_routings(draft: &PlanDraft, chosen: &[Routing]) -> Vec<(Routing, String)> {
    let has_leader = has_leader(draft);
    let mut offered = vec![Routing::HOME];
    if has_leader {
        offered.push(Routing::LEADER);
        let of_reads = [Target::Followers, Target::Nearest, Target::LeastBusy, Target::RoundRobin];
        offered.extend(of_reads.map(Routing::from_reads));
        offered.push(Routing::from_writes(Target::Leader));
    } else {
        offered.push(Routing::new(Target::Nearest, Target::Home));
    }
    offered.extend([Target::RoundRobin, Target::LeastBusy].map(|it| Routing::new(it.clone(), it)));

    let labelled = |routing: Routing| {
        let label = routing.label(has_leader, FollowerReads::Served);
        (routing, label)
    };
    let mut offered = Vec::from_iter(offered.into_iter().map(labelled));
    for own in chosen.iter().cloned().map(labelled) {
        match offered
            .iter_mut()
            .find(|(other, label)| *label == own.1 && (*other == own.0 || !chosen.contains(other)))
        {
            Some(same) => *same = own,
            None => offered.push(own),
        }
    }
    offered
}

#[cfg(test)]
mod tests {
    use fwit_plan::plan::preset_plan;

    use super::*;

    #[test]
    fn every_chosen_routing_is_offered_and_runs() {
        let mut draft = PlanDraft::from_plan(&preset_plan("quick").unwrap());
        let named = Routing::from_reads(Target::Nodes(vec!["n2".into()]));
        let mut compared = ComparedRoutings::default();
        for chosen in [
            vec![named.clone()],
            vec![Routing::STICKY_NODE, named],
            vec![Routing::STICKY_NODE, Routing::LEADER],
            StickinessChoice::Both.routings(),
        ] {
            compared.choose(&mut draft, chosen.clone());
            assert_eq!(compared.list(&draft), chosen);
            let offered = offered_routings(&draft, &chosen);
            assert!(chosen.iter().all(|own| offered.iter().any(|(it, _)| it == own)), "{chosen:?}");
        }

        fwit_view_model::page::plan_form::select_protocol(&mut draft, "s3");
        assert_eq!(compared.list(&draft), [Routing::HOME]);
        assert!(offered_routings(&draft, &[]).iter().all(|(it, _)| !it.needs_leader()));
    }
}
