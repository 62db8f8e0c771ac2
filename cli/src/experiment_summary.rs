//! Summarizes an experiment or a comparison of two builds in one line, and as JSON.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_analysis::experiment::view::{
    ExperimentView, MetricComparison, MetricUnit, ReportedVerdict, VariantComparison,
};
use fwit_quantities::ratio::{describe_ratio, format_ratio_range, is_shown_as_multiple};
use fwit_quantities::units::format_three_significant_digits;
use fwit_view_model::experiment::format_metric_value;
use fwit_view_model::run::checks::describe_worst_problem;

/// The complete verdict: why the comparison ended early, the most serious problem that another
/// check found, and the difference.
pub fn summary_line(view: &ExperimentView) -> String {
    let mut parts = Vec::from_iter(view.problem.as_deref().map(condense_build_exit_message));
    parts.extend(describe_worst_problem(view.checks.iter().filter(|check| {
        !matches!(
            check.kind,
            CheckKind::Comparison | CheckKind::BenchmarkNumbers | CheckKind::LoadCompleted
        )
    })));
    parts.push(match view.comparisons.first() {
        None => "No pair of periods is valid, so there is no verdict.".into(),
        Some(c) if view.is_benchmark && has_constant_metrics_or_hidden_failure(view, c) => {
            c.headline_without_warnings().into()
        }
        // The headline says why an improvement does not count.
        Some(c)
            if !view.is_benchmark
                && c.primaries.iter().any(|m| m.ci95.is_some() && m.ci90.is_none()) =>
        {
            c.headline_without_warnings().into()
        }
        Some(c) => describe_comparison(c, view.is_benchmark),
    });
    let warnings = view.comparisons.iter().flat_map(|comparison| &comparison.warnings);
    parts.extend(
        warnings
            .filter(|text| {
                text.starts_with(fwit_analysis::experiment::benchmark::ASSUMED_DIRECTION_WARNING)
            })
            .cloned(),
    );
    parts.join(" ")
}

/// Whether a benchmark's metrics are constant, or B fails in a way that no metric shows.
fn has_constant_metrics_or_hidden_failure(
    view: &ExperimentView,
    comparison: &VariantComparison,
) -> bool {
    let has_worse_metric =
        comparison.primaries.iter().any(|m| has_relevant_difference(m) && !m.improves);
    view.checks.iter().any(|check| match check.kind {
        CheckKind::BenchmarkNumbers => check.is_failed_or_unchecked(),
        CheckKind::Comparison => check.status == CheckStatus::Failed && !has_worse_metric,
        _ => false,
    })
}

fn has_relevant_difference(m: &MetricComparison) -> bool {
    matches!(m.verdict, ReportedVerdict::Different | ReportedVerdict::DifferentMarginOpen)
}

/// Describes the difference with its confidence interval, the largest difference that is ruled out,
/// or how many more pairs are needed. With `list_metrics`, a result without a difference lists the
/// compared metrics.
fn describe_comparison(c: &VariantComparison, list_metrics: bool) -> String {
    let found = c.primaries.iter().filter(|m| m.verdict.is_difference());
    let (better, worse): (Vec<&MetricComparison>, Vec<_>) = found.partition(|m| m.improves);
    match (most_changed_metric(worse), most_changed_metric(better)) {
        (Some(worse), Some(better)) => {
            return format!(
                "{} But {}.",
                describe_difference(&c.b, worse),
                describe_difference_briefly(better)
            );
        }
        (Some(found), None) | (None, Some(found)) => return describe_difference(&c.b, found),
        (None, None) => {}
    }
    let inconclusive = c.primaries.iter().filter(|m| m.verdict == ReportedVerdict::Inconclusive);
    let missing =
        inconclusive.filter_map(|m| Some((m.more_pairs?, m))).max_by_key(|(pairs, _)| *pairs);
    if let Some((pairs, m)) = missing {
        return format!("Not enough pairs: about {pairs} more ({} needs the most).", m.name);
    }
    let bounds = c.primaries.iter().filter_map(|m| m.ci95).flatten();
    let largest = bounds.map(|bound| (bound - 1.0).abs()).fold(0.0, f64::max);
    if largest == 0.0 || c.primaries.iter().any(|m| m.verdict == ReportedVerdict::Inconclusive) {
        return c.headline.clone();
    }
    let names: Vec<&str> = c.primaries.iter().map(|m| m.name.as_str()).collect();
    let names = if list_metrics { format!(" in {}", names.join(", ")) } else { String::new() };
    format!(
        "No difference larger than {} %{names}.",
        format_three_significant_digits(100.0 * largest)
    )
}

