//! Finds the runs of a test. A test is a name and its hosts, and is stored nowhere.

use fwit_analysis::judgement::series::judge_steps;
use fwit_analysis::run::intervals::settings_hash;
use fwit_analysis::run::view::Measure;
use fwit_plan::plan::Plan;
use fwit_plan::plan::name::{is_generated_name, test_name};
use fwit_plan::plan::serialization::to_plan_file;

use super::card::{LibraryCard, LibraryCardKind, describe_hosts};
use crate::comparison::headline::describe_step;

/// A test's row shows and judges only its latest runs.
pub const MAX_RECENT_RUNS: usize = 20;

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TestKey<'a> {
    name: String,
    hosts: &'a str,
    tool: &'a str,
}

impl TestKey<'_> {
    /// `None` for an experiment, and for a recovered run until it is kept: a closed row would hide that
    /// it will be deleted.
    pub fn from_card(card: &LibraryCard) -> Option<TestKey<'_>> {
        (card.kind == LibraryCardKind::Run && card.expires_at.is_empty()).then(|| TestKey {
            name: test_name(&card.name),
            hosts: &card.host,
            tool: &card.tool,
        })
    }
}

/// Oldest first, with the run `id` itself. `cards` are newest first.
pub fn runs_of_same_test<'a>(cards: &'a [LibraryCard], id: &str) -> Vec<&'a LibraryCard> {
    let key = cards.iter().find(|card| card.id == id).and_then(TestKey::from_card);
    cards.iter().rev().filter(|card| key.is_some() && TestKey::from_card(card) == key).collect()
}

/// The run that a start of this plan repeats. A generated name says nothing about the requests, so
/// the settings must be equal then. `cards` are newest first.
pub fn latest_run_of_plan<'a>(cards: &'a [LibraryCard], plan: &Plan) -> Option<&'a LibraryCard> {
    let file = to_plan_file(plan);
    let key = TestKey { name: test_name(&plan.name), hosts: &describe_hosts(&file), tool: "" };
    let settings = is_generated_name(&plan.name).then(|| settings_hash(&file));
    let mut own = cards.iter().filter(|card| TestKey::from_card(card).as_ref() == Some(&key));
    own.find(|card| {
        card.measured_s > 0.0
            && !card.is_capacity_search
            && settings.is_none_or(|hash| hash == card.setting)
    })
}

/// Compared runs that are only numbered get the numbers that they have in their test.
pub fn number_as_in_test(names: Vec<String>, ids: &[String], cards: &[LibraryCard]) -> Vec<String> {
    let label = |index: usize| format!("run {}", index + 1);
    let Some(first) = ids.first().filter(|_| names.iter().cloned().eq((0..ids.len()).map(label)))
    else {
        return names;
    };
    let runs = runs_of_same_test(cards, first);
    let numbered = ids.iter().map(|id| runs.iter().position(|card| card.id == *id).map(label));
    numbered.collect::<Option<_>>().unwrap_or(names)
}

/// That of the latest run, or else the latest lasting change if nothing has failed in that run.
/// `runs` are oldest first.
pub fn test_headline(runs: &[LibraryCard]) -> String {
    let Some(latest) = runs.last() else { return String::new() };
    let first = runs.len().saturating_sub(MAX_RECENT_RUNS);
    if latest.errors > 0 || latest.has_failed_check {
        return latest.headline.clone();
    }
    let steps = judge_steps(
        &Vec::from_iter(runs[first..].iter().map(|card| &card.figures)),
        Measure::Cluster,
    );
    match steps.last() {
        Some(step) => describe_step(step, &format!("Run {}", first + step.run_after + 1), true),
        None => latest.headline.clone(),
    }
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;

    use super::*;

    #[test]
    fn a_test_is_a_name_and_its_hosts() {
        let sample = LibraryCard::from_run(&sample_run_view("a", 1.0), 0);
        let cards = [
            ("e", "Shop, not sticky", "a:1"),
            ("d", "Shop", "b:1"),
            ("c", "Search", "a:1"),
            ("b", "Shop", "a:1"),
            ("a", "Shop", "a:1"),
        ]
        .map(|(id, name, host)| LibraryCard {
            id: id.into(),
            name: name.into(),
            host: host.into(),
            ..sample.clone()
        });
        assert_eq!(
            String::from_iter(runs_of_same_test(&cards, "b").iter().map(|card| card.id.as_str())),
            "abe"
        );
        let names = |ids: [&str; 2]| {
            number_as_in_test(vec!["run 1".into(), "run 2".into()], &ids.map(String::from), &cards)
        };
        assert_eq!(names(["b", "e"]), ["run 2", "run 3"]);
        assert_eq!(names(["b", "d"]), ["run 1", "run 2"]);
    }
}
