//! Splits a plan into parts for several browsers, which together produce the load of the plan.
//!
//! Clients, arrivals, stages, subscribers and the queue are divided into whole numbers whose sums
//! are exact. Faults must happen only once, so only the first part has them. No part has
//! thresholds: they are evaluated on the merged run (`fwit_report::run::merge`).
//!
//! Tests: beside the code, and in crates/runner/tests/merge/.

use super::problem::NAME_MAX;
use super::{Arrivals, Model, Plan, Stage};

/// Seeds have at most this many bits: JavaScript has exact integers up to there.
const SEED_BITS: u32 = 53;
/// Position of a part's number in its seed. It is above the seeds that users usually choose.
const PART_BIT: u32 = 33;

/// The result of [`split`].
#[derive(Clone, Debug, PartialEq)]
pub struct Split {
    /// A valid plan for each browser, in order.
    pub parts: Vec<Plan>,
    /// How the parts differ from the plan run by one browser: one sentence each, for users.
    pub notes: Vec<String>,
}

/// Why a plan can't be split for this number of browsers.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SplitError {
    /// There are no browsers.
    #[error("A plan needs at least one browser.")]
    NoBrowser,
    /// Some browsers would have nothing to do.
    #[error(
        "{browsers} browsers can't share {has} {what}: each needs at least one. Use {has} browsers \
         at most, or give the plan more {what}."
    )]
    TooMany {
        /// Number of browsers.
        browsers: u32,
        /// What the plan has too little of: `entities`, `requests a second`, `keys`.
        what: &'static str,
        /// How much of it the plan has.
        has: u32,
    },
}

/// Splits a plan for this number of browsers. For one browser, returns the plan itself.
///
/// Each part has its own seed, and so its own random numbers; the first part has the plan's seed.
/// If writes are checked (`verify`), each part has its own keys and counters. Otherwise, browsers
/// would report each other's writes as lost.
///
/// # Errors
/// A browser would have no clients, less than one request per second, or no keys.
pub fn split(plan: &Plan, browsers: u32) -> Result<Split, SplitError> {
    let enough = |what: &'static str, has: u32| {
        if has < browsers { Err(SplitError::TooMany { browsers, what, has }) } else { Ok(()) }
    };
    match browsers {
        0 => return Err(SplitError::NoBrowser),
        1 => return Ok(Split { parts: vec![plan.clone()], notes: Vec::new() }),
        _ => {}
    }
    enough("clients", plan.load.clients)?;
    if let Model::Open { rate_per_s, .. } = plan.load.model {
        enough("requests a second", rate_per_s as u32)?;
    }
    if plan.verify {
        enough("keys", plan.keys.space)?;
    }
    let parts = (0..browsers).map(|number| part(plan, number, browsers)).collect();
    Ok(Split { parts, notes: notes(plan) })
}

fn part(plan: &Plan, number: u32, parts: u32) -> Plan {
    let mut part = plan.clone();
    let tail = format!(", browser {} of {parts}", number + 1);
    part.name =
        plan.name.chars().take(NAME_MAX - tail.chars().count()).chain(tail.chars()).collect();
    part.seed = (plan.seed ^ (u64::from(number) << PART_BIT)) & ((1 << SEED_BITS) - 1);
    part.load.clients = share(plan.load.clients, number, parts);
    if let Model::Open { rate_per_s, .. } = &mut part.load.model {
        *rate_per_s = share_of_level(*rate_per_s, number, parts);
        part.load.queue_max = share(plan.load.queue_max, number, parts).max(1);
    }
    for Stage { target, .. } in &mut part.load.stages {
        *target = share_of_level(*target, number, parts);
    }
    part.subscribers = share(plan.subscribers, number, parts);
    if part.subscribers > 0 {
        // Subscribers are assigned to nodes in turn. Each part continues where the one before
        // ended.
        let first =
            before(plan.subscribers, number, parts) as usize % plan.cluster.nodes.len().max(1);
        part.cluster.nodes.rotate_left(first);
    }
    if plan.verify {
        part.keys.space = share(plan.keys.space, number, parts);
        part.keys.first += before(plan.keys.space, number, parts);
    }
    if number > 0 {
        part.chaos.clear();
    }
    part.thresholds.clear();
    part
}

/// A part's share of a number. If it can't be divided evenly, the first parts get one more.
fn share(whole: u32, number: u32, parts: u32) -> u32 {
    whole / parts + u32::from(number < whole % parts)
}

/// The sum of the shares of all parts before this one.
fn before(whole: u32, number: u32, parts: u32) -> u32 {
    whole / parts * number + number.min(whole % parts)
}

/// A part's share of a level, in whole clients or arrivals per second. The first part also gets the
/// fraction. The sum of all parts is exactly the level.
fn share_of_level(level: f64, number: u32, parts: u32) -> f64 {
    let rest = if number == 0 { level.fract() } else { 0.0 };
    f64::from(share(level as u32, number, parts)) + rest
}

