//! The facts above the headline of a comparison.

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::grouping::Grouping;
use fwit_analysis::run::view::{Measure, RunView};
use fwit_run_file::import_source::UNCOUNTED_FAILURES;

use super::ComparisonInput;
use crate::document::run::facts::context_facts;
use crate::run::setup_facts::{Fact, FactKind};

pub(super) fn facts_of(input: ComparisonInput, groups: Option<&Grouping>) -> Vec<String> {
    let runs = input.whole_runs;
    let facts_by_run = Vec::from_iter(runs.iter().map(|run| facts_of_run(run)));
    let mut facts = describe_common_setup(runs, common_facts(&facts_by_run));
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
fn facts_of_run(run: &RunView) -> Vec<Fact> {
    let mut facts = context_facts(run);
    facts.retain(|fact| !matches!(fact.kind, FactKind::SourceFile | FactKind::Stickiness));
    facts
}

/// The `common` facts, after the tool or the request of all runs.
fn describe_common_setup(runs: &[&RunView], mut common: Vec<Fact>) -> Vec<String> {
    if let Some(Request { method, address }) = common_request(runs) {
        common.retain(|fact| match fact.kind {
            FactKind::Host => !address.starts_with(fact.text.as_str()),
            kind => kind != FactKind::SingleNode,
        });
        common.insert(0, Fact::other(format!("{method} {address}")));
    }
    // The fact with the tool's name has its version, which not every output prints.
    let names_tool = common.iter().any(|fact| fact.kind == FactKind::Tool);
    if !names_tool && let Some(tool) = common_tool_of_many(runs) {
        common.insert(0, Fact::new(FactKind::Tool, tool));
    }
    common.into_iter().map(|fact| fact.text).collect()
}

fn common_facts(facts_by_run: &[Vec<Fact>]) -> Vec<Fact> {
    let mut common = facts_by_run.first().cloned().unwrap_or_default();
    common.retain(|fact| facts_by_run.iter().all(|facts| facts.contains(fact)));
    common
}

struct Request<'a> {
    method: &'a str,
    /// Without its scheme.
    address: &'a str,
}

/// `None` unless all runs have the same name of the form `GET http://host/path`, which
/// `fwit run URL` generates.
fn common_request<'a>(runs: &[&'a RunView]) -> Option<Request<'a>> {
    let first: &'a RunView = runs.first().copied()?;
    let (method, url) = first.file.name.split_once(" http")?;
    let (_, address) = url.split_once("://")?;
    let is_common =
        runs.iter().all(|run| run.file.name == first.file.name && run.file.source.is_none());
    is_common.then_some(Request { method, address })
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
fn describe_difference(before: &[Fact], after: &[Fact], names: &[String]) -> Option<String> {
    let own_facts = |facts: &[Fact], others: &[Fact]| {
        let own = facts.iter().filter(|fact| !others.contains(fact) && !names.contains(&fact.text));
        Vec::from_iter(own.map(|fact| fact.text.as_str())).join(", ")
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