/// Explains in one line why a build exited: `B has ended (exit status: 3): no such disk.` The
/// remaining lines of `error` are the tail of the build's output.
fn condense_build_exit_message(error: &str) -> String {
    let mut lines = error.trim().lines();
    let first = lines.next().unwrap_or_default();
    match lines.next_back() {
        Some(last) => {
            let first_sentence = first.split(". ").next().unwrap_or(first);
            format!("{first_sentence}: {}.", last.trim().trim_end_matches('.'))
        }
        None => format!("{}.", first.trim_end_matches('.')),
    }
}

fn most_changed_metric(list: Vec<&MetricComparison>) -> Option<&MetricComparison> {
    list.into_iter().max_by(|a, b| a.ratio.ln().abs().total_cmp(&b.ratio.ln().abs()))
}

/// `B is 8.2 % slower (+5.1 % to +11 %): read p50 is 41.0 ms instead of 38.0 ms.`
fn describe_difference(variant_name: &str, m: &MetricComparison) -> String {
    if m.difference.is_some() {
        return format!(
            "{variant_name} is {}: {}.",
            if m.improves { "better" } else { "worse" },
            describe_difference_briefly(m)
        );
    }
    let kind = m.unit.ratio_wording();
    let change = describe_ratio(m.ratio, kind);
    let subject = match (m.unit == MetricUnit::Micros, is_shown_as_multiple(m.ratio)) {
        (true, true) => format!("{variant_name} takes"),
        (true, false) => format!("{variant_name} is"),
        (false, _) => format!("The {} of {variant_name} is", m.name),
    };
    let name = if m.unit == MetricUnit::Micros { format!("{} is ", m.name) } else { String::new() };
    let [now, before] = [m.b, m.a].map(|v| format_metric_value(m.unit, v));
    format!(
        "{subject} {change} ({}): {name}{now} instead of {before}.",
        format_confidence_interval(m)
    )
}

/// `read p50 is 12 % faster`.
fn describe_difference_briefly(m: &MetricComparison) -> String {
    if let Some(difference) = m.difference {
        let [now, before] = [m.b, m.a].map(|v| format_metric_value(m.unit, v));
        let interval = difference.format_interval(m.unit);
        return format!("{} is {now} instead of {before} ({interval})", m.name);
    }
    let kind = m.unit.ratio_wording();
    format!("{} is {} ({})", m.name, describe_ratio(m.ratio, kind), format_confidence_interval(m))
}

fn format_confidence_interval(m: &MetricComparison) -> String {
    m.ci95.map_or_else(|| "–".into(), |[low, high]| format_ratio_range(low, high))
}

