//! Checks as JUnit XML, which every CI server shows.

use quick_xml::escape::escape;

use super::check::{Check, Outcome};
use crate::terminal::clean;

/// A suite with one case per check. Without checks, it has an error: nothing was judged.
pub fn xml(name: &str, seconds: f64, checks: &[Check]) -> String {
    let nothing = Check {
        name: "something was measured".into(),
        outcome: Outcome::Unknown,
        words: "there was nothing to judge".into(),
    };
    let checks = if checks.is_empty() { std::slice::from_ref(&nothing) } else { checks };
    let count = |outcome| checks.iter().filter(|check| check.outcome == outcome).count();
    let (failures, errors) = (count(Outcome::Failed), count(Outcome::Unknown));
    let skipped = count(Outcome::Open);
    let totals = format!(
        "name=\"{}\" tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" skipped=\"{skipped}\" \
         time=\"{seconds:.3}\"",
        text(name),
        checks.len()
    );
    let cases: String = checks.iter().map(|check| case(name, check)).collect();
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites {totals}>\n<testsuite \
         {totals}>\n{cases}</testsuite>\n</testsuites>\n"
    )
}

/// Some servers show a failure's attribute, others its text, so the words are in both. If names in
/// a class are equal, some servers keep only the first case, so the class is the run's name.
fn case(run: &str, check: &Check) -> String {
    let (name, words) = (text(&check.name), text(&check.words));
    let inside = match check.outcome {
        Outcome::Holds => format!("<system-out>{words}</system-out>"),
        Outcome::Open => format!("<skipped message=\"{words}\"/>"),
        Outcome::Unknown => {
            format!("<error message=\"not judged: {words}\">not judged: {words}</error>")
        }
        Outcome::Failed => {
            format!("<failure message=\"{name}: {words}\">{name}: {words}</failure>")
        }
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
            |name: &str, outcome| Check { name: name.into(), outcome, words: "a\"b".into() };
        let report = xml(
            "<run> \u{1}& co",
            20.0,
            &[
                check("p95 < 5ms", Outcome::Failed),
                check("rate > 1/s", Outcome::Unknown),
                check("ok", Outcome::Holds),
            ],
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
        assert!(xml("x", 0.0, &[]).contains("tests=\"1\" failures=\"0\" errors=\"1\""));
    }
}
