//! Corrects the verdicts on a variant that has materially more errors, “not found” or conflicts.
//! Such responses are cheap, so they look like an improvement.

use std::collections::BTreeMap;

use fwit_quantities::sample::RequestOutcome;
use fwit_quantities::units::format_three_significant_digits;
use fwit_run_file::format::{OutcomeCounts, RunFile};
use fwit_stats::verdict::VariantNames;

use super::view::{MetricComparison, ReportedVerdict};
use crate::run::browser_share::BrowserLimit;
use crate::run::like_for_like::{OutcomeShift, WorkDifference};
use crate::run::summary::build_first_screen_view;
use crate::run::view::StatsRow;
use fwit_quantities::units::capitalize;

#[derive(Clone, Debug)]
pub(super) struct ResponseRegression {
    pub shift: OutcomeShift,
    /// Whether the share of `ok` responses has fallen by more than half.
    pub has_lost_most: bool,
}

/// The counts of all periods: the total, followed by each operation.
fn pooled_rows(periods: &[&RunFile]) -> Vec<StatsRow> {
    let mut sums = BTreeMap::from([(None, OutcomeCounts::default())]);
    for (op, counts) in periods.iter().flat_map(|run| &run.totals) {
        [None, Some(op)].into_iter().for_each(|key| sums.entry(key).or_default().merge(counts));
    }
    sums.into_iter()
        .map(|(op, counts)| StatsRow {
            op: op.cloned(),
            issued: counts.issued,
            outcomes: counts.counts_by_outcome(),
            ..StatsRow::default()
        })
        .collect()
}

impl ResponseRegression {
    pub fn find(periods: [&[&RunFile]; 2]) -> Option<ResponseRegression> {
        let [a, b] = periods.map(pooled_rows);
        let useful_share = |rows: &[StatsRow], shift: &OutcomeShift| {
            rows.iter().find(|row| row.op == shift.op).map_or(0.0, |row| {
                row.outcome_count(RequestOutcome::Ok) as f64 / row.issued.max(1) as f64
            })
        };
        let shifts = WorkDifference::between_rows([&a[0], &b[0]], [&a[1..], &b[1..]]).shifts;
        let rises = shifts.into_iter().filter(|shift| shift.rise() > 0.0);
        rises
            .map(|shift| ResponseRegression {
                has_lost_most: 2.0 * useful_share(&b, &shift) < useful_share(&a, &shift),
                shift,
            })
            .min_by_key(|found| !found.has_lost_most)
    }

    /// `errors rose from 0 % to 12.0 % in “get”`.
    pub fn describe(&self) -> String {
        let [before, after] =
            self.shift.shares.map(|share| format_three_significant_digits(100.0 * share));
        let op = self.shift.op.as_ref().map(|op| format!(" in “{op}”")).unwrap_or_default();
        format!("{} rose from {before} % to {after} %{op}", self.shift.class.label())
    }
}

/// The operations of the first variant, if the other one has a different mix.
pub(super) fn operations_if_mixes_differ(periods: [&[&RunFile]; 2]) -> Option<Vec<String>> {
    let [a, b] = periods.map(pooled_rows);
    WorkDifference::between_rows([&a[0], &b[0]], [&a[1..], &b[1..]])
        .mix_differs
        .then(|| a.into_iter().filter_map(|row| row.op).collect())
}

/// Withdraws the differences that a browser's own delay could explain, and says so.
pub(super) fn withdraw_if_browser_limited<'a>(
    metrics: impl Iterator<Item = &'a mut MetricComparison>,
    periods: [&[&RunFile]; 2],
) -> Option<String> {
    let is_redirected = |run: &&RunFile| run.counts.iter().any(|counts| counts.redirected > 0);
    if !periods.concat().iter().any(is_redirected) {
        return None;
    }
    let views =
        periods.map(|runs| Vec::from_iter(runs.iter().map(|run| build_first_screen_view(run))));
    let [a, b] = views.each_ref().map(Vec::from_iter);
    let reason = BrowserLimit::between([&a, &b])?.description();
    for metric in metrics.filter(|metric| metric.verdict != ReportedVerdict::NoRelevantDifference) {
        (metric.verdict, metric.masked_by_delay) = (ReportedVerdict::Inconclusive, true);
        (metric.more_pairs, metric.more_pairs_at_most) = (None, None);
        metric.text = format!("{}: {reason}", metric.name);
    }
    Some(format!("{}. Use a lighter load, or “fwit serve --native”.", capitalize(reason)))
}

pub(super) fn withdraw_improvements<'a>(
    metrics: impl Iterator<Item = &'a mut MetricComparison>,
    variants: VariantNames<'_>,
    reason: &str,
) {
    for metric in metrics
        .filter(|metric| metric.improves && metric.verdict != ReportedVerdict::NoRelevantDifference)
    {
        (metric.verdict, metric.ci90) = (ReportedVerdict::Inconclusive, None);
        (metric.more_pairs, metric.more_pairs_at_most) = (None, None);
        metric.text = format!("not comparable: with {}, {reason}", variants.b);
    }
}
