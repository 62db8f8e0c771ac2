//! Splits a plan into parts for several browsers, which together produce the load of the plan.
//!
//! Clients, arrivals, stages, subscribers and the queue are divided into whole numbers whose sums
//! are exact. Faults must happen only once, so only the first part has them. No part has
//! thresholds: they are evaluated on the merged run (`fwit_analysis::run::merge`).
//!
//! More tests are in crates/runner/tests/merge/.

use super::RowOrder;
use super::problem::MAX_NAME_CHARS;
use super::{ArrivalDistribution, LoadModel, LoadStage, Plan};
use crate::protocol::{DataFileUse, ProtocolFeature};

/// Seeds have at most this many bits, so that JavaScript represents them exactly.
const SEED_BITS: u32 = 53;
/// Bit position of a part's index in its seed. It is above the seeds that users usually choose.
const PART_INDEX_SHIFT: u32 = 33;

/// The result of [`split_plan`].
#[derive(Clone, Debug, PartialEq)]
pub struct PlanSplit {
    /// A valid plan for each browser, in order.
    pub parts: Vec<Plan>,
    /// How the parts differ from the plan run by one browser: one sentence each, for users.
    pub notes: Vec<String>,
}

/// Why a plan can't be split for this number of browsers.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanSplitError {
    /// There are no browsers.
    #[error("A plan needs at least one browser.")]
    NoBrowser,
    /// Some browsers would have nothing to do.
    #[error(
        "{browsers} browsers can't share {available} {resource}: each needs at least one. Use {available} browsers \
         at most, or give the plan more {resource}."
    )]
    TooManyBrowsers {
        /// Number of browsers.
        browsers: u32,
        /// What the plan has too little of: `entities`, `requests per second`, `keys`.
        resource: &'static str,
        /// How much of it the plan has.
        available: u32,
    },
    /// The browsers would have to coordinate. Contains the feature and what to do.
    #[error("Several browsers can't share a plan with {0}, or use one browser or --native.")]
    NeedsCoordination(&'static str),
}

/// Splits a plan for this number of browsers. For one browser, returns the plan itself.
///
/// Each part has its own seed, and so its own random numbers; the first part has the plan's seed.
/// If writes are checked (`verify`), each part has its own keys and counters. Otherwise, browsers
/// would report each other's writes as lost.
///
/// # Errors
/// A browser would have no clients, less than one request per second, or no keys.
pub fn split_plan(plan: &Plan, browsers: u32) -> Result<PlanSplit, PlanSplitError> {
    let require_enough = |resource: &'static str, available: u32| {
        if available < browsers {
            Err(PlanSplitError::TooManyBrowsers { browsers, resource, available })
        } else {
            Ok(())
        }
    };
    match browsers {
        0 => return Err(PlanSplitError::NoBrowser),
        1 => return Ok(PlanSplit { parts: vec![plan.clone()], notes: Vec::new() }),
        _ => {}
    }
    if let Some(feature) = feature_needing_coordination(plan) {
        return Err(PlanSplitError::NeedsCoordination(feature));
    }
    require_enough("clients", plan.load.clients)?;
    if let LoadModel::Open { rate_per_s, .. } = plan.load.model {
        require_enough("requests per second", rate_per_s as u32)?;
    }
    if plan.verify {
        require_enough("keys", plan.keys.space)?;
    }
    let parts = (0..browsers).map(|part_index| plan_for_part(plan, part_index, browsers)).collect();
    Ok(PlanSplit { parts, notes: describe_split_caveats(plan) })
}

fn feature_needing_coordination(plan: &Plan) -> Option<&'static str> {
    let protocol = &plan.cluster.protocol;
    let is_read_in_order = |found: &DataFileUse| {
        found.column.is_some() && plan.row_order(found.file) == RowOrder::Sequential
    };
    if protocol.features().contains(&ProtocolFeature::SetupOrTeardown) {
        Some("setup or teardown requests, which must be sent only once. Send them yourself")
    } else if plan.has_identity_per_client() {
        Some("a key, a login or a row for each client. Give all clients the same")
    } else if plan.load.requests.is_some() {
        Some("a number of requests. Give it a duration instead")
    } else if plan.keys.preload {
        Some("preloaded keys, which must be written before any browser starts. Turn preloading off")
    } else if protocol.data_file_uses().iter().any(is_read_in_order) {
        Some("a data file whose rows are used in order. Set its order to “random”")
    } else {
        None
    }
}

