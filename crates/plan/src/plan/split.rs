//! Splits a plan into parts for several browsers or machines, which together produce its load.
//!
//! Clients, requests, arrivals, stages, subscribers and the queue are divided into whole numbers
//! whose sums are exact. Faults must happen only once, so only the first part has them.
//! Thresholds are evaluated on the merged run (`fwit_analysis::run::merge`). A part has only those
//! that can abort it.
//!
//! More tests are in crates/runner/tests/merge/.

use fwit_quantities::statistic::Statistic;
use std::ops::Range;

use serde::{Deserialize, Serialize};

pub use super::file::MAX_RATE_PER_PART;
use super::problem::MAX_NAME_CHARS;
use super::threshold::ComparisonOperator;
use super::{CountLimit, CountUnit, LoadModel, LoadStage, Plan, RowOrder, Threshold};
use crate::protocol::{DataFileUse, ProtocolFeature};

/// Seeds have at most this many bits, so that JavaScript represents them exactly.
const SEED_BITS: u32 = 53;
/// Bit position of a part's index in its seed. It is above the seeds that users usually choose.
const PART_INDEX_SHIFT: u32 = 33;

/// As many as there may be result files in a folder.
pub const MAX_PARTS: u32 = 2_000;

/// What sends the load of each part.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PartKind {
    Browser,
    /// A process of `fwit run --part`.
    Native,
}

impl PartKind {
    pub fn noun(self) -> &'static str {
        match self {
            PartKind::Browser => "browser",
            PartKind::Native => "part",
        }
    }
}

/// The result of [`split_plan`].
#[derive(Clone, Debug, PartialEq)]
pub struct PlanSplit {
    /// A valid plan for each browser, in order.
    pub parts: Vec<Plan>,
    /// How the parts differ from the plan run by one browser: one sentence each, for users.
    pub notes: Vec<String>,
}

/// Why a plan can't be split into this number of parts.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanSplitError {
    /// There are no browsers.
    #[error("A plan needs at least one browser.")]
    NoBrowser,
    /// Some parts would have nothing to do.
    #[error(
        "{count} {noun}s can't share {available} {resource}: each needs at least one. Use {available} \
         at most, or give the plan more {resource}.",
        noun = kind.noun()
    )]
    TooManyParts {
        kind: PartKind,
        count: u32,
        /// What the plan has too little of: `entities`, `requests per second`, `keys`.
        resource: &'static str,
        /// How much of it the plan has.
        available: u32,
    },
    /// The browsers would have to coordinate. Contains the feature and what to do.
    #[error("Several browsers can't share a plan with {0}, or use one browser or --native.")]
    NeedsCoordination(&'static str),
    /// Contains the number of parts that the rate needs.
    #[error(
        "One browser or process sends at most 100,000 requests per second. Lower the rate, or divide it among {0} or more parts with `fwit run --part`."
    )]
    RateTooHigh(u32),
    #[error("A run has from 1 to {MAX_PARTS} parts.")]
    InvalidCount,
    #[error("Each part would simulate a cluster of its own. Choose a plan for real nodes.")]
    Simulated,
    /// Contains the request's name.
    #[error(
        "The parts can't be kept apart: each would send “{0}” for the same record, which the others still use. \
         Put ${{run}} into the record's name, or send the request yourself, before or after all parts."
    )]
    SharedRecord(String),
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
    match browsers {
        0 => return Err(PlanSplitError::NoBrowser),
        1 => return Ok(PlanSplit { parts: vec![plan.clone()], notes: Vec::new() }),
        _ => {}
    }
    if let Some(feature) = feature_needing_coordination(plan) {
        return Err(PlanSplitError::NeedsCoordination(feature));
    }
    require_enough_for_each(plan, PartKind::Browser, browsers)?;
    let part = |index| plan_for_part(plan, PartKind::Browser, PartIndex { index, count: browsers });
    Ok(PlanSplit { parts: (0..browsers).map(part).collect(), notes: describe_split_caveats(plan) })
}

