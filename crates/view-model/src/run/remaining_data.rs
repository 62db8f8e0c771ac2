//! Finds out what a run's writes have left on the nodes.

use fwit_analysis::run::view::{RunView, StatsRow};
use fwit_plan::plan::validate_plan;
use fwit_plan::protocol::{CUSTOM_PROTOCOL, CleanupRule, OperationKind};

pub(crate) struct RemainingData {
    /// A user's own protocol may write anything, while the built-in ones write fwit's own keys.
    is_of_custom_protocol: bool,
    can_clean_up: bool,
}

impl RemainingData {
    /// `None` if the run wrote nothing to a real cluster, or has removed it. A file without a valid
    /// plan does not tell.
    pub fn find(run: &RunView) -> Option<RemainingData> {
        let plan = validate_plan(&run.file.plan).ok()?;
        let protocol = &plan.cluster.protocol;
        let has_teardown =
            !protocol.teardown_requests().is_empty() || protocol.has_key_per_client();
        if plan.cleanup || has_teardown || plan.cluster.sim.is_some() {
            return None;
        }

        let writes = Vec::from_iter(
            protocol.operations().iter().filter(|op| op.kind == OperationKind::Write),
        );
        let is_write = |row: &StatsRow| writes.iter().any(|op| Some(&op.name) == row.op.as_ref());
        let has_written = run.by_op.iter().any(|row| row.issued > 0 && is_write(row));
        (has_written || plan.keys.preload).then_some(RemainingData {
            is_of_custom_protocol: protocol.name() == CUSTOM_PROTOCOL,
            can_clean_up: writes.iter().any(|op| matches!(op.cleanup, CleanupRule::DeleteWith(_))),
        })
    }

    pub fn describe(&self) -> String {
        let data = if self.is_of_custom_protocol {
            "whatever the writes created or changed"
        } else {
            "the written keys, which have “stress-” in their names"
        };
        let advice =
            if self.can_clean_up { " With --cleanup, a run deletes what it created." } else { "" };
        format!("Left behind: {data}.{advice}")
    }
}
