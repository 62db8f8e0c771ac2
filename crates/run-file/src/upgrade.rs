//! Upgrades run files from older versions.

mod estimates;

use fwit_quantities::sample::Measure;
use serde::{Deserialize, Deserializer};

use crate::checks::CheckKind;
use crate::faults::FaultResult;
use crate::format::{LatencyRecord, RUN_FORMAT_VERSION, RunFile};
use crate::health::GeneratorHealth;
use crate::import_source::{ImportSource, MissingFailures};
use crate::timeline::TimelineEventKind;
use crate::verification::{UncheckedReason, VerificationResult};
use crate::warning::{RunWarning, WarningKind, WarningLevel};

/// Upgrades a file of any known version to the current meaning of its fields.
pub fn upgrade_run(file: &mut RunFile) {
    if file.version == 1 {
        upgrade_from_v1(file);
    }
    if file.checks.is_empty() && file.source.is_none() {
        upgrade_text_only_results(file);
    }
    if file.version < 5 {
        rename_checks(file);
        file.source.iter_mut().for_each(upgrade_text_only_source);
        estimates::estimate_pauses_in_gaps(file);
        estimates::estimate_last_hops(file);
        estimates::estimate_outcomes_per_second(file);
    }
    if file.version < 6 {
        for step in file.flows.iter_mut().flat_map(|flow| &mut flow.steps) {
            step.counts_each_try = step.tries.is_some();
        }
    }
    // A link of any version may have left them out.
    estimates::estimate_homes(file);
    file.version = RUN_FORMAT_VERSION;
}

fn rename_checks(file: &mut RunFile) {
    for check in &mut file.checks {
        match check.kind {
            CheckKind::Requests => check.name = "requests succeed".into(),
            CheckKind::WritesKept => check.name = "no acknowledged write is lost".into(),
            _ => {}
        }
    }
}

fn upgrade_text_only_source(source: &mut ImportSource) {
    let warnings = [
        ("does not say which requests failed", MissingFailures::All),
        ("does not say how many requests failed", MissingFailures::All),
        ("does not say how requests ended", MissingFailures::All),
        ("does not list requests that failed", MissingFailures::WithoutResponse),
    ];
    let has = |text: &str| source.warnings.iter().any(|warning| warning.contains(text));
    let stated = warnings.into_iter().find(|(text, _)| has(text)).map(|(_, missing)| missing);
    source.missing_failures = source.missing_failures.or(stated);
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

/// Up to version 4, the texts of the warnings were also in a list for each level. The oldest files
/// have only those lists.
#[derive(Deserialize)]
struct StoredHealth {
    #[serde(default)]
    limits: Vec<String>,
    #[serde(default)]
    signs: Vec<String>,
    /// The `signs` that come from the browser or the machine.
    #[serde(default)]
    instrument: Vec<String>,
    #[serde(default)]
    hints: Vec<String>,
    #[serde(flatten)]
    health: GeneratorHealth,
}

pub(crate) fn deserialize_health<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<GeneratorHealth, D::Error> {
    let StoredHealth { limits, signs, instrument, hints, mut health } =
        StoredHealth::deserialize(deserializer)?;
    if health.warnings.is_empty() {
        let lists = [
            (WarningLevel::Limit, limits),
            (WarningLevel::Warning, signs),
            (WarningLevel::Hint, hints),
        ];
        for (level, texts) in lists {
            health.warnings.extend(texts.into_iter().map(|text| {
                let is_short = text.starts_with("Less than 3 s were measured");
                let kind = if is_short { WarningKind::TooShort } else { WarningKind::Unknown };
                RunWarning { kind, level, text }
            }));
        }
    }
    let instrument = std::collections::BTreeSet::from_iter(instrument);
    for warning in &mut health.warnings {
        if warning.kind == WarningKind::Unknown && instrument.contains(&warning.text) {
            warning.kind = WarningKind::ClientSide;
        }
    }
    Ok(health)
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