/// Checks that this number of native parts can share the plan, without touching each other's records.
pub fn validate_native_split(plan: &Plan, count: u32) -> Result<(), PlanSplitError> {
    if !(1..=MAX_PARTS).contains(&count) {
        return Err(PlanSplitError::InvalidCount);
    }
    if plan.cluster.sim.is_some() {
        return Err(PlanSplitError::Simulated);
    }
    if let Some(step) = plan.cluster.protocol.step_on_shared_record().filter(|_| count > 1) {
        return Err(PlanSplitError::SharedRecord(step.name.clone()));
    }
    require_enough_for_each(plan, PartKind::Native, count)
}

/// Checks that this number of browsers or processes can send the plan's highest rate.
pub fn check_rate_per_part(plan: &Plan, count: u32) -> Result<(), PlanSplitError> {
    // The first part also gets the fraction, which does not count.
    let needed = (plan.load.total_rate_per_s().floor() / MAX_RATE_PER_PART).ceil() as u32;
    if needed > count { Err(PlanSplitError::RateTooHigh(needed)) } else { Ok(()) }
}

fn require_enough_for_each(plan: &Plan, kind: PartKind, count: u32) -> Result<(), PlanSplitError> {
    check_rate_per_part(plan, count)?;
    let load = &plan.load;
    let peak = load.stages.iter().map(|stage| stage.target as u32).max();
    let peak = peak.filter(|_| kind == PartKind::Native);
    let (clients, rate) = match load.model {
        LoadModel::Closed { .. } => (peak.unwrap_or(load.clients), None),
        LoadModel::Open { rate_per_s, .. } => {
            (load.clients, Some(peak.unwrap_or(rate_per_s as u32)))
        }
    };
    // The clients of a flow may be missing in some parts, but each part needs a load.
    let is_shared = load.clients > 0;
    let of_flows = load.flows.values().map(|flow| flow.clients);
    let resources = [
        ("clients", if is_shared { Some(clients) } else { of_flows.clone().max() }),
        ("clients of a flow", of_flows.min().filter(|_| rate.is_some())),
        ("requests per second", rate.filter(|_| is_shared)),
        ("keys", divided_key_space(plan, kind)),
    ];
    let limit = load.limit.map(|limit| (limit.unit.plural(), Some(limit.count)));
    for (resource, available) in resources.into_iter().chain(limit) {
        if let Some(available) = available.filter(|available| count > 1 && *available < count) {
            return Err(PlanSplitError::TooManyParts { kind, count, resource, available });
        }
    }
    Ok(())
}

/// The number of keys that the parts divide. `None` if they all use the same keys, or none.
fn divided_key_space(plan: &Plan, kind: PartKind) -> Option<u32> {
    let is_divided =
        plan.switches.verify || kind == PartKind::Native && plan.cluster.protocol.uses_key_space();
    // Each identity owns at least one key.
    let owners = if plan.has_identity_per_client() { plan.load.total_clients() } else { 0 };
    is_divided.then_some(plan.keys.space.max(owners))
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
    } else if let Some(limit) = plan.load.limit {
        Some(match limit.unit {
            CountUnit::Requests => "a number of requests. Give it a duration instead",
            CountUnit::Passes => "a number of passes. Give it a duration instead",
        })
    } else if plan.keys.preload {
        Some("preloaded keys, which must be written before any browser starts. Turn preloading off")
    } else if protocol.data_file_uses().iter().any(is_read_in_order) {
        Some("a data file whose rows are used in order. Set its order to “random”")
    } else {
        None
    }
}

