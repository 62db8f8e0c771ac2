//! The fixed names of checks.

use super::{Check, CheckKind};

/// A check with the default name of its kind. These names are JUnit test names and must not change.
pub fn check_with_default_name(kind: CheckKind) -> Check {
    let name = match kind {
        CheckKind::LoadCompleted => "the load is complete",
        CheckKind::Requests => "requests are answered",
        CheckKind::Operations => "no operation always fails",
        CheckKind::Nodes => "no node always fails",
        CheckKind::Redirects => "requests reach their pages",
        CheckKind::ReadsReturnValues => "reads return values",
        CheckKind::WritesKept => "acknowledged writes are kept",
        CheckKind::NodesAgree => "nodes have the same values",
        CheckKind::RefusedWrites => "refused writes have no effect",
        CheckKind::ValuesMatch => "values are as written",
        CheckKind::ReadsAreFresh => "reads find the newest value",
        CheckKind::Counters => "counters add up",
        CheckKind::Linearizable => "keys are linearizable",
        CheckKind::EventsDelivered => "events are delivered",
        CheckKind::Login => "logins succeed",
        CheckKind::Revocation => "revoked clients are refused",
        CheckKind::Cleanup => "cleanup succeeds",
        CheckKind::BenchmarkNumbers => "the compared numbers vary",
        CheckKind::Bisection => "the commit is confirmed",
        // These are named after their text in the plan or on the command line.
        CheckKind::Fault
        | CheckKind::Flow
        | CheckKind::Threshold
        | CheckKind::CapacityLimit
        | CheckKind::BaselineRule
        | CheckKind::Comparison
        | CheckKind::Unknown => "",
    };
    Check::new(kind, name)
}
