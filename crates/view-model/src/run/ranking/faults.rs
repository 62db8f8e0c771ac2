//! The findings on a run's faults.

use fwit_analysis::checks::{CheckKind, overall_status};
use fwit_analysis::run::outages::is_cut_off;
use fwit_analysis::run::view::{RunView, ThroughputRecovery};
use fwit_quantities::units::Micros;
use fwit_run_file::leadership::MIN_OUTAGE;

use crate::run::faults::{find_worst_fault, list_faults, longest_write_gap, rolling_steps};
use crate::run::finding::{FaultEffect, RunFinding};

/// The effects of the worst fault, the most important first. If a fault was not injected, its
/// apparent effect is coincidence.
pub(in crate::run) fn find(run: &RunView) -> Vec<RunFinding<'_>> {
    let is_injected = run.file.faults.iter().all(|fault| fault.failed == 0);
    let mut findings = find_rolling(run)
        .or_else(|| find_effects_of_worst(run).filter(|_| is_injected))
        .unwrap_or_default();
    if let Some(overlap) = find_overlap(run) {
        findings.insert(findings.len().min(1), overlap);
    }
    findings
}

/// One verdict for the whole run, followed by the effects. It passes only if all its checks do.
pub(super) fn find_rolling(run: &RunView) -> Option<Vec<RunFinding<'_>>> {
    let fault = run.file.faults.iter().find(|fault| fault.rolling.is_some())?;
    let checks = &run.file.checks;
    let own =
        checks.iter().find(|check| check.kind == CheckKind::Fault && check.name == fault.text)?;
    let status = overall_status(checks);
    let deciding = checks.iter().find(|check| check.status == status && own.status != status);
    let errors = rolling_steps(run).map(|step| step.errors).sum();
    let longest_us = rolling_steps(run).filter_map(|step| step.outage_us).max();
    let effects = longest_us
        .filter(|_| fault.injected > 0)
        .map(|us| RunFinding::RollingEffects { longest_outage: Micros(us), errors });
    let verdict = RunFinding::RollingFault { fault, status, own, deciding };
    Some([verdict].into_iter().chain(effects).collect())
}

fn find_effects_of_worst(run: &RunView) -> Option<Vec<RunFinding<'_>>> {
    let fault = find_worst_fault(run)?;
    let gap = longest_write_gap(run, fault);
    let writes =
        gap.map(|gap| FaultEffect::NoWrites { gap, lasts_to_end: is_cut_off(&gap, &run.file) });
    let is_throughput_news = match fault.recovery {
        ThroughputRecovery::Unknown => false,
        ThroughputRecovery::Undisturbed => writes.is_none(),
        ThroughputRecovery::After(_) | ThroughputRecovery::Never => true,
    };
    let throughput = is_throughput_news.then_some(FaultEffect::Throughput(fault.recovery));
    let mut effects = writes.into_iter().chain(throughput);
    // The nodes report a new leader only after the outage has begun.
    let from_s = gap.map(|gap| gap.from_s).filter(|s| s + MIN_OUTAGE.as_secs() <= fault.at_s);
    let mut findings = vec![RunFinding::Fault { fault, effect: effects.next()?, from_s }];
    findings.extend(effects.map(RunFinding::FurtherEffect));
    let count = list_faults(run).len();
    findings.extend((count > 1).then_some(RunFinding::WorstOfFaults(count)));
    Some(findings)
}

/// Two nodes that are down at once may explain an outage that one would not cause.
fn find_overlap(run: &RunView) -> Option<RunFinding<'_>> {
    let mut faults = run.file.faults.iter();
    faults
        .find_map(|fault| Some(RunFinding::OverlappingFaults(fault, fault.overlapped.as_ref()?)))
        .or_else(|| {
            let step = rolling_steps(run).find(|step| !step.also_down.is_empty());
            step.map(RunFinding::FurtherNodesDown)
        })
}
