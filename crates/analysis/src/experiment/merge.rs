//! Merges a variant's periods into one run: adds counts and histograms, and keeps the clients of
//! different pairs separate.
//!
//! Each pair has its own seed, so a client may use another node in each pair. It is therefore
//! treated as a different client in each pair.

use fwit_run_file::format::{ClientRecord, RunFile};
use fwit_run_file::health::GeneratorHealth;
use fwit_run_file::warning::WarningLevel;

use super::format::PeriodRecord;
use crate::run::client_groups::{average_homes, recorded_homes};
use crate::run::merge::{Arrangement, RunSums};

/// The periods as one run; `None` if there are no periods. It has no seconds, and the leaders and
/// events of the first period. The times of errors count from the start of the experiment.
pub(super) fn merge_periods(periods: &[&PeriodRecord], name: &str) -> Option<RunFile> {
    let mut merged = periods.first()?.run.clone();
    merged.name = name.into();
    merged.series.seconds.clear();
    merged.clients.clear();
    let mut sums = RunSums::new(&merged.plan, Arrangement::Sequential);
    for (index, period) in periods.iter().enumerate() {
        let start_us = (period.started_s * 1e6) as i64;
        let details = sums.add(0, start_us, period.run.clone());
        merged.clients.extend(details.clients.into_iter().map(|client| ClientRecord {
            name: format!("pair {}, {}", period.pair + 1, client.name),
            ..client
        }));
        if index == 0 {
            continue;
        }
        add_warnings(&mut merged.health, &details.health);
        for (sum, subscriber) in merged.subscribers.list.iter_mut().zip(&details.subscribers) {
            sum.merge(subscriber);
        }
    }
    sums.write_to_run(&mut merged, 0, &[]);
    let homes = Vec::from_iter(periods.iter().map(|period| recorded_homes(&period.run)));
    merged.homes = average_homes(&homes);
    merged.estimated.remove(&fwit_run_file::format::EstimatedValues::Homes);
    Some(merged)
}

fn add_warnings(merged: &mut GeneratorHealth, period: &GeneratorHealth) {
    for warning in period.warnings.iter().filter(|warning| warning.level != WarningLevel::Hint) {
        if !merged.warnings.contains(warning) {
            merged.add_warning(warning.level, warning.kind, &warning.text);
        }
    }
    merged.verdict = merged.verdict.max(period.verdict);
}

#[cfg(test)]
pub(crate) mod tests {
    use fwit_run_file::fixtures::sample_run_with_slowdown;
    use fwit_run_file::format::ErrorGroup;

    use super::*;

    pub(in crate::experiment) fn sample_period(
        pair: u32,
        variant: u32,
        position: u32,
        factor: f64,
    ) -> PeriodRecord {
        PeriodRecord {
            pair,
            attempt: 1,
            variant,
            started_s: f64::from(position) * 11.0,
            leader: [Some("n1".into()), Some("n1".into())],
            invalid: None,
            run: sample_run_with_slowdown(&format!("p{pair}-{variant}"), factor),
        }
    }

    #[test]
    fn merging_periods_preserves_all_counts() {
        let periods =
            [sample_period(0, 0, 0, 1.0), sample_period(1, 0, 3, 2.0), sample_period(2, 0, 4, 1.0)];
        let merged = merge_periods(&periods.each_ref(), "arm").unwrap();
        let view = crate::run::summary::build_run_view(&merged);
        assert_eq!(view.total.successes(), 6_000);
        assert_eq!(view.total.service.count, 6_000);
        assert_eq!(view.file.window.measured_s, 30.0);
        assert_eq!(view.total.rate_per_s, 200.0);
        assert_eq!((view.total.redirected, view.clients.len()), (6, 3));
        assert_eq!(view.clients[2].name, "pair 3, entity-0");
        assert!((view.file.concurrency.effective - 1.5).abs() < 1e-9);
        assert!(view.warnings.is_empty(), "{:?}", view.warnings);
        assert!(merge_periods(&[], "none").is_none());
    }

    #[test]
    fn logins_of_earlier_periods_are_not_counted_again() {
        let periods = [4, 4, 8].map(|so_far| {
            let mut period = sample_period(0, 0, 0, 1.0);
            period.run.login.get_or_insert_default().succeeded = so_far;
            period
        });
        assert_eq!(merge_periods(&periods.each_ref(), "a").unwrap().login.unwrap().succeeded, 8);
    }

    #[test]
    fn load_that_a_later_period_did_not_send_is_reported() {
        use crate::checks::{CheckKind, CheckStatus};
        let mut file = super::super::compare::tests::experiment_with_slowdown(1.0);
        file.ended = Some(fwit_run_file::timeline::RunEndReason::Completed);
        file.base.thresholds = vec!["p50 < 10s".into()];
        for period in &mut file.periods {
            period.run.traffic.scheduled = 2_000;
            period.run.traffic.unsent =
                if period.variant == 1 && period.pair > 0 { 900 } else { 0 };
        }
        let checks = super::super::analyze_experiment(&file).unwrap().checks;
        let statuses = |kind| {
            Vec::from_iter(
                checks.iter().filter(|check| check.kind == kind).map(|check| check.status),
            )
        };
        assert_eq!(statuses(CheckKind::LoadCompleted), [CheckStatus::Inconclusive]);
        assert_eq!(statuses(CheckKind::Threshold), [CheckStatus::Passed, CheckStatus::NotChecked]);
    }

    #[test]
    fn equal_errors_of_periods_become_one_group() {
        let error = ErrorGroup {
            last_node: None,
            outcome: fwit_quantities::sample::RequestOutcome::Timeout,
            op: "get".into(),
            node: "n1".into(),
            text: "late".into(),
            count: 3,
            first_us: 1,
            last_us: 2,
            samples: Vec::new(),
        };
        let mut periods = [0, 1].map(|pair| sample_period(pair, 0, pair, 1.0));
        periods.iter_mut().for_each(|period| period.run.errors = vec![error.clone()]);
        assert_eq!(
            merge_periods(&periods.each_ref(), "a").unwrap().errors,
            [ErrorGroup { count: 6, last_us: 11_000_002, ..error }]
        );
    }
}
