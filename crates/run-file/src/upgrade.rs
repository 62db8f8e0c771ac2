//! Upgrades run files from older versions.

use fwit_quantities::sample::Measure;

use crate::faults::FaultResult;
use crate::format::{LatencyRecord, RUN_FORMAT_VERSION, RunFile};
use crate::health::GeneratorHealth;
use crate::timeline::TimelineEventKind;
use crate::verification::{UncheckedReason, VerificationResult};
use crate::warning::{RunWarning, WarningKind, WarningLevel};

/// Upgrades a file of any known version to the current meaning of its fields.
pub fn upgrade_run(file: &mut RunFile) {
    if file.version == 1 {
        upgrade_from_v1(file);
    }
    file.version = RUN_FORMAT_VERSION;
    if file.checks.is_empty() && file.source.is_none() {
        upgrade_text_only_results(file);
    }
}

/// In version 1, `service` was the whole latency at the cluster, redirects included. For redirected
/// requests the service time of the last hop is unknown, so both measures get the same values, and
/// `parts` stays empty.
fn upgrade_from_v1(file: &mut RunFile) {
    for entry in std::mem::take(&mut file.latency) {
        if entry.measure == Measure::Service {
            file.latency.push(LatencyRecord { measure: Measure::Cluster, ..entry.clone() });
        }
        file.latency.push(entry);
    }
}

/// Files without `checks` have some evidence only as text. The texts of those releases are fixed,
/// so they are converted here, and no other code has to read them.
fn upgrade_text_only_results(file: &mut RunFile) {
    upgrade_text_only_warnings(&mut file.health);
    file.browsers.iter_mut().for_each(|browser| upgrade_text_only_warnings(&mut browser.health));
    file.verification.iter_mut().for_each(upgrade_text_only_verification);
    let faults = || file.timeline.iter().filter(|event| event.kind == TimelineEventKind::Fault);
    if file.faults.is_empty() {
        file.faults = faults().filter_map(|event| parse_failed_fault(&event.description)).collect();
    }
    // These files do not say which events a fault or a disconnect explains.
    let has_outage = faults().next().is_some()
        || file.leadership.as_ref().is_some_and(|l| !l.gaps.is_empty() || l.spans.len() > 1);
    for subscriber in &mut file.subscribers.list {
        let is_explained = has_outage || subscriber.disconnects > 0;
        subscriber.overdue.get_or_insert(if is_explained { 0 } else { subscriber.lost });
    }
}

fn upgrade_text_only_warnings(health: &mut GeneratorHealth) {
    if !health.warnings.is_empty() {
        return;
    }
    for (level, texts) in [
        (WarningLevel::Limit, &health.limits),
        (WarningLevel::Warning, &health.timing_warnings),
        (WarningLevel::Hint, &health.hints),
    ] {
        health.warnings.extend(texts.iter().map(|text| {
            let is_short = text.starts_with("Less than 3 s were measured");
            let kind = if is_short { WarningKind::TooShort } else { WarningKind::Unknown };
            RunWarning { kind, level, text: text.clone() }
        }));
    }
}

fn upgrade_text_only_verification(verification: &mut VerificationResult) {
    let under_load =
        verification.reads.iter().map(|reads| reads.checked).fold(0, u64::saturating_add);
    let after_load = verification.present.saturating_sub(verification.not_compared);
    verification.values_compared.get_or_insert(after_load.saturating_add(under_load));
    let all = verification.reasons.iter_mut().chain(&mut verification.counters.unchecked);
    for unchecked in all.filter(|unchecked| unchecked.reason == UncheckedReason::Unknown) {
        let limits = [
            ("writes to more keys", UncheckedReason::KeyLimit),
            ("the value is not remembered", UncheckedReason::HistoryLimit),
            ("the protocol has no operation", UncheckedReason::NoReadOperation),
        ];
        let limit = limits.iter().find(|(start, _)| unchecked.description.starts_with(start));
        unchecked.reason = limit.map_or(UncheckedReason::Unknown, |(_, reason)| *reason);
    }
}

/// The timeline has a failed fault as `pause n1: ERROR`.
fn parse_failed_fault(description: &str) -> Option<FaultResult> {
    const FAULT_ERROR_PREFIXES: [&str; 6] = [
        "the command ",
        "no answer came",
        "refused with HTTP",
        "no leader is known",
        "no other node reports",
        "no process of the build",
    ];
    let (text, error) = description.split_once(": ")?;
    let has_failed = FAULT_ERROR_PREFIXES.iter().any(|start| error.starts_with(start));
    let is_still_active = error.contains("could not be undone");
    if !has_failed && !is_still_active {
        return None;
    }
    Some(FaultResult {
        text: text.into(),
        injected: u32::from(!has_failed),
        failed: u32::from(has_failed),
        not_undone: u32::from(is_still_active),
        error: Some(error.into()),
        ..FaultResult::default()
    })
}
