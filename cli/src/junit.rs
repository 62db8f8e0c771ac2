//! Writes checks as JUnit XML.

use fwit_analysis::checks::{Check, CheckKind, CheckStatus};
use fwit_view_model::run::checks::describe_check;
use quick_xml::escape::escape;

use crate::flags::ExitPolicyFlags;
use crate::terminal::replace_control_chars_with_spaces;

#[derive(Clone, Copy, PartialEq, Eq)]
enum JunitStatus {
    Passed,
    Skipped,
    Error,
    Failure,
}

/// Only a check that makes the exit code nonzero is an error or a failure.
fn junit_status(check: &Check, policy: ExitPolicyFlags) -> JunitStatus {
    match check.status {
        CheckStatus::Passed => JunitStatus::Passed,
        _ if check.waiver.is_some() => JunitStatus::Skipped,
        CheckStatus::Inconclusive if !policy.strict => JunitStatus::Skipped,
        CheckStatus::Inconclusive | CheckStatus::NotChecked => JunitStatus::Error,
        CheckStatus::Failed => JunitStatus::Failure,
    }
}

/// A test suite with one case per check. Without checks, it contains one error.
pub fn render_junit_xml(
    name: &str,
    seconds: f64,
    checks: &[Check],
    policy: ExitPolicyFlags,
) -> String {
    let nothing = Check::new(CheckKind::Requests, "something was measured")
        .with_result(CheckStatus::NotChecked, "there was nothing to check");
    let checks = if checks.is_empty() { std::slice::from_ref(&nothing) } else { checks };
    let count = |result| checks.iter().filter(|c| junit_status(c, policy) == result).count();
    let failures = count(JunitStatus::Failure);
    let errors = count(JunitStatus::Error);
    let skipped = count(JunitStatus::Skipped);
    // The schema of Jenkins's xUnit plugin allows `skipped` only on a suite.
    let totals = format!(
        "name=\"{}\" tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\"",
        escape_xml(name),
        checks.len()
    );
    let time = format!("time=\"{seconds:.3}\"");
    let cases: String = checks
        .iter()
        .map(|check| render_test_case(name, check, junit_status(check, policy)))
        .collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {totals} {time}>\n<testsuite \
         {totals} skipped=\"{skipped}\" {time}>\n{cases}</testsuite>\n</testsuites>\n"
    )
}

/// Some CI servers show a failure's attribute and others its text, so the message is in both. Some
/// keep only the first of several cases with the same name and class, so the class is the run's
/// name.
fn render_test_case(run_name: &str, check: &Check, result: JunitStatus) -> String {
    let name = escape_xml(&check.name_with_variant());
    let detail = escape_xml(&check.detail);
    let status = check.status.label();
    let message = escape_xml(&describe_check(check));
    let body = match result {
        JunitStatus::Passed => format!("<system-out>{detail}</system-out>"),
        JunitStatus::Skipped => format!("<skipped message=\"{status}: {message}\"/>"),
        JunitStatus::Error => {
            format!("<error message=\"{status}: {detail}\">{status}: {detail}</error>")
        }
        JunitStatus::Failure => format!("<failure message=\"{message}\">{message}</failure>"),
    };
    let class = Some(escape_xml(run_name))
        .filter(|run_name| !run_name.is_empty())
        .unwrap_or_else(|| "fwit".into());
    format!("<testcase classname=\"{class}\" name=\"{name}\">{body}</testcase>\n")
}

/// Escapes a text for XML, without the characters that XML does not allow.
fn escape_xml(text: &str) -> String {
    let allowed = |c: &char| !matches!(c, '\u{fffe}' | '\u{ffff}');
    escape(replace_control_chars_with_spaces(text).chars().filter(allowed).collect::<String>())
        .into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_well_formed_junit_xml() {
        let check =
            |name: &str, status| Check::new(CheckKind::Threshold, name).with_result(status, "a\"b");
        let policy = ExitPolicyFlags::default();
        let report = render_junit_xml(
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
                    let version = quick_xml::XmlVersion::Explicit1_0;
                    assert!(tag.attributes().all(|a| a.unwrap().normalized_value(version).is_ok()));
                    names.push(tag.name().0.to_owned());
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
        assert!(
            render_junit_xml("x", 0.0, &[], policy)
                .contains("tests=\"1\" failures=\"0\" errors=\"1\"")
        );
        let inconclusive = [check("rule", CheckStatus::Inconclusive)];
        assert!(
            render_junit_xml("x", 0.0, &inconclusive, policy)
                .contains("errors=\"0\" skipped=\"1\"")
        );
        let strict = ExitPolicyFlags { strict: true, ..policy };
        assert!(
            render_junit_xml("x", 0.0, &inconclusive, strict)
                .contains("errors=\"1\" skipped=\"0\"")
        );
    }
}
