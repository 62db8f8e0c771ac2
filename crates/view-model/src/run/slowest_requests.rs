//! Selects the slowest requests of a run.

mod column;
mod of_second;

use std::cmp::Reverse;

use fwit_analysis::run::view::{RunView, SlowRequest};

pub use self::column::SlowRequestColumn;
pub use self::of_second::describe_slowest_in_second;

/// The slowest requests of an operation, or of all, slowest first.
pub fn slowest_requests<'a>(
    run: &'a RunView,
    op: Option<&str>,
    limit: usize,
) -> Vec<&'a SlowRequest> {
    let mut list: Vec<&SlowRequest> =
        run.file.slowest.iter().filter(|slow| op.is_none_or(|op| slow.op == op)).collect();
    list.sort_by_key(|slow| (Reverse(slow.took_us), slow.at_us));
    list.truncate(limit);
    list
}

#[cfg(test)]
mod tests {
    use fwit_analysis::run::sample::sample_run_view;
    use fwit_quantities::sample::RequestOutcome;

    use super::*;

    fn sample_slow_request(op: &str, took_us: u64) -> SlowRequest {
        SlowRequest {
            op: op.into(),
            at_us: 61_000_000,
            took_us,
            client: Some(3),
            node: "n2".into(),
            responding_node: "n1".into(),
            key: "k".into(),
            outcome: RequestOutcome::Ok,
            id: "req-7".into(),
            parts_us: [0, 5_000, 0, took_us, 10],
        }
    }

    #[test]
    fn sorts_slowest_first_across_operations() {
        let mut run = sample_run_view("a", 1.0);
        run.file.slowest = vec![
            sample_slow_request("get", 9_000),
            sample_slow_request("get", 7_000),
            sample_slow_request("set", 8_000),
        ];
        let ops: Vec<&str> =
            slowest_requests(&run, None, 2).iter().map(|slow| slow.op.as_str()).collect();
        assert_eq!(ops, ["get", "set"]);
        assert_eq!(slowest_requests(&run, Some("set"), 20).len(), 1);
        assert_eq!(
            SlowRequestColumn::ALL.map(|column| column.text(&run.file.slowest[0], 0)),
            [
                "1:01",
                "9.00 ms",
                "get",
                "n2, then n1",
                "3",
                "node and network, 9.00 ms",
                "k · req-7"
            ]
        );
    }
}