/// The machine-readable result. docs/ab.md describes it.
pub fn result_json(
    view: &ExperimentView,
    summary: &str,
    file: Option<&std::path::Path>,
) -> serde_json::Value {
    let metrics: Vec<&MetricComparison> =
        view.comparisons.iter().flat_map(|c| &c.primaries).collect();
    let fails_in_both = |check: &Check| {
        let is_same = |other: &&Check| (other.kind, &other.name) == (check.kind, &check.name);
        view.checks.iter().filter(is_same).filter(|c| c.status == CheckStatus::Failed).count() > 1
    };
    let counted = || view.checks.iter().filter(|check| check.waiver.is_none());
    let is_worse = metrics.iter().any(|m| has_relevant_difference(m) && !m.improves)
        || counted().any(|check| check.status == CheckStatus::Failed && !fails_in_both(check));
    let is_better = metrics.iter().any(|m| has_relevant_difference(m) && m.improves);
    let is_invalid = |check: &Check| {
        matches!(check.kind, CheckKind::Fault | CheckKind::BenchmarkNumbers)
            && check.is_failed_or_unchecked()
    };
    let verdict = match (is_better, is_worse) {
        (true, true) => "mixed",
        (false, true) => "worse",
        _ if counted().any(is_invalid) => "not_checked",
        (true, false) => "better",
        _ if metrics.is_empty()
            || metrics.iter().any(|m| m.verdict == ReportedVerdict::Inconclusive) =>
        {
            "inconclusive"
        }
        _ => "no_relevant_difference",
    };
    let warnings = view.comparisons.iter().flat_map(|c| &c.warnings).chain(&view.notes);
    serde_json::json!({
        "verdict": verdict,
        "answer": summary,
        "warnings": warnings.collect::<Vec<_>>(),
        "pairs": view.pairs_used,
        "metrics": metrics,
        "file": file.map(|path| path.display().to_string()),
    })
}

#[cfg(test)]
mod tests {
    use fwit_analysis::experiment::sample;

    use super::*;

    fn metric_with_ratio(name: &str, ratio: f64, verdict: ReportedVerdict) -> MetricComparison {
        MetricComparison {
            a: 38_000.0,
            b: 38_000.0 * ratio,
            ci95: Some([ratio - 0.03, ratio + 0.03]),
            ..sample::sample_latency_metric(name, ratio, verdict)
        }
    }

    fn summary_for_metrics(primaries: Vec<MetricComparison>) -> String {
        describe_comparison(
            &VariantComparison {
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
    fn condenses_failure_message_to_one_line() {
        let text =
            "B has exited (exit status: 3). Its output is in /b.log, and ends with:\none\ntwo.";
        assert_eq!(condense_build_exit_message(text), "B has exited (exit status: 3): two.");
        assert_eq!(
            condense_build_exit_message("B has exited. It printed nothing."),
            "B has exited. It printed nothing."
        );
    }

    #[test]
    fn summarizes_comparison_in_one_line() {
        use ReportedVerdict::{Different, Inconclusive, NoRelevantDifference};
        let slower = || metric_with_ratio("write p50", 1.08, Different);
        assert_eq!(
            summary_for_metrics(vec![metric_with_ratio("read p50", 1.01, Inconclusive), slower()]),
            "B is 8.0 % slower (+5.0 % to +11 %): write p50 is 41.0 ms instead of 38.0 ms."
        );
        assert!(
            summary_for_metrics(vec![metric_with_ratio("read p50", 2.0, Different)])
                .starts_with("B takes 2.0× as")
        );
        let both =
            summary_for_metrics(vec![metric_with_ratio("read p50", 0.9, Different), slower()]);
        assert!(
            both.ends_with("38.0 ms. But read p50 is 10 % faster (−13 % to −7.0 %)."),
            "{both}"
        );
        let same = || metric_with_ratio("read p50", 1.0, NoRelevantDifference);
        assert_eq!(summary_for_metrics(vec![same()]), "No difference larger than 3.00 %.");
        let inconclusive = || MetricComparison {
            more_pairs: Some(12),
            ..metric_with_ratio("read p99", 1.0, Inconclusive)
        };
        assert!(
            summary_for_metrics(vec![same(), inconclusive()])
                .starts_with("Not enough pairs: about 12 more (read p99")
        );
        assert_eq!(summary_for_metrics(vec![]), "headline");
    }
}
