//! Collects the remarks below the figures of a run's summary.

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::run::view::{HealthVerdict, RunView};
use fwit_run_file::warning::WarningKind;

use crate::run::late_responses::late_responses_note;
use crate::run::remaining_data::RemainingData;
use crate::run::verdict::problems_beside_verdict;
use crate::run::{messages, stickiness, subscribers};

pub(super) fn list_warnings(run: &RunView) -> Vec<String> {
    let health = &run.file.health;
    let mut warnings = problems_beside_verdict(run);
    warnings.extend(run.warnings.iter().cloned());
    for warning in &health.warnings {
        // These say that the load was not sent as planned.
        if matches!(warning.kind, WarningKind::UnclearNumber | WarningKind::RequestsWithheld) {
            warnings.push(warning.text.clone());
        }
    }
    if health.verdict != HealthVerdict::Healthy || run.is_simulated() {
        let (label, reason) = messages::run_health_label_and_reason(run);
        warnings.push(format!("{label} {reason}"));
    }
    warnings
}

pub(super) fn list_notes(run: &RunView) -> Vec<String> {
    let hint = |kind: WarningKind| run.file.health.warning(kind).map(|hint| hint.text.clone());
    let passed = |kind: CheckKind| {
        let mut checks = run.file.checks.iter();
        checks.find(|check| check.kind == kind && check.status == CheckStatus::Passed)
    };
    let notes = [
        late_responses_note(run),
        hint(WarningKind::ClientsPaused),
        hint(WarningKind::ConnectTime),
        stickiness::stickiness_note(run),
        subscribers::event_delivery_summary(run).map(|delivery| delivery.line),
        hint(WarningKind::RowsRepeated),
        passed(CheckKind::Revocation).map(|check| format!("Revocation: {}.", check.detail)),
        passed(CheckKind::Cleanup).map(|check| format!("Cleanup: {}.", check.detail)),
        RemainingData::find(run).map(|data| data.describe()),
    ];
    notes.into_iter().flatten().collect()
}