/// One part of a plan that [`split_plan`] or [`validate_native_split`] accepts.
pub fn plan_for_part(plan: &Plan, kind: PartKind, share: PartIndex) -> Plan {
    let mut part = plan.clone();
    let tail = format!(", {} {} of {}", kind.noun(), share.index + 1, share.count);
    part.name =
        plan.name.chars().take(MAX_NAME_CHARS - tail.chars().count()).chain(tail.chars()).collect();
    part.seed = (plan.seed ^ (u64::from(share.index) << PART_INDEX_SHIFT)) & ((1 << SEED_BITS) - 1);
    part.load.clients = share.share_of(plan.load.clients);
    part.load.limit =
        plan.load.limit.map(|limit| CountLimit { count: share.share_of(limit.count), ..limit });
    divide_flow_loads(&mut part, share);
    if let LoadModel::Open { rate_per_s, .. } = &mut part.load.model {
        *rate_per_s = share.share_of_level(*rate_per_s);
        part.load.queue_max = share.share_of(plan.load.queue_max).max(1);
    }
    for LoadStage { target, .. } in &mut part.load.stages {
        *target = share.share_of_level(*target);
    }
    part.subscribers = share.share_of(plan.subscribers);
    if part.subscribers > 0 {
        // Subscribers are assigned to nodes in turn. Each part continues where the one before
        // ended.
        let first = share.range_of(plan.subscribers).start as usize;
        part.cluster.nodes.rotate_left(first % plan.cluster.nodes.len().max(1));
    }
    if let Some(space) = divided_key_space(plan, kind) {
        part.keys.space = share.share_of(space);
        part.keys.first += share.range_of(space).start;
    }
    if share.index > 0 {
        part.chaos.clear();
    }
    let aborting = plan.thresholds.iter().filter(|threshold| threshold.abort);
    part.thresholds = aborting.filter_map(|it| threshold_for_part(it, plan, share)).collect();
    part
}

/// A limit on the rate shrinks with the part's share of the load. If its flows or stages have
/// different shares, the one that is easiest to meet applies. `None` if no share does.
fn threshold_for_part(threshold: &Threshold, plan: &Plan, share: PartIndex) -> Option<Threshold> {
    if threshold.statistic != Statistic::Throughput || share.count == 1 {
        return Some(threshold.clone());
    }
    let fractions = load_fractions(plan, share).into_iter();
    let thousandths = |fraction: f64| (threshold.limit * fraction * 1e9).round() / 1e6;
    let limit = match threshold.operator {
        ComparisonOperator::More | ComparisonOperator::AtLeast => {
            thousandths(fractions.reduce(f64::min)?).floor()
        }
        ComparisonOperator::Less | ComparisonOperator::AtMost => {
            thousandths(fractions.reduce(f64::max)?).ceil()
        }
        ComparisonOperator::Equal => return None,
    };
    (limit > 0.0).then(|| threshold.with_rate_limit(limit / 1e3))
}

/// The fractions that a part sends of each flow's own load, and of each level of the shared load.
fn load_fractions(plan: &Plan, share: PartIndex) -> Vec<f64> {
    let fraction = |level: f64| share.share_of_level(level) / level;
    let load = &plan.load;
    let of_flows = load.flows.values().map(|flow| match flow.model {
        LoadModel::Open { .. } => 1.0 / f64::from(share.count),
        LoadModel::Closed { .. } => fraction(flow.clients.into()),
    });
    let level = match load.model {
        LoadModel::Open { rate_per_s, .. } => rate_per_s,
        LoadModel::Closed { .. } => load.clients.into(),
    };
    let levels = load.stages.iter().map(|stage| stage.target).chain([level]);
    levels.filter(|level| load.clients > 0 && *level > 0.0).map(fraction).chain(of_flows).collect()
}

/// A flow often has less than one pass per second, so its rate is divided evenly. A part without
/// a client for a flow does not send it.
fn divide_flow_loads(part: &mut Plan, share: PartIndex) {
    for (name, weight) in &mut part.mix {
        let Some(flow) = part.load.flows.get_mut(name) else { continue };
        flow.clients = share.share_of(flow.clients);
        if let LoadModel::Open { rate_per_s, .. } = &mut flow.model {
            *rate_per_s /= f64::from(share.count);
        }
        if flow.clients == 0 {
            *weight = 0;
            part.load.flows.remove(name);
        }
    }
}

