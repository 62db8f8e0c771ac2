//! The facts above the headline of a comparison: what all runs have in common, and how two of them
//! differ.

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::grouping::Grouping;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_run_file::import_source::UNCOUNTED_FAILURES;

use super::ComparisonInput;
use crate::document::run::facts::context_facts;

pub(super) fn facts_of(input: ComparisonInput, groups: Option<&Grouping>) -> Vec<String> {
    let runs = input.whole_runs;
    let facts_by_run = Vec::from_iter(runs.iter().map(|run| facts_of_run(run)));
    let mut facts = common_facts(&facts_by_run);

    if let Some((method, address)) = common_request(runs) {
        facts.retain(|fact| !address.starts_with(fact.as_str()) && fact != "1 node");
        facts.insert(0, format!("{method} {address}"));
    }
    // The fact with the tool's name has its version, which not every output prints.
    if let Some(tool) = common_tool_of_many(runs)
        && !facts.iter().any(|fact| fact.starts_with(tool))
    {
        facts.insert(0, tool.to_owned());
    }
    if let [before, after] = &facts_by_run[..] {
        facts.extend(describe_difference(before, after, &input.names()));
    }

    facts.extend(groups.and_then(Grouping::describe));
    if input.comparison.measure != Measure::Cluster {
        facts.push(format!("{} time", input.comparison.measure.label()));
    }
    if runs.iter().all(|run| is_free_of_errors(run)) {
        facts.push("no errors".into());
    }
    if runs.iter().all(|run| has_kept_writes(run)) {
        facts.push("no lost writes".into());
    }
    facts
}

/// Without the file and the stickiness, which the names of the runs already have.
fn facts_of_run(run: &RunView) -> Vec<String> {
    let mut facts = context_facts(run);
    facts.retain(|fact| !fact.starts_with("from “") && !fact.ends_with("sticky"));
    facts
}

fn common_facts(facts_by_run: &[Vec<String>]) -> Vec<String> {
    let mut common = facts_by_run.first().cloned().unwrap_or_default();
    common.retain(|fact| facts_by_run.iter().all(|facts| facts.contains(fact)));
    common
}

/// The method, and the address without its scheme, if all runs are named after the same URL.
fn common_request<'a>(runs: &[&'a RunView]) -> Option<(&'a str, &'a str)> {
    let first: &'a RunView = runs.first().copied()?;
    let (method, url) = first.file.name.split_once(" http")?;
    let (_, address) = url.split_once("://")?;
    let is_common =
        runs.iter().all(|run| run.file.name == first.file.name && run.file.source.is_none());
    is_common.then_some((method, address))
}

/// The tool that has made all runs, if there are more than two.
fn common_tool_of_many<'a>(runs: &[&'a RunView]) -> Option<&'a str> {
    let first: &'a RunView = runs.first().copied()?;
    let tool = &first.file.source.as_ref()?.tool;
    let has_tool =
        |run: &&RunView| run.file.source.as_ref().is_some_and(|source| source.tool == *tool);
    (runs.len() > 2 && runs.iter().all(has_tool)).then_some(tool.as_str())
}

/// `20 clients → 5 clients`. `None` unless both runs have a fact of their own besides `names`.
fn describe_difference(before: &[String], after: &[String], names: &[String]) -> Option<String> {
    let own_facts = |facts: &[String], others: &[String]| {
        let own = facts.iter().filter(|fact| !others.contains(fact) && !names.contains(fact));
        Vec::from_iter(own.cloned()).join(", ")
    };
    let own_before = own_facts(before, after);
    let own_after = own_facts(after, before);
    (!own_before.is_empty() && !own_after.is_empty()).then(|| format!("{own_before} → {own_after}"))
}

fn is_free_of_errors(run: &RunView) -> bool {
    let counts_failures = !run.file.environment.contains_key(UNCOUNTED_FAILURES);
    run.total.errors() == 0 && run.total.issued > 0 && counts_failures
}

fn has_kept_writes(run: &RunView) -> bool {
    let mut checks = run.file.checks.iter();
    checks.any(|check| check.kind == CheckKind::WritesKept && check.status == CheckStatus::Passed)
}
