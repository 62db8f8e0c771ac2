//! The facts above the headline of a run.

use fwit_analysis::run::view::RunView;
use fwit_plan::plan::BaseUrl;

use crate::name_parts::is_part_of_name;
use crate::run::setup_facts::{Fact, FactKind, run_setup_facts};

/// Where the load went, and what it was.
pub(in crate::document) fn context_facts(run: &RunView) -> Vec<Fact> {
    let host = only_host(run).map(|host| Fact::new(FactKind::Host, host));
    host.into_iter().chain(run_setup_facts(run)).collect()
}

/// The host of all nodes. `None` if there are several, or the cluster is simulated.
fn only_host(run: &RunView) -> Option<String> {
    let urls = run.file.nodes.iter().filter_map(|node| BaseUrl::parse(&node.url).ok());
    let mut hosts = urls.map(|url| url.host().to_owned());
    let first = hosts.next().filter(|_| !run.is_simulated())?;
    hosts.all(|host| host == first).then_some(first)
}

/// Without those that the name states, since generated names consist of facts.
pub(in crate::document) fn facts_beside_name(run: &RunView) -> Vec<String> {
    let is_new = |fact: &Fact| !is_part_of_name(fact.text_in_names(), &run.file.name);
    context_facts(run).into_iter().filter(is_new).map(|fact| fact.text).collect()
}