fn plan_for_part(plan: &Plan, part_index: u32, part_count: u32) -> Plan {
    let mut part = plan.clone();
    let tail = format!(", browser {} of {part_count}", part_index + 1);
    part.name =
        plan.name.chars().take(MAX_NAME_CHARS - tail.chars().count()).chain(tail.chars()).collect();
    part.seed = (plan.seed ^ (u64::from(part_index) << PART_INDEX_SHIFT)) & ((1 << SEED_BITS) - 1);
    part.load.clients = even_share(plan.load.clients, part_index, part_count);
    if let LoadModel::Open { rate_per_s, .. } = &mut part.load.model {
        *rate_per_s = share_of_load_level(*rate_per_s, part_index, part_count);
        part.load.queue_max = even_share(plan.load.queue_max, part_index, part_count).max(1);
    }
    for LoadStage { target, .. } in &mut part.load.stages {
        *target = share_of_load_level(*target, part_index, part_count);
    }
    part.subscribers = even_share(plan.subscribers, part_index, part_count);
    if part.subscribers > 0 {
        // Subscribers are assigned to nodes in turn. Each part continues where the one before
        // ended.
        let first = sum_of_earlier_shares(plan.subscribers, part_index, part_count) as usize
            % plan.cluster.nodes.len().max(1);
        part.cluster.nodes.rotate_left(first);
    }
    if plan.verify {
        part.keys.space = even_share(plan.keys.space, part_index, part_count);
        part.keys.first += sum_of_earlier_shares(plan.keys.space, part_index, part_count);
    }
    if part_index > 0 {
        part.chaos.clear();
    }
    part.thresholds.clear();
    part
}

/// A part's share of a number. If it can't be divided evenly, the first parts get one more.
fn even_share(total: u32, part_index: u32, part_count: u32) -> u32 {
    total / part_count + u32::from(part_index < total % part_count)
}

/// The sum of the shares of all parts before this one.
fn sum_of_earlier_shares(total: u32, part_index: u32, part_count: u32) -> u32 {
    total / part_count * part_index + part_index.min(total % part_count)
}

/// A part's share of a level, in whole clients or arrivals per second. The first part also gets the
/// fraction. The sum of all parts is exactly the level.
fn share_of_load_level(level: f64, part_index: u32, part_count: u32) -> f64 {
    let rest = if part_index == 0 { level.fract() } else { 0.0 };
    f64::from(even_share(level as u32, part_index, part_count)) + rest
}

