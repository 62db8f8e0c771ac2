//! The runs of a test, which have the same test ID.

use std::collections::{BTreeMap, BTreeSet};

use fwit_analysis::judgement::series::judge_steps;
use fwit_analysis::run::view::Measure;
use fwit_plan::plan::routing::is_routing_label;
use fwit_run_file::membership::TestMembership;

use super::card::{LibraryCard, LibraryCardKind};
use super::groups::RunGroup;
use super::trend::{PlanChange, describe_setup_changes};
use crate::answer::Answer;
use crate::findings::Results;

/// A test's row shows and judges only its latest runs.
pub const MAX_RECENT_RUNS: usize = 20;

/// Gives the next numbers of their tests to the runs that have none, oldest first. Runs of a sweep or
/// of one of the `groups` get none. `cards` are newest first. Returns the changed ones.
pub fn number_new_runs<'a>(
    cards: &'a mut [LibraryCard],
    groups: &[RunGroup],
) -> Vec<&'a LibraryCard> {
    let mut highest = BTreeMap::<String, u32>::new();
    for TestMembership { id, number } in cards.iter().map(|card| &card.test) {
        let known = highest.entry(id.clone()).or_default();
        *known = (*known).max(*number);
    }

    let grouped = BTreeSet::from_iter(groups.iter().flat_map(|group| &group.ids));
    let mut changed = Vec::new();
    for card in cards.iter_mut().rev() {
        let is_single = card.sweep.is_none() && !grouped.contains(&card.id);
        if card.test.number == 0 && card.kind == LibraryCardKind::Run && is_single {
            let number = highest.entry(card.test.id.clone()).or_default();
            *number = number.saturating_add(1);
            card.test.number = *number;
            changed.push(&*card);
        }
    }
    changed
}

/// The runs that a new run of the test may be compared with, newest first like `cards`. They are no
/// part of a sweep, and no capacity search.
pub fn plain_runs_of_test<'a>(
    cards: &'a [LibraryCard],
    test_id: &'a str,
) -> impl Iterator<Item = &'a LibraryCard> {
    cards.iter().filter(move |card| {
        card.test.id == test_id && card.test.number > 0 && !card.is_capacity_search
    })
}

/// Each test with the name of its latest run, newest first like `cards`.
pub fn list_tests(cards: &[LibraryCard]) -> Vec<&LibraryCard> {
    let mut seen = BTreeSet::new();
    let runs = cards.iter().filter(|card| card.test.number > 0);
    runs.filter(|card| seen.insert(&card.test.id)).collect()
}

/// Compared runs that are only numbered get the numbers that they have in their test.
pub fn number_as_in_test(names: Vec<String>, ids: &[String], cards: &[LibraryCard]) -> Vec<String> {
    let label = |number: u32| format!("run {number}");
    if !names.iter().cloned().eq((1..=ids.len() as u32).map(label)) {
        return names;
    }
    let tests = ids.iter().filter_map(|id| Some(&cards.iter().find(|card| card.id == *id)?.test));
    let tests = Vec::from_iter(tests.filter(|test| test.number > 0));
    let numbers = BTreeSet::from_iter(tests.iter().map(|test| test.number));
    if numbers.len() < ids.len() || tests.iter().any(|test| test.id != tests[0].id) {
        return names;
    }
    tests.iter().map(|test| label(test.number)).collect()
}

/// `Run 3`, with what its name adds to `name_of_test`: `Run 4, not sticky`. Without a number, its name.
pub fn label_in_test(run: &LibraryCard, name_of_test: &str) -> String {
    if run.test.number == 0 {
        return run.name.clone();
    }
    let is_own = |part: &&str| {
        is_routing_label(part) || name_of_test.split(", ").all(|known| known != *part)
    };
    let label = format!("Run {}", run.test.number);
    run.name.split(", ").filter(is_own).fold(label, |label, part| label + ", " + part)
}

/// That of the latest run, or else the latest lasting change if nothing has failed in that run.
/// `runs` are oldest first.
pub fn test_headline(runs: &[LibraryCard]) -> String {
    let Some(latest) = runs.last() else { return String::new() };
    if latest.errors > 0 || latest.has_failed_check {
        return latest.headline.clone();
    }
    let recent = &runs[runs.len().saturating_sub(MAX_RECENT_RUNS)..];
    let figures = Vec::from_iter(recent.iter().map(|card| &card.figures));
    let Some(step) = judge_steps(&figures, Measure::Cluster).pop() else {
        return latest.headline.clone();
    };

    let [before, after] = [step.run_before, step.run_after].map(|run| &recent[run]);
    let changes = describe_setup_changes(before, after);
    let plan_change = (!changes.is_empty()).then_some(PlanChange { changes, is_earlier: false });
    let (run, plan_change) = (&label_in_test(after, &after.name), plan_change.as_ref());
    Answer::new(Results::Step { step: &step, run, lasts: true, plan_change }).headline.to_line()
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;
    use crate::library::card::computed_test;

    /// Newest first. Each has an ID and a test.
    fn cards_of(runs: &[(&str, &str)]) -> Vec<LibraryCard> {
        let sample = LibraryCard::from_run(&sample_run_view("a", 1.0), 0);
        let card = |(id, test): &(&str, &str)| LibraryCard {
            id: (*id).into(),
            test: TestMembership::new((*test).into()),
            ..sample.clone()
        };
        runs.iter().map(card).collect()
    }

    #[test]
    fn without_an_id_a_test_is_a_name_its_hosts_and_its_tool() {
        let shop = computed_test("Shop", "a:1", "");
        assert_eq!(computed_test("Shop, not sticky", "a:1", ""), shop);
        for other in [("Shop", "b:1", ""), ("Search", "a:1", ""), ("Shop", "a:1", "k6")] {
            assert_ne!(computed_test(other.0, other.1, other.2), shop);
        }
    }

    #[test]
    fn a_run_keeps_its_number_and_only_plain_runs_are_baselines() {
        let mut cards = cards_of(&[("e", "x"), ("d", "y"), ("c", "x"), ("b", "x"), ("a", "x")]);
        let group = RunGroup { ids: vec!["b".into()], ..RunGroup::default() };
        assert_eq!(number_new_runs(&mut cards, std::slice::from_ref(&group)).len(), 4);
        cards.pop();
        cards.splice(..0, cards_of(&[("f", "x")]));
        cards[0].is_capacity_search = true;
        number_new_runs(&mut cards, &[group]);
        assert_eq!(Vec::from_iter(cards.iter().map(|card| card.test.number)), [4, 3, 1, 2, 0]);
        assert_eq!(String::from_iter(plain_runs_of_test(&cards, "x").map(|card| &*card.id)), "ec");

        let names = |ids: [&str; 2]| {
            number_as_in_test(vec!["run 1".into(), "run 2".into()], &ids.map(String::from), &cards)
        };
        assert_eq!(names(["c", "e"]), ["run 2", "run 3"]);
        assert_eq!(names(["e", "d"]), ["run 1", "run 2"]);
    }

    #[test]
    fn a_step_names_the_change_of_the_load() {
        let run = |index: usize| {
            let mut view =
                sample_run_view("r", if index < 4 { 25.0 + index as f64 / 9.0 } else { 1.0 });
            view.file.plan.load.clients = if index < 4 { 32 } else { 4 };
            LibraryCard::from_run(&view, 0)
        };
        let headline = test_headline(&Vec::from_iter((0..7).map(run)));
        assert!(headline.contains("Clients: 32 → 4"), "{headline}");
    }
}
