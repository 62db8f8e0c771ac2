//! Explains the difference between two runs by where their clients were.

use fwit_analysis::judgement::single_run::saturated_leader_rate;
use fwit_analysis::run::view::RunView;
use fwit_quantities::sides::Sides;
use fwit_quantities::units::format_three_significant_digits;

use crate::comparison::input::HeadlineInput;
use crate::run::stickiness::{
    describe_cause, describe_client_groups, dividing_kind, nothing_redirects,
};

/// The groups of clients in one of two whole runs or groups of repeats, or that stickiness had no effect.
pub(super) fn describe_stickiness(
    HeadlineInput { runs, whole_runs, table, .. }: HeadlineInput,
) -> Option<String> {
    let [row] = &table.grouping.rows[..] else { return None };
    let [baseline, candidate] = &row.runs[..] else { return None };
    let a = whole_runs[*baseline.first()?];
    let b = whole_runs[*candidate.first()?];
    if runs.iter().zip(whole_runs).any(|(part, whole)| part.total.issued != whole.total.issued) {
        return None;
    }
    if a.is_sticky() != b.is_sticky() && whole_runs.iter().all(|run| nothing_redirects(run)) {
        return Some("Nothing redirected, so stickiness had no effect.".into());
    }
    table.grouping.names.iter().zip(&row.runs).rev().find_map(|(name, repeats)| {
        let run = whole_runs[*repeats.first()?];
        let kind = dividing_kind(run)?;
        if repeats.iter().any(|repeat| dividing_kind(whole_runs[*repeat]) != Some(kind)) {
            return None;
        }
        let scope = if repeats.len() > 1 { "one run of " } else { "" };
        let groups = format!("In {scope}“{name}”, {} (means).", describe_client_groups(run, kind)?);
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
