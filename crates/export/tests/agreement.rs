//! Passes scenarios with a known truth through all ways of comparing. They may differ in certainty,
//! but never in direction. `FWIT_SCENARIOS` sets their number.

mod entry_points;
mod scenario;
mod shown_numbers;
mod tails;
mod thin_data;

use std::collections::BTreeMap;

use entry_points::{Run, Statement};
use fwit_analysis::run::summary::build_run_view;
use scenario::Effect::{Errors, FastMix, Faster, NotFound, SlowMix, SlowOperation, Slower, Tail};
use scenario::Scenario;

use crate::recount::formats::record;
use crate::recount::reference::Log;

const RUNS: usize = 8;
const MAX_HEADLINE_WORDS: usize = 16;
/// A claim of a smaller change may be a false alarm, whose rate is checked instead.
const MAX_CHANCE_RATIO: f64 = 1.12;

fn record_run(log: &Log, side: usize, index: usize) -> Run {
    let mut file = record(log);
    file.id = format!("{side}-{index}");
    let view = build_run_view(&file);
    (file, view)
}

fn statements(scenario: &Scenario, seed: u64) -> Vec<(&'static str, Statement)> {
    let run =
        |side, index, length_s| record_run(&scenario.log(side, index, length_s, seed), side, index);
    let pair = [0, 1].map(|side| run(side, 0, 60));
    let sides = [0, 1].map(|side| Vec::from_iter((0..RUNS).map(|index| run(side, index, 10))));
    let [table, headline] = entry_points::pair(&pair);
    let [experiment, ab] = entry_points::experiment_and_ab(&sides);
    let mut list = vec![
        ("pair table", table),
        ("pair headline", headline),
        ("groups", entry_points::groups(&sides)),
        ("--fail-on", entry_points::rules(&pair)),
        ("experiment", experiment),
        ("ab and bisect", ab),
        ("trend", entry_points::trend(&sides)),
    ];
    // A benchmark's totals don't show its operations.
    if !scenario.has_any(&[FastMix, SlowMix, SlowOperation]) {
        list.push(("ab --load", entry_points::benchmark(&sides)));
    }
    list
}

/// A number with its unit, and a quoted name, count as one word.
fn count_words(headline: &str) -> usize {
    let parts = headline.split(['“', '”']).enumerate();
    let unquoted =
        String::from_iter(parts.map(|(index, part)| if index % 2 == 0 { part } else { "name" }));
    unquoted.split_whitespace().filter(|word| !word.starts_with('%')).count()
}

/// What is wrong with a statement, if anything.
fn find_fault(scenario: &Scenario, name: &str, statement: &Statement) -> Option<&'static str> {
    let has_regression = scenario.has_any(&[Slower, Tail, Errors, NotFound, SlowOperation]);
    let is_beyond_chance = |(metric, ratio): &&(String, f64)| {
        // Two single runs do differ if one had a burst, and so do two nights in a row.
        let is_level = name == "trend" && scenario.bursts == [Some(RUNS - 1), Some(0)];
        let is_burst = name.starts_with("pair")
            && scenario.bursts.contains(&Some(0))
            && metric.ends_with("errors");
        !is_burst && !is_level && ratio.max(1.0 / ratio) > MAX_CHANCE_RATIO
    };
    let [better, worse] = [&statement.better, &statement.worse]
        .map(|claims| claims.iter().filter(is_beyond_chance).count());
    // Cheap responses to reads say nothing against faster writes.
    let may_be_better = scenario.has(Faster) && !scenario.has(Errors);
    // A gate fails on slower totals, whatever their cause.
    let may_be_worse = has_regression || statement.stops_gate.is_some() && scenario.has(SlowMix);
    let headline = statement.headline.as_deref();
    let says =
        |words: &[&str]| headline.is_none_or(|text| words.iter().any(|word| text.contains(word)));
    let is_gate_open = statement.stops_gate == Some(false);
    // A rule may be “not checked”, and the table has no row for “not found”.
    let is_stated =
        (worse > 0 || name == "--fail-on" || name == "pair table" && scenario.has(NotFound))
            && says(&["slower", " rose ", "lower"]);
    let faults = [
        (better > 0 && !may_be_better, "it claims an improvement"),
        (worse > 0 && !may_be_worse, "it claims a regression"),
        (has_regression && !is_stated, "it misses the regression"),
        (has_regression && is_gate_open, "its gate passes"),
        (
            scenario.has_any(&[Errors, NotFound]) && !says(&[" rose "]),
            "its headline misses the responses",
        ),
        (scenario.effects == [Faster] && !says(&["faster"]), "its headline misses the improvement"),
        (
            scenario.effects == [Faster] && statement.stops_gate == Some(true),
            "its gate stops an improvement",
        ),
        (
            headline
                .is_some_and(|text| count_words(text) > MAX_HEADLINE_WORDS || text.contains(". ")),
            "its headline is too long",
        ),
    ];
    faults.into_iter().find(|(applies, _)| *applies).map(|(_, fault)| fault)
}

#[test]
fn all_entry_points_agree_with_the_truth() {
    let count = std::env::var("FWIT_SCENARIOS").map_or(30, |count| count.parse().unwrap());
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let evaluate = |seed: u64| {
        let scenario = Scenario::generate(seed, RUNS);
        let statements = statements(&scenario, seed);
        (seed, scenario, statements)
    };
    let results = std::thread::scope(|scope| {
        let part =
            |first| move || Vec::from_iter((first as u64..count).step_by(threads).map(evaluate));
        let parts = Vec::from_iter((0..threads).map(|first| scope.spawn(part(first))));
        Vec::from_iter(parts.into_iter().flat_map(|part| part.join().unwrap()))
    });
    let mut faults = Vec::new();
    let mut false_alarms = BTreeMap::<&str, u64>::new();
    for (seed, scenario, statements) in &results {
        for (name, statement) in statements {
            let fault = find_fault(scenario, name, statement);
            faults.extend(
                fault.map(|fault| format!("{seed}, {name}: {fault}: {scenario:?}, {statement:?}")),
            );
            let is_burst_compared =
                ["pair", "--fail-on"].iter().any(|start| name.starts_with(start))
                    && scenario.bursts.contains(&Some(0));
            let has_claim = statement.better.len() + statement.worse.len() > 0
                || statement.stops_gate == Some(true);
            *false_alarms.entry(name).or_default() +=
                u64::from(scenario.effects.is_empty() && !is_burst_compared && has_claim);
        }
    }
    let unchanged = count.div_ceil(5);
    println!("false alarms in {unchanged} scenarios without a change: {false_alarms:?}");
    assert!(
        faults.is_empty(),
        "{} faults:\n{}",
        faults.len(),
        faults[..faults.len().min(25)].join("\n")
    );
    // The table's thirty cells are not corrected for their number.
    false_alarms.remove("pair table");
    assert!(false_alarms.values().all(|alarms| *alarms <= 1 + unchanged / 10));
}
