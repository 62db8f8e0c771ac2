//! Merges a variant's periods into one run: adds counts and histograms, and keeps the clients of
//! different pairs separate.
//!
//! Each pair has its own seed, so a client may use another node in each pair. It is therefore
//! treated as a different client in each pair.

use super::format::PeriodRecord;
use crate::run::merge::findings::MergedErrorsAndViolations;
use crate::run::view::ErrorGroup;
use fwit_run_file::faults::merge_fault_results;
use fwit_run_file::format::{ClientRecord, RunFile};
use fwit_run_file::measurements::Measurements;
use fwit_run_file::verification::VerificationResult;
use fwit_run_file::warning::WarningLevel;

/// The periods as one run; `None` if there are no periods.
pub(super) fn merge_periods(periods: &[&PeriodRecord], name: &str) -> Option<RunFile> {
    let (first, rest) = periods.split_first()?;
    let mut sums = Measurements::default();
    for period in periods {
        sums.add_run(&period.run);
    }
    let mut out = first.run.clone();
    out.name = name.into();
    out.series.seconds.clear();
    out.clients = Vec::new();
    for period in rest {
        accumulate_run(&mut out, &period.run);
    }
    sums.to_canonical().write_to_run(&mut out);
    for period in periods {
        out.clients.extend(period.run.clients.iter().map(|e| ClientRecord {
            name: format!("pair {}, {}", period.pair + 1, e.name),
            ..e.clone()
        }));
    }
    (out.errors, out.verification) = merged_findings(periods);
    let n = periods.len() as f64;
    out.concurrency.effective /= n;
    out.concurrency.waiting /= n;
    out.concurrency.littles_law_ratio = None;
    Some(out)
}

/// The errors and the results of `verify` of all periods. Times count from the start of the
/// experiment.
fn merged_findings(periods: &[&PeriodRecord]) -> (Vec<ErrorGroup>, Option<VerificationResult>) {
    let mut findings = MergedErrorsAndViolations::default();
    for period in periods {
        let start_us = (period.started_s * 1e6) as i64;
        findings.add_errors(0, start_us, period.run.errors.clone());
        if let Some(found) = &period.run.verification {
            findings.add_verification(0, start_us, found.clone());
        }
    }
    findings.into_errors_and_verification(0, &[])
}

fn accumulate_run(out: &mut RunFile, run: &RunFile) {
    out.window.warmup_s += run.window.warmup_s;
    out.window.measured_s += run.window.measured_s;
    out.concurrency.effective += run.concurrency.effective;
    out.concurrency.waiting += run.concurrency.waiting;
    for node in &run.nodes {
        match out.nodes.iter_mut().find(|n| n.name == node.name) {
            Some(known) => {
                known.hops = known.hops.saturating_add(node.hops);
                known.status_requests = known.status_requests.saturating_add(node.status_requests);
            }
            None => out.nodes.push(node.clone()),
        }
    }
    for warning in run.health.warnings.iter().filter(|w| w.level != WarningLevel::Hint) {
        if !out.health.warnings.contains(warning) {
            out.health.add_warning(warning.level, warning.kind, &warning.text);
        }
    }
    out.health.verdict = out.health.verdict.max(run.health.verdict);
    out.subscribers.published = out.subscribers.published.saturating_add(run.subscribers.published);
    out.subscribers.list.iter_mut().zip(&run.subscribers.list).for_each(|(a, b)| a.merge(b));
    merge_fault_results(&mut out.faults, &run.faults);
    out.longest_outage_us = out.longest_outage_us.max(run.longest_outage_us);
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use fwit_run_file::fixtures::sample_run_with_slowdown;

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
