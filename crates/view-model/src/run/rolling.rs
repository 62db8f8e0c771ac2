//! The headline and the table of a rolling fault, and the sentence about overlapping faults.

use fwit_analysis::checks::{CheckKind, CheckStatus, overall_status};
use fwit_analysis::run::view::RunView;
use fwit_quantities::units::Micros;
use fwit_run_file::faults::{FaultResult, RollingStep};

use crate::document::{Block, DocumentTable};
use crate::number_format::{format_count_with_noun, format_integer};

fn action_text(fault: &FaultResult) -> &str {
    fault.text.split_once(':').map_or(&*fault.text, |(_, action)| action.trim())
}

fn steps(run: &RunView) -> impl Iterator<Item = &RollingStep> {
    run.file
        .faults
        .iter()
        .filter_map(|fault| fault.rolling.as_ref())
        .flat_map(|rolling| &rolling.steps)
}

/// One verdict for the whole run, followed by the effects. It passes only if all its checks do.
pub(crate) fn describe_rolling_fault(run: &RunView) -> Option<Vec<String>> {
    let fault = run.file.faults.iter().find(|fault| fault.rolling.is_some())?;
    let checks = &run.file.checks;
    let own =
        checks.iter().find(|check| check.kind == CheckKind::Fault && check.name == fault.text)?;
    let action = action_text(fault);
    let status = overall_status(checks);
    let verdict = match status {
        CheckStatus::Passed => "passed",
        CheckStatus::Inconclusive => "is inconclusive",
        CheckStatus::NotChecked => "was not checked",
        CheckStatus::Failed => "failed",
    };
    let reason = match checks.iter().find(|check| check.status == status) {
        Some(other) if own.status != status => format!("“{}”: {}", other.name, other.detail),
        _ => own.detail.clone(),
    };
    let errors = format_count_with_noun(steps(run).map(|step| step.errors).sum(), "request");
    let effects = steps(run).filter_map(|step| step.outage_us).max().map(|outage| {
        format!("The longest write outage was {}, and {errors} failed.", Micros(outage))
    });
    let headline = format!("“{action}” {verdict}: {}.", reason.trim_end_matches('.'));
    Some([headline].into_iter().chain(effects).collect())
}

/// Two nodes that are down at once may explain an outage that one would not cause.
pub(crate) fn describe_overlapping_faults(run: &RunView) -> Option<String> {
    let planned = run.file.faults.iter().find_map(|fault| {
        let node = fault.overlapped.as_ref()?;
        Some(format!(
            "Faults overlapped: “{}” began while {node} still had one.",
            action_text(fault)
        ))
    });
    planned.or_else(|| {
        let step = steps(run).find(|step| !step.also_down.is_empty())?;
        Some(format!(
            "During the step at {}, {} also stopped responding.",
            step.node,
            step.also_down.join(", ")
        ))
    })
}

/// A row per node.
pub(crate) fn rolling_table(run: &RunView) -> Option<Block> {
    let time = |us: Option<u64>| us.map_or_else(|| "–".into(), |us| Micros(us).to_string());
    let row = |step: &RollingStep| {
        let role = if step.was_leader { " (leader)" } else { "" };
        let downtime = Some(step.downtime_us).filter(|us| *us > 0);
        let cells = [
            time(downtime),
            time(step.outage_us),
            format_integer(step.errors),
            time(step.p50_before_us),
            time(step.p50_after_us),
        ];
        (format!("{}{role}", step.node), cells.into())
    };
    let rows: Vec<_> = steps(run).map(row).collect();
    let headers =
        ["downtime", "write outage", "errors", "p50 before", "p50 after"].map(|name| (name, ""));
    (!rows.is_empty()).then(|| {
        DocumentTable::from_named_rows("Steps of the rolling fault", "node", &headers, rows)
            .into_block()
    })
}
