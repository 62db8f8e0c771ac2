//! The facts above the headline of a run.

use fwit_analysis::run::view::RunView;
use fwit_plan::plan::BaseUrl;

use crate::run::setup_facts::{Fact, FactKind, run_setup_facts};

/// Where the load went, and what it was.
pub(in crate::document) fn context_facts(run: &RunView) -> Vec<Fact> {
    let urls = run.file.nodes.iter().filter_map(|node| BaseUrl::parse(&node.url).ok());
    let mut hosts = Vec::from_iter(urls.map(|url| url.host().to_owned()));
    hosts.dedup();
    let host = hosts.pop().filter(|_| hosts.is_empty() && !run.is_simulated());
    let host = host.map(|host| Fact::new(FactKind::Host, host));
    host.into_iter().chain(run_setup_facts(run)).collect()
}

/// Generated names consist of facts.
pub(in crate::document) fn facts_beside_name(run: &RunView) -> Vec<String> {
    let is_in_name = |fact: &String| {
        run.file.name.split(", ").any(|part| part == fact.trim_start_matches("leader-"))
    };
    context_facts(run).into_iter().map(|fact| fact.text).filter(|fact| !is_in_name(fact)).collect()
}
