//! Joins the files that Locust writes for one run: `--json-file` has the latencies, the history has
//! users and percentiles by second, and the failures have reasons.
//!
//! Tests: tests/together.rs, over the files of a real run.

use super::locust::{UNKNOWN, WHY};
use super::locust_csv::{NO_TIME, STATS};
use super::locust_failures::{FAILURES, refused};
use super::locust_history::OF_TEN_SECONDS;
use super::{locust, locust_csv};
use crate::draft::Draft;
use crate::error::ImportError;
use crate::finish::stem;
use fwit_report::run::view::ErrorGroup;

/// The tool whose files belong together.
pub(crate) const TOOL: &str = locust::JSON.tool;

/// Drafts, with the names of their files.
type Parts = Vec<(String, Draft)>;

/// Joins the files of one run. A file whose counts do not fit remains a run of its own.
pub(crate) fn join(run: &str, mut parts: Parts) -> Vec<(String, Result<Draft, ImportError>)> {
    let mut take = |form: &str| {
        let at = parts.iter().position(|(_, draft)| draft.about.form == form)?;
        Some(parts.remove(at))
    };
    let forms = [locust::JSON.form, STATS.form, locust_csv::HISTORY.form];
    let mut of_run = forms.map(&mut take).into_iter().flatten();
    let Some((name, mut first)) = of_run.next() else {
        return parts.into_iter().map(|(file, _)| (file, Err(refused()))).collect();
    };
    let mut names = vec![name];
    let mut apart = Vec::new();
    for (file, other) in of_run {
        if !is_of(&other, &first) {
            apart.push((file, Ok(other)));
            continue;
        }
        if other.about.form == locust_csv::HISTORY.form {
            add_seconds(&mut first, &other);
        }
        let warnings = other.warnings();
        warnings.iter().filter(|text| !is_usual(text)).for_each(|text| first.warn(text));
        first.readings.extend(other.readings);
        names.push(file);
    }
    for (file, other) in parts {
        if other.about.form != FAILURES.form {
            apart.push((file, Ok(other)));
        } else if !other.errors.is_empty() {
            explain(&mut first, &other);
            names.push(file);
        }
    }
    if names.len() > 1 {
        first.name = format!("Locust: {}", stem(run));
    }
    apart.insert(0, (names.join(", "), Ok(first)));
    apart
}

/// Whether every file of this kind has this warning.
fn is_usual(warning: &str) -> bool {
    locust_csv::USUAL.iter().any(|usual| warning.starts_with(usual))
}

/// Whether two files count the same requests. Locust writes CSV files once per second, so the last
/// requests may be missing there.
fn is_of(csv: &Draft, run: &Draft) -> bool {
    let [all, some] = [run, csv].map(|draft| draft.requests() as f64);
    let seconds = run.duration_s.unwrap_or(1.0).max(1.0);
    (all - some).abs() <= 2.0 * all / seconds + 0.05 * all
}

fn add_seconds(run: &mut Draft, history: &Draft) {
    let Some(base_us) = history.base_us else { return };
    let counts = run.seconds.is_empty();
    if counts {
        run.started_us = history.started_us;
        // The history has whole seconds only.
        run.duration_s = run.duration_s.or(history.duration_s);
        run.retract(NO_TIME);
    }
    let mut has_percentiles = false;
    for (at, second) in &history.seconds {
        let began_us = base_us.saturating_add(at.saturating_mul(1_000_000));
        for (op, sums) in second.ops.iter().filter(|_| counts) {
            if let Some((name, kind)) = history.ops.get(*op) {
                run.second_sums(
                    began_us,
                    (name, *kind),
                    sums.answers.into(),
                    sums.errors.into(),
                    None,
                );
            }
        }
        if !run.seconds.contains_key(&run.second_of(began_us)) {
            continue;
        }
        run.second_users(began_us, second.in_flight.map(f64::from));
        if let Some([p50, p99]) = second.given_us {
            run.second_percentiles(began_us, p50.into(), p99.into());
            has_percentiles = true;
        }
    }
    run.clients_planned = history.clients_planned;
    if has_percentiles {
        run.warn(OF_TEN_SECONDS);
    }
}

/// Replaces failures of unknown reason by those with a reason.
fn explain(run: &mut Draft, failures: &Draft) {
    for (group, span) in &failures.errors {
        let known = run.ops.iter().find(|(name, _)| *name == group.op).map(|op| op.1);
        let unknown =
            run.errors.iter_mut().find(|(error, _)| is_unknown(error) && error.op == group.op);
        let (Some(kind), Some((unknown, _))) = (known, unknown) else { continue };
        let n = group.count.min(unknown.count);
        unknown.count -= n;
        let was = unknown.outcome;
        let place = run.place(&group.op, kind, "");
        let counts = run.counts(place);
        counts.issued = counts.issued.saturating_sub(n);
        counts.outcomes[was.index()] = counts.outcomes[was.index()].saturating_sub(n);
        run.count(place, group.outcome, n);
        // If the run has no start, times can't be converted to its clock.
        let span = Some((span[0], span[1])).filter(|s| *s != (0, 0) && run.base_us.is_some());
        run.errors(place, group.outcome, &group.text, n, span);
    }
    run.errors.retain(|(error, _)| error.count > 0);
    run.retract(WHY);
    let unknown = run.errors.iter().filter(|(error, _)| is_unknown(error));
    let left = unknown.fold(0_u64, |sum, (error, _)| sum.saturating_add(error.count));
    if left > 0 {
        run.warn(format!(
            "The files do not say why {left} of the requests failed: they count as network errors."
        ));
    }
}

fn is_unknown(group: &ErrorGroup) -> bool {
    group.text == UNKNOWN
}