fn describe_split_caveats(plan: &Plan) -> Vec<String> {
    let mut notes = Vec::new();
    for threshold in plan.thresholds.iter().filter(|threshold| threshold.abort) {
        notes.push(format!(
            "“{}” does not end the run early: no browser sees all requests. It is evaluated at \
             the end, with the other thresholds.",
            threshold.text
        ));
    }
    if !plan.chaos.is_empty() {
        notes.push("Only the first browser executes the plan's scheduled actions.".into());
    }
    if plan.verify {
        notes.push(
            "Each browser has keys and counters of its own, and checks those: writers of one key \
             are never in two browsers."
                .into(),
        );
    }
    if matches!(plan.load.model, LoadModel::Open { arrivals: ArrivalDistribution::Constant, .. }) {
        notes.push(
            "Requests are evenly spaced within each browser, but different browsers may send at \
             the same time."
                .into(),
        );
    }
    if plan.cluster.sim.is_some() {
        notes.push("Each browser simulates a cluster of its own.".into());
    }
    notes
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::{chaos, preset_plan, serialization, stages, threshold, validate_plan};
    use super::*;

    /// A plan that has some of everything that is divided.
    fn plan_to_split(clients: u32, rate: Option<f64>, subscribers: u32, keys: u32) -> Plan {
        let mut plan = preset_plan("quick").unwrap();
        (plan.load.clients, plan.subscribers, plan.keys.space) = (clients, subscribers, keys);
        plan.verify = true;
        if let Some(rate_per_s) = rate {
            plan.load.model =
                LoadModel::Open { rate_per_s, arrivals: ArrivalDistribution::Constant };
        }
        plan.thresholds = vec![threshold::parse_threshold("abort: errors < 5%", &["get"]).unwrap()];
        plan.chaos = vec![
            chaos::parse_chaos_rule("at 5s: pause n1", &plan.cluster.protocol, &["n1".into()])
                .unwrap(),
        ];
        plan
    }

    proptest! {
        #[test]
        fn parts_sum_to_the_whole_plan(
            browsers in 1..200_u32,
            (clients, keys) in (200..10_000_u32, 200..1_000_000_u32),
            rate in proptest::option::of(200.0..100_000.0_f64),
            subscribers in 0..100_u32,
            level in 200.0..9_000.0_f64,
            seed in any::<u64>(),
        ) {
            let mut plan = plan_to_split(clients, rate, subscribers, keys);
            plan.seed = seed;
            let PlanSplit { parts, .. } = split_plan(&plan, browsers).unwrap();
            prop_assert_eq!(parts.len(), browsers as usize);
            prop_assert_eq!(parts.iter().map(|p| p.load.clients).sum::<u32>(), clients);
            prop_assert_eq!(parts.iter().map(|p| p.subscribers).sum::<u32>(), subscribers);
            if rate.is_some() {
                prop_assert_eq!(parts.iter().map(|p| p.load.queue_max).sum::<u32>(), plan.load.queue_max);
            }
            let target = |plan: &Plan| plan.load.target_load_at(fwit_quantities::units::Micros(0));
            // The sum must be exact.
            prop_assert_eq!(parts.iter().map(target).sum::<f64>(), target(&plan));
            let shares: Vec<f64> = (0..browsers).map(|n| share_of_load_level(level, n, browsers)).collect();
            prop_assert_eq!(shares.iter().sum::<f64>(), level);
            // The parts' ranges of keys must follow one another without gaps.
            let mut next = 0;
            for part in &parts {
                prop_assert_eq!(part.keys.first, next);
                next += part.keys.space;
            }
            prop_assert_eq!(next, keys);
            let mut seeds: Vec<u64> = parts.iter().map(|p| p.seed).collect();
            seeds.sort_unstable();
            seeds.dedup();
            prop_assert_eq!(seeds.len(), browsers as usize);
            for part in parts {
                prop_assert_eq!(validate_plan(&serialization::to_plan_file(&part)), Ok(part));
            }
        }
    }

    #[test]
    fn only_the_first_part_injects_faults() {
        let plan = plan_to_split(50, Some(100.0), 5, 1_000);
        let PlanSplit { parts, notes } = split_plan(&plan, 3).unwrap();
        assert_eq!(parts.iter().map(|p| p.chaos.len()).collect::<Vec<_>>(), [1, 0, 0]);
        assert!(parts.iter().all(|p| p.thresholds.is_empty()));
        assert_eq!(parts[2].name, "50 clients, sticky, browser 3 of 3");
        // The first part has two subscribers, at n1 and n2; the second has two, at n3 and n1; the
        // third has one, at n2.
        let first = |part: &Plan| part.cluster.nodes[0].name.clone();
        assert_eq!(parts.iter().map(first).collect::<Vec<_>>(), ["n1", "n3", "n2"]);
        assert!(notes[0].contains("“abort: errors < 5%” does not end the run early"), "{notes:?}");
        assert_eq!(split_plan(&plan, 1).unwrap().parts, [plan]);
    }

    #[test]
    fn splits_stages_with_fewer_clients_than_browsers() {
        let mut plan = plan_to_split(50, None, 0, 1_000);
        plan.load.stages = stages::parse_stages("0→50 in 20s, 2 for 2s").unwrap();
        let parts = split_plan(&plan, 3).unwrap().parts;
        let levels = |part: &Plan| stages::format_stages(&part.load.stages);
        assert_eq!(levels(&parts[0]), "0→17 in 20s, 1 for 2s");
        assert_eq!(levels(&parts[2]), "0→16 in 20s, 0 for 2s");
        for part in parts {
            assert_eq!(validate_plan(&serialization::to_plan_file(&part)), Ok(part));
        }
    }

    #[test]
    fn rejects_more_browsers_than_work() {
        let message = |plan: &Plan, browsers| split_plan(plan, browsers).unwrap_err().to_string();
        let text = message(&plan_to_split(4, None, 0, 9), 5);
        assert!(text.starts_with("5 browsers can't share 4 clients"), "{text}");
        assert!(
            message(&plan_to_split(50, Some(7.5), 0, 90), 8)
                .contains("share 7 requests per second")
        );
        assert!(message(&plan_to_split(50, None, 0, 9), 10).contains("9 keys"));
        assert!(message(&plan_to_split(50, None, 0, 9), 0).contains("at least one"));
        let mut unchecked = plan_to_split(50, None, 0, 9);
        unchecked.verify = false;
        assert_eq!(split_plan(&unchecked, 10).unwrap().parts[9].keys, unchecked.keys);
    }

    #[test]
    fn refuses_what_browsers_would_have_to_coordinate() {
        let text = include_str!("../../../../tests/fixtures/formats/plan-3.json");
        let needs = |text: &str| {
            feature_needing_coordination(&crate::plan::serialization::parse_plan(text).unwrap())
        };
        assert_eq!(needs(text), None);
        assert!(needs(&text.replace("random", "sequential")).unwrap().contains("in order"));
        let preloaded = crate::plan::preset_plan("ycsb-a").unwrap();
        assert!(split_plan(&preloaded, 2).unwrap_err().to_string().contains("preloaded keys"));
    }
}
