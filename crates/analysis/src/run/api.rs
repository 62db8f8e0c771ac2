//! Tells runs against an API from runs against a key-value store.

use crate::run::view::RunView;

/// Whether its operations are endpoints, which say more than its reads and writes: those of a
/// user's own protocol without a leader, or another tool's named requests.
pub fn is_api(run: &RunView) -> bool {
    match run.file.source {
        Some(_) => run.ops.len() > 1,
        None => run.file.plan.cluster.custom.is_some() && !run.file.plan.has_leader(),
    }
}
