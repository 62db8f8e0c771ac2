//! Selects the groups of failed requests that match a filter.

use fwit_analysis::run::select::RunSelection;
use fwit_analysis::run::view::{ErrorGroup, RunFile};

/// The error groups of the selected operations and nodes whose span, from first to last failure,
/// overlaps the selected time range.
pub fn error_groups_in_selection<'a>(
    file: &'a RunFile,
    selection: &RunSelection,
) -> Vec<&'a ErrorGroup> {
    let ops = selection.selected_operations(file);
    let second = |us: u64| (us / 1_000_000) as u32;
    let overlaps = |g: &ErrorGroup| {
        let time_range = selection.seconds.filter(|_| has_timestamps(g));
        time_range.is_none_or(|(from, to)| second(g.first_us) < to && second(g.last_us) >= from)
    };
    let all = file.errors.iter().filter(|g| {
        ops.as_ref().is_none_or(|ops| ops.contains(&g.op))
            && selection.includes_node(g.failing_node())
    });
    all.filter(|g| overlaps(g)).collect()
}

/// Whether the file has the times of these failures. Files of other tools may lack them.
pub fn has_timestamps(group: &ErrorGroup) -> bool {
    group.last_us > 0 || !group.samples.is_empty()
}

#[cfg(test)]
mod tests {
    use fwit_plan::protocol::OperationKind;
    use fwit_quantities::sample::RequestOutcome;

    use super::*;

    fn sample_error_group(
        outcome: RequestOutcome,
        node: &str,
        count: u64,
        from_s: u64,
        to_s: u64,
    ) -> ErrorGroup {
        ErrorGroup {
            last_node: None,
            outcome,
            op: "get".into(),
            node: node.into(),
            text: String::new(),
            count,
            first_us: from_s * 1_000_000,
            last_us: to_s * 1_000_000,
            samples: Vec::new(),
        }
    }

    #[test]
    fn selection_keeps_overlapping_error_groups() {
        let groups = [
            sample_error_group(RequestOutcome::Timeout, "n1", 5, 3, 4),
            sample_error_group(RequestOutcome::Network, "n1", 1, 8, 9),
            sample_error_group(RequestOutcome::Timeout, "n2", 9, 1, 20),
        ];
        let mut file = RunFile { errors: groups.into(), ..fwit_run_file::fixtures::sample_run() };
        // The filter for writes then matches no operation.
        file.operations.retain(|op| op.kind == OperationKind::Read);
        let count = |selection: &RunSelection| error_groups_in_selection(&file, selection).len();
        let mut selection = RunSelection { seconds: Some((5, 8)), ..RunSelection::default() };
        assert_eq!(count(&selection), 1);
        selection.seconds = Some((4, 9));
        assert_eq!(count(&selection), 3);
        selection.nodes = vec!["n1".into()];
        assert_eq!(count(&selection), 2);
        selection.ops = vec!["set".into()];
        assert_eq!(count(&selection), 0);
        for (kind, expected) in [(OperationKind::Read, 3), (OperationKind::Write, 0)] {
            let selection = RunSelection { kind: Some(kind), ..RunSelection::default() };
            assert_eq!(count(&selection), expected);
        }
    }
}
