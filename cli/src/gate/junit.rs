//! Checks as JUnit XML, which every CI server shows.

use fwit_present::checks::description;
use fwit_report::checks::{Check, CheckKind, CheckStatus};
use quick_xml::escape::escape;

use crate::flags::PolicyFlags;
use crate::terminal::clean;

/// The results that JUnit has.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TestResult {
    Passed,
    Skipped,
    Error,
    Failure,
}

/// Only a check that makes the exit code nonzero is an error or a failure.
fn test_result(check: &Check, policy: PolicyFlags) -> TestResult {
    match check.status {
        CheckStatus::Passed => TestResult::Passed,
        _ if check.waiver.is_some() => TestResult::Skipped,
        CheckStatus::Inconclusive if !policy.strict => TestResult::Skipped,
        CheckStatus::Inconclusive | CheckStatus::NotChecked => TestResult::Error,
        CheckStatus::Failed => TestResult::Failure,
    }
}

/// A suite with one case per check. Without checks, it has an error.
pub fn xml(name: &str, seconds: f64, checks: &[Check], policy: PolicyFlags) -> String {
    let nothing = Check::new(CheckKind::Requests, "something was measured")
        .with_result(CheckStatus::NotChecked, "there was nothing to check");
    let checks = if checks.is_empty() { std::slice::from_ref(&nothing) } else { checks };
    let count = |result| checks.iter().filter(|c| test_result(c, policy) == result).count();
    let (failures, errors) = (count(TestResult::Failure), count(TestResult::Error));
    let skipped = count(TestResult::Skipped);
    let totals = format!(
        "name=\"{}\" tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" skipped=\"{skipped}\" \
         time=\"{seconds:.3}\"",
        text(name),
        checks.len()
    );
    let cases: String =
        checks.iter().map(|check| case(name, check, test_result(check, policy))).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {totals}>\n<testsuite \
         {totals}>\n{cases}</testsuite>\n</testsuites>\n"
    )
}

/// Some servers show a failure's attribute, others its text, so the words are in both. If names in
/// a class are equal, some servers keep only the first case, so the class is the run's name.
fn case(run: &str, check: &Check, result: TestResult) -> String {
    let (name, detail) = (text(&check.full_name()), text(&check.detail));
    let (status, message) = (check.status.label(), text(&description(check)));
    let inside = match result {
        TestResult::Passed => format!("<system-out>{detail}</system-out>"),
        TestResult::Skipped => format!("<skipped message=\"{status}: {message}\"/>"),
        TestResult::Error => {
            format!("<error message=\"{status}: {detail}\">{status}: {detail}</error>")
        }
        TestResult::Failure => format!("<failure message=\"{message}\">{message}</failure>"),
    };
    let class = Some(text(run)).filter(|run| !run.is_empty()).unwrap_or_else(|| "fwit".into());
    format!("<testcase classname=\"{class}\" name=\"{name}\">{inside}</testcase>\n")
}

/// Escapes a text for XML, without the characters that XML does not allow.
fn text(text: &str) -> String {
    let allowed = |c: &char| !matches!(c, '\u{fffe}' | '\u{ffff}');
    escape(clean(text).chars().filter(allowed).collect::<String>()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ci_server_can_read_it() {
        let check =
            |name: &str, status| Check::new(CheckKind::Threshold, name).with_result(status, "a\"b");
        let policy = PolicyFlags::default();
        let report = xml(
            "<run> \u{1}& co",
            20.0,
            &[
                check("p95 < 5ms", CheckStatus::Failed),
                check("rate > 1/s", CheckStatus::NotChecked),
                check("ok", CheckStatus::Passed),
            ],
            policy,
        );
        let mut reader = quick_xml::Reader::from_str(&report);
        let mut names = Vec::new();
        loop {
            use quick_xml::events::Event;
            match reader.read_event().unwrap() {
                Event::Start(tag) | Event::Empty(tag) => {
                    assert!(tag.attributes().all(|a| a.unwrap().unescape_value().is_ok()));
                    names.push(String::from_utf8(tag.name().as_ref().to_vec()).unwrap());
                }
                Event::Eof => break,
                _ => {}
            }
        }
        assert_eq!(
            names.join(" "),
            "testsuites testsuite testcase failure testcase error testcase system-out"
        );
        assert!(
            report
                .contains("name=\"&lt;run&gt;  &amp; co\" tests=\"3\" failures=\"1\" errors=\"1\"")
        );
        assert!(report.contains(">p95 &lt; 5ms: a&quot;b</failure>"), "{report}");
        assert!(report.contains("<testcase classname=\"&lt;run&gt;  &amp; co\""), "{report}");
        assert!(xml("x", 0.0, &[], policy).contains("tests=\"1\" failures=\"0\" errors=\"1\""));
        let open = [check("rule", CheckStatus::Inconclusive)];
        assert!(xml("x", 0.0, &open, policy).contains("errors=\"0\" skipped=\"1\""));
        let strict = PolicyFlags { strict: true, ..policy };
        assert!(xml("x", 0.0, &open, strict).contains("errors=\"1\" skipped=\"0\""));
    }
}
