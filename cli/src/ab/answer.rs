//! What a comparison of two builds found, in one line.

use fwit_present::experiment::value;
use fwit_quantities::ratio::{is_multiple, ratio_words};
use fwit_quantities::units::three_digits;
use fwit_report::experiment::view::{
    ComparisonFile, ExperimentView, MetricFile, MetricUnit, VerdictName,
};

/// The difference with its interval, the largest difference that is ruled out, or how many pairs
/// are missing.
pub fn answer(c: &ComparisonFile) -> String {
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
    format!("No difference larger than {} %.", three_digits(100.0 * largest))
}

/// Why a build ended, in one line: `B has ended (exit status: 3): no such disk.` The error's
/// further lines are the end of the build's output.
pub fn reason(trouble: &str) -> String {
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
    let relevant = |m: &MetricFile| {
        matches!(m.verdict, VerdictName::Different | VerdictName::DifferentMarginOpen)
    };
    let verdict = match [true, false]
        .map(|improves| metrics.iter().any(|m| relevant(m) && m.improves == improves))
    {
        [true, true] => "mixed",
        [true, false] => "better",
        [false, true] => "worse",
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
        answer(&ComparisonFile {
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
        })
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
