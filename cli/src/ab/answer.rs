//! What a comparison of two builds found, in one line.

use fwit_present::checks::worst_problem;
use fwit_present::experiment::value;
use fwit_quantities::ratio::{is_multiple, ratio_words};
use fwit_quantities::units::three_digits;
use fwit_report::checks::{Check, CheckKind, CheckStatus};
use fwit_report::experiment::view::{
    ComparisonFile, ExperimentView, MetricFile, MetricUnit, VerdictName,
};

/// The whole verdict: why the comparison ended early, the most serious problem that another check
/// found, and the difference.
pub fn last_line(view: &ExperimentView) -> String {
    let mut parts = Vec::from_iter(view.trouble.as_deref().map(reason));
    parts.extend(worst_problem(view.checks.iter().filter(|check| {
        !matches!(
            check.kind,
            CheckKind::Comparison | CheckKind::BenchmarkNumbers | CheckKind::LoadCompleted
        )
    })));
    parts.push(match view.comparisons.first() {
        None => "No pair of periods counts, so there is no answer.".into(),
        Some(c) if view.is_benchmark && benchmark_has_problem(view, c) => c.finding().into(),
        Some(c) => answer(c, view.is_benchmark),
    });
    parts.join(" ")
}

/// Whether the numbers of a benchmark are constant, or B fails in a way that no metric shows.
fn benchmark_has_problem(view: &ExperimentView, comparison: &ComparisonFile) -> bool {
    let has_worse_metric = comparison.primaries.iter().any(|m| is_relevant(m) && !m.improves);
    view.checks.iter().any(|check| match check.kind {
        CheckKind::BenchmarkNumbers => check.is_problem(),
        CheckKind::Comparison => check.status == CheckStatus::Failed && !has_worse_metric,
        _ => false,
    })
}

fn is_relevant(m: &MetricFile) -> bool {
    matches!(m.verdict, VerdictName::Different | VerdictName::DifferentMarginOpen)
}

/// The difference with its interval, the largest difference that is ruled out, or how many pairs
/// are missing. With `names_metrics`, a result without a difference lists what was compared.
fn answer(c: &ComparisonFile, names_metrics: bool) -> String {
    let found = c.primaries.iter().filter(|m| m.verdict.is_difference());
    let (better, worse): (Vec<&MetricFile>, Vec<_>) = found.partition(|m| m.improves);
    match (largest(worse), largest(better)) {
        (Some(worse), Some(better)) => {
            return format!("{} But {}.", difference(&c.b, worse), short(better));
        }
        (Some(found), None) | (None, Some(found)) => return difference(&c.b, found),
        (None, None) => {}
    }
    let open = c.primaries.iter().filter(|m| m.verdict == VerdictName::Inconclusive);
    let missing = open.filter_map(|m| Some((m.more_pairs?, m))).max_by_key(|(pairs, _)| *pairs);
    if let Some((pairs, m)) = missing {
        return format!("Not enough pairs: about {pairs} more ({} needs them most).", m.name);
    }
    let ends = c.primaries.iter().filter_map(|m| m.ci95).flatten();
    let largest = ends.map(|end| (end - 1.0).abs()).fold(0.0, f64::max);
    if largest == 0.0 || c.primaries.iter().any(|m| m.verdict == VerdictName::Inconclusive) {
        return c.headline.clone();
    }
    let names: Vec<&str> = c.primaries.iter().map(|m| m.name.as_str()).collect();
    let names = if names_metrics { format!(" in {}", names.join(", ")) } else { String::new() };
    format!("No difference larger than {} %{names}.", three_digits(100.0 * largest))
}

/// Why a build ended, in one line: `B has ended (exit status: 3): no such disk.` The error's
/// further lines are the end of the build's output.
fn reason(trouble: &str) -> String {
    let mut lines = trouble.trim().lines();
    let first = lines.next().unwrap_or_default();
    match lines.next_back() {
        Some(last) => {
            let what = first.split(". ").next().unwrap_or(first);
            format!("{what}: {}.", last.trim().trim_end_matches('.'))
        }
        None => format!("{}.", first.trim_end_matches('.')),
    }
}

fn largest(list: Vec<&MetricFile>) -> Option<&MetricFile> {
    list.into_iter().max_by(|a, b| a.ratio.ln().abs().total_cmp(&b.ratio.ln().abs()))
}

/// `B is 8.2 % slower (+5.1 % to +11 %): read p50 is 41.0 ms instead of 38.0 ms.`
fn difference(b: &str, m: &MetricFile) -> String {
    if m.difference.is_some() {
        return format!("{b} is {}: {}.", if m.improves { "better" } else { "worse" }, short(m));
    }
    let kind = m.unit.words();
    let words = ratio_words(m.ratio, kind);
    let what = match (m.unit == MetricUnit::Micros, is_multiple(m.ratio)) {
        (true, true) => format!("{b} takes"),
        (true, false) => format!("{b} is"),
        (false, _) => format!("The {} of {b} is", m.name),
    };
    let name = if m.unit == MetricUnit::Micros { format!("{} is ", m.name) } else { String::new() };
    let [now, before] = [m.b, m.a].map(|v| value(m.unit, v));
    format!("{what} {words} ({}): {name}{now} instead of {before}.", range(m))
}

