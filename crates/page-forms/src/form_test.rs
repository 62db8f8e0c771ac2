//! Decides whether the form's plan continues the test that the form has started or opened.

use std::collections::BTreeSet;

use fwit_plan::plan::Plan;
use fwit_plan::plan::name::GeneratedNameParts;
use fwit_plan::url_parts::without_query;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormTest {
    pub id: String,
    /// The origins of the nodes, or the name of a simulated cluster.
    hosts: BTreeSet<String>,
    /// Methods and paths.
    requests: BTreeSet<String>,
}

impl FormTest {
    pub fn new(id: String, plan: &Plan) -> FormTest {
        let hosts = match GeneratedNameParts::from_plan(plan).scenario {
            Some(scenario) => BTreeSet::from([scenario]),
            None => plan.cluster.nodes.iter().map(|node| node.url.origin()).collect(),
        };
        let operations = plan.cluster.protocol.source_file().operations.iter();
        let requests = operations.map(|spec| without_query(&spec.request.label()).into()).collect();
        FormTest { id, hosts, requests }
    }

    /// It has the same hosts, and at least one request whose latency can be compared.
    pub fn is_continued_by(&self, plan: &Plan) -> bool {
        let other = FormTest::new(String::new(), plan);
        self.hosts == other.hosts && !self.requests.is_disjoint(&other.requests)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::target::tests::target_with;

    #[test]
    fn other_hosts_or_only_other_requests_begin_a_new_test() {
        let plan = |text| target_with(text).draft.to_plan().unwrap();
        let test = FormTest::new("t".into(), &plan("http://a:1/x?n=1"));
        for (text, is_continued) in [
            ("http://a:1/x?n=2", true),
            ("http://a:1/y http://a:1/x", true),
            ("http://a:2/x?n=1", false),
            ("http://a:1/y", false),
        ] {
            assert_eq!(test.is_continued_by(&plan(text)), is_continued, "{text}");
        }
    }
}
