//! Describes what a run's faults did to the cluster.

use fwit_analysis::run::view::{RunView, ThroughputRecovery};
use fwit_quantities::units::capitalize;

use super::duration_format::{format_approximate_duration, format_duration};
use super::rolling::{action_text, describe_rolling_fault, rolling_steps};
use super::worst_fault::{find_worst_fault, list_faults, longest_write_gap_s};
use crate::number_format::format_elapsed;

/// Describes the effect of the worst fault.
fn describe_worst_fault(run: &RunView) -> Option<Vec<String>> {
    let faults = list_faults(run);
    let worst = find_worst_fault(run)?;
    let writes = longest_write_gap_s(run, worst)
        .map(|s| format!("no write was acknowledged for {}", format_duration(s)));
    let throughput = match worst.recovery {
        ThroughputRecovery::Unknown => None,
        ThroughputRecovery::Undisturbed => {
            writes.is_none().then(|| "throughput stayed above 90 %".into())
        }
        ThroughputRecovery::After(s) => {
            Some(format!("throughput recovered in {}", format_approximate_duration(s)))
        }
        ThroughputRecovery::Never => Some("throughput did not recover by the end".into()),
    };
    let mut effects = writes.into_iter().chain(throughput);
    let fault = &worst.description;
    let time = format_elapsed(worst.at_s);
    let mut sentences = vec![format!("After “{fault}” at {time}, {}.", effects.next()?)];
    sentences.extend(effects.map(|effect| capitalize(&effect) + "."));
    sentences.extend(
        (faults.len() > 1).then(|| format!("This was the worst of {} faults.", faults.len())),
    );
    Some(sentences)
}

/// The effects of the worst fault, the most important first. If a fault was not injected, its
/// apparent effect is coincidence.
pub(crate) fn describe_faults(run: &RunView) -> Option<Vec<String>> {
    let is_injected = run.file.faults.iter().all(|fault| fault.failed == 0);
    let mut sentences = describe_rolling_fault(run)
        .or_else(|| describe_worst_fault(run).filter(|_| is_injected))
        .unwrap_or_default();
    if let Some(overlap) = describe_overlapping_faults(run) {
        sentences.insert(sentences.len().min(1), overlap);
    }
    (!sentences.is_empty()).then_some(sentences)
}

/// Two nodes that are down at once may explain an outage that one would not cause.
fn describe_overlapping_faults(run: &RunView) -> Option<String> {
    let planned = run.file.faults.iter().find_map(|fault| {
        let node = fault.overlapped.as_ref()?;
        Some(format!(
            "Faults overlapped: “{}” began while {node} still had one.",
            action_text(fault)
        ))
    });
    planned.or_else(|| {
        let step = rolling_steps(run).find(|step| !step.also_down.is_empty())?;
        Some(format!(
            "During the step at {}, {} also stopped responding.",
            step.node,
            step.also_down.join(", ")
        ))
    })
}