/// One of several parts. It divides numbers among the parts, so that their sums are exact.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartIndex {
    /// From 0, and below `count`.
    pub index: u32,
    pub count: u32,
}

impl PartIndex {
    /// A run that is not split.
    pub const WHOLE: PartIndex = PartIndex { index: 0, count: 1 };

    /// Its share of a number. If that can't be divided evenly, the first parts get one more.
    pub fn share_of(self, total: u32) -> u32 {
        total / self.count + u32::from(self.index < total % self.count)
    }

    /// Its share of the numbers below `total`.
    pub(crate) fn range_of(self, total: u32) -> Range<u32> {
        let start = total / self.count * self.index + self.index.min(total % self.count);
        start..start + self.share_of(total)
    }

    /// The numbers that its clients have among those of all parts.
    pub fn clients_of(self, plan: &Plan) -> Range<u32> {
        let ranges = plan.populations().map(|it| self.range_of(it.clients.len() as u32));
        ranges.fold(0..0, |sum, range| sum.start + range.start..sum.end + range.end)
    }

    /// Its share of a level, in whole clients or arrivals per second. The first part also gets the
    /// fraction. The sum of all parts is exactly the level.
    fn share_of_level(self, level: f64) -> f64 {
        let rest = if self.index == 0 { level.fract() } else { 0.0 };
        f64::from(self.share_of(level as u32)) + rest
    }
}

/// Tells the user how a run in several browsers differs from one in a single browser.
fn describe_split_caveats(plan: &Plan) -> Vec<String> {
    let mut notes = Vec::new();
    if !plan.chaos.is_empty() {
        notes.push("Only the first browser executes the plan's scheduled actions.".into());
    }
    if plan.switches.verify {
        notes.push(
            "Each browser has keys and counters of its own, and checks those: writers of one key \
             are never in two browsers."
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
    use crate::plan::ArrivalDistribution;

    /// A plan that has some of everything that is divided.
    fn plan_to_split(clients: u32, rate: Option<f64>, subscribers: u32, keys: u32) -> Plan {
        let mut plan = preset_plan("quick").unwrap();
        plan.load.clients = clients;
        plan.subscribers = subscribers;
        plan.keys.space = keys;
        plan.switches.verify = true;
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
            let shares: Vec<f64> = (0..browsers).map(|n| PartIndex { index: n, count: browsers }.share_of_level(level)).collect();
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
        assert_eq!(parts[2].name, "50 clients, sticky, browser 3 of 3");
        // The first part has two subscribers, at n1 and n2; the second has two, at n3 and n1; the
        // third has one, at n2.
        let first = |part: &Plan| part.cluster.nodes[0].name.clone();
        assert_eq!(parts.iter().map(first).collect::<Vec<_>>(), ["n1", "n3", "n2"]);
        assert!(notes[0].contains("Only the first browser"), "{notes:?}");
        assert_eq!(split_plan(&plan, 1).unwrap().parts, [plan]);
    }

    #[test]
    fn a_part_has_the_aborting_thresholds_with_its_share_of_a_rate() {
        let mut plan = plan_to_split(50, Some(10.0), 0, 1_000);
        let others = ["abort: get.rate >= 9/s", "p95 < 1s"];
        plan.thresholds.extend(others.map(|it| threshold::parse_threshold(it, &["get"]).unwrap()));
        let parts = split_plan(&plan, 3).unwrap().parts;
        for (part, rate) in parts.into_iter().zip(["3.6", "2.7", "2.7"]) {
            let texts = Vec::from_iter(part.thresholds.iter().map(|it| it.text.clone()));
            assert_eq!(
                texts,
                ["abort: errors < 5%".into(), format!("abort: get.rate >= {rate}/s")]
            );
            assert_eq!(validate_plan(&serialization::to_plan_file(&part)), Ok(part));
        }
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
        unchecked.switches.verify = false;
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
