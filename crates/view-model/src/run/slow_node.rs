//! The one node that has a run's slow requests, and the routing that avoids it.

use fwit_analysis::run::view::{NodeRecord, OperationKind, Percentile, RunView};
use fwit_plan::plan::{Plan, Routing, Target};
use fwit_quantities::units::Micros;
use fwit_run_file::explanation::{Attribute, Test};

use super::browser::plans_of;
use super::nodes::contacted_row;
use super::ranking::names_slow_requests;

#[derive(Clone, Copy, Debug)]
pub(crate) struct SlowNode<'a> {
    pub node: &'a NodeRecord,
    kind: OperationKind,
}

impl<'a> SlowNode<'a> {
    /// `None` unless the run's findings name one node for its slow requests.
    pub fn find(run: &'a RunView) -> Option<SlowNode<'a>> {
        let (_, explanation) = run.file.explanations.slow.as_ref()?;
        let term = explanation.condition.iter().find(|term| term.attribute == Attribute::Node)?;
        let Test::OneOf(names) = &term.test else { return None };
        let node = run.file.nodes.iter().find(|node| *names == [node.name.as_str()])?;
        let (_, kind) = run.ops.iter().find(|(op, _)| *op == explanation.op)?;
        names_slow_requests(run).then_some(SlowNode { node, kind: *kind })
    }

    /// `p99 872 ms`, or its slowest request if it has too few for that.
    pub fn describe_tail(self, run: &RunView) -> String {
        let latency = contacted_row(run, self.node).cluster;
        match latency.percentile_us_if_enough_samples(Percentile::P99) {
            Some(us) => format!("p99 {}", Micros(us)),
            None => format!("max {}", Micros(latency.max_us)),
        }
    }
}

/// The run's plan with requests to the least busy node. Writes that go to the leader stay there.
/// `None` unless one node has slow requests that this could avoid.
pub fn plan_avoiding_slow_node(run: &RunView) -> Option<Plan> {
    let slow = SlowNode::find(run).filter(|_| run.file.capacity.is_none())?;
    let plan = plans_of(&[run])?.pop()?;
    let writes = if plan.routing.writes().is_leader() { Target::Leader } else { Target::LeastBusy };
    let routing = Routing::new(Target::LeastBusy, writes);
    let seeks_least_busy = |routing: &Routing| *routing.target_of(slow.kind) == Target::LeastBusy;
    let helps = seeks_least_busy(&routing) && !seeks_least_busy(&plan.routing);
    helps.then(|| plan.with_routing(routing))
}