fn notes(plan: &Plan) -> Vec<String> {
    let mut notes = Vec::new();
    for threshold in plan.thresholds.iter().filter(|threshold| threshold.abort) {
        notes.push(format!(
            "“{}” does not end the run early: no browser sees all requests. It is judged at the \
             end, with the other thresholds.",
            threshold.text
        ));
    }
    if !plan.chaos.is_empty() {
        notes.push("The first browser alone does what the plan lets happen meanwhile.".into());
    }
    if plan.verify {
        notes.push(
            "Each browser has keys and counters of its own, and checks those: writers of one key \
             are never in two browsers."
                .into(),
        );
    }
    if matches!(plan.load.model, Model::Open { arrivals: Arrivals::Constant, .. }) {
        notes.push(
            "Gaps are equal within a browser: the browsers' requests may be due at the same time."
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

    use super::super::{chaos, preset, stages, threshold, validate, wire};
    use super::*;

    /// A plan that has some of everything that is divided.
    fn plan(clients: u32, rate: Option<f64>, subscribers: u32, keys: u32) -> Plan {
        let mut plan = preset("quick").unwrap();
        (plan.load.clients, plan.subscribers, plan.keys.space) = (clients, subscribers, keys);
        plan.verify = true;
        if let Some(rate_per_s) = rate {
            plan.load.model = Model::Open { rate_per_s, arrivals: Arrivals::Constant };
        }
        plan.thresholds = vec![threshold::parse("abort: errors < 5%", &["get"]).unwrap()];
        plan.chaos =
            vec![chaos::parse("at 5s: pause n1", &plan.cluster.protocol, &["n1".into()]).unwrap()];
        plan
    }

    proptest! {
        #[test]
        fn the_parts_are_the_plan(
            browsers in 1..200_u32,
            (clients, keys) in (200..10_000_u32, 200..1_000_000_u32),
            rate in proptest::option::of(200.0..100_000.0_f64),
            subscribers in 0..100_u32,
            level in 200.0..9_000.0_f64,
            seed in any::<u64>(),
        ) {
            let mut plan = plan(clients, rate, subscribers, keys);
            plan.seed = seed;
            let Split { parts, .. } = split(&plan, browsers).unwrap();
            prop_assert_eq!(parts.len(), browsers as usize);
            prop_assert_eq!(parts.iter().map(|p| p.load.clients).sum::<u32>(), clients);
            prop_assert_eq!(parts.iter().map(|p| p.subscribers).sum::<u32>(), subscribers);
            if rate.is_some() {
                prop_assert_eq!(parts.iter().map(|p| p.load.queue_max).sum::<u32>(), plan.load.queue_max);
            }
            let target = |plan: &Plan| plan.load.target(fwit_quantities::units::Micros(0));
            // The sum must be exact.
            prop_assert_eq!(parts.iter().map(target).sum::<f64>(), target(&plan));
            let shares: Vec<f64> = (0..browsers).map(|n| share_of_level(level, n, browsers)).collect();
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
                prop_assert_eq!(validate(&wire::to_file(&part)), Ok(part));
            }
        }
    }

    #[test]
    fn what_is_done_once_is_done_by_one() {
        let plan = plan(50, Some(100.0), 5, 1_000);
        let Split { parts, notes } = split(&plan, 3).unwrap();
        assert_eq!(parts.iter().map(|p| p.chaos.len()).collect::<Vec<_>>(), [1, 0, 0]);
        assert!(parts.iter().all(|p| p.thresholds.is_empty()));
        assert_eq!(parts[2].name, "50 clients, sticky, browser 3 of 3");
        // The first part has two subscribers, at n1 and n2; the second has two, at n3 and n1; the
        // third has one, at n2.
        let first = |part: &Plan| part.cluster.nodes[0].name.clone();
        assert_eq!(parts.iter().map(first).collect::<Vec<_>>(), ["n1", "n3", "n2"]);
        assert!(notes[0].contains("“abort: errors < 5%” does not end the run early"), "{notes:?}");
        assert_eq!(split(&plan, 1).unwrap().parts, [plan]);
    }

    #[test]
    fn stages_are_shared_where_they_are_low_too() {
        let mut plan = plan(50, None, 0, 1_000);
        plan.load.stages = stages::parse("0→50 in 20s, 2 for 2s").unwrap();
        let parts = split(&plan, 3).unwrap().parts;
        let levels = |part: &Plan| stages::to_text(&part.load.stages);
        assert_eq!(levels(&parts[0]), "0→17 in 20s, 1 for 2s");
        assert_eq!(levels(&parts[2]), "0→16 in 20s, 0 for 2s");
        for part in parts {
            assert_eq!(validate(&wire::to_file(&part)), Ok(part));
        }
    }

    #[test]
    fn more_browsers_than_work_are_refused_with_words() {
        let message = |plan: &Plan, browsers| split(plan, browsers).unwrap_err().to_string();
        let text = message(&plan(4, None, 0, 9), 5);
        assert!(text.starts_with("5 browsers can't share 4 clients"), "{text}");
        assert!(message(&plan(50, Some(7.5), 0, 90), 8).contains("share 7 requests a second"));
        assert!(message(&plan(50, None, 0, 9), 10).contains("9 keys"));
        assert!(message(&plan(50, None, 0, 9), 0).contains("at least one"));
        let mut unchecked = plan(50, None, 0, 9);
        unchecked.verify = false;
        assert_eq!(split(&unchecked, 10).unwrap().parts[9].keys, unchecked.keys);
    }
}
