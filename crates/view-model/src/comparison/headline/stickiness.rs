//! Explains the difference between two runs by where their clients were.

use fwit_analysis::judgement::single_run::saturated_leader_rate;
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::format_three_significant_digits;

use crate::comparison::input::HeadlineInput;
use crate::run::stickiness::{
    describe_cause, describe_client_groups, dividing_kind, nothing_redirects,
};

/// The groups of clients in one of two whole runs, or that stickiness had no effect.
pub(super) fn describe_stickiness(
    HeadlineInput { runs, whole_runs, names, .. }: HeadlineInput,
) -> Option<String> {
    let [a, b] = whole_runs else { return None };
    if runs.iter().zip(whole_runs).any(|(part, whole)| part.total.issued != whole.total.issued) {
        return None;
    }
    if a.is_sticky() != b.is_sticky() && nothing_redirects(a) && nothing_redirects(b) {
        return Some("Nothing redirected, so stickiness had no effect.".into());
    }
    names.iter().zip(whole_runs).rev().find_map(|(name, run)| {
        let kind = dividing_kind(run)?;
        let groups = format!("In “{name}”, {} (means).", describe_client_groups(run, kind)?);
        let cause =
            describe_saturated_leader(Sides::new(a, b)).or_else(|| describe_cause(run, kind));
        Some(cause.map_or(groups.clone(), |cause| format!("{groups} {cause}")))
    })
}

fn describe_saturated_leader(runs: Sides<&RunView>) -> Option<String> {
    let rate = format_three_significant_digits(saturated_leader_rate(runs)?);
    Some(format!(
        "The leader is saturated at {rate} requests/s, so more clients there only wait longer."
    ))
}
