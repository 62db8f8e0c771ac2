//! The comment that tells the reader of a script how to run it.

use fwit_plan::plan::Plan;

/// The comment at the top of the script.
pub(super) fn header_comment(plan: &Plan, file: &str, limitations: &[String]) -> String {
    let mut lines = vec![
        format!("“{}”: a plan of fwit as a k6 script.", plan.name),
        String::new(),
        format!("    k6 run --out json=results.json.gz {file}"),
        String::new(),
        "Open results.json.gz in fwit, or fwit-k6-summary.json, which it writes at its end.".into(),
    ];
    if plan.cluster.protocol.source_file().auth.is_some() {
        lines.push("An API key is taken from the environment: k6 run -e FWIT_API_KEY=…".into());
    }
    lines.push(String::new());
    lines.push("k6 does not do all that fwit does:".into());
    lines.extend(limitations.iter().map(|text| format!("- {text}")));
    // A plan's name must not end the comment.
    let comment = |line: String| {
        let line: String =
            line.chars().map(|c| if is_js_line_terminator(c) { ' ' } else { c }).collect();
        format!("// {line}").trim_end().to_string() + "\n"
    };
    lines.into_iter().map(comment).collect()
}

/// Whether a character ends a line in JavaScript, or might do so.
fn is_js_line_terminator(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}')
}
