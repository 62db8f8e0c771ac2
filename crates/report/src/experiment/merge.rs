//! Merges a variant's periods into one run: adds counts and histograms, and keeps the clients of
//! different pairs separate.
//!
//! Each pair has its own seed, so a client may use another node in each pair. It is therefore
//! treated as a different client in each pair.

use super::wire::PeriodFile;
use crate::run::merge::findings::Findings;
use fwit_run::faults::merge_faults;
use fwit_run::measurements::Measurements;
use fwit_run::verification::Verification;
use fwit_run::warning::WarningLevel;
use fwit_run::wire::{ClientFile, RunFile};

/// The periods as one run; `None` if there are no periods.
pub(super) fn merge(periods: &[&PeriodFile], name: &str) -> Option<RunFile> {
    let (first, rest) = periods.split_first()?;
    let mut sums = Measurements::default();
    for period in periods {
        sums.add(&period.run);
    }
    let mut out = first.run.clone();
    out.name = name.into();
    out.series.seconds.clear();
    out.clients = Vec::new();
    for period in rest {
        add(&mut out, &period.run);
    }
    sums.canonical().write(&mut out);
    for period in periods {
        out.clients.extend(period.run.clients.iter().map(|e| ClientFile {
            name: format!("pair {}, {}", period.pair + 1, e.name),
            ..e.clone()
        }));
    }
    out.verification = merged_verification(periods);
    let n = periods.len() as f64;
    out.concurrency.effective /= n;
    out.concurrency.waiting /= n;
    out.concurrency.littles_law_ratio = None;
    Some(out)
}

/// The results of `verify` of all periods. Times count from the start of the experiment.
fn merged_verification(periods: &[&PeriodFile]) -> Option<Verification> {
    let mut findings = Findings::default();
    for period in periods {
        if let Some(found) = &period.run.verification {
            findings.check(0, (period.started_s * 1e6) as i64, found.clone());
        }
    }
    findings.finish(0, &[]).1
}

fn add(out: &mut RunFile, run: &RunFile) {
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
            out.health.warn(warning.level, warning.kind, &warning.text);
        }
    }
    out.health.verdict = out.health.verdict.max(run.health.verdict);
    out.errors.extend(run.errors.iter().cloned());
    out.subscribers.published = out.subscribers.published.saturating_add(run.subscribers.published);
    out.subscribers.list.iter_mut().zip(&run.subscribers.list).for_each(|(a, b)| a.merge(b));
    merge_faults(&mut out.faults, &run.faults);
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use fwit_run::sample::run;

    pub(in crate::experiment) fn period(
        pair: u32,
        variant: u32,
        at: u32,
        factor: f64,
    ) -> PeriodFile {
        PeriodFile {
            pair,
            attempt: 1,
            variant,
            started_s: f64::from(at) * 11.0,
            leader: [Some("n1".into()), Some("n1".into())],
            invalid: None,
            run: run(&format!("p{pair}-{variant}"), factor),
        }
    }

    #[test]
    fn nothing_is_lost_when_periods_become_one_run() {
        let periods = [period(0, 0, 0, 1.0), period(1, 0, 3, 2.0), period(2, 0, 4, 1.0)];
        let merged = merge(&periods.each_ref(), "arm").unwrap();
        let view = crate::run::summary::view(&merged);
        assert_eq!(view.total.answers(), 6_000);
        assert_eq!(view.total.service.count, 6_000);
        assert_eq!(view.window.measured_s, 30.0);
        assert_eq!(view.total.rate_per_s, 200.0);
        assert_eq!((view.total.redirected, view.clients.len()), (6, 3));
        assert_eq!(view.clients[2].name, "pair 3, entity-0");
        assert!((view.concurrency.effective - 1.5).abs() < 1e-9);
        assert!(view.warnings.is_empty(), "{:?}", view.warnings);
        assert!(merge(&[], "none").is_none());
    }
}
