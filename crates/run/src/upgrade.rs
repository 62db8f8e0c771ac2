//! Upgrades run files from older versions.

use crate::faults::FaultResult;
use crate::timeline::EventKind;
use crate::verdict::HealthFile;
use crate::verification::{UncheckedReason, Verification};
use crate::warning::{Warning, WarningKind, WarningLevel};
use crate::wire::{LatencyFile, RunFile, VERSION};
use fwit_quantities::sample::Measure;

/// Upgrades a file of any known version to the newest one.
pub fn upgrade(file: &mut RunFile) {
    if file.version == 1 {
        from_1(file);
    }
    file.version = VERSION;
    if file.checks.is_empty() && file.source.is_none() {
        add_typed_evidence(file);
    }
}

/// Files without `checks` have some evidence only as text. The texts of those releases are fixed,
/// so they are converted here, and no other code has to read them.
fn add_typed_evidence(file: &mut RunFile) {
    type_warnings(&mut file.health);
    file.browsers.iter_mut().for_each(|browser| type_warnings(&mut browser.health));
    file.verification.iter_mut().for_each(type_verification);
    let faults = || file.timeline.iter().filter(|event| event.kind == EventKind::Fault);
    if file.faults.is_empty() {
        file.faults = faults().filter_map(|event| failed_fault(&event.words)).collect();
    }
    // These files do not say which events a fault or a disconnect explains.
    let has_outage = faults().next().is_some()
        || file.leadership.as_ref().is_some_and(|l| !l.gaps.is_empty() || l.spans.len() > 1);
    for subscriber in &mut file.subscribers.list {
        let is_explained = has_outage || subscriber.disconnects > 0;
        subscriber.overdue.get_or_insert(if is_explained { 0 } else { subscriber.lost });
    }
}

fn type_warnings(health: &mut HealthFile) {
    if !health.warnings.is_empty() {
        return;
    }
    for (level, texts) in [
        (WarningLevel::Limit, &health.limits),
        (WarningLevel::Warning, &health.signs),
        (WarningLevel::Hint, &health.hints),
    ] {
        health.warnings.extend(texts.iter().map(|text| {
            let is_short = text.starts_with("Less than 3 s were measured");
            let kind = if is_short { WarningKind::TooShort } else { WarningKind::Unknown };
            Warning { kind, level, text: text.clone() }
        }));
    }
}

fn type_verification(found: &mut Verification) {
    let under_load = found.reads.iter().map(|reads| reads.checked).fold(0, u64::saturating_add);
    let after_load = found.present.saturating_sub(found.not_compared);
    found.values_compared.get_or_insert(after_load.saturating_add(under_load));
    let all = found.reasons.iter_mut().chain(&mut found.counters.unchecked);
    for unchecked in all.filter(|unchecked| unchecked.reason == UncheckedReason::Unknown) {
        let limits = [
            ("writes to more keys", UncheckedReason::KeyLimit),
            ("the value is not remembered", UncheckedReason::HistoryLimit),
            ("the protocol has no operation", UncheckedReason::NoReadOperation),
        ];
        let limit = limits.iter().find(|(start, _)| unchecked.why.starts_with(start));
        unchecked.reason = limit.map_or(UncheckedReason::Unknown, |(_, reason)| *reason);
    }
}

/// The timeline has a failed fault as `pause n1: ERROR`.
fn failed_fault(description: &str) -> Option<FaultResult> {
    const ERRORS: [&str; 6] = [
        "the command ",
        "no answer came",
        "refused with HTTP",
        "no leader is known",
        "no other node reports",
        "no process of the build",
    ];
    let (text, error) = description.split_once(": ")?;
    let failed = u32::from(ERRORS.iter().any(|start| error.starts_with(start)));
    let not_undone = u32::from(error.contains("could not be undone"));
    (failed + not_undone > 0).then(|| FaultResult {
        text: text.into(),
        injected: 1 - failed,
        failed,
        not_undone,
        error: Some(error.into()),
        is_random: false,
    })
}

/// In version 1, `service` was the whole latency at the cluster, redirects included. For redirected
/// requests the service time of the last hop is unknown, so both measures get the same values, and
/// `parts` stays empty.
fn from_1(file: &mut RunFile) {
    let cluster = |entry: &LatencyFile| {
        let of_service = entry.measure == Measure::Service;
        of_service.then(|| LatencyFile { measure: Measure::Cluster, ..entry.clone() })
    };
    let latency = std::mem::take(&mut file.latency);
    file.latency = latency.into_iter().flat_map(|e| cluster(&e).into_iter().chain([e])).collect();
}
