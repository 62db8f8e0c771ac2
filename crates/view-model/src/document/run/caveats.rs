//! Lists the caveats that qualify a run's figures.

use fwit_analysis::checks::{CheckKind, CheckStatus};
use fwit_analysis::run::view::RunView;
use fwit_run_file::warning::WarningKind;

use super::health::is_doubtful;
use super::status::MAX_EXPANDED_CHECKS;
use crate::document::{Cause, Caveats};
use crate::number_format::format_count_with_noun;
use crate::page::share_link_messages::omitted_data_message;
use crate::run::browser_limit::describe_browser_limit;
use crate::run::late_responses::late_responses_note;
use crate::run::stickiness::stickiness_note;
use crate::run::{checks, messages, subscribers};

pub(in crate::document) fn list_caveats(run: &RunView) -> Caveats {
    let health = &run.file.health;
    let mut caveats = Caveats::default();
    caveats.add(Cause::Browser, describe_browser_limit(&[run]));
    if is_doubtful(health.verdict) && run.file.source.is_none() {
        let (_, reason) = messages::run_health_label_and_reason(run);
        caveats.add(Cause::Timing, reason);
    }
    let import_warnings = run.file.source.iter().flat_map(|source| &source.warnings);
    caveats
        .add(Cause::IncompleteFiles, join_sentences(import_warnings.chain(&run.warnings).cloned()));
    caveats.add(Cause::UndecidedChecks, describe_undecided_checks(run));
    caveats.add(Cause::StaleReads, describe_allowed_stale_reads(run));
    caveats.add(Cause::Events, describe_delivery_problem(run));
    caveats.add(Cause::Stickiness, stickiness_note(run));
    caveats.add(Cause::LateResponses, late_responses_note(run));
    if let Some(hint) = health.warning(WarningKind::ConnectTime) {
        caveats.add(Cause::ConnectTime, hint.text.clone());
    }
    if !run.file.left_out.is_empty() {
        caveats.add(Cause::Link, omitted_data_message(&run.file.left_out));
    }
    caveats
}

fn join_sentences(sentences: impl Iterator<Item = String>) -> Option<String> {
    sentences.reduce(|line, next| line + " " + &next)
}

fn describe_undecided_checks(run: &RunView) -> Option<String> {
    let unchecked = run.file.checks.iter().filter(|check| check.status == CheckStatus::NotChecked);
    let unchecked =
        unchecked.take(MAX_EXPANDED_CHECKS).map(|check| checks::describe_check(check) + ".");
    join_sentences(unchecked.chain(describe_skipped_checks(run)))
}

fn describe_skipped_checks(run: &RunView) -> Option<String> {
    let skipped = &run.file.capacity.as_ref()?.skipped_checks;
    let names = Vec::from_iter(skipped.iter().map(|name| format!("“{name}”")));
    (!names.is_empty())
        .then(|| format!("A capacity search skips these checks: {}.", names.join(", ")))
}

fn describe_allowed_stale_reads(run: &RunView) -> Option<String> {
    let results = run.file.verification.as_ref()?;
    let allowed = results.stale_read_count().saturating_sub(results.forbidden_stale_read_count());
    let reads = format_count_with_noun(allowed, "read");
    (allowed > 0).then(|| format!("{reads} returned a stale value where the protocol allows that."))
}

fn describe_delivery_problem(run: &RunView) -> Option<String> {
    // With `verify`, the list of checks has the events.
    if run.file.checks.iter().any(|check| check.kind == CheckKind::EventsDelivered) {
        return None;
    }
    let delivery = subscribers::event_delivery_summary(run)?;
    delivery.has_problem.then_some(delivery.line)
}