/// `read p50 is 12 % faster`.
fn short(m: &MetricFile) -> String {
    if let Some(difference) = m.difference {
        let [now, before] = [m.b, m.a].map(|v| value(m.unit, v));
        let interval = difference.format_interval(m.unit);
        return format!("{} is {now} instead of {before} ({interval})", m.name);
    }
    let kind = m.unit.words();
    format!("{} is {} ({})", m.name, ratio_words(m.ratio, kind), range(m))
}

fn range(m: &MetricFile) -> String {
    m.ci95.map_or_else(|| "–".into(), |[low, high]| m.unit.words().range(low, high))
}

/// The result for programs. docs/ab.md describes it.
pub fn json(
    view: &ExperimentView,
    answer: &str,
    file: Option<&std::path::Path>,
) -> serde_json::Value {
    let metrics: Vec<&MetricFile> = view.comparisons.iter().flat_map(|c| &c.primaries).collect();
    let fails_in_both = |check: &Check| {
        let is_same = |other: &&Check| (other.kind, &other.name) == (check.kind, &check.name);
        view.checks.iter().filter(is_same).filter(|c| c.status == CheckStatus::Failed).count() > 1
    };
    let counted = || view.checks.iter().filter(|check| check.waiver.is_none());
    let is_worse = metrics.iter().any(|m| is_relevant(m) && !m.improves)
        || counted().any(|check| check.status == CheckStatus::Failed && !fails_in_both(check));
    let is_better = metrics.iter().any(|m| is_relevant(m) && m.improves);
    let is_invalid = |check: &Check| {
        matches!(check.kind, CheckKind::Fault | CheckKind::BenchmarkNumbers) && check.is_problem()
    };
    let verdict = match (is_better, is_worse) {
        (true, true) => "mixed",
        (false, true) => "worse",
        _ if counted().any(is_invalid) => "not_checked",
        (true, false) => "better",
        _ if metrics.is_empty()
            || metrics.iter().any(|m| m.verdict == VerdictName::Inconclusive) =>
        {
            "inconclusive"
        }
        _ => "no_relevant_difference",
    };
    let warnings = view.comparisons.iter().flat_map(|c| &c.warnings).chain(&view.notes);
    serde_json::json!({
        "verdict": verdict,
        "answer": answer,
        "warnings": warnings.collect::<Vec<_>>(),
        "pairs": view.pairs_used,
        "metrics": metrics,
        "file": file.map(|path| path.display().to_string()),
    })
}

#[cfg(test)]
mod tests {
    use fwit_report::experiment::sample;

    use super::*;

    fn metric(name: &str, ratio: f64, verdict: VerdictName) -> MetricFile {
        MetricFile {
            a: 38_000.0,
            b: 38_000.0 * ratio,
            ci95: Some([ratio - 0.03, ratio + 0.03]),
            ..sample::metric(name, ratio, verdict)
        }
    }

    fn says(primaries: Vec<MetricFile>) -> String {
        answer(
            &ComparisonFile {
                a: "A".into(),
                b: "B".into(),
                variant: 1,
                warnings: Vec::new(),
                headline: "headline".into(),
                orders: [10, 10],
                excluded: [[0, 20]; 2],
                primaries,
                exploratory: Vec::new(),
                control: Vec::new(),
                shift: Vec::new(),
            },
            false,
        )
    }

    #[test]
    fn the_reason_is_one_line() {
        let text =
            "B has ended (exit status: 3). Its output is in /b.log, and ends with:\none\ntwo.";
        assert_eq!(reason(text), "B has ended (exit status: 3): two.");
        assert_eq!(reason("B has ended. It printed nothing."), "B has ended. It printed nothing.");
    }

    #[test]
    fn the_answer_is_one_line() {
        use VerdictName::{Different, Inconclusive, NoRelevantDifference};
        let slower = || metric("write p50", 1.08, Different);
        assert_eq!(
            says(vec![metric("read p50", 1.01, Inconclusive), slower()]),
            "B is 8.00 % slower (+5.0 % to +11 %): write p50 is 41.0 ms instead of 38.0 ms."
        );
        assert!(
            says(vec![metric("read p50", 2.0, Different)]).starts_with("B takes 2.00 times as")
        );
        let both = says(vec![metric("read p50", 0.9, Different), slower()]);
        assert!(
            both.ends_with("38.0 ms. But read p50 is 10.0 % faster (−13 % to −7.0 %)."),
            "{both}"
        );
        let same = || metric("read p50", 1.0, NoRelevantDifference);
        assert_eq!(says(vec![same()]), "No difference larger than 3.00 %.");
        let open = || MetricFile { more_pairs: Some(12), ..metric("read p99", 1.0, Inconclusive) };
        assert!(
            says(vec![same(), open()]).starts_with("Not enough pairs: about 12 more (read p99")
        );
        assert_eq!(says(vec![]), "headline");
    }
}
