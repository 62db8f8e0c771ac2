//! Merges the files that Locust writes for one run: `--json-file` has the latencies, the history has
//! users and percentiles by second, and the failures have reasons.
//!
//! Tests: tests/together.rs, over the files of a real run.

use fwit_analysis::run::view::ErrorGroup;

use super::locust::{NO_FAILURE_REASONS_WARNING, UNEXPLAINED_FAILURE_MESSAGE};
use super::locust_csv::NO_START_TIME_WARNING;
use super::locust_failures::FAILURES_IMPORTER;
pub(crate) use super::locust_failures::missing_main_file_error;
use super::locust_history::TEN_SECOND_WINDOW_WARNING;
use super::{locust, locust_csv};
use crate::draft::{RunDraft, TimedErrorGroup};

/// The tool whose files belong together.
pub(crate) const LOCUST_TOOL_NAME: &str = locust::JSON_IMPORTER.tool;

pub(crate) fn has_only_failures(draft: &RunDraft) -> bool {
    draft.source_info.format == FAILURES_IMPORTER.format
}

pub(crate) fn is_history(draft: &RunDraft) -> bool {
    draft.source_info.format == locust_csv::HISTORY_IMPORTER.format
}

/// Adds another file of the same run. Returns `false` if it has nothing to add.
pub(crate) fn try_merge(run: &mut RunDraft, other: RunDraft) -> bool {
    if has_only_failures(&other) && !other.errors.is_empty() {
        merge_failure_reasons(run, &other);
        return true;
    }
    if has_only_failures(&other) || other.source_info.tool != LOCUST_TOOL_NAME {
        return false;
    }
    if is_history(&other) {
        merge_history(run, &other);
    }
    let warnings = other.warnings();
    warnings.iter().filter(|text| !is_routine_warning(text)).for_each(|text| run.warn(text));
    run.alternatives.extend(other.alternatives);
    true
}

/// Whether every file of this kind has this warning.
fn is_routine_warning(warning: &str) -> bool {
    locust_csv::ROUTINE_WARNINGS.iter().any(|usual| warning.starts_with(usual))
}

fn merge_history(run: &mut RunDraft, history: &RunDraft) {
    let Some(base_us) = history.base_us else { return };
    let needs_counts = run.seconds.is_empty();
    if needs_counts {
        run.started_us = history.started_us;
        // The history has whole seconds only.
        run.duration_s = run.duration_s.or(history.duration_s);
        run.remove_warning(NO_START_TIME_WARNING);
    }
    let mut has_percentiles = false;
    for (at, second) in &history.seconds {
        let began_us = base_us.saturating_add(at.saturating_mul(1_000_000));
        for (op, sums) in second.ops.iter().filter(|_| needs_counts) {
            if let Some((name, kind)) = history.ops.get(*op) {
                run.add_counts_to_second(
                    began_us,
                    (name, *kind),
                    sums.successes.into(),
                    sums.errors.into(),
                    None,
                );
            }
        }
        if !run.seconds.contains_key(&run.second_index(began_us)) {
            continue;
        }
        run.set_users_for_second(began_us, second.in_flight.map(f64::from));
        if let Some([p50, p99]) = second.reported_us {
            run.set_percentiles_for_second(began_us, p50.into(), p99.into());
            has_percentiles = true;
        }
    }
    run.clients_planned = history.clients_planned;
    if has_percentiles {
        run.warn(TEN_SECOND_WINDOW_WARNING);
    }
}

/// Replaces unexplained failures with those from the failures file.
fn merge_failure_reasons(run: &mut RunDraft, failures: &RunDraft) {
    for TimedErrorGroup { group, first_us, last_us } in &failures.errors {
        let kind = run.ops.iter().find(|(name, _)| *name == group.op).map(|(_, kind)| *kind);
        let unknown = run
            .errors
            .iter_mut()
            .map(|timed| &mut timed.group)
            .find(|error| is_unexplained_failure(error) && error.op == group.op);
        let (Some(kind), Some(unknown)) = (kind, unknown) else { continue };
        let n = group.count.min(unknown.count);
        unknown.count -= n;
        let previous_outcome = unknown.outcome;
        let op_node = run.op_node_index(&group.op, kind, "");
        let counts = run.counts_mut(op_node);
        counts.issued = counts.issued.saturating_sub(n);
        counts.outcomes[previous_outcome.index()] =
            counts.outcomes[previous_outcome.index()].saturating_sub(n);
        run.add_requests(op_node, group.outcome, n);
        // If the run has no start, times can't be converted to its clock.
        let span = Some((*first_us, *last_us)).filter(|s| *s != (0, 0) && run.base_us.is_some());
        run.add_error_details(op_node, group.outcome, &group.text, n, span);
    }
    run.errors.retain(|timed| timed.group.count > 0);
    run.remove_warning(NO_FAILURE_REASONS_WARNING);
    let unknown = run.errors.iter().filter(|timed| is_unexplained_failure(&timed.group));
    let left = unknown.fold(0_u64, |sum, timed| sum.saturating_add(timed.group.count));
    if left > 0 {
        run.warn(format!(
            "The files do not say why {left} of the requests failed: they count as network errors."
        ));
    }
}

fn is_unexplained_failure(group: &ErrorGroup) -> bool {
    group.text == UNEXPLAINED_FAILURE_MESSAGE
}
