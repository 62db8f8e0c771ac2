//! Checks whether a history of one register is linearizable, with an independent checker.

use todc_utils::linearizability::WGLChecker;
use todc_utils::linearizability::history::Action::{Call, Response};
use todc_utils::linearizability::history::History;
use todc_utils::specifications::Specification;

struct RegisterModel;

impl Specification for RegisterModel {
    type State = u64;
    /// Whether the operation is a write, and its value.
    type Operation = (bool, u64);

    fn init() -> u64 {
        0
    }

    fn apply((writes, value): &(bool, u64), state: &u64) -> (bool, u64) {
        (*writes || value == state, *value)
    }
}

/// Each operation is a tuple of client, whether it is a write, value, start time and end time.
pub fn is_linearizable(ops: impl Iterator<Item = (usize, bool, u64, u64, u64)>) -> bool {
    // At the same time, starts are sorted before ends.
    let mut steps: Vec<_> = ops
        .flat_map(|(client, writes, value, began, ended)| {
            let operation = (writes, value);
            [(began, 0, (client, Call(operation))), (ended, 1, (client, Response(operation)))]
        })
        .collect();
    steps.sort_by_key(|(at, ends, _)| (*at, *ends));
    let steps: Vec<_> = steps.into_iter().map(|(.., step)| step).collect();
    steps.is_empty() || WGLChecker::<RegisterModel>::is_linearizable(History::from_actions(steps))
}
